"""Lets a worker take another run while one waits for a result, for a job or for a child that it executes itself."""

from __future__ import annotations

from contextvars import ContextVar

from .._bridge.connection import Connection, Message

current: ContextVar[tuple[Connection, int] | None] = ContextVar("holdfast_slot", default=None)
"""The execution that occupies a worker's slot. Its steps and its children have it too."""
waiter: ContextVar[tuple[Connection, int] | None] = ContextVar("holdfast_waiter", default=None)
"""In the step of a client's request: the execution whose cancellation ends the wait."""


def slot_field(connection: Connection) -> Message:
    """The fields for a request that waits."""
    return field_of("slot", current.get(), connection) | field_of("waiter", waiter.get(), connection)


def field_of(name: str, execution: tuple[Connection, int] | None, connection: Connection) -> Message:
    """The number of an execution means nothing to another client's program."""
    return {name: execution[1]} if execution is not None and execution[0] is connection else {}
