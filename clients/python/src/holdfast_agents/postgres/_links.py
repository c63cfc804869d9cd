"""What a transaction step needs of a library. The coroutines of a blocking library never suspend."""

from __future__ import annotations

import inspect
import json
import math
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext, suppress
from typing import Any, Literal

from ._drivers import Statement, call_of, querying
from ._errors import Progress
from ._watch import Watch

Mode = Literal["read", "write", "snapshot", "plain", "own"]
LEVELS: dict[Mode, str] = {
    "read": "REPEATABLE READ",
    "write": "SERIALIZABLE",
    "snapshot": "REPEATABLE READ",
    "plain": "READ COMMITTED",
}
"""The mode "own" leaves a connection at its own level."""
Body = Callable[[Any], Any]
"""The user's function with its arguments. It takes the connection or the session."""


class Link(ABC):
    """A connection inside a transaction."""

    def __init__(self, connection: Any, blocks: bool) -> None:
        self.connection, self.blocks = connection, blocks
        self._query = querying(connection, blocks)
        self.progress = Progress()
        self.checker: Link | None = None
        """A second connection in a reading transaction, which has no snapshot until its first query."""
        self.idle_limit: float = math.inf
        """The seconds for which the server lets this transaction wait for its checker."""
        self.has_committed: bool = False
        """Is set before the application's commit hooks are called."""
        self.is_joined: bool = False
        """Whether the transaction is that of a test, which goes on after the step."""
        self.ended_at: float | None = None
        """The monotonic time at which the transaction has ended, and with it its locks."""

    @property
    @abstractmethod
    def driver_connection(self) -> Any: ...

    async def set_up(self, setup: Body) -> None:
        await self._returned(setup(self.connection))

    def commit_hooks(self) -> AbstractAsyncContextManager[None]:
        """A block that ends after the transaction does."""
        return nullcontext()

    def note_end(self) -> None:
        self.ended_at = self.ended_at or time.monotonic()

    async def query(self, statement: Statement) -> Any:
        return await self._query(statement)

    async def run(self, *statements: str) -> None:
        """Send statements without parameters in one round trip."""
        await self.query(Statement("; ".join(statements)))

    def count_hooks(self) -> int:
        """How many commit hooks the library keeps for the connection."""
        return 0

    async def roll_back_to(self, savepoint: str, hooks: int) -> None:
        """For a savepoint of which the library does not know. `hooks` is `count_hooks` from before it."""
        await self.run(f"ROLLBACK TO {savepoint}")

    async def ask(self, function: str, **arguments: object) -> Any:
        return json.loads(await self.query(call_of(function, **arguments)) or "null")

    @abstractmethod
    def savepoint(self) -> AbstractAsyncContextManager[Any]:
        """Rolls back if the block raises."""

    @abstractmethod
    async def call(self, body: Body, watch: Watch | None, writes: bool, may_roll_back: bool = False) -> Any:
        """Call the function with a session that has no cached rows, and send what it has left there.

        With `may_roll_back`, the session of a read gets savepoints of its own, like that of a write.
        """

    @asynccontextmanager
    async def discarded(self) -> AsyncIterator[None]:
        """A block whose locks are gone afterwards."""
        with suppress(Rollback):
            async with self.savepoint():
                yield
                raise Rollback

    @asynccontextmanager
    async def read_only(self) -> AsyncIterator[None]:
        async with self.discarded():
            await self.run("SET LOCAL transaction_read_only = on")
            yield

    async def set_level(self, mode: Mode) -> None:
        if mode != "own":
            access = ", READ ONLY" if mode == "read" else ""
            await self.query(Statement(f"SET TRANSACTION ISOLATION LEVEL {LEVELS[mode]}{access}"))

    async def _returned(self, value: Any) -> Any:
        return await value if not self.blocks and inspect.isawaitable(value) else value


class Driver(ABC):
    blocks: bool | None = None
    """None if the library could do both, and the first tool decides."""
    nests_transactions: bool = False
    """Whether two transactions must end in the reverse order of their beginnings."""

    @abstractmethod
    def transaction(self, mode: Mode) -> AbstractAsyncContextManager[Link]:
        """A transaction on a connection that is in no other one. It commits unless the block raises.

        The connection has `bounded_silence` up to the commit, and returns to its pool with its earlier settings.
        """

    def for_caller(self, blocks: bool) -> Driver | None:
        """The driver with which a caller of this kind reads committed rows, or None if it cannot.

        An async pool belongs to an event loop that a blocking caller does not know.
        """
        return None if blocks and self.blocks is False else self

    @abstractmethod
    def link(self, connection: Any) -> Link:
        """For a connection whose transaction belongs to a test."""


class Rollback(Exception):
    """Makes a transaction or a savepoint roll back although nothing has failed."""


@asynccontextmanager
async def entered(manager: Any) -> AsyncIterator[Any]:
    """Enter a context manager of either kind."""
    if hasattr(manager, "__aenter__"):
        async with manager as value:
            yield value
    else:
        with manager as value:
            yield value
