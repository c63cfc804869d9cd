"""What the store says about runs."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any, Literal

from ._values.encoding import from_text
from .questions import Question

RunStatus = Literal["pending", "queued", "running", "waiting", "completed", "stopped", "failed", "cancelled"]


@dataclass(frozen=True)
class RunAction:
    """A way out of a parked run."""

    name: str
    """One of "resume" for `client.resume(id)`, "rewind" for `client.resume(id, rewind=True)`, "fork", "cancel",
    "allow" for the lifting of a switch, and "accept_prompt" for `holdfast agent accept-prompt CHANGE`."""
    steps: list[str] = field(default_factory=list)
    """For a rewind: the steps with an effect that were made since the failure. Check them before you confirm."""
    at: int | None = None
    """For a fork: the number of steps to keep."""
    change: str | None = None
    """For a changed prompt: the id of that change."""


@dataclass(frozen=True)
class UnfinishedWork:
    """Something that a run still owed when it ended."""

    kind: str
    """One of "approved_call" for a call that was approved and not made, "undo" for an undo that has failed or was left
    out, "unknown_outcome", and "started_work" for a run or job that an undone step has started."""
    tool: str
    """The tool or step. It is empty once the run is deleted, and so are `arguments` and `reason`."""
    arguments: str
    """The beginning of the call's arguments, as JSON."""
    reason: str
    effect: str | None = None
    """The id of the effect for `client.effects.plan_undo`. A child of the run may have made it."""
    action: str | None = None
    """What a person can do now to settle the work."""

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> UnfinishedWork:
        return cls(
            fields["kind"],
            fields["tool"],
            fields["arguments"],
            fields["reason"],
            fields.get("effect"),
            fields.get("action"),
        )


@dataclass(frozen=True)
class UnfinishedRun:
    """A run that has ended, and whose work nobody has finished or dismissed yet."""

    id: str
    name: str
    ended: datetime
    exists: bool
    """False if the run has expired or was deleted."""
    work: list[UnfinishedWork]

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> UnfinishedRun:
        work = [UnfinishedWork._read(one) for one in fields["work"]]
        return cls(fields["id"], fields["name"], _time(fields["ended"]), fields["exists"], work)


@dataclass(frozen=True)
class RunInfo:
    """The state of a run."""

    id: str
    name: str
    status: RunStatus
    thread: str | None
    reason: str | None
    """Why the run has ended; None before its end."""
    text: str | None
    """The result as it is stored."""
    questions: list[Question]
    not_undone: list[str] = field(default_factory=list)
    """The steps that should have been undone, but were not: an undo failed, the step's outcome is unknown, or a
    completed child has made it. It also has those of `overwriting`, which a person must check too."""
    changed: bool = False
    """Whether the run has failed because its code does not fit its journal. Nothing was undone then."""
    unserved: bool = False
    """Whether the run waits for a worker, and none serves its name."""
    unused: list[str] = field(default_factory=list)
    """In words: the events, approvals and steps that the run had accepted, and has ended without."""
    obstacle: str | None = None
    """Why the run gets no further: no worker's code fits it, its store is full, or a step waits for a server, a lock or
    a service."""
    overwriting: list[str] = field(default_factory=list)
    """The steps that rested on a read, and whose undo was made after another run had written the same name."""
    successor: str | None = None
    """The id of the new run as which this one has continued."""
    actions: list[RunAction] = field(default_factory=list)
    """The ways out of a parked run, the usual one first. Empty for a run that is not parked."""
    unfinished: list[UnfinishedWork] = field(default_factory=list)
    """The work that the run still owes after its end. A completed run may have some too."""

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
            fields.get("unserved", False),
            fields.get("unused", []),
            fields.get("obstacle"),
            fields.get("overwriting", []),
            fields.get("successor"),
            [RunAction(**one) for one in fields.get("actions", [])],
            [UnfinishedWork._read(one) for one in fields.get("unfinished", [])],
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


@dataclass(frozen=True)
class ListedRun:
    """A run as lists show it. `client.handle(run.id)` leads to its result."""

    id: str
    name: str
    status: RunStatus
    thread: str | None
    parent: str | None
    """The run that started this one."""
    task: str
    """The beginning of its input."""
    labels: dict[str, str]
    started_by: str | None
    created: datetime
    updated: datetime
    """When its status last changed."""
    cost: float | None
    """The cost of its models and of those of its children, if they have prices."""
    reason: str | None
    """The beginning of the reason, if it has failed or reached a limit."""
    unfinished: int = 0
    """How many things it still owes after its end."""

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> ListedRun:
        fields = fields | {name: _time(fields[name]) for name in ("created", "updated")}
        return cls(**{name: fields[name] for name in cls.__dataclass_fields__ if name in fields})


class RunPage(list[ListedRun]):
    """A list of runs, which may go on with another page."""

    next: str | None = None
    """Pass this as `before` to get the next page. None on the last one."""


@dataclass(frozen=True)
class Erasure:
    """How many things `client.erase` has deleted."""

    runs: int
    threads: int
    jobs: int
    schedules: int
    facts: int
    missing_libraries: list[str]
    """Folders on other machines that have facts of an earlier release. Repeat the call there."""
    cancelled: dict[str, list[str]] = field(default_factory=dict)
    """The runs that had not ended and were cancelled, each with the names of the steps that it had to undo."""
    unrewritten: dict[str, str] = field(default_factory=dict)
    """The servers whose append-only files may still have the data, each with the reason. Run `BGREWRITEAOF` there."""

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> Erasure:
        return cls(**{name: fields[name] for name in cls.__dataclass_fields__ if name in fields})


@dataclass(frozen=True)
class Schedule:
    """A run that is started regularly."""

    name: str
    cron: str
    zone: str
    workflow: str
    """The name of the workflow or agent."""
    input: Any
    thread: str | None
    due: datetime | None
    """The next time, or None if there is none."""
    paused: bool = False

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> Schedule:
        input, due = from_text(fields["input"]), None if fields["due"] is None else _time(fields["due"])
        times = fields["cron"], fields["zone"]
        return cls(
            fields["schedule"], *times, fields["name"], input, fields["thread"], due, fields.get("paused", False)
        )


def _time(seconds: float) -> datetime:
    return datetime.fromtimestamp(seconds, timezone.utc)
