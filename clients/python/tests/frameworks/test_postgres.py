"""Fences and keys on a real PostgreSQL server."""

import asyncio
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import psycopg
import pytest
import sqlalchemy
import sqlalchemy.orm
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

import holdfast_agents as hf
from holdfast_agents import postgres


@pytest.fixture
def dsn(postgresql):
    return f"postgresql://postgres@/postgres?host={postgresql}&port=5432"


@pytest.fixture
def database(dsn, name):
    with psycopg.connect(dsn, autocommit=True) as connection:
        connection.execute("CREATE TABLE IF NOT EXISTS accounts (name text PRIMARY KEY, cents bigint NOT NULL)")
        connection.execute("INSERT INTO accounts VALUES (%s, 0)", [name])
        yield connection


def balance(database, name):
    return database.execute("SELECT cents FROM accounts WHERE name = %s", [name]).fetchone()[0]


def holder(name, token, ttl=600):
    return SimpleNamespace(name=name, token=token, ttl=ttl)


def overtake_a_paused_holder(dsn, database, name, where, guarded):
    """Adds 100 while a former holder, who adds 1, is paused. Returns what became of its transaction."""
    program = [sys.executable, Path(__file__).with_name("postgres_holder.py"), dsn, name, where, guarded]
    while True:
        with subprocess.Popen(program, stdout=subprocess.PIPE, text=True) as former:
            try:
                if os.waitid(os.P_PID, former.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT).si_code != os.CLD_STOPPED:
                    # On an overloaded machine it can idle for too long before it gets to its pause.
                    assert former.communicate()[0].strip() == "IdleInTransactionSessionTimeout"
                    continue
                database.execute("SET lock_timeout = '2min'")
                with hf.lock(name, ttl=60, wait=120) as lease, database.transaction():
                    postgres.guard(database, lease)
                    database.execute("UPDATE accounts SET cents = cents + 100 WHERE name = %s", [name])
                former.send_signal(signal.SIGCONT)
                return former.communicate(timeout=120)[0].strip()
            finally:
                former.kill()


def test_a_holder_that_is_paused_before_its_transaction_is_refused(cluster, dsn, database, name):
    assert overtake_a_paused_holder(dsn, database, name, "before", "guarded") == "StaleToken"
    assert balance(database, name) == 100


def test_a_holder_that_is_paused_inside_its_transaction_is_rolled_back_and_blocks_nobody(cluster, dsn, database, name):
    ended = overtake_a_paused_holder(dsn, database, name, "inside", "guarded")
    assert ended in ("IdleInTransactionSessionTimeout", "OperationalError")
    assert balance(database, name) == 100


def test_the_lease_of_a_reader_guards_no_transaction(cluster, database, name):
    with hf.shared_lock(name) as reader, database.transaction(), pytest.raises(hf.Invalid, match="use hf.lock"):
        postgres.guard(database, reader)


def test_without_the_guard_the_paused_holder_overwrites_its_successor(cluster, dsn, database, name):
    assert overtake_a_paused_holder(dsn, database, name, "inside", "unguarded") == "committed"
    assert balance(database, name) == 1


def test_a_caller_who_ignores_a_stale_token_still_writes_nothing(dsn, database, name):
    database.execute("SELECT holdfast.guard(%s, 9007199254740991)", [name])
    with psycopg.connect(dsn) as connection:
        with pytest.raises(hf.StaleToken, match="9007199254740990 .* a later holder has used 9007199254740991"):
            postgres.guard(connection, holder(name, 2**53 - 2))
        with pytest.raises(psycopg.errors.InFailedSqlTransaction):
            connection.execute("UPDATE accounts SET cents = 1 WHERE name = %s", [name])


def test_a_key_commits_and_rolls_back_with_its_effect(database, name):
    with database.transaction(force_rollback=True):
        assert postgres.guard(database, key=name).is_first
    with database.transaction():
        assert postgres.guard(database, holder(name, 2), key=name, request={"a": 1, "b": 2})
        postgres.remember(database, name, {"receipt": "%s :key ' ü"})
    with database.transaction():
        repeat = postgres.guard(database, holder(name, 4), key=name, request={"b": 2, "a": 1})
    assert not repeat and repeat.result == {"receipt": "%s :key ' ü"}
    with pytest.raises(postgres.KeyReused), database.transaction():
        postgres.guard(database, key=name, request={"a": 2})


@pytest.mark.parametrize("first_commits", [True, False])
def test_a_repeat_waits_for_the_open_transaction_of_its_key(dsn, database, name, first_commits):
    with psycopg.connect(dsn) as first, psycopg.connect(dsn) as second, ThreadPoolExecutor() as threads:
        postgres.guard(first, holder(f"{name}/1", 2), key=name)
        waiting = second.info.backend_pid
        repeat = threads.submit(postgres.guard, second, holder(f"{name}/2", 2), key=name)
        while not database.execute("SELECT pg_blocking_pids(%s)", [waiting]).fetchone()[0]:
            assert not repeat.done()
            time.sleep(0.01)
        first.commit() if first_commits else first.rollback()
        assert repeat.result().is_first is not first_commits


