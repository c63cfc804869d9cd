"""Records the calls of a thread's earlier runs that a later run may meet again, as after an interrupt."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import asdict, dataclass, replace
from typing import Any

import holdfast_agents as hf

from .._adapters.journal_steps import JournalStep, journal_steps
from .._adapters.tool_steps import Outcome, _failure, _outcome, digest


@dataclass(frozen=True)
class Record:
    """The state of one call when its run ended."""

    tool: str
    idempotency_key: str | None = None
    """It is None if the call never began."""
    outcome: Outcome | None = None
    is_uncertain: bool = False
    """Whether the call may have taken effect, although it has no outcome."""

    def after(self, earlier: Record | None) -> Record:
        """Adds what is still true of an earlier run's record of the same call."""
        if earlier is None:
            return self
        return replace(
            self,
            idempotency_key=earlier.idempotency_key or self.idempotency_key,
            outcome=self.outcome or earlier.outcome,
            is_uncertain=self.is_uncertain or earlier.is_uncertain,
        )

    def text(self) -> str:
        return json.dumps(asdict(self))

    @classmethod
    def read(cls, text: str) -> Record:
        fields = json.loads(text)
        return cls(**fields | {"outcome": fields["outcome"] and Outcome(**fields["outcome"])})


def step_key(invocation: str, call: str) -> str:
    """A workflow's journal has the steps of several invocations, which must not get each other's interrupts."""
    return f"{call}/{digest(invocation)[:8]}"


def journal_records(journal: list[dict[str, Any]], run: str, invocation: str) -> dict[str, Record]:
    """The calls of an invocation by their keys."""
    records: dict[str, Record] = {}
    for key, record in _steps(run, journal):
        call, separator, _ = key.rpartition("/")
        # The keys of earlier releases have one part.
        if not separator or key == step_key(invocation, call):
            records[call or key] = record
    return records


def is_interrupt(outcome: Outcome) -> bool:
    return outcome.kind == "returned" and outcome.value["kind"] == "GraphInterrupt"


def _steps(run: str, journal: list[dict[str, Any]]) -> Iterator[tuple[str, Record]]:
    for step in journal_steps(journal):
        record = Record(step.name)
        if step.has_begun:
            record = replace(record, idempotency_key=f"{run}:{step.place}", is_uncertain=True)
        yield step.key, record if step.end is None else _ended(record, step)


def _ended(record: Record, step: JournalStep) -> Record:
    end: dict[str, Any] = step.end or {}
    # The journal has only the beginning of a large result, so a person must decide about that call.
    if "result" in end and "omitted" not in end:
        outcome = _outcome(end["result"])
        if outcome.kind == "returned" and not (isinstance(outcome.value, dict) and "kind" in outcome.value):
            return record  # This is a step of another adapter, in the same workflow.
        return replace(record, outcome=None if is_interrupt(outcome) else outcome, is_uncertain=False)
    if end.get("mayHaveTakenEffect", True):
        return replace(record, is_uncertain=True)
    if record.idempotency_key is None and not step.is_denied and not step.is_stale:
        return record  # The end of its run has ended it.
    failure = hf.StepFailed(record.tool, end["failed"], may_have_taken_effect=False)
    return replace(record, outcome=_failure(failure), is_uncertain=False)
