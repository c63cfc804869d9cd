"""The repetitions of an author's strict reads within one write."""

from __future__ import annotations

import math
import time
from collections.abc import Mapping

from .._findings import Check
from .._strict_reads import Results, is_known
from ..errors import Conflict, Invalid
from ._drivers import Statement, sqlstate
from ._links import Link
from ._read_rounds import ReadRound
from ._strict import StrictRead, StrictReads

_LOCK_TIMEOUT: str = "55P03"
_COMMIT_ALONE: Statement = Statement("SELECT pg_advisory_xact_lock(hashtext('holdfast.commit'))")


class Unprepared(Exception):
    """The function must run again: at another level, or after further reads were repeated."""


class Unconfirmed(Conflict):
    """The engine does not let the transaction commit. It finds out why, and may then ask for another try."""


class Validation:
    def __init__(self, writer: str, reads: StrictReads, tags: Mapping[str, str], check: Check) -> None:
        self._writer = writer
        self._reads = reads
        self._tags = tags
        self._check = check
        self._own: dict[str, str] = {}
        self.checks_ahead = False
        self._limit = math.inf
        self._has_overrun = False

    async def after_race(self) -> None:
        """Make the next try's first check before its snapshot, which slow reads would otherwise let grow old."""
        if self._own:
            self.checks_ahead = True
            await self._confirm(await self._reads.repeat(self._own, explains=False), self._reads.blocks)

    async def before_function(self, link: Link, database: str) -> None:
        """A stale decision does not reach the function. At SERIALIZABLE, PostgreSQL also learns of the reads here."""
        if self.checks_ahead:
            return
        self._limit = link.idle_limit
        self._own = {name: tag for name, tag in self._tags.items() if StrictRead.parse(tag).database == database}
        for name, tag in self._own.items():
            if not self._reads.knows({name: tag}) and is_known({name: tag}):
                raise Invalid(
                    f"{self._writer} rests on a read by {StrictRead.parse(tag).tool}, which it cannot repeat: declare "
                    "both with the same Database"
                )
        await self._confirm(await self._round(link, is_last=False), link.blocks)

    async def after_function(self, link: Link) -> dict[str, str]:
        """Return the tags that the write has changed, so that they are no conflict for its own author."""
        return self._changed(await self._round(link, is_last=False))

    async def lock_commit(self, link: Link) -> None:
        """PostgreSQL can put only those writes in order that have made their first check inside."""
        await (link.query(_COMMIT_ALONE) if self.checks_ahead else link.ask("lock_commit"))

    async def before_commit(self, checker: Link, is_last: bool) -> None:
        """The second connection sees what others have committed while the function ran or waited for a lock.

        The engine is asked even if nothing has changed, because it also refuses an attempt that has ended.
        """
        await self._confirm(await self._round(checker, is_last), checker.blocks)

    async def _round(self, link: Link, is_last: bool) -> Results:
        """Repeat each read once. A round that overruns ends the try, and the second one ends the attempt."""
        results: Results = {}
        times: dict[str, float] = {}
        end = time.monotonic() + self._limit
        read_round = ReadRound(link, len(self._own), is_last)
        for name, tag in self._own.items():
            start = time.monotonic()
            try:
                if (digest := await self._reads.digest(tag, read_round)) is not None:
                    results[name] = {"digest": digest}
            except Exception as error:
                # PostgreSQL also ends a transaction in which a function computes for that long.
                if sqlstate(error) == _LOCK_TIMEOUT or time.monotonic() < end:
                    raise
            times[name] = time.monotonic() - start
            if time.monotonic() < end:
                continue
            slowest = max(times, key=times.__getitem__)
            if self._has_overrun and not await self._check(link.blocks, results={slowest: {"slow": True}}):
                raise Unconfirmed("a read is too slow to repeat")
            self._has_overrun = True  # The worker may only have been paused.
            raise Unprepared
        await read_round.end()
        return results

    async def _confirm(self, results: Results, blocks: bool) -> None:
        elsewhere = {name: {"elsewhere": True} for name in self._tags if name not in self._own}
        if not await self._check(blocks, results=results | elsewhere):
            raise Unconfirmed("the data has changed since it was read", names=list(self._changed(results)))

    def _changed(self, results: Results) -> dict[str, str]:
        tags = {name: f"{result['digest']} {self._own[name].partition(' ')[2]}" for name, result in results.items()}
        return {name: tag for name, tag in tags.items() if tag != self._own[name]}
