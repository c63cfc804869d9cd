"""Opens the transactions of one database, and repeats them after a race or a lost connection."""

from __future__ import annotations

import logging
import os
import random
import threading
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any, TypeVar

from .._blocking import pause
from ..calls import current_call
from ..errors import Unavailable
from ._drivers import Statement
from ._errors import Progress, Restart, is_outage, is_race, was_cut_off
from ._links import Driver, Link, Mode, Rollback

T = TypeVar("T")
_log: logging.Logger = logging.getLogger("holdfast_agents")
# After these tries the engine repeats the step, with longer pauses.
_MOST_TRIES: int = 12
_IDLE: str = "idle_in_transaction_session_timeout"
_BOUND_WAIT = Statement(
    f"SELECT extract(epoch FROM CAST(set_config('{_IDLE}', coalesce(nullif(current_setting('{_IDLE}'), '0'), '10s'), "
    "true) AS interval))",
    {},
)
# The second connection has no snapshot and no lock while it waits for the function.
_ALLOW_WAIT = Statement(f"SET LOCAL {_IDLE} = 0")


class Connections:
    def __init__(self, driver: Driver, setup: Callable[[Any], Any] | None) -> None:
        self.joined: Link | None = None
        """The transaction of a test, in which each step is only a savepoint."""
        self._driver = driver
        self._setup = setup
        # A forked process must not wait for a thread of its parent.
        self._locks: dict[int, threading.Lock] = {}

    @property
    def blocks(self) -> bool:
        return self._driver.blocks is not False

    @property
    def _can_wait(self) -> bool:
        """A plain call, a job and a test's transaction get the error itself."""
        return self.joined is None and (call := current_call()) is not None and call._connect is not None

    async def transact(
        self,
        mode: Mode,
        make: Callable[[Link], Awaitable[T]],
        has_checker: bool = False,
        after_race: Callable[[], Awaitable[None]] | None = None,
    ) -> T:
        """Raises `Unavailable` if another attempt may succeed. Then it is not known whether this one has committed."""
        has_reconnected = False
        has_lost_race = False
        for tries in range(1, _MOST_TRIES + 1):
            if has_lost_race and after_race is not None:
                await after_race()
            link: Link | None = None
            is_made = False
            try:
                async with self._transaction(mode, has_checker) as link:
                    value = await make(link)
                    is_made = True
                return value
            except Exception as error:
                if is_made and link is not None and link.has_committed:
                    if (call := current_call()) is None or call._connect is None:
                        raise
                    _log.exception("%s has committed, but one of its commit hooks has failed", call.name)
                    return value
                if isinstance(error, Restart):
                    continue
                if is_race(error):
                    await pause(random.uniform(0, min(0.2, 0.001 * 2**tries)), self.blocks)
                    has_lost_race = True
                elif is_made and was_cut_off(error):
                    continue  # The worker was paused just before its commit.
                elif self._can_wait and (link.progress if link else Progress()).must_wait(error):
                    raise _outage("PostgreSQL is not ready for this transaction", error) from error
                elif not is_outage(error) and (link is not None or not isinstance(error, OSError)):
                    raise
                elif has_reconnected:
                    raise _outage("PostgreSQL does not answer", error) from error
                else:
                    # A connection from a pool may have been closed long ago.
                    has_reconnected = True
        raise Unavailable(f"the transaction has lost {_MOST_TRIES} races with others")

    async def set_up(self, link: Link) -> None:
        if self._setup is not None:
            await link.set_up(self._setup)

    @asynccontextmanager
    async def _transaction(self, mode: Mode, has_checker: bool) -> AsyncIterator[Link]:
        async with (
            AsyncExitStack() as hooks,
            AsyncExitStack() as later,
            AsyncExitStack() as stack,
            AsyncExitStack() as opening,
        ):
            if (link := self.joined) is not None:
                await stack.enter_async_context(self._alone())
                await stack.enter_async_context(link.discarded() if mode == "read" else link.savepoint())
            else:
                if has_checker:
                    # Steps that each held one connection and waited for another could use up the pool between them.
                    await opening.enter_async_context(self._alone())
                link = await stack.enter_async_context(
                    self._reading() if mode == "read" else self._driver.transaction(mode)
                )
            await hooks.enter_async_context(link.commit_hooks())
            await self.set_up(link)
            if has_checker and link is not self.joined:
                # These statements also make PgBouncer assign its connections now.
                link.idle_limit = float(await link.query(_BOUND_WAIT))
                # The commit lock need not wait for the end of the second transaction.
                owner = stack if self._driver.nests_transactions else later
                link.checker = await owner.enter_async_context(self._reading())
                await link.checker.query(_ALLOW_WAIT)
                later.callback(link.note_end)
            await opening.aclose()
            yield link

    @asynccontextmanager
    async def _reading(self) -> AsyncIterator[Link]:
        """Ends with a rollback, whose own error says nothing: the write beside it may have committed."""
        is_done = False
        try:
            async with self._driver.transaction("read") as link:
                yield link
                is_done = True
                raise Rollback
        except Exception:
            if not is_done:
                raise

    @asynccontextmanager
    async def _alone(self) -> AsyncIterator[None]:
        """A lock of asyncio would serve only one event loop."""
        lock = self._locks.setdefault(os.getpid(), threading.Lock())
        while not lock.acquire(blocking=self.blocks):
            await pause(0.002, blocks=False)
        try:
            yield
        finally:
            lock.release()


def _outage(summary: str, error: Exception) -> Unavailable:
    reason = str(error).partition("\n")[0]
    _log.warning("%s: %s", summary, reason)
    return Unavailable(f"{summary}: {reason}")
