"""Tells tools and clients whether a run's code has called them, so that the call must not happen at each execution."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Protocol, TypeVar

from .. import calls
from .._bridge.connection import Message
from ..errors import Invalid

T = TypeVar("T")
Send = Callable[[Message], Awaitable[Message]]
"""Sends a request with these fields, and returns its reply."""


class Recorder(Protocol):
    """Makes such a call a step, lets it pass if a repeat is harmless, or refuses it."""

    def call(self, tool: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        """The result is awaitable if the tool's function is `async`."""

    async def request(self, op: str, fields: Message, send: Send, blocks: bool) -> Message:
        """Returns the reply."""

    async def child(self, fields: Message, execute: Callable[[Message], Any], blocks: bool) -> str:
        """Returns the result of a run without an id. `execute` executes it here, with further fields."""

    async def new_id(self, name: str, blocks: bool) -> str:
        """Returns an id for a run, which is the same in every execution."""


current: ContextVar[Recorder | None] = ContextVar("holdfast_recorder", default=None)
in_bare_thread: ContextVar[Callable[[str], object] | None] = ContextVar("holdfast_bare_thread", default=None)
"""In a thread that a run's code has started: the function that stops this run with a reason."""


def active() -> Recorder | None:
    """None outside a run, inside a step, and in a run that began under an earlier release."""
    return current.get() if calls.current.get() is None else None


def check_unrecorded(name: str) -> None:
    """Call this before an effect that has no recorder. It objects if the caller is a bare thread of a run's code."""
    if (stop := in_bare_thread.get()) is None or calls.current.get() is not None:
        return
    reason: str = (
        f"{name} was not called, because it is no step in a bare thread, so each execution of the run's code would "
        "repeat it: use a ThreadPoolExecutor, or give the thread run.step"
    )
    # The thread's exception does not reach the code.
    stop(reason)
    raise Invalid(reason)


@contextmanager
def setting(variable: ContextVar[T], value: T) -> Iterator[None]:
    token = variable.set(value)
    try:
        yield
    finally:
        variable.reset(token)