@pytest.mark.parametrize("level", ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
def test_many_clients_apply_each_key_once(dsn, database, name, level):
    def deposit_all(_):
        with psycopg.connect(dsn, autocommit=True) as connection:
            keys = list(range(15))
            while keys:
                try:
                    with connection.transaction():
                        connection.execute(f"SET TRANSACTION ISOLATION LEVEL {level}")
                        if postgres.guard(connection, holder(name, 2), key=f"{name}/{keys[-1]}"):
                            cents = balance(connection, name) + 1
                            connection.execute("UPDATE accounts SET cents = %s WHERE name = %s", [cents, name])
                    keys.pop()
                except psycopg.errors.SerializationFailure:
                    continue

    with ThreadPoolExecutor(6) as threads:
        list(threads.map(deposit_all, range(6)))
    assert balance(database, name) == 15


def test_the_limit_on_idling_ends_with_the_transaction_and_never_grows(database, name):
    def limit():
        return database.execute("SHOW idle_in_transaction_session_timeout").fetchone()[0]

    with database.transaction():
        postgres.guard(database, holder(name, 2, ttl=90.5))
        assert limit() == "90500ms"
        postgres.guard(database, holder(name, 2, ttl=600))
        assert limit() == "90500ms"
    assert limit() == "0"


def test_a_calls_key_serves_one_transaction_which_may_be_retried(cluster, database, name):
    def add(rolls_back=False):
        with database.transaction(force_rollback=rolls_back):
            if postgres.guard(database):
                database.execute("UPDATE accounts SET cents = cents + 1 WHERE name = %s", [name])

    def add_twice():
        add(rolls_back=True)
        add()
        with pytest.raises(hf.Invalid, match="a second transaction"):
            add()

    hf.run_sync(name, lambda run: run.step(add_twice, effect="idempotent"))
    assert balance(database, name) == 1


def test_old_keys_are_forgotten(database, name):
    for key in (f"{name}/old", f"{name}/new"):
        database.execute("SELECT holdfast.guard(key => %s)", [key])
    database.execute("UPDATE holdfast.keys SET created = now() - interval '31 days' WHERE key = %s", [f"{name}/old"])
    assert database.execute("SELECT holdfast.forget_keys('30 days')").fetchone() == (1,)
    with database.transaction():
        assert postgres.guard(database, key=f"{name}/old") and not postgres.guard(database, key=f"{name}/new")


def test_mistakes_name_the_next_step(dsn, database, name):
    with pytest.raises(postgres.NoTransaction, match="connection.transaction"):
        postgres.guard(database, key=name)
    with pytest.raises(TypeError, match="psycopg 3"):
        postgres.guard(object(), key=name)
    for call in ("guard()", "guard('a')", "guard(key => '')", "guard('a', 2, lease => '0')", "remember('none', '1')"):
        with pytest.raises(psycopg.errors.InvalidParameterValue, match="holdfast"):
            database.execute(f"SELECT holdfast.{call}")
    engine = sqlalchemy.create_engine(dsn.replace(":", "+psycopg:", 1), isolation_level="AUTOCOMMIT")
    with engine.connect() as connection, pytest.raises(postgres.NoTransaction):
        postgres.guard(connection, key=name)
    engine.dispose()


def test_servers_that_start_together_all_install_the_schema(dsn, database, name):
    database.execute("CREATE DATABASE fresh")
    new = dsn.replace("@/postgres", "@/fresh")
    with psycopg.connect(new) as connection, pytest.raises(postgres.NotInstalled, match="postgres.install"):
        postgres.guard(connection, key=name)

    def install(_):
        with psycopg.connect(new) as connection:
            postgres.install(connection)
            return postgres.guard(connection, key=name).is_first

    with ThreadPoolExecutor(4) as threads:
        assert sum(threads.map(install, range(4))) == 1


def test_sqlalchemy_connections_and_sessions(dsn, name):
    engine = sqlalchemy.create_engine(dsn.replace(":", "+psycopg:", 1))
    with engine.begin() as connection:
        postgres.install(connection)
        assert postgres.guard(connection, holder(name, 4), key=name).is_first
        postgres.remember(connection, name, [7])
    with sqlalchemy.orm.Session(engine) as session:
        assert postgres.guard(session, holder(name, 4), key=name) == postgres.Guarded(False, [7])
        with pytest.raises(hf.StaleToken):
            postgres.guard(session, holder(name, 2))
    engine.dispose()


def test_asynchronous_connections(dsn, name):
    async def main():
        async with await psycopg.AsyncConnection.connect(dsn, row_factory=psycopg.rows.dict_row) as connection:
            await postgres.ainstall(connection)
            assert (await postgres.aguard(connection, holder(name, 4), key=name)).is_first
            await postgres.aremember(connection, name, "done")
        engine = create_async_engine(dsn.replace(":", "+psycopg:", 1))
        async with AsyncSession(engine) as session:
            assert await postgres.aguard(session, key=name) == postgres.Guarded(False, "done")
            with pytest.raises(hf.StaleToken):
                await postgres.aguard(session, holder(name, 2))
        await engine.dispose()

    asyncio.run(main())
