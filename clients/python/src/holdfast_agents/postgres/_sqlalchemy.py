"""Transaction steps with SQLAlchemy, whose public events tell the statements and the loaded rows."""

from __future__ import annotations

import functools
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from typing import Any

import sqlalchemy
from sqlalchemy import event, orm

from .._strict_reads import open_transaction
from ..errors import Invalid
from . import _statements
from ._drivers import Statement, is_of, querying
from ._errors import spoils_connection
from ._keepalives import bounded_silence
from ._links import LEVELS, Body, Driver, Link, Mode, entered
from ._session_hooks import SessionHooks
from ._watch import Watch

_RESTORE_ACCESS: str = "holdfast_restore_access"


class SQLAlchemyLink(Link):
    def __init__(self, connection: Any, blocks: bool, sessions: Any) -> None:
        super().__init__(connection, blocks)
        self._sessions = sessions
        self._blocking: Any = connection if blocks else connection.sync_connection
        self._hooks: list[SessionHooks] = []
        self._has_begun = False

    @property
    def driver_connection(self) -> Any:
        return self._blocking.connection.driver_connection

    async def query(self, statement: Statement) -> Any:
        """Only the first statement passes SQLAlchemy, which then begins the transaction, or finds its pool dead."""
        if not self._has_begun:
            self._has_begun = True
        elif is_of(driver := self.driver_connection, "psycopg", "Connection", "AsyncConnection"):
            return await querying(driver, self.blocks)(statement)
        elif statement.parameters is None and is_of(driver, "asyncpg", "Connection") and not driver.is_closed():
            # SQLAlchemy prepares each text, which can then have only one statement.
            await driver.execute(statement.text)
            return None
        return await super().query(statement)

    @asynccontextmanager
    async def commit_hooks(self) -> AsyncIterator[None]:
        self.has_committed = False
        sessions: list[SessionHooks] = []
        self._hooks = sessions
        try:
            yield
            self.has_committed = True
        finally:
            for hooks in sessions:
                if hooks.are_pending:
                    await self._run(functools.partial(hooks.fire, self.has_committed))

    def savepoint(self) -> AbstractAsyncContextManager[Any]:
        return entered(self.connection.begin_nested())

    async def call(self, body: Body, watch: Watch | None, writes: bool, may_roll_back: bool = False) -> Any:
        # With a savepoint, the session's own commit and rollback cannot end the step's transaction. A read has none,
        # because its locks must outlast the session.
        mode = "create_savepoint" if writes or may_roll_back else "rollback_only"
        connection = self._blocking
        async with entered(self._sessions(bind=self.connection, join_transaction_mode=mode)) as session:
            if watch is None:
                return await self._call(body, session, writes)

            def note_statement(_: Any, cursor: Any, text: str, *__: Any) -> None:
                watch.note_statement(text, cursor.rowcount, len(cursor.description or ()))

            def note_row(_: Any, instance: Any) -> None:
                state = sqlalchemy.inspect(instance)
                if (shape := _shape(state.mapper, connection.dialect)) is not None:
                    table, columns, width = shape
                    watch.note_row(table, dict(zip(columns, state.identity, strict=True)), width)

            transaction = connection.get_transaction()
            event.listen(session if self.blocks else session.sync_session, "loaded_as_persistent", note_row)
            event.listen(connection, "after_cursor_execute", note_statement)
            try:
                return await self._call(body, session, writes)
            finally:
                event.remove(connection, "after_cursor_execute", note_statement)
                watch.has_lost_locks |= not transaction.is_active

    async def _call(self, body: Body, session: Any, writes: bool) -> Any:
        blocking = session if self.blocks else session.sync_session
        if open_transaction.get() is not None and type(blocking).get_bind is not orm.Session.get_bind:
            blocking.get_bind = functools.partial(self._bind, blocking.get_bind)
        if writes:
            self._hooks.append(SessionHooks(blocking))
        value = await self._returned(body(session))
        if writes and self._hooks[-1].are_pending:
            await self._run(self._hooks[-1].reload)
        # The result may have objects that the commit would expire.
        blocking.expire_on_commit = False
        # For a read this raises if the function has changed an object, which would be lost in silence.
        await self._returned(session.commit() if writes else session.flush())
        return value

    def _bind(self, choose: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
        """A routing session that chooses the database's own engine stays in the transaction."""
        bind = choose(*args, **kwargs)
        return self._blocking if bind is self._blocking.engine else bind

    async def _run(self, function: Callable[[], None]) -> None:
        if self.blocks:
            function()
        else:
            await sqlalchemy.util.greenlet_spawn(function)


class SQLAlchemyDriver(Driver):
    """`source` is an engine or a maker of sessions."""

    def __init__(self, source: Any) -> None:
        is_engine = not hasattr(source, "kw")
        self._engine = source if is_engine else source.kw.get("bind")
        if not hasattr(self._engine, "pool") or not is_engine and source.kw.get("binds"):
            raise Invalid("a Database needs a sessionmaker that is bound to one engine")
        _watch_engines()
        self.blocks = not is_of(self._engine, "sqlalchemy.ext.asyncio", "AsyncEngine")
        engine = self._engine if self.blocks else self._engine.sync_engine
        event.listen(engine, "checkin", _restore_access)
        self._sessions: Any = orm.Session if is_engine else source
        if is_engine and not self.blocks:
            from sqlalchemy.ext.asyncio import AsyncSession  # It needs greenlet.

            self._sessions = AsyncSession

    @asynccontextmanager
    async def transaction(self, mode: Mode) -> AsyncIterator[Link]:
        async with entered(self._engine.connect()) as connection:
            link = self.link(connection)
            blocking = connection if self.blocks else connection.sync_connection
            options: dict[str, object] = {"isolation_level": LEVELS.get(mode) or _own_level(blocking)}
            if mode == "read":
                _note_access(blocking)
                options["postgresql_readonly"] = True
            with bounded_silence(link.driver_connection):
                await link._returned(connection.execution_options(**options))
                await link._returned(connection.begin())
                try:
                    yield link
                except Exception as error:
                    # The server may have ended the connection meanwhile, which must not hide the first error.
                    with suppress(sqlalchemy.exc.DBAPIError):
                        end = connection.invalidate if spoils_connection(error) else connection.rollback
                        await link._returned(end())
                    raise
                await link._returned(connection.commit())

    def link(self, connection: Any) -> Link:
        if not hasattr(connection, "begin_nested") or hasattr(connection, "flush"):
            raise Invalid("joined takes the Connection to which the test's session is bound")
        return SQLAlchemyLink(connection, bool(self.blocks), self._sessions)


def _own_level(connection: Any) -> str:
    level = connection.get_execution_options().get("isolation_level") or connection.default_isolation_level
    return "READ COMMITTED" if level == "AUTOCOMMIT" else str(level)


def _note_access(connection: Any) -> None:
    """SQLAlchemy resets `postgresql_readonly` to False, with which psycopg overrides a read-only default."""
    dialect, raw = connection.dialect, connection.connection.dbapi_connection
    if not connection.get_execution_options().get("postgresql_readonly"):
        connection.info[_RESTORE_ACCESS] = functools.partial(dialect.set_readonly, raw, dialect.get_readonly(raw))


def _restore_access(raw: Any, record: Any) -> None:
    """The pool calls this after its own reset, and before anybody else can get the connection."""
    if (restore := record.info.pop(_RESTORE_ACCESS, None)) is not None and raw is not None:
        restore()


@functools.cache
def _watch_engines() -> None:
    @event.listens_for(sqlalchemy.Engine, "before_cursor_execute")
    def note(connection: Any, cursor: Any, text: str, *_: Any) -> None:
        if _statements.are_watched() and connection.dialect.name == "postgresql":
            _statements.note(text, connection.connection.driver_connection)


@functools.lru_cache(1000)
def _shape(mapper: Any, dialect: Any) -> tuple[str, list[str], int] | None:
    """The table of a class, the columns of its key and the number of all. None if its rows cannot be found by those."""
    table, key = mapper.local_table, mapper.primary_key
    if not isinstance(table, sqlalchemy.Table) or len(mapper.tables) > 1 or set(key) != set(table.primary_key):
        return None
    if any(isinstance(column.type, sqlalchemy.TypeDecorator) for column in key):
        return None
    return dialect.identifier_preparer.format_table(table), [column.name for column in key], len(table.columns)
