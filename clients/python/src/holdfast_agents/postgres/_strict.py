"""Records strict reads as tags, and repeats them. The engine says which reads count, and judges the results."""

from __future__ import annotations

import functools
import json
import textwrap
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .. import _strict_reads
from .._strict_reads import Results
from ..calls import Call, call
from ._connections import Connections
from ._drivers import Statement
from ._errors import timeouts_as_outages, was_cut_off
from ._links import Link
from ._read_rounds import ReadRound
from ._readers import Outcome, Reader
from ._reads import digest

_PREFIX: str = "strict\t"
_BROWSING: str = _PREFIX + "browsing\t"
_LONGEST_ARGUMENTS: int = 8192
_LONGEST_SHOWN: int = 32 << 10


@dataclass(frozen=True)
class StrictRead:
    """How to repeat a read. In its tag this follows the digest of the result."""

    id: str
    database: str
    tool: str
    arguments: dict[str, Any]
    """Those that can be stored, each with its shape."""
    check: str | None
    """The digest of `arguments`, which differs if the engine has masked a secret. None if they are not all there."""
    run: str | None
    """The run whose execution keeps the real arguments, if these may not suffice."""
    is_direct: bool
    """False if another tool has made the read, and may have kept a part of the result from the model."""

    @classmethod
    def of(cls, call: Call, reader: Reader, arguments: Mapping[str, Any], database: str) -> StrictRead:
        stored = reader.stored(arguments, _LONGEST_ARGUMENTS)
        is_complete = len(stored) == len(arguments)
        id = digest([database, reader.name, stored if is_complete else [call.arguments, call._count("postgres.read")]])
        kept = None if is_complete and not call._secrets else _strict_reads.kept.get(call.run)
        if kept is not None:
            kept[id] = arguments
        check = digest(stored) if is_complete else None
        return cls(id, database, reader.name, stored, check, call.run if kept else None, call._findings.is_strict)

    @staticmethod
    @functools.lru_cache(64)
    def parse(tag: str) -> StrictRead:
        """A write needs each of its author's reads six times."""
        return StrictRead(**json.loads(tag.partition(" ")[2]))

    def tags(self, call: Call, result: str, browses: bool) -> dict[str, str]:
        """People and models see only what follows the last tab of the name."""
        given = call.arguments if isinstance(call.arguments, dict) else {}
        shown = textwrap.shorten(", ".join(f"{name}={json.dumps(value)}" for name, value in given.items()), 150)
        prefix = _BROWSING if browses else _PREFIX
        return {f"{prefix}{self.id}\t{call.name}({shown})": f"{result} {json.dumps(vars(self))}"}

    def restored(self, reader: Reader) -> Mapping[str, Any] | None:
        """None if the arguments are lost."""
        if self.check == digest(self.arguments):
            return reader.restored(self.arguments)
        owners = (_strict_reads.kept.get(run) for run in (call().run, self.run or ""))
        return next((kept[self.id] for kept in owners if kept and self.id in kept), None)


class StrictReads:
    """The repetitions of one database."""

    def __init__(self, connections: Connections, readers: Mapping[str, Reader]) -> None:
        self._connections = connections
        self._readers = readers

    @property
    def blocks(self) -> bool:
        return self._connections.blocks

    def knows(self, tags: Mapping[str, str]) -> bool:
        return any(StrictRead.parse(tag).tool in self._readers for tag in tags.values())

    async def repeat(self, tags: Mapping[str, str], explains: bool) -> Results:
        """Repeat the reads in a transaction of their own."""

        async def make(link: Link) -> Results:
            database = await link.ask("begin_check")
            own = {name: tag for name, tag in tags.items() if StrictRead.parse(tag).database == database}
            if explains:
                return await self._explained(link, own)
            outcomes = await self._outcomes(link, own)
            return {name: {"digest": reader.digest(outcome)} for name, (reader, outcome) in outcomes.items()}

        with timeouts_as_outages():
            return await self._connections.transact("read", make, has_checker=explains)

    async def unstable_field(self, tags: Mapping[str, str], outcome: Outcome) -> str | None:
        """The field in which a read differs twice more at once. It is empty for the result as a whole."""

        async def make(link: Link) -> dict[str, tuple[Reader, Outcome]]:
            await link.ask("begin_check")
            return await self._outcomes(link, tags)

        for _ in range(2):
            repeated = await self._connections.transact("read", make)
            if not repeated:
                return None
            [(reader, newer)] = repeated.values()
            if reader.digest(newer) == reader.digest(outcome):
                return None
            field = reader.difference(outcome, newer)
            outcome = newer
        return field

    async def digest(self, tag: str, read_round: ReadRound) -> str | None:
        """None if the read cannot be repeated here."""
        repeated = await self._outcome(tag, read_round)
        return repeated and repeated[0].digest(repeated[1])

    async def _explained(self, link: Link, tags: Mapping[str, str]) -> Results:
        if link.checker is not None:
            # A second transaction has another now(), and with this snapshot it has the same data.
            snapshot = await link.query(Statement("SELECT pg_export_snapshot()", {}))
            await link.checker.query(Statement(f"SET TRANSACTION SNAPSHOT '{snapshot}'"))
            await self._connections.set_up(link.checker)
            await link.checker.ask("begin_check")
        # The locks of these reads must be gone before the other connection repeats them.
        second = await self._outcomes(link.checker or link, tags, is_last=False)
        results: Results = {}
        for name, (reader, outcome) in (await self._outcomes(link, tags)).items():
            results[name] = {"digest": reader.digest(outcome)}
            if results[name]["digest"] != reader.digest(other := second[name][1]):
                results[name] = {"unstable": reader.difference(outcome, other)}
            elif StrictRead.parse(tags[name]).is_direct and len(text := reader.text(outcome)) <= _LONGEST_SHOWN:
                results[name]["text"] = text
        return results

    async def _outcomes(
        self, link: Link, tags: Mapping[str, str], is_last: bool = True
    ) -> dict[str, tuple[Reader, Outcome]]:
        read_round = ReadRound(link, len(tags), is_last)
        outcomes = {name: await self._outcome(tag, read_round) for name, tag in tags.items()}
        await read_round.end()
        return {name: outcome for name, outcome in outcomes.items() if outcome is not None}

    async def _outcome(self, tag: str, read_round: ReadRound) -> tuple[Reader, Outcome] | None:
        read = StrictRead.parse(tag)
        if (reader := self._readers.get(read.tool)) is None or (arguments := read.restored(reader)) is None:
            return None
        try:
            outcome = await read_round.call(reader, arguments)
        except Exception as error:
            # A missing column is no reason to wait if the author has read just that error.
            if not tag.startswith(reader.digest(outcome := Outcome(error=error))):
                raise
        if outcome.error is not None and was_cut_off(outcome.error):
            raise outcome.error
        return reader, outcome


def strict_tags(expected: list[dict[str, str]]) -> dict[str, str]:
    return {name: tag for tags in expected for name, tag in tags.items() if name.startswith(_PREFIX)}
