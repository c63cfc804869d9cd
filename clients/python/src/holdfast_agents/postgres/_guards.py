"""Follows a transaction that a call has guarded, because the user's code ends it, and may fail to."""

from __future__ import annotations

import asyncio
import importlib
import json
import logging
from typing import Any, NoReturn

from .._execution.threads import in_thread
from ..calls import Call
from ..errors import Invalid, to_answer
from ._drivers import Statement, aexecute, execute, is_django, is_of, sqlstate

_log: logging.Logger = logging.getLogger("holdfast_agents")

_IDLE_SECONDS_WITHOUT_LEASE: float = 10.0
# Wrong data, a broken constraint, and an exception of a trigger. Another attempt would end in the same way.
_LASTING_ERRORS: tuple[str, ...] = ("22", "23", "P0")
# The cast fails, and so aborts the transaction, only if that is still the guarded one.
_ABORT: str = (
    "SELECT CAST(CASE WHEN txid_current_if_assigned() = CAST(CAST(:transaction AS text) AS bigint) "
    "THEN 'open after its step' END AS integer)"
)
_ABORTED: str = "22P02"


def guard_statement(
    name: str | None, token: int | None, key: str | None, request: object, seconds: float = _IDLE_SECONDS_WITHOUT_LEASE
) -> Statement:
    # One text column reads the same with every driver, row factory and JSON loader.
    return Statement(
        "SELECT CAST(to_jsonb(g) || jsonb_build_object('transaction', txid_current()) AS text) "
        "FROM holdfast.guard(CAST(:resource AS text), CAST(:token AS bigint), "
        "CAST(:key AS text), CAST(:request AS text), make_interval(secs => CAST(:seconds AS float8))) g",
        {
            "resource": name,
            "token": token,
            "key": key,
            "request": None if request is None else json.dumps(request, sort_keys=True),
            "seconds": float(seconds),
        },
    )


def refuse_call(call: Call, message: str) -> NoReturn:
    """The step may have done other things before, and another attempt would end in the same way."""
    call._findings.ruling = {"code": "failed", "cause": "permanent", "message": message}
    raise Invalid(message)


async def follow(connection: Any, call: Call, transaction: int | None) -> None:
    """`transaction` is the id of the guarded transaction, or None if one with its key has committed before."""
    followed = next((ending for ending in call._findings.endings if isinstance(ending, _Followed)), None)
    if followed is None:
        call._findings.endings.append(followed := _Followed(call))
    if transaction is None:
        followed.has_committed = True
    elif is_django(connection) and any(block._from_testcase for block in connection.atomic_blocks):
        return  # A test of Django rolls all its writes back on purpose.
    elif is_of(connection, "sqlalchemy.ext.asyncio", "AsyncSession"):
        followed.transactions.append(_OfSQLAlchemy(await connection.connection(), transaction))
    elif is_of(connection, "sqlalchemy.orm", "Session", "scoped_session"):
        followed.transactions.append(_OfSQLAlchemy(connection.connection(), transaction))
    elif is_of(raw := connection.connection if is_django(connection) else connection, "psycopg", "BaseConnection"):
        followed.transactions.append(_OfPsycopg(raw, transaction))
    elif not is_django(connection):
        followed.transactions.append(_OfSQLAlchemy(connection, transaction))


class _Followed:
    """The guarded transactions of one attempt."""

    def __init__(self, call: Call) -> None:
        self._call = call
        self.transactions: list[_OfPsycopg | _OfSQLAlchemy] = []
        self.has_committed: bool = False

    async def __call__(self, error: BaseException | None, blocks: bool) -> None:
        if error is not None and await self._has_done_nothing(error, blocks):
            self._call._findings.ruling = to_answer(error) | {"code": "refused"}
        elif any([await one.abort_if_open(blocks) for one in self.transactions]) and error is None:
            refuse_call(
                self._call,
                f"the transaction of {self._call.name} was still open after its step, and is aborted, because the run "
                "would record a write that may yet be rolled back. Commit inside the step, or make it a transaction "
                "step: see postgres.Database and postgres.DjangoDatabase",
            )

    async def _has_done_nothing(self, error: BaseException, blocks: bool) -> bool:
        # The author of another kind of call has not said that the key covers all that it does.
        if self._call._findings.effect != "idempotent":
            return False
        if self.has_committed or not self.transactions or not sqlstate(error).startswith(_LASTING_ERRORS):
            return False
        try:
            return all([await one.status(blocks) == "aborted" for one in self.transactions])
        except Exception as trouble:
            _log.warning("it is not known whether %s has committed: %s", self._call.name, trouble)
            return False


def _status(transaction: int) -> Statement:
    return Statement("SELECT txid_status(CAST(:transaction AS bigint))", {"transaction": transaction})


class _OfPsycopg:
    def __init__(self, connection: Any, transaction: int) -> None:
        self._connection, self._transaction = connection, transaction
        # A closed connection no longer tells them.
        self._options = connection.pgconn.info

    async def status(self, blocks: bool) -> str:
        def ask() -> str:
            options = {one.keyword.decode(): one.val.decode() for one in self._options if one.val}
            with importlib.import_module("psycopg").connect(**options, prepare_threshold=None) as connection:
                return str(execute(connection, _status(self._transaction)))

        return ask() if blocks else await in_thread(ask)

    async def abort_if_open(self, blocks: bool) -> bool:
        if is_of(self._connection, "psycopg", "Connection"):
            with self._connection.lock:
                return self._abort()
        if blocks:
            return self._abort()
        async with self._connection.lock:
            return self._abort()

    def _abort(self) -> bool:
        """A pool may have given the connection to somebody else, so this must not begin a transaction."""
        if self._connection.info.transaction_status.name != "INTRANS":
            return False
        text: bytes = _ABORT.replace(":transaction", "$1").encode()
        return not self._connection.pgconn.exec_params(text, [str(self._transaction).encode()]).ntuples


class _OfSQLAlchemy:
    def __init__(self, connection: Any, transaction: int) -> None:
        self._connection, self._transaction = connection, transaction
        self._is_async = is_of(connection, "sqlalchemy.ext.asyncio", "AsyncConnection")
        self._own = (connection.sync_connection if self._is_async else connection).get_transaction()

    async def status(self, blocks: bool) -> str:
        def ask() -> str:
            with self._connection.engine.connect() as connection:
                return str(execute(connection, _status(self._transaction)))

        async def ask_async() -> str:
            async with self._connection.engine.connect() as connection:
                return str(await aexecute(connection, _status(self._transaction)))

        if not self._is_async:
            return ask() if blocks else await in_thread(ask)
        return asyncio.run(ask_async()) if blocks else await ask_async()

    async def abort_if_open(self, blocks: bool) -> bool:
        if not self._own.is_active:
            return False
        abort = Statement(_ABORT, {"transaction": str(self._transaction)})
        try:
            if not self._is_async:
                execute(self._connection, abort)
            elif blocks:
                asyncio.run(aexecute(self._connection, abort))
            else:
                await aexecute(self._connection, abort)
        except Exception as error:
            if sqlstate(error) not in (_ABORTED, "25P02"):  # The latter had failed before, and cannot commit.
                raise
            return sqlstate(error) == _ABORTED
        return False
