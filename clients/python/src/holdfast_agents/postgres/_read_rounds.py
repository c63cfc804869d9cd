"""Repeats reads in an open transaction, with one savepoint for all of them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ._links import Link
from ._readers import Outcome, Reader


class ReadRound:
    """No read can write, and none sees the settings or the error of another.

    Their locks are gone after `end`, but SERIALIZABLE remembers what they have read. `is_last` says that the
    transaction is read-only, and ends after these reads.
    """

    def __init__(self, link: Link, count: int, is_last: bool) -> None:
        self._link = link
        self._opening = [] if is_last else ["SAVEPOINT holdfast_round", "SET LOCAL transaction_read_only = on"]
        if count > 1:
            self._opening.append("SAVEPOINT holdfast_read")
        self._is_last = is_last
        self._mark: int | None = None

    async def call(self, reader: Reader, arguments: Mapping[str, Any]) -> Outcome:
        if self._mark is not None:
            await self._link.roll_back_to("holdfast_read", self._mark)
        else:
            self._mark = self._link.count_hooks()
            if self._opening:
                await self._link.run(*self._opening)
        return await reader.call(self._link, arguments, None, is_repeated=True)

    async def end(self) -> None:
        if self._mark is not None and not self._is_last:
            await self._link.roll_back_to("holdfast_round", self._mark)
