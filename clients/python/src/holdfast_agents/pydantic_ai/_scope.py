"""Tells the parts of the adapter which agent and which call they work for."""

from __future__ import annotations

from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from pydantic_ai import AbstractToolset, RunContext, ToolCallPart

import holdfast_agents as hf

from .._adapters.conversation import Streaming
from .._adapters.kept_state import KeptState
from .._adapters.tool_steps import last_numbered, recording_run
from .._rules import CallRules
from ._history import ThreadTurn


@dataclass
class Scope:
    """One run of one agent. A run of Holdfast may have several."""

    name: str = ""
    """Is a part of the key of each step."""
    change: dict[str, str] = field(default_factory=dict)
    """That of its `Conversation`."""
    author: str = ""
    """The path of this conversation, on whose reads its writes rest."""
    reading: dict[str, CallRules] = field(default_factory=dict)
    """The rules of the tools with `reads`, by the tools' names."""
    inherited: dict[str, CallRules] = field(default_factory=dict)
    """The entries in the table of the agent that has delegated to this one, for tools that it does not have itself."""
    known_names: set[str] = field(default_factory=set)
    """The names that have matched a tool so far."""
    functions: dict[str, object] = field(default_factory=dict)
    """The function of each tool by the tool's name. It is None where the toolset does not show it."""
    steps: dict[str, CallRules] = field(default_factory=dict)
    """The rules of the tools whose calls become steps together, when one answer has several."""
    is_answer_released: bool | None = None
    """Whether release 963d7aab has recorded the model's latest answer, so that its calls are steps as they were then.

    It is None before the first answer, when the calls come from the history.
    """
    model_stem: str = ""
    """That of the key of the latest request to the model."""
    hidden_tools: set[tuple[int, str]] = field(default_factory=set)
    """The tools that a filter had offered in an earlier execution and hides now, each with the number of the turn."""
    objections: dict[tuple[int, str], str] = field(default_factory=dict)
    """Why a hook objects now to a call that it had let pass, by the number of the turn and the id of the call."""
    streaming: Streaming = "off"
    turn: ThreadTurn | None = None
    """Is set if the thread remembers this agent's messages."""
    run: hf.Run | None = None
    callers_deps: Any = None
    """Those of the outermost agent."""

    @property
    def answer(self) -> str:
        """The key of the latest request to the model."""
        return "" if self.run is None else last_numbered(self.run, self.model_stem)

    def kept_state(self, context: RunContext[Any]) -> KeptState:
        return KeptState("deps", context.deps, context.deps is self.callers_deps)


@dataclass(frozen=True)
class Started:
    """A run that was started for the workers."""

    run: hf.Run
    turn: ThreadTurn | None


@dataclass
class GuardedCall:
    """A call on its way through the hooks and the toolsets, each of which may stop it before its step."""

    scope: Scope
    was_stopped: bool
    """Whether one of them has done so in an earlier execution."""
    has_step: bool = False


guarded_call: ContextVar[GuardedCall | None] = ContextVar("holdfast_pydantic_ai_guarded_call", default=None)
current_scope: ContextVar[Scope | None] = ContextVar("holdfast_pydantic_ai_scope", default=None)
started: ContextVar[Started | None] = ContextVar("holdfast_pydantic_ai_started", default=None)
asked_call: ContextVar[ToolCallPart | None] = ContextVar("holdfast_pydantic_ai_call", default=None)
"""The call as the model has made it. Toolsets get it with validated arguments, and perhaps under another name."""
is_probing: ContextVar[bool] = ContextVar("holdfast_pydantic_ai_probing", default=False)
"""Whether a request only tests a refusal, so that nobody must see its answer."""
validated_outputs: ContextVar[list[object] | None] = ContextVar("holdfast_pydantic_ai_validated", default=None)
"""In the step of an output function, this gets each output that reaches a validator."""
called_leaf: ContextVar[AbstractToolset[Any] | None] = ContextVar("holdfast_pydantic_ai_leaf", default=None)


def scope() -> Scope:
    return current_scope.get() or Scope()


def replayable_run() -> hf.Run | None:
    """The run that records the current agent, unless the caller is inside a step."""
    return run if (run := recording_run()) is not None and scope().run is run else None


def asked_name() -> str | None:
    return None if (call := asked_call.get()) is None else call.tool_name
