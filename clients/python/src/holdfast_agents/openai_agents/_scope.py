"""Tells models, tools and sessions which run they record in, and under which keys."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from agents import Agent

import holdfast_agents as hf

from .._adapters.authors import conversation_path
from .._adapters.conversation import Streaming
from .._adapters.prompts import Conversation, begin_conversation
from .._adapters.tool_steps import digest, last_numbered, next_numbered, numbered
from .._values.references import Reference, weak_reference
from ._states import plain_input
from ._table import Table


@dataclass
class Scope:
    """One conversation with a model: that of the runner, or of an agent which a tool or a guardrail has started."""

    run: hf.Run
    table: Table
    name: str
    reserved_for: Agent[Any] | None = None
    """The agent whose conversation this is, until the SDK starts it. Other agents get scopes of their own."""
    is_of_earlier_release: bool = False
    """Such a journal has a step for each read of a session, and none for agents that the SDK's Runner has started."""
    is_recorded: bool = True
    change: dict[str, str] = field(default_factory=dict)
    """That of its `Conversation`."""
    session_id: str | None = None
    on_refusal: Reference = lambda: None
    """A weak reference to the function that tells the session that the provider has refused its latest items."""
    lacks_history: bool = False
    """Whether the session has lost what the run first read. Recorded answers do not need it, but a new request does."""
    streaming: Streaming = "off"
    """It is off for inner agents and guardrails, which do not speak to the user."""
    calls: list[tuple[str, str]] = field(default_factory=list)
    """The id and the tool of each call in the latest answer."""
    author: str = ""
    """The path of this conversation, on whose reads its writes rest."""
    interrupts: bool = False
    """Whether `needs_approval` interrupts the SDK's run, and does not ask through Holdfast."""
    has_hooks: bool = False
    """Whether the run has hooks, which get the results of tools."""
    is_whole_run: bool = False
    """Whether the run does nothing but hold this conversation."""
    agent: Agent[Any] | None = None
    """The agent whose turn it is."""
    objections: dict[str, str] = field(default_factory=dict)
    """By the ids of calls: why a callback that has allowed the call in an earlier execution objects now."""
    _callers_context: Reference = lambda: None
    """It is weak, because timers and connections keep a scope in their context variables after its run."""

    @property
    def context(self) -> Any:
        """The object that the runner's caller has given."""
        return self._callers_context()

    @context.setter
    def context(self, context: Any) -> None:
        self._callers_context = weak_reference(context)

    def key(self, *identity: object) -> str:
        return numbered(self.run, digest([self.name, *identity]))

    @property
    def answer(self) -> str:
        """The key of the latest request to the model."""
        return last_numbered(self.run, digest([self.name, "model"]))

    @property
    def next_answer(self) -> str:
        return next_numbered(self.run, digest([self.name, "model"]))

    def inner(self, name: str, reserved_for: Agent[Any] | None = None) -> Scope:
        author = conversation_path(self.run, name, self.author)
        scope = Scope(self.run, self.table, name, reserved_for, self.is_of_earlier_release, author=author)
        scope.interrupts, scope.context = self.interrupts, self.context
        return scope

    @contextmanager
    def entered(self) -> Iterator[None]:
        token = _current.set(self)
        try:
            yield
        finally:
            _current.reset(token)


_current: ContextVar[Scope | None] = ContextVar("holdfast_openai_agents_scope", default=None)


def current_scope() -> Scope | None:
    """A tool may start another run, which inherits the variable but is no part of this conversation."""
    scope = _current.get()
    return scope if scope is not None and scope.run is hf.current_run() else None


def recording_scope() -> Scope | None:
    """The current scope, unless the caller is inside a step, which is recorded as a whole."""
    return current_scope() if hf.current_call() is None else None


def replayable_scope() -> Scope | None:
    """The recording scope, unless an earlier release has not recorded its conversation."""
    return scope if (scope := recording_scope()) is not None and scope.is_recorded else None


def conversation_of(run: hf.Run, agent: Agent[Any], input: Any) -> Conversation:
    outer = _current.get()
    return begin_conversation(run, outer.name if outer else None, agent.name, plain_input(input))


def parsed_arguments(text: str) -> Any:
    try:
        arguments = json.loads(text or "{}")
    except ValueError:
        arguments = None
    return arguments if isinstance(arguments, dict) else {"invalid": text}
