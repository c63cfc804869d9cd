"""Chooses the isolation level of a write. It has no effects.

SERIALIZABLE protects a function that reads and writes without locks. But a function with locks of its own is written
for READ COMMITTED: at SERIALIZABLE its snapshot is older than its lock, so it would miss what the last holder wrote.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from ._links import Mode

Isolation = Literal["read committed", "repeatable read", "serializable"]
MODES: dict[Isolation, Mode] = {"read committed": "plain", "repeatable read": "snapshot", "serializable": "write"}
_DUPLICATES: frozenset[str] = frozenset({"23505", "23P01"})


@dataclass
class Level:
    """The level for the next try of one call."""

    mode: Mode
    is_final: bool
    has_met_duplicate: bool = False

    def fits(self, takes_locks: bool) -> bool:
        """Whether the try may commit. A call that has once taken a lock stays at the connection's own level."""
        if self.is_final:
            return True
        tried = self.mode
        self.mode = "own" if takes_locks else "write"
        self.is_final = takes_locks
        return self.mode == tried

    def may_explain(self, sqlstates: set[str], takes_locks: bool) -> bool:
        """Whether the function's error may come from the level, so that it deserves another try."""
        if self.is_final:
            return False
        # Without a lock, an error at the connection's own level may be one that no serial order has.
        if takes_locks or self.mode == "own":
            return not self.fits(takes_locks)
        # "Get or create" cannot get a row that is newer than its snapshot.
        is_first_duplicate = not self.has_met_duplicate and not _DUPLICATES.isdisjoint(sqlstates)
        self.has_met_duplicate |= is_first_duplicate
        return is_first_duplicate
