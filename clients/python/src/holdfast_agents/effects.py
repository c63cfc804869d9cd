"""These records show an operator the effects, and their switches and caps."""

from __future__ import annotations

from dataclasses import dataclass, field, fields
from datetime import datetime, timezone
from typing import Any, Literal, TypeVar

Setting = Literal["allow", "ask", "hold", "refuse"]
_T = TypeVar("_T")


def _read(kind: type[_T], message: dict[str, Any], **converted: Any) -> _T:
    """A later program may send further fields."""
    known: set[str] = {one.name for one in fields(kind)}  # type: ignore[arg-type]
    if "at" in message:
        converted["at"] = datetime.fromtimestamp(message["at"], timezone.utc)
    return kind(**{name: value for name, value in message.items() if name in known} | converted)


@dataclass(frozen=True)
class RecordedEffect:
    """A call that has changed something outside its run, or may have."""

    id: str
    """The idempotency key of the call."""
    run: str
    agent: str
    context: dict[str, str]
    tool: str
    at: datetime
    """When its last attempt began."""
    arguments: Any
    result: Any
    """What its function has returned. For a framework's tool without `@hf.tool`, what the model has got."""
    state: Literal["done", "in_flight", "unknown", "undone"]
    approvers: list[str]
    started_runs: list[str]
    has_undo: bool


@dataclass(frozen=True)
class HeldCall:
    """A call that a switch keeps from beginning."""

    id: str
    run: str
    agent: str
    context: dict[str, str]
    tool: str
    at: datetime
    """Since when it is held."""
    arguments: Any


@dataclass(frozen=True)
class EffectPage:
    """A part of a list of effects."""

    effects: list[RecordedEffect]
    next: str | None
    """The `before` of the next page, or None on the last one. A page before that may be short, or even empty."""


@dataclass(frozen=True)
class Switch:
    """An operator's order about the effects that match its tool, its agent and its context."""

    setting: Setting
    tool: str | None
    agent: str | None
    context: dict[str, str]
    reason: str
    by: str
    at: datetime


@dataclass(frozen=True)
class Cap:
    """A bound on effects, with the options of `Effects.cap`."""

    name: str
    most: float
    within: float | None
    sum: str | None
    each: str | None
    rows: bool
    tool: str | None
    agent: str | None
    context: dict[str, str]
    total: float | None
    """How much of it is used. None if it has no single total."""


@dataclass(frozen=True)
class ControlStatus:
    """The switches and caps that hold now."""

    switches: list[Switch]
    caps: list[Cap]
    held_runs: int
    warnings: list[str]
    """Say where the switches and caps do not hold."""
    held: list[HeldCall] = field(default_factory=list)
    """The calls of up to 200 of the held runs, the oldest first."""


@dataclass(frozen=True)
class ControlChange:
    """Tells an operator where a new switch or cap does not hold yet."""

    in_flight: list[RecordedEffect]
    """The effects that match a switch, had begun before it, and have not ended."""
    warnings: list[str]
    """Name each option that matches nothing, and each worker that would ignore the change."""
    released: list[HeldCall] = field(default_factory=list, compare=False)
    """The held calls that "allow" has released."""
    previous: Cap | None = field(default=None, compare=False)
    """The cap that had the same name before, if it was another one."""


@dataclass(frozen=True)
class UndoItem:
    """Says what an undo would do with one effect."""

    effect: RecordedEffect
    action: Literal["undo", "undo_unchecked", "skip"]
    """With "undo_unchecked", nothing shows whether the effect's data has changed since."""
    reason: str


@dataclass(frozen=True)
class UndoPlan:
    """The dry run of an undo. The newest effect comes first."""

    id: str
    items: list[UndoItem]
    _selection: dict[str, Any] = field(default_factory=dict, repr=False, compare=False)
