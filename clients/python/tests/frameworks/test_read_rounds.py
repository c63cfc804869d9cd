"""A write repeats its author's reads cheaply, and each of them as if it were alone."""

import time

import psycopg_pool
import pytest
import sqlalchemy as sa
from shops import Order
from sql_tools import SQLTools
from sqlalchemy.ext.asyncio import create_async_engine
from support import eventually, holdfast, store
from test_strict_functions import CENTS, LIBRARIES, LOCK, RAISE

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.postgres import _drivers, _links

TENANT = "SELECT coalesce(current_setting('shop.tenant', true), '')"


@pytest.mark.parametrize("kind", LIBRARIES)
def test_no_read_meets_the_setting_or_the_error_of_another(open_shop, kind):
    shop = open_shop(kind, strict=True)

    def code(query, change):
        query("SELECT set_config('shop.tenant', 'other', true)")
        query(TENANT)
        with pytest.raises(hf.StepFailed, match="division by zero"):
            query("SELECT 1 / 0")
        query(CENTS)
        with pytest.raises(hf.StepFailed, match="read-only"):
            query("UPDATE orders SET cents = 0")
        return change([RAISE, TENANT])

    assert SQLTools(shop.database, kind).run(code) == [[""]]
    assert shop.sql("SELECT cents FROM orders ORDER BY id") == [(101,), (100,), (100,)]


@pytest.mark.parametrize("kind", LIBRARIES)
def test_the_repetitions_of_a_read_commit_nothing(open_shop, kind):
    shop = open_shop(kind, strict=True)
    heard = []
    shop.by_hand.add_notify_handler(lambda notice: heard.append(notice.payload))
    shop.sql("LISTEN shop")

    def code(query, change):
        query("SELECT CAST(pg_notify('shop', 'read') AS text)")
        change(["SELECT CAST(pg_notify('shop', 'write') AS text)"])

    SQLTools(shop.database, kind).run(code)
    eventually(lambda: shop.sql("SELECT 1") and heard)
    assert heard == ["write"]


def test_the_commit_hooks_of_a_read_of_django_never_run(open_shop):
    shop, hooks = open_shop("django", strict=True), []
    from django.db import transaction

    @shop.database.read
    def hooking() -> None:
        transaction.on_commit(lambda: hooks.append("read"))

    hf.run_sync("hooks", lambda run: [hooking(), shop.put(1, 5)])
    assert (shop.cents(), hooks) == (5, [])


@pytest.mark.parametrize("is_joined", [False, True])
def test_a_read_that_rolls_its_session_back_leaves_the_write_whole(open_shop, is_joined):
    shop = open_shop("sqlalchemy", strict=True)

    @shop.database.read
    def careful(session) -> int:
        session.get_one(Order, 2)
        session.rollback()
        return session.get_one(Order, 1).cents

    def code(run):
        cents = careful()
        shop.refund(1, cents)
        shop.put(1, cents + 1)

    if is_joined:
        with shop.engine.connect() as connection, connection.begin(), shop.database.joined(connection):
            hf.run_sync("careful", code)
            assert connection.scalar(sa.text(CENTS)) == 101
    else:
        hf.run_sync("careful", code)
        assert (shop.cents(), shop.refunds()) == (101, [(1, 100)])


@pytest.mark.parametrize("driver", ["asyncpg", "psycopg2"])
def test_the_other_drivers_of_sqlalchemy_repeat_reads_too(open_shop, postgres_server, driver):
    shop = open_shop("psycopg", strict=True)
    url = f"postgresql+{driver}://postgres@/shop?host={postgres_server.directory}&port=5432"
    engine = (create_async_engine if driver == "asyncpg" else sa.create_engine)(url, poolclass=sa.NullPool)
    kind = "sqlalchemy_async" if driver == "asyncpg" else "sqlalchemy"
    tools = SQLTools(postgres.Database(engine, strict=True), kind)

    def code(query, change):
        query(TENANT), query(CENTS), change([RAISE])
        shop.edit("UPDATE orders SET cents = 7")
        with pytest.raises(hf.Conflict):
            change([RAISE])

    tools.run(code)
    assert shop.cents() == 7


