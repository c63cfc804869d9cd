"""Shared state in PostgreSQL, with psycopg 3, SQLAlchemy or Django: transaction steps, fences and idempotency keys.

    shop = postgres.Database(engine)

    @shop.write
    def credit(session: Session, id: int, cents: int) -> None:
        session.get_one(Account, id).cents += cents
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from importlib import resources
from typing import Any, Protocol

from .._blocking import finish
from ..calls import current_call
from ..errors import Invalid
from ..leases import SharedLease
from ._databases import Database, DjangoDatabase
from ._drivers import KeyReused, NotInstalled, NoTransaction, Query, Statement, aexecute, execute, querying
from ._guards import follow, guard_statement

__all__ = [
    "Database",
    "DjangoDatabase",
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
        connection: A connection of psycopg or Django, or a connection or session of SQLAlchemy.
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
    That does not end a holder that is paused while it sends a statement or receives a large result, which blocks the
    next holder until it wakes up. On PostgreSQL 17, set `transaction_timeout` to bound that too.

    If the transaction is still open when its step returns, as under Django's `ATOMIC_REQUESTS`, Holdfast aborts it and
    asks a person.

    Args:
        connection: A connection of psycopg or Django, or a connection or session of SQLAlchemy.
        lease: The lease whose token is checked. A former holder gets `hf.StaleToken`.
        key: The idempotency key, of at most 1,024 bytes. Outside a call, give a lease, a key, or both.
        request: A JSON value that describes the effect. The same key with another one raises `KeyReused`.
    """
    return finish(_guard(querying(connection, blocks=True), connection, lease, key, request))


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
    return await _guard(querying(connection, blocks=False), connection, lease, key, request)


def remember(connection: Any, key: str, result: object) -> None:
    """Stores a JSON value, which `guard` returns to repeats of the key. Call it in the transaction of the effect.

    Args:
        connection: A connection of psycopg or Django, or a connection or session of SQLAlchemy.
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


async def _guard(query: Query, connection: Any, lease: Holder | None, key: str | None, request: object) -> Guarded:
    """The last statement has the key. The names are sorted, so that two transactions never wait for each other."""
    call = current_call()
    if isinstance(lease, SharedLease):
        raise Invalid(f"a reader of {lease.name} must not write, so guard takes no SharedLease: use hf.lock")
    if lease is not None:
        return _guarded(await query(guard_statement(lease.name, lease.token, key, request, lease.ttl)))
    if call is None:
        return _guarded(await query(guard_statement(None, None, key, request)))
    has_own_key, key, names = key is not None, call.key if key is None else key, sorted(call.locks)
    last = names.pop() if names else None
    for name in names:
        await query(guard_statement(name, call.token, None, None))
    row = await query(guard_statement(last, None if last is None else call.token, key, request))
    guarded = _guarded(row)
    # After a rollback the key is free again, so a transaction may be retried within a call.
    if not has_own_key and call._count("postgres.guard") and not guarded:
        raise Invalid(
            f"{call.name} guards a second transaction with the call's key, which would skip it as a repeat: give "
            'each its own, such as key=f"{hf.call().key}/{order}"'
        )
    await follow(connection, call, json.loads(row)["transaction"] if guarded else None)
    return guarded


def _remember(key: str, result: object) -> Statement:
    return Statement(
        "SELECT holdfast.remember(CAST(:key AS text), CAST(CAST(:result AS text) AS jsonb))",
        {"key": key, "result": json.dumps(result, allow_nan=False)},
    )


def _guarded(row: str) -> Guarded:
    fields = json.loads(row)
    return Guarded(fields["is_first"], fields["result"])
