"""Executes one statement through psycopg or SQLAlchemy, and translates the errors of holdfast.sql."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from ..errors import Error, StaleToken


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


def execute(connection: Any, statement: Statement) -> Any:
    """Returns the first column of a query's first row."""
    with _translated_errors():
        if _is(connection, "psycopg", "Connection"):
            with connection.cursor(row_factory=sys.modules["psycopg"].rows.tuple_row) as cursor:
                cursor.execute(_psycopg_text(connection, statement), statement.parameters)
                return cursor.fetchone()[0] if statement.parameters else None
        if _is(connection, "sqlalchemy.orm", "Session", "scoped_session"):
            connection = connection.connection()
        if not _is(connection, "sqlalchemy", "Connection"):
            raise _unsupported(connection)
        if not statement.parameters:
            connection.exec_driver_sql(statement.text, execution_options={"no_parameters": True})
            return None
        if getattr(connection.connection.dbapi_connection, "autocommit", False):
            raise NoTransaction("holdfast.guard needs a transaction: use a connection whose level is not AUTOCOMMIT")
        return connection.scalar(sys.modules["sqlalchemy"].text(statement.text), statement.parameters)


async def aexecute(connection: Any, statement: Statement) -> Any:
    if _is(connection, "sqlalchemy.ext.asyncio", "AsyncConnection", "AsyncSession"):
        return await connection.run_sync(execute, statement)
    if not _is(connection, "psycopg", "AsyncConnection"):
        raise _unsupported(connection)
    with _translated_errors():
        async with connection.cursor(row_factory=sys.modules["psycopg"].rows.tuple_row) as cursor:
            await cursor.execute(_psycopg_text(connection, statement), statement.parameters)
            return (await cursor.fetchone())[0] if statement.parameters else None


def _is(connection: object, module: str, *classes: str) -> bool:
    # The caller has imported the library that made the connection. The other one may not be installed.
    loaded = sys.modules.get(module)
    return loaded is not None and isinstance(connection, tuple(getattr(loaded, name) for name in classes))


def _psycopg_text(connection: Any, statement: Statement) -> str:
    if not statement.parameters:
        return statement.text
    if connection.autocommit and connection.info.transaction_status.name == "IDLE":
        raise NoTransaction("holdfast.guard needs a transaction: call it inside `with connection.transaction():`")
    return re.sub(r":(\w+)", r"%(\1)s", statement.text)


def _unsupported(connection: object) -> TypeError:
    return TypeError(
        f"{type(connection).__module__}.{type(connection).__name__} is not supported here: pass a connection of "
        "psycopg 3, or a connection or session of SQLAlchemy. Asynchronous ones need aguard, aremember and ainstall"
    )


@contextmanager
def _translated_errors() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        cause = getattr(error, "orig", error)  # SQLAlchemy wraps the driver's error.
        state = getattr(cause, "sqlstate", None) or getattr(cause, "pgcode", None)
        message = str(cause).partition("\n")[0]
        if state == "HF001":
            raise StaleToken(f"{message}. Acquire the lock again, and read the data again") from error
        if state == "HF002":
            raise KeyReused(f"{message}. Give each effect a key of its own") from error
        if state == "3F000":
            raise NotInstalled(
                "the database lacks the schema holdfast: call postgres.install(connection) and commit, "
                "or run `python -m holdfast_agents.postgres | psql`"
            ) from error
        raise
