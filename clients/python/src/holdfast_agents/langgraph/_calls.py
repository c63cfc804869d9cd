"""Makes one execution of a tool or a node a step, unless an earlier run of the thread has finished it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from typing import Any

from langchain_core.messages import ToolMessage
from langgraph.config import get_config
from langgraph.errors import GraphInterrupt, ParentCommand
from langgraph.types import interrupt

import holdfast_agents as hf

from .. import calls
from .._adapters.answers import Place
from .._adapters.authors import SharedState
from .._adapters.kept_state import KeptState
from .._adapters.page_calls import PageCall
from .._adapters.tool_steps import Outcome, ToolStep, digest
from .._execution.recording import setting
from .._rules import CallRules
from ._descriptions import readable
from ._invocation import Invocation
from ._keys import CallKey, current_task
from ._private import CONFIG_KEY_SCRATCHPAD
from ._records import Record, is_interrupt, step_key

current_call: ContextVar[Call | None] = ContextVar("holdfast_langgraph_call", default=None)


class Call:
    """Interrupts are results of its step too, because they are not failures."""

    def __init__(
        self,
        invocation: Invocation,
        name: str,
        key: CallKey,
        arguments: Any,
        rules: CallRules,
        shared: SharedState,
        place: Place | None = None,
        call_id: str | None = None,
    ) -> None:
        id, earlier = invocation.id, invocation.earlier
        step = digest([id, key.released]) if invocation.is_released else step_key(id, key.text)
        self._earlier: Record = earlier.get(key.text) or earlier.get(key.released) or Record(name)
        if self._earlier.idempotency_key is not None:
            # A look-up would ask for this run's key and attempts, and miss the effect under the earlier key.
            rules = replace(rules, look_up=None)
        self.may_act_before_interrupt: bool = False
        """Whether running the function again after its `interrupt` may repeat an effect."""
        self.answered_interrupts: int = 0
        """How many calls of `interrupt` in the function have returned."""
        self._step: ToolStep = ToolStep(
            name,
            step,
            arguments,
            rules,
            key.answer,
            readable=lambda _: self._shown,
            keeps_first_arguments=True,
            place=place,
            shared=shared,
            state=KeptState("context", invocation.context),
            agents=() if (task := current_task.get()) is None else task.agents,
        )
        self._page_call = PageCall(invocation.run, self._step, call_id)
        self._invocation: Invocation = invocation
        self._key: str = key.text
        self._shown: Any = None
        invocation.own.setdefault(key.text, Record(name))

    def perform(self, function: Callable[[Any], Any]) -> Outcome:
        def call(edited: Any) -> Any:
            try:
                with self._executing():
                    return self._encode("result", function(edited))
            except (GraphInterrupt, ParentCommand) as signal:
                return self._encode(type(signal).__name__, signal.args[0])

        return self._decode(self._earlier.outcome or self._page_call.perform_sync(call))

    async def aperform(self, function: Callable[[Any], Awaitable[Any]]) -> Outcome:
        async def call(edited: Any) -> Any:
            try:
                with self._executing():
                    return self._encode("result", await function(edited))
            except (GraphInterrupt, ParentCommand) as signal:
                return self._encode(type(signal).__name__, signal.args[0])

        return self._decode(self._earlier.outcome or await self._page_call.perform(call))

    @contextmanager
    def _executing(self) -> Iterator[None]:
        attempt, first_key = hf.call(), self._earlier.idempotency_key
        if attempt._is_repeat:
            yield
            return
        is_unprotected = self._step.rules.effect in (None, "unprotected")
        if self._earlier.is_uncertain and is_unprotected and attempt.attempt == 1:
            # The engine now asks a person, and makes the next attempt only with their permission.
            raise hf.Error(f"an earlier run began this call as {first_key}, and ended without its outcome")
        if first_key and self.may_act_before_interrupt and is_unprotected and attempt.attempt == 1:
            raise hf.Error(
                f"the node has run up to its interrupt() as {first_key}, and would now repeat all that it did before. "
                "If that is nothing, name it in durable(interrupt_first=…); else move the effect to a node of its own"
            )
        attempt = replace(attempt, key=first_key or attempt.key)
        self._invocation.own[self._key] = Record(self._step.name, attempt.key, is_uncertain=True)
        self.answered_interrupts = 0
        with setting(calls.current, attempt), setting(current_call, self):
            yield

    def _encode(self, kind: str, value: Any) -> dict[str, Any]:
        if self._step.rules.is_read and isinstance(value, ToolMessage) and value.status == "error":
            raise hf.Refused(value.text)
        is_question = kind == GraphInterrupt.__name__
        self._shown = {"interrupts": readable([each.value for each in value])} if is_question else readable(value)
        return {"kind": kind, "value": self._invocation.encode(value), "answers": self.answered_interrupts}

    def _decode(self, outcome: Outcome) -> Outcome:
        own = self._invocation.own
        if outcome is not self._earlier.outcome:
            kept = None if is_interrupt(outcome) else outcome
            own[self._key] = replace(own[self._key], outcome=kept, is_uncertain=False)
        if outcome.kind != "returned":
            return outcome
        self._skip_answers(outcome.value.get("answers", 0) - self.answered_interrupts)
        value = self._invocation.saver.decode(outcome.value["value"])
        if is_interrupt(outcome):
            raise GraphInterrupt(tuple(value))
        if outcome.value["kind"] == ParentCommand.__name__:
            raise ParentCommand(value)
        return Outcome("returned", value, outcome.note)

    def _skip_answers(self, count: int) -> None:
        """LangGraph gives a task's answers out in order. The next `interrupt` must not get those of a recorded call."""
        if count > 0 and len(get_config()["configurable"][CONFIG_KEY_SCRATCHPAD].resume) >= count:
            for _ in range(count):
                interrupt(None)
