"""SQLAlchemy: its statements, and sessions as production has them in the place of a test's single one."""

from __future__ import annotations

import contextlib
import functools
import inspect
import sys
import threading
from collections.abc import Callable
from typing import Any

from .._race_callers import current_part
from .copies import address_of
from .patching import give_each_caller_its_own, installed
from .recorder import Recorder
from .setting import Setting


def attach(recorder: Recorder) -> None:
    if (sqlalchemy := installed("sqlalchemy")) is None:
        return

    def connection_of(connection: Any) -> tuple[Any, dict[str, Any]]:
        driver: Any = connection.connection.driver_connection
        # asyncpg does not tell its address.
        address: dict[str, Any] = (
            address_of(driver)
            if hasattr(driver, "info")
            else connection.engine.url.translate_connect_args(username="user") | dict(connection.engine.url.query)
        )
        return connection.connection, address

    def statement(connection: Any, _: Any, sql: str, *rest: Any) -> None:
        recorder.note_statement(sql, connection.dialect.name, lambda: connection_of(connection))

    sqlalchemy.event.listen(sqlalchemy.engine.Engine, "before_cursor_execute", statement)
    sqlalchemy.event.listen(sqlalchemy.engine.Engine, "commit", lambda _: recorder.note_step())
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    orm: Any = installed("sqlalchemy.orm")
    asyncio: Any = sys.modules.get("sqlalchemy.ext.asyncio")
    instances = setting.instances
    sessions: list[Any] = instances(orm.Session)
    held: set[int] = set(map(id, sessions + instances(asyncio and asyncio.AsyncSession)))
    for application in instances(getattr(sys.modules.get("fastapi"), "FastAPI", None)):
        for dependency, override in list(application.dependency_overrides.items()):
            if held.intersection(map(id, _captured(override))):
                del application.dependency_overrides[dependency]
    # A test binds these to the connection with its open transaction.
    connections: tuple[Any, ...] = (installed("sqlalchemy").engine.Connection, getattr(asyncio, "AsyncConnection", ()))
    for factory in instances(orm.sessionmaker, getattr(asyncio, "async_sessionmaker", None)):
        if isinstance(bind := factory.kw.get("bind"), connections):
            factory.configure(bind=bind.engine)
    for session in sessions:
        options: dict[str, Any] = {"autoflush": session.autoflush, "expire_on_commit": session.expire_on_commit}
        session_class: Any = type(session)
        make = functools.partial(session_class, bind=session.bind and session.bind.engine, **options)
        setting.after_call.append(functools.partial(_close, give_each_caller_its_own(session, make)))
    # Its scope may be a context that both callers have inherited, such as that of a Flask application.
    for scoped in instances(orm.scoped_session):
        scoped.registry = installed("sqlalchemy.util").ScopedRegistry(scoped.session_factory, _scope(scoped.registry))
        setting.after_call.append(scoped.remove)
    for engine in instances(installed("sqlalchemy").engine.Engine):
        empty: Any = engine.pool.recreate()
        give_each_caller_its_own(engine.pool, empty.recreate)


def _scope(registry: Any) -> Callable[[], object]:
    usual: Callable[[], object] = getattr(registry, "scopefunc", threading.get_ident)
    return lambda: (current_part.get(), usual())


def _captured(function: Any) -> list[Any]:
    """Return the objects that an override hands out without making them."""
    if isinstance(function, functools.partial):
        return [*function.args, *function.keywords.values(), *_captured(function.func)]
    if not inspect.isfunction(function):
        return []
    values: list[Any] = [*(function.__defaults__ or ()), *map(function.__globals__.get, function.__code__.co_names)]
    for cell in function.__closure__ or ():
        with contextlib.suppress(ValueError):  # The variable has no value yet.
            values.append(cell.cell_contents)
    return values


def _close(sessions: dict[str, Any]) -> None:
    if (session := sessions.pop(current_part.get(), None)) is not None:
        session.close()
