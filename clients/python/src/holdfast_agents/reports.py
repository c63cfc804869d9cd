"""What the store says about runs."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

from ._values import from_text
from .questions import Question as Question  # Earlier releases had it here.


@dataclass(frozen=True)
class RunInfo:
    """The state of a run."""

    id: str
    name: str
    status: Literal["pending", "queued", "running", "waiting", "completed", "stopped", "failed", "cancelled"]
    thread: str | None
    reason: str | None
    """Why the run has ended; None before its end."""
    text: str | None
    """The result as it is stored."""
    questions: list[Question]
    not_undone: list[str] = field(default_factory=list)
    """The steps that should have been undone, but were not: an undo failed, or the step's outcome is unknown."""
    changed: bool = False
    """Whether the run has failed because its code does not fit its journal. Nothing was undone then."""

    @property
    def result(self) -> Any:
        """The result, read as JSON if it is JSON."""
        return None if self.text is None else from_text(self.text)

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> RunInfo:
        questions = [Question._read(question) for question in fields["questions"]]
        return cls(
            fields["id"],
            fields["name"],
            fields["status"],
            fields["thread"],
            fields["reason"],
            fields["result"],
            questions,
            fields.get("not_undone", []),
            fields.get("changed", False),
        )


@dataclass(frozen=True)
class Answer:
    """A person's answer to `run.ask`. It is true if the person has approved."""

    approved: bool
    details: Any = None
    """What the question was about, as the person may have changed it."""
    reason: str = ""
    by: str = ""
    expired: bool = False

    def __bool__(self) -> bool:
        return self.approved
