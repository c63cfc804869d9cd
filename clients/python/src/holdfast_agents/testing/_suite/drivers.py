"""Finds the PostgreSQL database of a job by its connections, whichever library makes its statements."""

from __future__ import annotations

import functools
import weakref
from collections.abc import Callable
from typing import Any

from .copies import address_of, query_at
from .patching import give_each_caller_its_own, installed, wrap
from .recorder import Recorder
from .setting import Setting


class Drivers:
    """Make it before the application is imported, which may open connections."""

    def __init__(self, recorder: Recorder) -> None:
        self._recorder: Recorder = recorder
        self._opened: list[tuple[weakref.ref[Any], dict[str, Any]]] = []
        if psycopg := installed("psycopg"):
            self._watch_psycopg(psycopg)
        if psycopg2 := installed("psycopg2"):
            self._watch_psycopg2(psycopg2)
        if asyncpg := installed("asyncpg"):
            self._watch_asyncpg(asyncpg)

    def copy_rows(self) -> None:
        """Call it when the operation begins. A connection that is open by then may be used without a trace."""
        for reference, address in self._opened:
            if (connection := reference()) is not None and not _is_closed(connection):
                self._copy(address)

    def _note(self, connection: Any, address: dict[str, Any]) -> None:
        self._opened.append((weakref.ref(connection), address))
        self._copy(address)

    def _copy(self, address: dict[str, Any]) -> None:
        for recording in self._recorder.recordings():
            if recording.needs_data:
                with self._recorder.copying(recording):
                    self._recorder.copy_rows(recording, address, query_at(address))

    def _locate(self, original: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
        self._recorder.note_step()
        return original(*arguments, **named)

    def _watch_psycopg(self, psycopg: Any) -> None:
        def create(original: Callable[..., None], connection: Any, *arguments: Any, **named: Any) -> None:
            original(connection, *arguments, **named)
            self._note(connection, address_of(connection))

        def reopen(isolation_level: Any, options: dict[str, Any]) -> Any:
            connection: Any = psycopg.connect(**options)
            connection.isolation_level = isolation_level
            return connection

        def prepare(setting: Setting) -> None:
            for connection in setting.instances(psycopg.Connection):
                options = {name: getattr(connection, name) for name in ("autocommit", "row_factory", "cursor_factory")}
                options["context"] = connection.adapters
                give_each_caller_its_own(connection, functools.partial(reopen, connection.isolation_level, options))
            # The threads of a pool have not come along into the fork.
            for pool in setting.instances(getattr(installed("psycopg_pool"), "ConnectionPool", None)):
                make = functools.partial(installed("psycopg_pool").NullConnectionPool, kwargs=pool.kwargs, open=True)
                give_each_caller_its_own(pool, make)

        for owner in (psycopg.Connection, psycopg.AsyncConnection):
            wrap(owner, "__init__", create)
            wrap(owner, "wait", self._locate)
        self._recorder.adapters.append(prepare)

    def _watch_psycopg2(self, psycopg2: Any) -> None:
        locate = self._locate

        @functools.cache
        def watched(cursor: Any) -> Any:
            def execute(*arguments: Any, **named: Any) -> Any:
                return locate(cursor.execute, *arguments, **named)

            if not isinstance(cursor, type):
                return cursor
            return type(cursor.__name__, (cursor,), {"execute": execute})

        class Connection(psycopg2.extensions.connection):  # type: ignore[misc]
            """Unlike its base in C, it can turn into a stand-in."""

            def cursor(self, name: Any = None, cursor_factory: Any = None, *arguments: Any, **named: Any) -> Any:
                factory: Any = cursor_factory or self.cursor_factory or psycopg2.extensions.cursor
                return super().cursor(name, watched(factory), *arguments, **named)

        def connect(original: Callable[..., Any], dsn: str, connection_factory: Any = None, **named: Any) -> Any:
            connection: Any = original(dsn, connection_factory=connection_factory or Connection, **named)
            self._note(connection, address_of(connection))
            return connection

        def reopen(autocommit: bool, isolation_level: Any, cursor_factory: Any) -> Any:
            connection: Any = psycopg2.connect("", cursor_factory=cursor_factory)
            connection.set_session(isolation_level, autocommit=autocommit)
            return connection

        def prepare(setting: Setting) -> None:
            for one in setting.instances(Connection):
                connect = functools.partial(reopen, one.autocommit, one.isolation_level, one.cursor_factory)
                give_each_caller_its_own(one, connect)

        wrap(psycopg2, "_connect", connect)
        self._recorder.adapters.append(prepare)

    def _watch_asyncpg(self, asyncpg: Any) -> None:
        def create(original: Callable[..., None], connection: Any, *arguments: Any, **named: Any) -> None:
            original(connection, *arguments, **named)
            place: Any = connection._addr
            # A socket file is called FOLDER/.s.PGSQL.PORT.
            host, port = place.rsplit("/.s.PGSQL.", 1) if isinstance(place, str) else place
            login = {name: getattr(connection._params, name) for name in ("user", "password", "database")}
            self._note(connection, {"host": host, "port": port} | login)

        def empty_pool(init: Any, setup: Any) -> Any:
            pool: Any = asyncpg.create_pool(min_size=0, init=init, setup=setup)
            # A pool without connections is ready without waiting.
            next(pool.__await__(), None)
            return pool

        def prepare(setting: Setting) -> None:
            for pool in setting.instances(asyncpg.Pool):
                give_each_caller_its_own(pool, functools.partial(empty_pool, pool._init, pool._setup))

        wrap(asyncpg.Connection, "__init__", create)
        for name in ("execute", "executemany", "fetch", "fetchrow", "fetchval"):
            wrap(asyncpg.Connection, name, self._locate)
        self._recorder.adapters.append(prepare)


def _is_closed(connection: Any) -> bool:
    return bool(connection.is_closed() if hasattr(connection, "is_closed") else connection.closed)
