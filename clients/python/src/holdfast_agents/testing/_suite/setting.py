"""What the adapters of a fork work with."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from .._race_callers import current_part
from .._race_host import Message
from .effects import Effects
from .tape import FileState, Tape


@dataclass
class Call:
    """An operation, with what its first call has got from outside."""

    repeat: Callable[[], object]
    tape: Tape


@dataclass
class Setting:
    """What an adapter gets in a fork, to make the application behave as in production."""

    objects: list[Any]
    effects: Effects
    directory: str
    """The only folder in which the fork may write."""
    calls: dict[str, Call] = field(default_factory=dict)
    """What each caller of the present race repeats."""
    before_run: list[Callable[[], None]] = field(default_factory=list)
    before_call: list[Callable[[], None]] = field(default_factory=list)
    after_call: list[Callable[[], None]] = field(default_factory=list)
    changed_files: Callable[[], list[Message]] = list
    # With these statuses a server refuses a request on purpose.
    refusals: list[object] = field(default_factory=lambda: [502, 503, 504])
    pass_time: Callable[[bool], float] = lambda is_late: 0
    """It returns the seconds by which the callers' clock is ahead."""

    def instances(self, *classes: Any) -> list[Any]:
        wanted: tuple[Any, ...] = tuple(filter(None, classes))
        return [one for one in self.objects if issubclass(type(one), wanted)]

    def refuse(self, obstacle: str) -> str:
        """Leave the race without a verdict, even if the application catches the error."""
        self.effects.shared.add("obstacles", obstacle)
        return obstacle

    def tape(self) -> Tape:
        """Return the replies for the present caller. In another order, it may make the requests of its rival."""
        first, second = (self.calls[part].tape for part in ("ba" if current_part.get() == "b" else "ab"))
        return first if first is second else Tape(first.exchanges + second.exchanges, first.programs + second.programs)

    def files_before(self) -> dict[str, FileState]:
        return self.calls["b"].tape.files | self.calls["a"].tape.files
