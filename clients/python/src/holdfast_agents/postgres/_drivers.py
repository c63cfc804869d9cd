"""Executes one statement through psycopg, SQLAlchemy or Django, and translates the errors of holdfast.sql."""

from __future__ import annotations

import functools
import json
import re
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from ..errors import Error, StaleToken

_TYPES: dict[str, str] = {"attempt": "int", "most": "int", "began": "bigint"}
_JSON: frozenset[str] = frozenset({"wanted", "result", "names", "outcomes"})


class KeyReused(Error):
    """The idempotency key was used for another request."""


class NotInstalled(Error):
    """The database lacks the schema `holdfast`."""


class NoTransaction(Error):
    """The connection commits each statement, so the key would be committed without its effect."""


@dataclass(frozen=True)
class Statement:
    text: str
    """With parameters, it is a query in which they are written `:name`, and it must be part of a transaction."""
    parameters: dict[str, object] | None = None

    @property
    def prepare(self) -> bool | None:
        """For psycopg. A text without parameters may have several statements, which PostgreSQL cannot prepare."""
        return False if self.parameters is None else None


Query = Callable[[Statement], Awaitable[Any]]


def call_of(function: str, **arguments: object) -> Statement:
    """Calls a function of holdfast.sql that returns JSON. One text column reads the same with every driver."""
    values = {name: json.dumps(value) if name in _JSON else value for name, value in arguments.items()}
    return Statement(_call_text(function, *arguments), values)


@functools.cache
def _call_text(function: str, *names: str) -> str:
    casts = [f"CAST(:{name} AS {_TYPES.get(name, 'text')})" for name in names]
    casts = [f"CAST({cast} AS jsonb)" if name in _JSON else cast for name, cast in zip(names, casts, strict=True)]
    return f"SELECT CAST(holdfast.{function}({', '.join(casts)}) AS text)"


def execute(connection: Any, statement: Statement) -> Any:
    """Returns the first column of a query's first row."""
    with _translated_errors():
        if is_of(connection, "psycopg", "Connection"):
            with connection.cursor(row_factory=sys.modules["psycopg"].rows.tuple_row) as cursor:
                cursor.execute(_psycopg_text(connection, statement), statement.parameters, prepare=statement.prepare)
                return None if statement.parameters is None else cursor.fetchone()[0]
        if is_django(connection):
            if statement.parameters is not None and connection.get_autocommit():
                raise NoTransaction("Holdfast needs a transaction here: call it inside `with transaction.atomic():`")
            with connection.cursor() as cursor:
                cursor.execute(_with_percents(statement), statement.parameters)
                return None if statement.parameters is None else cursor.fetchone()[0]
        if is_of(connection, "sqlalchemy.orm", "Session", "scoped_session"):
            connection = connection.connection()
        if not is_of(connection, "sqlalchemy", "Connection"):
            raise _unsupported(connection)
        if statement.parameters is None:
            connection.exec_driver_sql(statement.text, execution_options={"no_parameters": True})
            return None
        if getattr(connection.connection.dbapi_connection, "autocommit", False):
            raise NoTransaction("Holdfast needs a transaction here: use a connection whose level is not AUTOCOMMIT")
        return connection.scalar(_clause(statement.text), statement.parameters)


@functools.lru_cache(256)
def _clause(text: str) -> Any:
    """SQLAlchemy parses the parameters and computes a cache key once for each such object."""
    return sys.modules["sqlalchemy"].text(text)


async def aexecute(connection: Any, statement: Statement) -> Any:
    if is_of(connection, "sqlalchemy.ext.asyncio", "AsyncConnection", "AsyncSession"):
        return await connection.run_sync(execute, statement)
    if not is_of(connection, "psycopg", "AsyncConnection"):
        raise _unsupported(connection)
    with _translated_errors():
        async with connection.cursor(row_factory=sys.modules["psycopg"].rows.tuple_row) as cursor:
            await cursor.execute(_psycopg_text(connection, statement), statement.parameters, prepare=statement.prepare)
            return None if statement.parameters is None else (await cursor.fetchone())[0]


def querying(connection: Any, blocks: bool) -> Query:
    """Lets one coroutine serve both kinds of connections."""

    async def query(statement: Statement) -> Any:
        return execute(connection, statement) if blocks else await aexecute(connection, statement)

    return query


def is_of(connection: object, module: str, *classes: str) -> bool:
    # The caller has imported the library that made the connection. The other one may not be installed.
    loaded = sys.modules.get(module)
    return loaded is not None and isinstance(connection, tuple(getattr(loaded, name) for name in classes))


def is_django(connection: object) -> bool:
    return is_of(connection, "django.db.backends.base.base", "BaseDatabaseWrapper") or is_of(
        connection, "django.utils.connection", "ConnectionProxy"
    )


def causes(error: BaseException | None) -> Iterator[BaseException]:
    """The error, and those that it wraps. SQLAlchemy and Django both wrap the driver's error."""
    for _ in range(10):
        if error is None:
            return
        yield error
        error = error.__cause__


def sqlstate(error: BaseException) -> str:
    """Empty for an error that does not come from the server."""
    states = (getattr(cause, "sqlstate", None) or getattr(cause, "pgcode", None) for cause in causes(error))
    return next((state for state in states if isinstance(state, str)), "")


def _psycopg_text(connection: Any, statement: Statement) -> str:
    if statement.parameters is not None and connection.autocommit and connection.info.transaction_status.name == "IDLE":
        raise NoTransaction("Holdfast needs a transaction here: call it inside `with connection.transaction():`")
    return _with_percents(statement)


def _with_percents(statement: Statement) -> str:
    return statement.text if statement.parameters is None else re.sub(r":(\w+)", r"%(\1)s", statement.text)


def _unsupported(connection: object) -> TypeError:
    return TypeError(
        f"{type(connection).__module__}.{type(connection).__name__} is not supported here: pass a connection of "
        "psycopg 3 or Django, or a connection or session of SQLAlchemy. Asynchronous ones need the async form of this "
        "function, such as aguard, aremember and ainstall"
    )


@contextmanager
def _translated_errors() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        state = sqlstate(error)
        message = str(getattr(error, "orig", error)).partition("\n")[0]
        if state == "HF001":
            raise StaleToken(f"{message}. Acquire the lock again, and read the data again") from error
        if state == "HF002":
            raise KeyReused(f"{message}. Give each effect a key of its own") from error
        if state in ("3F000", "42883", "42P01"):
            raise NotInstalled(
                "the database lacks the schema holdfast, or has an older one: call postgres.install(connection) and "
                "commit, or run `python -m holdfast_agents.postgres | psql`"
            ) from error
        raise
