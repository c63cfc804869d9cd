"""How far an execution has got on its way out."""

from __future__ import annotations

import enum
from dataclasses import dataclass, replace


class Phase(enum.IntEnum):
    RUNNING = 0
    LEFT = 1
    """The code gets no further step, and may still be unwinding."""
    ENDED = 2
    """The engine knows how the code has ended, and may ask for undos."""
    CLOSED = 3


@dataclass(frozen=True)
class Divergence:
    """The code does not fit its journal, so the run stops unharmed."""

    reason: str


@dataclass(frozen=True)
class Abandonment:
    """This process leaves the run as a crash would, and records nothing more."""

    interrupt: BaseException | None = None


@dataclass(frozen=True)
class State:
    phase: Phase = Phase.RUNNING
    cause: Divergence | Abandonment | None = None

    def reaching(self, phase: Phase) -> State:
        return replace(self, phase=max(self.phase, phase))

    def leaving(self, cause: Divergence | Abandonment) -> State:
        """The first interrupt stays, because the caller must get it."""
        return State(max(self.phase, Phase.LEFT), cause if self.interrupt is None else self.cause)

    @property
    def interrupt(self) -> BaseException | None:
        return self.cause.interrupt if isinstance(self.cause, Abandonment) else None

    @property
    def divergence(self) -> str | None:
        return self.cause.reason if isinstance(self.cause, Divergence) else None
