"""Fences and idempotency keys for your own tables in PostgreSQL, with psycopg 3 or SQLAlchemy.

    @hf.tool(effect="idempotent", writes="account/{id}")
    def credit(id: int, cents: int) -> None:
        with connection.transaction():
            if postgres.guard(connection):
                connection.execute("UPDATE accounts SET cents = cents + %s WHERE id = %s", [cents, id])

The rules are in holdfast.sql. This module only calls its functions.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from importlib import resources
from typing import Any, Protocol

from ..calls import current_call
from ..errors import Invalid
from ._drivers import KeyReused, NotInstalled, NoTransaction, Statement, aexecute, execute

__all__ = [
    "Guarded",
    "Holder",
    "KeyReused",
    "NoTransaction",
    "NotInstalled",
    "aguard",
    "ainstall",
    "aremember",
    "guard",
    "install",
    "remember",
    "schema",
]

_IDLE_SECONDS_WITHOUT_LEASE: float = 10.0


class Holder(Protocol):
    """What `guard` reads from a lease, such as that of `hf.lock`."""

    @property
    def name(self) -> str: ...

    @property
    def token(self) -> int: ...

    @property
    def ttl(self) -> float: ...


@dataclass(frozen=True)
class Guarded:
    """The answer of `guard`. It is true if the effect is still to be made."""

    is_first: bool
    """False if a transaction with this key has committed. Then skip the effect."""
    result: Any
    """What that transaction gave to `remember`, or None."""

    def __bool__(self) -> bool:
        # Otherwise `if guard(…):` would repeat every effect.
        return self.is_first


def schema() -> str:
    """The SQL that creates the schema `holdfast`, for a migration of your own."""
    return resources.files(__name__).joinpath("holdfast.sql").read_text(encoding="utf-8")


def install(connection: Any) -> None:
    """Creates or updates the schema `holdfast` in the connection's transaction. You commit it.

    Args:
        connection: A connection of psycopg, or a connection or session of SQLAlchemy.
    """
    execute(connection, Statement(schema()))


async def ainstall(connection: Any) -> None:
    """`install` for an asynchronous connection.

    Args:
        connection: A connection of psycopg, or a connection or session of SQLAlchemy.
    """
    await aexecute(connection, Statement(schema()))


def guard(connection: Any, lease: Holder | None = None, *, key: str | None = None, request: object = None) -> Guarded:
    """Checks the lease's token and records the key. Call it first in your transaction, before you read.

    Inside a step or a tool, it needs only the connection: without a lease it checks the token of each name that the
    call has locked, and without a lease and a key it records the call's key. That key serves one transaction; a
    second one raises `hf.Invalid`.

    PostgreSQL closes the connection if the transaction idles for longer than the lease's ttl, or 10 s without a lease.

    Args:
        connection: A connection of psycopg, or a connection or session of SQLAlchemy.
        lease: The lease whose token is checked. A former holder gets `hf.StaleToken`.
        key: The idempotency key, of at most 1,024 bytes. Outside a call, give a lease, a key, or both.
        request: A JSON value that describes the effect. The same key with another one raises `KeyReused`.
    """
    rows = [execute(connection, statement) for statement in _guards(lease, key, request)]
    return _guarded(rows[-1], has_own_key=lease is not None or key is not None)


async def aguard(
    connection: Any, lease: Holder | None = None, *, key: str | None = None, request: object = None
) -> Guarded:
    """`guard` for an asynchronous connection or session.

    Args:
        connection: A connection of psycopg, or a connection or session of SQLAlchemy.
        lease: The lease whose token is checked. A former holder gets `hf.StaleToken`.
        key: The idempotency key, of at most 1,024 bytes. Outside a call, give a lease, a key, or both.
        request: A JSON value that describes the effect. The same key with another one raises `KeyReused`.
    """
    rows = [await aexecute(connection, statement) for statement in _guards(lease, key, request)]
    return _guarded(rows[-1], has_own_key=lease is not None or key is not None)


def remember(connection: Any, key: str, result: object) -> None:
    """Stores a JSON value, which `guard` returns to repeats of the key. Call it in the transaction of the effect.

    Args:
        connection: A connection of psycopg, or a connection or session of SQLAlchemy.
        key: The key that this transaction gave to `guard`.
        result: The JSON value that repeats get.
    """
    execute(connection, _remember(key, result))


async def aremember(connection: Any, key: str, result: object) -> None:
    """`remember` for an asynchronous connection or session.

    Args:
        connection: A connection of psycopg, or a connection or session of SQLAlchemy.
        key: The key that this transaction gave to `guard`.
        result: The JSON value that repeats get.
    """
    await aexecute(connection, _remember(key, result))


def _guards(lease: Holder | None, key: str | None, request: object) -> list[Statement]:
    """The last statement has the key. The names are sorted, so that two transactions never wait for each other."""
    if lease is not None:
        return [_guard(lease.name, lease.token, key, request, lease.ttl)]
    if (call := current_call()) is None:
        return [_guard(None, None, key, request)]
    key = call.key if key is None else key
    if not call.locks:
        return [_guard(None, None, key, request)]
    *others, last = sorted(call.locks)
    return [*(_guard(name, call.token, None, None) for name in others), _guard(last, call.token, key, request)]


def _guard(
    name: str | None, token: int | None, key: str | None, request: object, seconds: float = _IDLE_SECONDS_WITHOUT_LEASE
) -> Statement:
    # One text column reads the same with every driver, row factory and JSON loader.
    return Statement(
        "SELECT CAST(to_jsonb(g) AS text) FROM holdfast.guard(CAST(:resource AS text), CAST(:token AS bigint), "
        "CAST(:key AS text), CAST(:request AS text), make_interval(secs => CAST(:seconds AS float8))) g",
        {
            "resource": name,
            "token": token,
            "key": key,
            "request": None if request is None else json.dumps(request, sort_keys=True),
            "seconds": float(seconds),
        },
    )


def _remember(key: str, result: object) -> Statement:
    return Statement(
        "SELECT holdfast.remember(CAST(:key AS text), CAST(CAST(:result AS text) AS jsonb))",
        {"key": key, "result": json.dumps(result, allow_nan=False)},
    )


def _guarded(row: str, has_own_key: bool) -> Guarded:
    guarded: Guarded = Guarded(**json.loads(row))
    # After a rollback the key is free again, so a transaction may be retried within a call.
    if not has_own_key and (call := current_call()) is not None and call._count("postgres.guard") and not guarded:
        raise Invalid(
            f"{call.name} guards a second transaction with the call's key, which would skip it as a repeat: give "
            'each its own, such as key=f"{hf.call().key}/{order}"'
        )
    return guarded
