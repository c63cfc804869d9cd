"""The repetitions of an author's strict reads within one write."""

from __future__ import annotations

from collections.abc import Mapping

from .._findings import Check
from .._strict_reads import Results, is_known
from ..errors import Conflict, Invalid
from ._links import Link
from ._strict import StrictRead, StrictReads


class Unconfirmed(Conflict):
    """The engine does not let the transaction commit. It finds out why, and may then ask for another try."""


class Validation:
    def __init__(self, writer: str, reads: StrictReads, tags: Mapping[str, str], check: Check) -> None:
        self._writer = writer
        self._reads = reads
        self._tags = tags
        self._check = check
        self._own: dict[str, str] = {}

    async def before_function(self, link: Link, database: str) -> None:
        """A stale decision does not reach the function. At SERIALIZABLE, PostgreSQL also learns of the reads here."""
        self._own = {name: tag for name, tag in self._tags.items() if StrictRead.parse(tag).database == database}
        for name, tag in self._own.items():
            if not self._reads.knows({name: tag}) and is_known({name: tag}):
                raise Invalid(
                    f"{self._writer} rests on a read by {StrictRead.parse(tag).tool}, which it cannot repeat: declare "
                    "both with the same Database"
                )
        await self._confirm(await self._inside(link), link.blocks)

    async def after_function(self, link: Link) -> dict[str, str]:
        """Return the tags that the write has changed, so that they are no conflict for its own author."""
        return self._changed(await self._inside(link))

    async def before_commit(self, checker: Link) -> None:
        """The second connection sees what others have committed while the function ran or waited for a lock."""
        await self._confirm(await self._reads.results(checker, self._own), checker.blocks)

    async def _inside(self, link: Link) -> Results:
        async with link.read_only():
            return await self._reads.results(link, self._own)

    async def _confirm(self, results: Results, blocks: bool) -> None:
        elsewhere = {name: {"elsewhere": True} for name in self._tags if name not in self._own}
        if not await self._check(blocks, results=results | elsewhere):
            raise Unconfirmed("the data has changed since it was read", names=list(self._changed(results)))

    def _changed(self, results: Results) -> dict[str, str]:
        tags = {name: f"{result['digest']} {self._own[name].partition(' ')[2]}" for name, result in results.items()}
        return {name: tag for name, tag in tags.items() if tag != self._own[name]}