def test_a_pool_may_prepare_every_statement(open_shop):
    shop = open_shop("psycopg", strict=True)
    with psycopg_pool.ConnectionPool(shop.url, min_size=2, kwargs={"prepare_threshold": 0}) as pool:
        tools = SQLTools(postgres.Database(pool, strict=True), "psycopg")
        tools.run(lambda query, change: [query(TENANT), query(CENTS), change([RAISE])])
    assert shop.cents() == 101


def test_a_conflict_is_explained_although_its_read_takes_a_lock(open_shop):
    shop = open_shop("psycopg", strict=True)

    def code(query, change):
        query("SELECT cents FROM orders, pg_advisory_xact_lock(7) WHERE id = 1")
        shop.edit("UPDATE orders SET cents = 7")
        with pytest.raises(hf.Conflict):
            change([RAISE])

    SQLTools(shop.database, "psycopg").run(code)


def test_an_attempt_that_has_ended_does_not_commit(open_shop):
    shop = open_shop("psycopg", strict=True)

    @shop.database.write(timeout=1)
    def slow(db) -> None:
        db.execute("INSERT INTO refunds (order_id, cents) VALUES (1, %s)", [hf.call().attempt])
        if hf.call().attempt == 1:
            eventually(lambda: "(try 2" in holdfast("agent", "show", hf.call().run), pause=0.1)

    hf.run_sync("slow", lambda run: [shop.get(2), slow()])
    [(_, attempt)] = shop.refunds()
    assert attempt > 1


@pytest.mark.parametrize(("reads", "trips"), [(1, 14), (5, 27)])
def test_a_write_makes_few_round_trips_of_its_own(open_shop, monkeypatch, reads, trips):
    sent = []

    def querying(connection, blocks):
        query = _drivers.querying(connection, blocks)
        return lambda statement: sent.append(statement.text) or query(statement)

    def code(query, change):
        for number in range(reads):
            query(f"SELECT {number}")
        monkeypatch.setattr(_links, "querying", querying)
        change([RAISE])

    SQLTools(open_shop("psycopg", strict=True).database, "psycopg").run(code)
    assert len(sent) <= trips, sent


def test_a_write_runs_once_again_when_its_conflict_has_no_rival_any_more(open_shop):
    shop, calls = open_shop("psycopg", strict=True), []
    tools = SQLTools(shop.database, "psycopg")
    tools.after = calls.append

    def meet_conflict(query, change):
        query(CENTS)
        shop.edit("UPDATE orders SET cents = 7")
        with pytest.raises(hf.Conflict):
            change([RAISE])

    tools.run(meet_conflict)
    assert shop.sql("SELECT count(*) FROM holdfast.contended") == [(1,)]
    for _ in range(4):
        tools.run(lambda query, change: [query(CENTS), change([RAISE])])
    assert (shop.cents(), calls.count(RAISE)) == (11, 5)


def test_only_a_write_with_locks_of_its_own_counts_for_the_commit_lock(open_shop):
    tools = SQLTools(open_shop("psycopg", strict=True).database, "psycopg")

    def held():
        return sum(int(time) for key in store("KEYS", "*:hf:commit-lock:*") for time in store("HVALS", key))

    for key in store("KEYS", "*:hf:commit-lock:*"):
        store("DEL", key)
    tools.run(lambda query, change: [query(CENTS), change([RAISE])])
    assert held() == 0
    tools.run(lambda query, change: [query("SELECT 1 FROM pg_sleep(0.05)"), change([LOCK, RAISE])])
    assert held() >= 50_000
    second = int(time.time())
    assert "commit lock" not in holdfast("doctor", "--fail-on", "error")
    store("HSET", key := f"rq:hf:commit-lock:{second}", "shop", "55000000")
    try:
        assert "the commit lock of the database shop" in holdfast("doctor", "--fail-on", "error")
    finally:
        store("DEL", key)
