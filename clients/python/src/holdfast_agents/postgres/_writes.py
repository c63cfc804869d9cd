"""One try of a writing transaction: it takes the key, calls the function, checks the reads, and stores the result."""

# After a serialization failure or a deadlock, the first repetition of the reads comes before the transaction, so that
# a slow read does not let the write's snapshot grow old. Such a try holds the commit lock alone.

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Mapping
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any

from .._logs import warn_once
from .._values.encoding import hints
from .._values.results import record, replay
from ..calls import current_call
from ..errors import Conflict, Invalid
from ._arguments import fresh
from ._check import Check, Footprint, Sighting
from ._client_errors import marking_client_errors
from ._connections import Connections
from ._drivers import KeyReused, Statement, sqlstate
from ._errors import is_refusal, sqlstates, timeouts_as_outages
from ._footprints import AuthorsRows
from ._isolation import MODES, Isolation, Level
from ._links import Link
from ._origins import Origin, OtherCall, Superseded
from ._readers import Invoke, Reader
from ._reads import Read, digest
from ._row_caps import RowCount
from ._statements import Escaped, Statements, TransactionEnded
from ._validation import Unprepared, Validation
from ._watch import Watch

_OTHER_TRANSACTION: str = "2D000"
_END_CONTENTION: str = (
    "WITH ended AS (DELETE FROM holdfast.contended WHERE jsonb_exists(CAST(CAST(:names AS text) AS jsonb), name)) "
    "SELECT 1"
)
# The schema of release 0.4.0 does not tell its timeout.
_EARLIER_LOCK_TIMEOUT: float = 30.0


@dataclass
class Writer:
    name: str
    function: Callable[..., Any]
    invoke: Invoke
    readers: Mapping[str, Reader]
    is_strict: bool
    isolation: Isolation | None
    takes_locks: bool = False
    """Whether the function has taken locks in its last call. That saves work, and decides nothing."""
    tables: Footprint | None = None
    """The tables that the function has used in this process so far. That saves work, and decides nothing."""

    def first_level(self) -> Level:
        if self.isolation is not None:
            return Level(MODES[self.isolation], is_final=True)
        return Level("own" if self.takes_locks else "write", is_final=not self.is_strict)

    def remember(self, write: Footprint) -> None:
        known = self.tables or Footprint()
        self.tables = Footprint(used=known.used | write.used, grown=known.grown | write.grown)

    def result_of(self, stored: Mapping[str, Any]) -> tuple[Any, dict[str, str]]:
        """The value and the tags of the attempt that has committed."""
        if "refused" in stored:
            raise Superseded(f"a later attempt of {self.name} has ended the step")
        if "returned" not in stored:
            raise Invalid(f"{self.name} has committed its transaction itself, so its result is not known")
        data, shape, tags = json.loads(stored["returned"])
        return replay(data, shape, hints(self.function).get("return", Any)), tags


class Contended(Conflict):
    """Another run may have its turn for these names."""


