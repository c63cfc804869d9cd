"""Counts the rows of a transaction under a cap. The engine gives the statement, and judges its results."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from ..errors import Error
from ._drivers import Statement
from ._links import Link


class BeyondCap(Error):
    """The transaction must roll back. The engine knows whether a person could allow it."""


@dataclass
class RowCount:
    statement: str
    check: Callable[..., Awaitable[str | None]]
    _before: str = ""

    async def before_function(self, link: Link) -> None:
        self._before = await link.query(Statement(self.statement, {}))

    async def after_function(self, link: Link) -> None:
        # Deferred triggers may change further rows.
        await link.query(Statement("SET CONSTRAINTS ALL IMMEDIATE"))
        after: str = await link.query(Statement(self.statement, {}))
        if refusal := await self.check(link.blocks, rows=[self._before, after]):
            raise BeyondCap(refusal)
