"""Decides whether all that an author has read about the data of a write is still true. It has no effects.

This is the rule for reads that are not strict. A read is *in doubt* if it may be stale and may matter to the write:

- If each query of a read has loaded whole rows through the ORM, the read has a digest of each row. It is in doubt if
  one of these rows has changed, and the write loads that row, changes it, points a foreign key to it, or reads its
  table in another way. It is also in doubt if the write inserts into one of its tables.
- Any other read is in doubt whenever the write uses one of its tables. These are reads with psycopg, raw SQL, a count,
  single columns, a filter over other tables, an empty query, more than 1,000 rows, or a primary key that is not made of
  integers, texts, UUIDs or dates.

Each read in doubt is repeated in the snapshot of the write, and an equal result is no conflict. After the write, the
reads that it has changed are repeated too, so that the author's own change causes no conflict later.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from ._reads import Read, Row, row_name, row_tag

# After an own write, a longer list has only its rows: a change of any of their columns is then a conflict.
_MOST_ROWS_TO_REPEAT: int = 20


@dataclass(frozen=True)
class RowState:
    digest: str
    place: str = ""
    """Changes with each update, also with one that writes the same values."""
    locker: str = ""


@dataclass(frozen=True)
class Sighting:
    """What the repetition of a read has shown."""

    digest: str
    rows: set[Row] | None = None
    """None if the rows do not tell all."""


@dataclass(frozen=True)
class Footprint:
    """What a write has done."""

    used: set[str] = field(default_factory=set)
    written: set[str] = field(default_factory=set)
    grown: set[str] = field(default_factory=set)
    """The tables into which it has inserted."""
    scanned: set[str] = field(default_factory=set)
    """The tables of which it may have read any row."""
    rows: set[Row] = field(default_factory=set)
    """The rows that it has loaded, locked or changed."""
    changed: dict[Row, str] = field(default_factory=dict)
    """The new digests of the author's rows that it has changed."""


@dataclass(frozen=True)
class Check:
    store: str
    reads: list[Read]
    before: Mapping[Row, RowState]
    """The author's rows in the snapshot of the write."""

    def stale_rows(self, read: Read) -> list[Row]:
        return [row for row, digest in read.rows.items() if self.before[row].digest != digest]

    def likely_doubts(self, earlier: Footprint | None) -> list[Read]:
        """The reads to repeat before the function, judged by what it did last time. Afterwards it is too late."""
        return [
            read
            for read in self.reads
            if (read.is_by_result or self.stale_rows(read)) and (earlier is None or read.uses(earlier.used))
            or earlier is not None and read.uses(earlier.grown)
        ]  # fmt: skip

    def doubts(self, write: Footprint) -> list[Read]:
        """The reads that only their repetition can confirm."""
        return [read for read in self.reads if self._hits(read, write) or self._rests_on_tables(read, write)]

    def stale_names(self, write: Footprint, repeated: Mapping[Read, Sighting | None]) -> list[str]:
        names: set[str] = set()
        for read in self.doubts(write):
            again = repeated[read]
            if self._is_confirmed(read, again):
                continue
            if hits := self._hits(read, write):
                names.update(row_name(self.store, row) for row in hits)
            elif read.name is not None and (read.is_by_result or self._has_new_rows(again, write)):
                names.add(read.name)
        return sorted(names)

    def overtaken(self, write: Footprint, repeated: Mapping[Read, Sighting | None]) -> list[Read]:
        """The reads that were true before the write, and are repeated after it, so that they can be compared later."""

        def is_overtaken(read: Read) -> bool:
            if self._rests_on_tables(read, write):
                return read.uses(write.written)
            is_true = not self.stale_rows(read) or self._is_confirmed(read, repeated.get(read))
            return is_true and len(read.rows) <= _MOST_ROWS_TO_REPEAT and not write.changed.keys().isdisjoint(read.rows)

        return [read for read in self.reads if is_overtaken(read)]

    def new_tags(self, write: Footprint, after: Mapping[Read, Sighting | None]) -> dict[str, str]:
        tags = dict(row_tag(self.store, row, digest) for row, digest in write.changed.items())
        for read in self.reads:
            if read.name is None or read.note is None:
                continue
            note, again = read.note, after.get(read)
            if again is not None and self._rests_on_tables(read, write):
                # No tag covers a row that the write has inserted.
                note = replace(note, digest=again.digest, is_by_rows=False)
            elif again is not None and again.rows is not None and again.rows <= read.rows.keys():
                note = replace(note, digest=again.digest)
            elif read in after or not write.changed.keys().isdisjoint(read.rows):
                note = replace(note, digest=None)
            if note != read.note:
                tags[read.name] = note.tag
        return tags

    def _hits(self, read: Read, write: Footprint) -> list[Row]:
        whole = write.scanned | write.grown
        return [row for row in self.stale_rows(read) if row in write.rows or row[0] in whole]

    @staticmethod
    def _rests_on_tables(read: Read, write: Footprint) -> bool:
        return read.uses(write.used if read.is_by_result else write.grown)

    @staticmethod
    def _is_confirmed(read: Read, again: Sighting | None) -> bool:
        return again is not None and read.note is not None and again.digest == read.note.digest

    def _has_new_rows(self, again: Sighting | None, write: Footprint) -> bool:
        if again is None or again.rows is None:
            return True
        return any(row[0] in write.grown and row not in self.before for row in again.rows)