@dataclass
class Write:
    writer: Writer
    arguments: Mapping[str, Any]
    connections: Connections
    key: str | None = None
    attempt: int = 1
    origin: Origin | None = None
    database: str | None = None
    """Is set when a try has reached it."""
    reads: list[Read] = field(default_factory=list)
    """The author's reads that are not strict."""
    validation: Validation | None = None
    """Set if the author has strict reads."""
    row_count: RowCount | None = None
    fences: list[Statement] = field(default_factory=list)
    has_turn: bool = True
    has_no_rival: bool = False
    """Whether no other run has wanted the turn, so that later writes need none."""
    has_stored: bool = False
    """Whether a try has got as far as its commit."""
    doubted: set[Read] = field(default_factory=set)
    """The reads that earlier tries have found to be in doubt."""
    _locked: tuple[Link, float] | None = None
    """The current try's connection and the monotonic time, once it holds the commit lock alone."""

    @property
    def commit_lock(self) -> dict[str, Any] | None:
        """For the engine: how long the write has held the commit lock alone."""
        if self._locked is None or (end := self._locked[0].ended_at) is None:
            return None
        return {"database": self.database, "seconds": end - self._locked[1]}

    async def commit(self) -> tuple[Any, dict[str, str]]:
        """Return the result, and the tags that the write has changed."""
        level = self.writer.first_level()
        level.is_final |= self.connections.joined is not None
        after_race = self.validation.after_race if self.validation else None
        while True:
            has_checker = self.validation is not None or bool(self.reads) and level.mode != "write"
            try:
                return await self.connections.transact(
                    level.mode, lambda link: self._try(link, level), has_checker, after_race
                )
            except Unprepared:
                continue
            except (OtherCall, KeyReused):
                if self.origin is None:
                    raise
                tried = (self.key, self.origin.request)
                self.key = await self.connections.transact("plain", self.origin.find_key)
                if tried == (self.key, self.origin.request):
                    raise

    def result_of(self, stored: Mapping[str, Any]) -> tuple[Any, dict[str, str]]:
        if self.origin is not None and not self.origin.owns(stored):
            raise OtherCall(f"another call has had the key {self.key}")
        return self.writer.result_of(stored)

    async def _try(self, link: Link, level: Level) -> tuple[Any, dict[str, str]]:
        """Each exception must roll the transaction back."""
        self._locked = None
        rows = AuthorsRows(self.reads)
        request, wanted = self.writer.name, rows.wanted
        with timeouts_as_outages() if link.checker else nullcontext():
            began = await link.ask("begin_step", key=self.key, request=request, attempt=self.attempt, wanted=wanted)
            self.database = database = began.get("identity") or began["store"]
            if seconds := began.get("lock_timeout", _EARLIER_LOCK_TIMEOUT):
                link.progress.own_timeout = time.monotonic() + seconds
            if began["taken"] is not None:
                return self.result_of(began["taken"])
            if self.origin is not None:
                await self.origin.begin(link, database)
            for fence in self.fences:
                await link.query(fence)
            if self.validation is not None:
                await self.validation.before_function(link, began["identity"])
        check = rows.check(began["store"], began["looks"])
        repeated = await self._repeat(link, self.doubted.union(check.likely_doubts(self.writer.tables)))

        watch = Watch() if check.reads else None
        if self.row_count is not None:
            await self.row_count.before_function(link)
        try:
            value = await self._call(link, level, watch)
        except (Unprepared, Escaped, TransactionEnded):
            raise
        except Exception as error:
            # The function may have seen what the author has not. That is a conflict, and no error of the call.
            if self.validation is not None and link.checker is not None and is_refusal(error):
                with timeouts_as_outages():
                    await self._check_committed(link.checker, check, None)
            raise
        data, shape = record(value, hints(self.writer.function).get("return", Any), f"the result of {self.writer.name}")

        tags: dict[str, str] = {}
        write = Footprint()
        if check.reads:
            write = await rows.footprint(link, watch or Watch())
            self.writer.remember(write)
            tags = await self._judge(link, check, write, repeated)
        if self.row_count is not None:
            await self.row_count.after_function(link)
        with timeouts_as_outages() if link.checker else nullcontext():
            if self.validation is not None:
                tags |= await self.validation.after_function(link)
            # As a text, the result keeps the order of its keys and the spelling of its numbers.
            await self._store(link, began["transaction"], json.dumps([data, shape, tags]), tags)
            if link.checker is not None:
                await (self.validation.lock_commit(link) if self.validation else link.ask("lock_commit"))
                if level.mode != "write" or self.validation is not None and self.validation.checks_ahead:
                    self._locked = (link, time.monotonic())
                await self._check_committed(link.checker, check, None if level.mode == "write" else write)
        self.has_stored = True
        return value, tags

    async def _call(self, link: Link, level: Level, watch: Watch | None) -> Any:
        writer = self.writer
        link.progress.has_called = True
        if (call := current_call()) is not None and call._findings.uses_tags:
            call._findings.watch.facts.pop("started", None)  # The starts of an earlier try are rolled back.
        statements = Statements(writer.name, link.driver_connection, is_strict=writer.is_strict, writes=True)
        arguments: Mapping[str, Any] = fresh(self.arguments)
        if self.key is None:
            # The caller of a plain transaction sees what the first try does to its objects.
            arguments, self.arguments = self.arguments, arguments
        try:
            with statements.watched(), marking_client_errors(link.driver_connection):
                value = await link.call(lambda handle: writer.invoke(handle, arguments), watch, writes=True)
            if link.checker is not None or not level.is_final:
                # Deferred triggers may take locks or change what was read, and the commit must not wait for a row
                # after the last check.
                await link.query(Statement("SET CONSTRAINTS ALL IMMEDIATE"))
        except (Escaped, TransactionEnded):
            raise
        except Exception as error:
            if not level.may_explain(sqlstates(error), statements.takes_locks):
                raise
        else:
            if await self._fits(link, level, statements.takes_locks):
                return value
        raise Unprepared

    async def _fits(self, link: Link, level: Level, shows_locks: bool) -> bool:
        writer = self.writer
        if shows_locks and not writer.is_strict and writer.isolation is None:
            warn_once(
                f"{writer.name} takes locks of its own, but at SERIALIZABLE its snapshot is older than they are: give "
                'it isolation="read committed", or remove strict=False from its database'
            )
        if level.is_final:
            return True
        writer.takes_locks = takes_locks = shows_locks or await link.ask("has_own_locks")
        return level.fits(takes_locks)

    async def _store(self, link: Link, transaction: int, returned: str, tags: Mapping[str, str]) -> None:
        names = {} if self.has_turn else {digest(name): name for name in tags}
        result = {"returned": returned, **({"origin": self.origin.digests} if self.origin else {})}
        try:
            contended = await link.ask("end_step", key=self.key, began=transaction, result=result, names=[*names])
        except Exception as error:
            if sqlstate(error) == _OTHER_TRANSACTION:
                raise TransactionEnded(self.writer.name) from None
            raise
        if contended:
            raise Contended(names=[names[name] for name in contended])
        if self.has_no_rival:
            await link.query(Statement(_END_CONTENTION, {"names": json.dumps([digest(name) for name in tags])}))
        if self.origin is not None:
            await self.origin.end(link, result)

    async def _check_committed(self, checker: Link, check: Check, write: Footprint | None) -> None:
        """`write` is None at SERIALIZABLE, where its snapshot protects the reads that are not strict."""
        await self.connections.set_up(checker)
        await checker.ask("begin_check")
        if self.validation is not None:
            await self.validation.before_commit(checker, is_last=write is None or not check.reads)
        if write is not None and check.reads:
            rows = AuthorsRows(check.reads)
            latest = rows.check(check.store, await checker.ask("look", wanted=rows.wanted))
            if stale := latest.stale_names(write, await self._repeat(checker, latest.doubts(write))):
                raise Conflict("the data has changed since it was read", names=stale)

    async def _judge(
        self, link: Link, check: Check, write: Footprint, repeated: dict[Read, Sighting | None]
    ) -> dict[str, str]:
        self.doubted.update(doubts := check.doubts(write))
        for read in doubts:
            if read not in repeated and read.note is not None:
                raise Unprepared
            if read.is_by_result and read.note is not None and read.note.tool not in self.writer.readers:
                raise Invalid(
                    f"{self.writer.name} rests on a read by {read.note.tool}, which it cannot repeat: declare both "
                    "with the same Database, and import both in each worker"
                )
            repeated.setdefault(read, None)
        if stale := check.stale_names(write, repeated):
            raise Conflict("the data has changed since it was read", names=stale)
        return check.new_tags(write, await self._repeat(link, check.overtaken(write, repeated)))

    async def _repeat(self, link: Link, reads: Collection[Read]) -> dict[Read, Sighting | None]:
        sightings: dict[Read, Sighting | None] = dict.fromkeys(reads)
        for read in reads:
            if read.note is not None and (reader := self.writer.readers.get(read.note.tool)) is not None:
                sightings[read] = await reader.repeat(link, read.note, self.arguments)
        return sightings
