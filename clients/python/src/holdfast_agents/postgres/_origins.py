"""Lets a stored result answer only the call that has made it, and notices a database that has lost a run's write.

The idempotency key of a step is a position in a run. After a restore of the store, or in another store, another call
has that position. So each result is stored with the origin of its call, which the engine supplies.
"""

from __future__ import annotations

import json
import weakref
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .._bridge.connection import Connection
from ..calls import Call
from ..errors import Error, LeaseLost
from ._drivers import Statement
from ._links import Link
from ._reads import digest

# At SERIALIZABLE a SELECT of a key would make unrelated steps fail, and an insert does not.
_ADD: str = (
    "WITH added AS (INSERT INTO holdfast.keys (key) VALUES (CAST(:key AS text)) ON CONFLICT DO NOTHING RETURNING 1) "
    "SELECT count(*) FROM added"
)
_STORE: str = (
    "INSERT INTO holdfast.keys (key, result) VALUES (CAST(:key AS text), CAST(CAST(:result AS text) AS jsonb)) "
    "ON CONFLICT (key) DO UPDATE SET result = excluded.result RETURNING 1"
)
_EARLIER: str = (
    "SELECT CAST(coalesce(jsonb_object_agg(key, coalesce(result, '{}') - 'returned'), '{}') AS text) "
    "FROM holdfast.keys WHERE key >= CAST(:key AS text) AND key < CAST(:key AS text) || '0' "
    "OR key = CAST(:request AS text)"
)
_stores: weakref.WeakKeyDictionary[Connection, str] = weakref.WeakKeyDictionary()


class Undecided(Error):
    """Only a person can say whether the transaction should be made."""


class Superseded(LeaseLost):
    """A later attempt has ended the step. The store may have lost that one, so the engine must try again."""


class OtherCall(Exception):
    """One of the transaction's keys has a row that it has not written itself."""


@dataclass
class Origin:
    position: str
    """The usual idempotency key."""
    request: str | None
    """A second one, which does not depend on the position, if a request has caused the call."""
    digests: dict[str, str]
    receipts: Mapping[str, str]
    is_cleared: bool
    """Whether a person has allowed this attempt."""

    @classmethod
    async def of(cls, call: Call, key: str, number: int, blocks: bool) -> Origin | None:
        """`number` counts the transactions of the call."""
        if (given := call._findings.origin) is None or call._connect is None:
            return None
        if (connection := call._connect()) not in _stores:
            _stores[connection] = await connection.call(blocks, "store.id")
        digests = {"store": _stores[connection], "cause": given["cause"], "arguments": given["arguments"]}
        request = f"{given['request']} {number}" if "request" in given else None
        return cls(key, request, digests, given["receipts"], given["cleared"])

    def owns(self, row: Mapping[str, Any]) -> bool:
        """Release 0.4.0 has stored no origins."""
        return bool(row.get("origin", self.digests) == self.digests)

    async def begin(self, link: Link, database: str) -> None:
        if self.request is not None and not await link.query(Statement(_ADD, {"key": self.request})):
            raise OtherCall
        previous = None if self.is_cleared else self.receipts.get(database)
        if previous is not None and await link.query(Statement(_ADD, {"key": previous})):
            raise Undecided(
                f"the database lacks this run's previous write ({previous}), as after a restore. This transaction was "
                "not made. Repair the data, and then approve it"
            )

    async def end(self, link: Link, result: Mapping[str, Any]) -> None:
        if self.request is not None:
            await link.query(Statement(_STORE, {"key": self.request, "result": json.dumps(result)}))

    async def find_key(self, link: Link) -> str:
        rows = json.loads(await link.query(Statement(_EARLIER, {"key": self.position, "request": self.request})))
        key = self._key_among(rows)
        if self.request in rows:
            self.request = None
        return key

    def _key_among(self, rows: Mapping[str, Mapping[str, Any]]) -> str:
        for key, row in rows.items():
            if row.get("origin") == self.digests:
                return key
        if "refused" in rows.get(self.position, ()):
            raise Superseded("a later attempt has ended the step")
        for key, row in rows.items():
            other = row.get("origin", self.digests)
            is_alike = any(other[part] == self.digests[part] for part in ("cause", "arguments"))
            if is_alike and "refused" not in row and not self.is_cleared:
                raise Undecided(
                    f"a similar transaction ({key}) has committed before a restore, or for another run with this id. "
                    "Approve this one to make it too, or settle it if it is the same. Tests must empty holdfast.keys"
                )
        return f"{self.position}/{digest(self.digests)}"
