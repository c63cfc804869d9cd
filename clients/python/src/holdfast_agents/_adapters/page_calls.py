"""Performs a tool's step. In the run of a page, it also tells the page's readers how the step relates to its call."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from .._execution import recording
from .call_states import UNKNOWN
from .journal_steps import journal_steps
from .masks import masked
from .page_items import mark_failed, unmark_failed, unordered_items
from .pages import Effect, call_digest
from .tool_steps import Outcome, ToolStep

_NOT_REPEATED: str = "An earlier answer to this message has made this call, so it was not repeated. Its result was:"
_made: WeakKeyDictionary[hf.Run, dict[str, Effect]] = WeakKeyDictionary()


def follow_calls(run: hf.Run, made: list[Effect]) -> None:
    """Marks the run as that of a page. `made` has the calls of earlier answers to the same message."""
    _made[run] = {effect.digest: effect for effect in made}


@dataclass(frozen=True)
class PageCall:
    run: hf.Run
    step: ToolStep
    id: str | None
    """The id that the model has given the call. None if code makes it."""
    is_guarded: bool = False
    """Whether guardrails must see the result before a model may."""

    async def perform(self, function: Callable[[Any], Awaitable[Any]]) -> Outcome:
        outcome: Outcome = self._begin() or await self.step.perform(self.run, function)
        if self._is_shown_as_error(outcome):
            with recording.setting(recording.current, None):
                self._mark(outcome, await self.run.client.aio.journal(self.run.id, after=1))
        return outcome

    def perform_sync(self, function: Callable[[Any], Any]) -> Outcome:
        outcome: Outcome = self._begin() or self.step.perform_sync(self.run, function)
        if self._is_shown_as_error(outcome):
            with recording.setting(recording.current, None):
                self._mark(outcome, self.run.client.journal(self.run.id, after=1))
        return outcome

    def _begin(self) -> Outcome | None:
        """Returns the outcome of a call that must not be made again."""
        if self.run not in _made or self.run.suspended:
            return None
        unordered_items(self.run).step(self.step.key, self.id, self.step.rules.effect == "pure", self.is_guarded)
        if self.id is None:
            return None
        unmark_failed(self.run, self.id)
        arguments: Any = json.loads(masked(self.run, json.dumps(self.step.arguments)))
        if (earlier := _made[self.run].get(call_digest(self.step.name, arguments))) is None:
            return None
        if earlier.is_certain:
            return Outcome("settled", f"{_NOT_REPEATED}\n{earlier.result}")
        return Outcome("settled", UNKNOWN, is_unknown=True)

    def _is_shown_as_error(self, outcome: Outcome) -> bool:
        return self.run in _made and self.id is not None and (outcome.kind == "failed" or outcome.is_unknown)

    def _mark(self, outcome: Outcome, journal: list[dict[str, Any]]) -> None:
        assert self.id is not None
        if outcome.is_unknown:
            mark_failed(self.run, self.id, UNKNOWN)
        elif any(step.key == self.step.key and step.is_denied for step in journal_steps(journal)):
            mark_failed(self.run, self.id, outcome.value, is_denied=True)
        else:
            mark_failed(self.run, self.id)
