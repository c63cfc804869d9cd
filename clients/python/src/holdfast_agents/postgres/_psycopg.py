"""Transaction steps with psycopg 3. No rows are seen here, so each read is compared by its result."""

from __future__ import annotations

import functools
import importlib
import inspect
import os
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from typing import Any

from . import _statements
from ._drivers import is_of
from ._errors import spoils_connection
from ._keepalives import bounded_silence
from ._links import Body, Driver, Link, Mode, entered
from ._watch import Watch

_MOST_IDLE: int = 8


class PsycopgLink(Link):
    @property
    def driver_connection(self) -> Any:
        return self.connection

    def savepoint(self) -> AbstractAsyncContextManager[Any]:
        return entered(self.connection.transaction())

    async def call(self, body: Body, watch: Watch | None, writes: bool, may_roll_back: bool = False) -> Any:
        _watch_cursors()
        return await self._returned(body(self.connection))


class PsycopgDriver(Driver):
    """`source` is a URL, or a pool of psycopg_pool."""

    def __init__(self, source: Any, most_idle: int = _MOST_IDLE) -> None:
        self._source = source
        self._most_idle = most_idle
        # A forked process must not use the connections of its parent.
        self._idle: dict[int, list[Any]] = {}
        if not isinstance(source, str):
            self.blocks = not is_of(source, "psycopg_pool", "AsyncConnectionPool")

    @asynccontextmanager
    async def transaction(self, mode: Mode) -> AsyncIterator[Link]:
        own = self._connection() if isinstance(self._source, str) else entered(self._source.connection())
        async with own as connection:
            try:
                with bounded_silence(connection):
                    async with (link := self.link(connection)).savepoint():
                        await link.set_level(mode)
                        yield link
            except Exception as error:
                if spoils_connection(error):
                    connection.pgconn.finish()
                raise

    def link(self, connection: Any) -> Link:
        return PsycopgLink(connection, self.blocks is not False)

    def for_caller(self, blocks: bool) -> Driver | None:
        if isinstance(self._source, str) and self.blocks is not True:
            # The tools are async, or may still become so, and must not find a blocking connection among the idle ones.
            return PsycopgDriver(self._source, most_idle=0)
        return super().for_caller(blocks)

    def close(self) -> None:
        idle = self._idle.get(os.getpid(), [])
        with suppress(IndexError):
            while True:
                idle.pop().pgconn.finish()

    @asynccontextmanager
    async def _connection(self) -> AsyncIterator[Any]:
        idle = self._idle.setdefault(os.getpid(), [])
        try:
            connection = idle.pop()
        except IndexError:
            psycopg = importlib.import_module("psycopg")
            # PgBouncer before version 1.21 loses prepared statements.
            options = {"autocommit": True, "prepare_threshold": None}
            if self.blocks is False:
                connection = await psycopg.AsyncConnection.connect(self._source, **options)
            else:
                connection = psycopg.connect(self._source, **options)
        try:
            yield connection
        finally:
            if connection.broken:  # The server has most likely closed the others too.
                self.close()
            if connection.info.transaction_status.name == "IDLE" and len(idle) < self._most_idle:
                idle.append(connection)
            else:
                connection.pgconn.finish()


@functools.cache
def _watch_cursors() -> None:
    """psycopg has no hook for statements. Outside the function of a transaction, the wrappers only pass calls on."""
    psycopg = importlib.import_module("psycopg")
    for kind in (psycopg.Cursor, psycopg.ServerCursor, psycopg.AsyncCursor, psycopg.AsyncServerCursor):
        for name in vars(kind).keys() & {"execute", "executemany", "stream", "copy"}:
            setattr(kind, name, _watching(vars(kind)[name]))


def _watching(method: Callable[..., Any]) -> Callable[..., Any]:
    def call(cursor: Any, /, *args: Any, **kwargs: Any) -> Any:
        if _statements.are_watched():
            query = args[0] if args else kwargs.get("query", kwargs.get("statement"))
            _statements.note(query, cursor.connection)
        return method(cursor, *args, **kwargs)

    async def call_async(cursor: Any, /, *args: Any, **kwargs: Any) -> Any:
        return await call(cursor, *args, **kwargs)

    return functools.wraps(method)(call_async if inspect.iscoroutinefunction(method) else call)
