"""Keeps the rows that a relay has sent, so that it can send them again to a store that was restored.

They are rows of `holdfast.keys`, for which applications have granted their rights already. The key of each names its
store and has a mark, which grows. The store remembers the mark of the last row that it has got.
"""

from __future__ import annotations

import json
import time
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from typing import Any

from ._drivers import Statement
from ._links import Link

_KEPT_DAYS: int = 7
_PREFIX: str = "holdfast\tsent\t"
_IN_RANGE: str = "key > CAST(:after AS text) AND key < CAST(:prefix AS text) || '~'"
_ALL: dict[str, object] = {"after": _PREFIX, "prefix": _PREFIX}
# One relay at a time gets the name. The lock is that of holdfast.take_outbox.
_NAME: str = (
    "SELECT CASE WHEN pg_try_advisory_xact_lock(hashtext('holdfast.outbox')) "
    "THEN current_database() || '-' || holdfast.store() END, "
    "set_config('idle_in_transaction_session_timeout', '30s', true)"
)
_LOST: str = (
    "SELECT CAST(coalesce(jsonb_agg(jsonb_build_array(key, result ->> 'row') ORDER BY key), '[]') AS text) "
    f"FROM (SELECT * FROM holdfast.keys WHERE {_IN_RANGE} ORDER BY key LIMIT 100) lost"
)
_ARE_OF_OTHER_STORE: str = (
    "SELECT EXISTS (SELECT FROM holdfast.keys WHERE key > CAST(:all AS text) AND key < CAST(:all AS text) || '~') "
    f"AND NOT EXISTS (SELECT FROM holdfast.keys WHERE {_IN_RANGE})"
)
_KEEP: str = "INSERT INTO holdfast.keys (key, result) SELECT * FROM jsonb_each(CAST(CAST(:rows AS text) AS jsonb))"
_EXPIRE: str = f"DELETE FROM holdfast.keys WHERE {_IN_RANGE} AND created < now() - interval '{_KEPT_DAYS} days'"
# A new run may have the id by now.
_ERASE: str = (
    "DELETE FROM holdfast.keys USING jsonb_each_text(CAST(CAST(:ages AS text) AS jsonb)) erased (run, age) "
    "WHERE created < clock_timestamp() - make_interval(secs => CAST(age AS float8)) AND "
)
_OF_STEP: str = "key > run || chr(58) AND key < run || chr(59) AND substr(key, length(run) + 2) ~ CAST(:rest AS text)"

Request = Callable[..., Awaitable[Any]]
"""Sends a request to the engine."""


@dataclass
class SentRows:
    """Serves one transaction of the relay."""

    link: Link
    request: Request
    outbox: str
    prefix: str
    mark: int

    @classmethod
    async def open(cls, link: Link, request: Request) -> SentRows | None:
        """None while another relay is at work."""
        if (outbox := await link.query(Statement(_NAME, {}))) is None:
            return None
        prefix = f"{_PREFIX}{await request('store.id')}\t"
        return cls(link, request, outbox, prefix, await request("outbox.mark", outbox=outbox))

    async def lost(self) -> list[tuple[int, str | None]]:
        """The next rows that the store lacks, each with its mark. A row is None if it cannot be decrypted."""
        rows = await self.link.query(Statement(_LOST, {"after": self._key(self.mark), "prefix": self.prefix}))
        return [
            (int(key.removeprefix(self.prefix)), await self.request("outbox.open", row=row))
            for key, row in json.loads(rows)
        ]

    async def keep(self, rows: list[tuple[str, str]]) -> None:
        """Each row comes with the id of its run."""
        first = max(self.mark + 1, time.time_ns() // 1000)
        kept = {}
        for mark, (run, row) in enumerate(rows, first):
            # All rows together could exceed the size of a message.
            kept[self._key(mark)] = {"run": run.replace("\0", ""), "row": await self.request("outbox.seal", row=row)}
        await _change(self.link, _KEEP, {"rows": json.dumps(kept)})
        await self.advance(first + len(rows) - 1)

    async def advance(self, mark: int) -> None:
        await self.request("outbox.mark", outbox=self.outbox, expected=self.mark, mark=mark)

    def _key(self, mark: int) -> str:
        return f"{self.prefix}{mark:020}"


async def are_of_other_store(link: Link, store: str) -> bool:
    """Whether relays have sent rows of this outbox, but none to the store with this id."""
    prefix = f"{_PREFIX}{store}\t"
    return bool(await link.query(Statement(_ARE_OF_OTHER_STORE, {"all": _PREFIX, "after": prefix, "prefix": prefix})))


async def expire(link: Link) -> None:
    await _change(link, _EXPIRE, _ALL)


async def erase(link: Link, ages: Mapping[str, float]) -> None:
    """Delete the sent rows and the steps' results of runs that were erased so many seconds ago."""
    runs = {"ages": json.dumps(ages)}
    await _change(link, f"{_ERASE}{_IN_RANGE} AND result ->> 'run' = run", {**runs, **_ALL})
    await _change(link, _ERASE + _OF_STEP, {**runs, "rest": r"^\d+:\d+/(transaction|request) "})


async def _change(link: Link, statement: str, parameters: dict[str, object]) -> None:
    await link.query(Statement(f"WITH changed AS ({statement}) SELECT 1", parameters))
