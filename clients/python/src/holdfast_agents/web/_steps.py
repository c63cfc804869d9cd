"""Says what the steps of an answer have done, in words for the model and for the page."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._adapters.call_states import TEXTS, CallState, state_of
from .._adapters.journal_steps import JournalStep
from .._adapters.pages import Effect, call_digest
from .._adapters.tool_steps import Outcome, _outcome, as_text, beginning


@dataclass(frozen=True)
class StepReport:
    step: JournalStep
    state: CallState
    call: str | None
    is_pure: bool
    result: str
    """The text for the model."""

    @classmethod
    def of(cls, step: JournalStep, facts: Mapping[str, Any], states: Mapping[str, CallState]) -> StepReport:
        """`facts` are those of `Items.step`. If the stream has lost them, the step counts as an effect of code."""
        state: CallState = state_of(step, states)
        result: str = TEXTS[state]
        if state == "done" and not facts.get("is_guarded", True) and step.end and "omitted" not in step.end:
            result = _readable(step.end["result"])
        return cls(step, state, facts.get("id"), facts.get("is_pure", False), result)

    @property
    def summary(self) -> str:
        """The text for the page, which may not be meant to see the result."""
        return TEXTS[self.state]


def effects_of(reports: list[StepReport]) -> list[Effect]:
    effects: list[Effect] = []
    for index, report in enumerate(reports):
        if report.is_pure or report.state not in ("done", "unknown", "asking"):
            continue
        name: str = report.step.name
        digest: str = call_digest(name, report.step.arguments)
        if report.state == "asking":
            # The answer to its question makes such a call again, from its beginning.
            if any((each.step.name, each.call) == (name, report.call) for each in reports[index + 1 :]):
                continue
            digest = ""
        arguments: str = beginning(as_text(report.step.arguments))
        effects.append(Effect(name, arguments, report.result, digest, report.state == "done", report.call is not None))
    return effects


def _readable(result: Any) -> str:
    outcome: Outcome = _outcome(result)
    value: Any = result.get("shown", outcome.value) if outcome.kind == "returned" else outcome.value
    return f"{outcome.note}\n{beginning(as_text(value))}".lstrip()
