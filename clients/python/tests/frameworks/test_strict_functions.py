"""A function that is right without Holdfast is right as a step, or is refused by name."""

import asyncio
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg
import pytest
import sqlalchemy as sa
from shops import Order, django_models
from sql_tools import SQLTools, outside
from sqlalchemy import orm
from support import PATIENCE, eventually, store, worker

import holdfast_agents as hf
from holdfast_agents import _logs, postgres

LIBRARIES = ["psycopg", "sqlalchemy", "sqlalchemy_async", "django"]
LEVEL = "SHOW transaction_isolation"
LOCK = "SELECT 1 FROM orders WHERE id = 1 FOR UPDATE"
REFUND = "INSERT INTO refunds (order_id, cents) VALUES (1, 5)"
RAISE = "UPDATE orders SET cents = cents + 1 WHERE id = 1"
CENTS = "SELECT cents FROM orders WHERE id = 1"


@pytest.fixture(autouse=True)
def fresh_warnings():
    _logs.warn_once.cache_clear()


def step(tool, *arguments, **options):
    return hf.run_sync("step", lambda run: run.step(tool, *arguments), **options)


def until_blocked(shop):
    eventually(lambda: shop.sql("SELECT 1 FROM pg_locks WHERE NOT granted"))


@pytest.mark.parametrize("kind", LIBRARIES)
def test_only_a_call_with_locks_of_its_own_leaves_serializable(open_shop, kind):
    change = SQLTools(open_shop(kind, strict=True).database, kind).change
    assert step(change, [LOCK, REFUND, LEVEL]) == [["read committed"]]
    assert step(change, ["UPDATE orders SET note = 'waits for update'", REFUND, LEVEL]) == [["serializable"]]
    with pytest.raises(hf.StepFailed, match="use pg_advisory_xact_lock"):
        step(change, ["SELECT 1 FROM pg_advisory_lock(1)"])


@pytest.mark.parametrize("kind", LIBRARIES)
def test_the_locks_of_an_earlier_call_do_not_choose_the_level_of_an_error(open_shop, kind):
    change = SQLTools(open_shop(kind, strict=True).database, kind).change
    step(change, [LOCK])
    fails_unless_serializable = "SELECT 1 / (current_setting('transaction_isolation') = 'serializable')::int"
    assert step(change, [fails_unless_serializable]) == [[1]]


@pytest.mark.parametrize("kind", LIBRARIES)
@pytest.mark.parametrize("has_changed", [True, False])
def test_an_error_is_a_conflict_if_the_reads_have_changed(open_shop, kind, has_changed):
    shop = open_shop(kind, strict=True)
    tools = SQLTools(shop.database, kind, isolation="read committed")
    tools.after = lambda text: has_changed and text == LEVEL and outside(shop.sql, RAISE)
    with pytest.raises(hf.StepFailed) as failure:
        tools.run(lambda query, change: (query(CENTS), change([LEVEL, "SELECT 1 / 0"])))
    assert isinstance(failure.value, hf.Conflict) == has_changed


def test_without_strict_a_lock_is_warned_of_and_another_level_still_checks_reads(open_shop, caplog):
    shop = open_shop("psycopg")
    assert step(SQLTools(shop.database, "psycopg").change, [LOCK, LEVEL]) == [["serializable"]]
    assert 'isolation="read committed"' in caplog.text and caplog.text.count("remove strict=False") == 1
    change = SQLTools(shop.database, "psycopg", isolation="read committed").change
    assert step(change, [LEVEL]) == [["read committed"]]
    with ThreadPoolExecutor() as thread, psycopg.connect(shop.url) as request:
        request.execute(RAISE)
        clerk = thread.submit(hf.run_sync, "clerk", lambda run: (shop.get(1), change([LOCK, RAISE])))
        until_blocked(shop)
    assert isinstance(clerk.exception(), hf.Conflict)


def test_get_or_create_gets_the_row_of_a_rival(open_shop):
    shop = open_shop("django", strict=True)

    @shop.database.write
    def ensure() -> int:
        return django_models()[0].objects.get_or_create(id=9, defaults={"cents": 1})[0].cents

    with ThreadPoolExecutor() as thread, psycopg.connect(shop.url) as request:
        request.execute("INSERT INTO orders VALUES (9, 7)")
        clerk = thread.submit(step, ensure)
        until_blocked(shop)
    assert clerk.result() == 7


@pytest.mark.parametrize("kind", LIBRARIES)
def test_a_commit_in_the_sql_commits_nothing_and_an_escape_is_put_to_a_person(open_shop, client, kind):
    shop = open_shop(kind, strict=True)
    change = SQLTools(shop.database, kind).change
    with pytest.raises(hf.StepFailed, match="remove COMMIT") as failure:
        step(change, [RAISE, "COMMIT", RAISE])
    assert not failure.value.may_have_taken_effect and shop.cents() == 100
    with pytest.raises(hf.RunWaiting, match="may have taken effect") as waiting:
        step(change, [f"ROLLBACK; {RAISE}", RAISE])
    client.cancel(waiting.value.run)
    assert shop.cents() == 101


@pytest.mark.parametrize("strict", [True, False])
def test_a_repeated_read_cannot_write(open_shop, strict):
    shop, calls = open_shop("psycopg", strict=strict), []

    @shop.database.read
    def mode(db) -> None:
        calls.append(db.execute("SELECT current_setting('transaction_read_only') FROM orders").fetchone()[0])

    hf.run_sync("read-only", lambda run: (mode(), shop.put(1, 0)))
    assert len(calls) > 2 and set(calls) == {"on"}


@pytest.mark.parametrize("kind", ["psycopg", "sqlalchemy"])
@pytest.mark.parametrize("strict", [True, False])
def test_a_service_with_its_own_connection_is_refused_or_warned_of(open_shop, caplog, kind, strict):
    shop = open_shop(kind, strict=strict)

    @shop.database.write
    def service(_) -> None:
        with contextlib.suppress(Exception), shop.engine.begin() if shop.engine else psycopg.connect(shop.url) as own:
            own.execute(sa.text(RAISE) if shop.engine else RAISE)

    with pytest.raises(hf.StepFailed, match="another connection") if strict else contextlib.nullcontext():
        step(service)
    assert (shop.cents(), "another connection" in caplog.text) == ((100, False) if strict else (101, True))


def test_a_routing_session_is_followed(open_shop):
    shop = open_shop("sqlalchemy")

    class Routing(orm.Session):
        def get_bind(self, *args, **options):
            return shop.engine

    tools = SQLTools(postgres.Database(orm.sessionmaker(shop.engine, class_=Routing), strict=True), "sqlalchemy")
    with pytest.raises(hf.StepFailed, match="division"):
        step(tools.change, [RAISE, "SELECT 1 / 0"])
    step(tools.change, [RAISE])
    assert shop.cents() == 101


def test_a_router_for_replicas_is_followed_and_a_named_alias_is_refused(open_shop, monkeypatch):
    shop = open_shop("django", strict=True)
    from django.db import connections, router

    class Replicas:
        def db_for_read(self, model, **hints):
            return "replica"

    monkeypatch.setitem(connections.settings, "replica", connections.settings["default"])
    monkeypatch.setattr(router, "routers", [Replicas()])
    named = shop.database.read(name="named")(lambda: django_models()[0].objects.using("replica").count())
    with pytest.raises(hf.Conflict):
        hf.run_sync("add", lambda run: (shop.put(1, shop.get(1) + 1), shop.put(2, 0), shop.edit(RAISE), shop.put(1, 0)))
    with contextlib.closing(connections["replica"]), pytest.raises(hf.StepFailed, match="another connection"):
        step(named)
    assert (shop.cents(1), shop.cents(2), router.db_for_read(django_models()[0])) == (102, 0, "replica")


@pytest.mark.parametrize("kind", ["psycopg", "sqlalchemy", "django"])
def test_the_tenant_is_set_in_each_transaction(open_shop, kind):
    def setup(connection):
        text = f"SELECT set_config('shop.order', '{hf.call().context['order']}', true)"
        connection.exec_driver_sql(text) if kind == "sqlalchemy" else connection.cursor().execute(text)

    shop = open_shop(kind, strict=True, setup=setup)
    tools, own = SQLTools(shop.database, kind), "WHERE id = current_setting('shop.order')::int"

    def code(run):
        tools.query(f"SELECT cents FROM orders {own}")
        tools.change([f"UPDATE orders SET cents = 5 {own}"])
        run.step(lambda: shop.sql(RAISE))
        tools.change([RAISE])

    with pytest.raises(hf.Conflict, match="changed"):
        hf.run_sync("tenant", code, context={"order": "1"})
    assert shop.cents() == 6


@pytest.mark.parametrize("kind", ["sqlalchemy", "sqlalchemy_async", "django"])
def test_hooks_follow_the_real_commit_and_their_errors_show(open_shop, caplog, kind):
    shop, found = open_shop(kind, strict=True), []

    def hook(order):
        found.append((order.cents, shop.cents(2)))
        raise ConnectionError("the broker is away")

    def with_session(session, is_overtaken: bool) -> None:
        (order := session.get_one(Order, 2)).cents += 1
        sa.event.listen(session, "after_commit", lambda _: hook(order))
        session.commit()
        if is_overtaken:
            outside(shop.sql, RAISE)

    async def with_async_session(session, is_overtaken: bool) -> None:
        await session.run_sync(with_session, is_overtaken)

    def with_django(is_overtaken: bool) -> None:
        from django.db import transaction

        (order := django_models()[0].objects.get(id=2)).cents += 1
        order.save()
        transaction.on_commit(lambda: hook(order))
        if is_overtaken:
            outside(shop.sql, RAISE)

    ship = shop.database.write({"sqlalchemy": with_session, "django": with_django}.get(kind, with_async_session))
    with pytest.raises(hf.Conflict):
        hf.run_sync("stale", lambda run: (run.step(shop.get, 1), run.step(ship, True)))
    assert found == []
    hf.run_sync("fresh", lambda run: (run.step(shop.get, 1), run.step(ship, False)))
    assert found == [(101, 101)] and "the broker is away" in caplog.text


def test_a_transaction_inside_another_tool_is_refused_or_warned_of(open_shop, client, caplog):
    shop = open_shop("psycopg", strict=True)
    refund = hf.tool(name="outer", effect="idempotent", lock="outer")(lambda: shop.refund(1, 5))
    with pytest.raises(hf.RunWaiting, match="refund cannot be checked inside the step outer") as waiting:
        step(refund)
    client.cancel(waiting.value.run)
    with pytest.raises(hf.StepFailed, match="would skip its approval, lock, reads or writes"):
        step(hf.tool(name="outer", effect="pure")(lambda: shop.get(1)))
    both = hf.tool(name="both", effect="pure", tags=True)(lambda: shop.get(1) + shop.get(2))
    with pytest.raises(hf.Conflict, match="both"):
        hf.run_sync("outer", lambda run: (both(), shop.edit(RAISE), shop.refund(3, 5)))
    shop = open_shop("psycopg")
    step(refund)
    assert shop.refunds() == [(1, 5)] and "cannot be checked inside" in caplog.text


def test_a_payout_starts_with_the_commit_and_has_the_context_of_its_starter(open_shop, client, name):
    shop = open_shop("psycopg", strict=True)
    payout = hf.workflow(name=name)(lambda run: run.context)

    @shop.database.write
    def book(db, how: str) -> str:
        with hf.lock(name) if how == "locked" else contextlib.nullcontext():
            return payout.start(transaction=db if how == "inside" else None).id

    for how in ("locked", "outside"):
        with pytest.raises(hf.StepFailed, match="would not wait for the commit"):
            step(book, how)
    with worker(payout, shop.database):
        id = step(book, "inside", id=name, context={"customer": "ann"}, secrets={"token": "not for the outbox"})
        eventually(lambda: client.info(id))
        assert client.handle(id).result(PATIENCE) == {"customer": "ann"}
    assert [run.id for run in client.runs(labels={"starter": name})] == [id]
    store("DEL", "rq:hf:outbox:reports")


@pytest.mark.parametrize("pool", ["five", "pgbouncer"])
def test_thirty_runs_on_different_rows_share_a_small_pool(open_shop, postgres_server, pool):
    shop, have_read = open_shop("psycopg"), threading.Barrier(30)
    shop.sql("INSERT INTO orders SELECT id, 100 FROM generate_series(4, 30) id")

    def code(run):
        [[cents]] = tools.query(f"SELECT cents FROM orders WHERE id = {run.input}")
        if run.input not in arrived:
            arrived.add(run.input)
            have_read.wait(PATIENCE)
        tools.change([f"UPDATE orders SET cents = {cents + 1} WHERE id = {run.input}"])

    with contextlib.ExitStack() as stack:
        port = 5432 if pool == "five" else stack.enter_context(postgres_server.pooled())
        options = psycopg.conninfo.conninfo_to_dict(shop.url) | {"port": port, "prepare_threshold": None}
        engine = sa.create_engine("postgresql+psycopg://", connect_args=options, max_overflow=60 * (pool != "five"))
        stack.callback(engine.dispose)
        tools, arrived = SQLTools(postgres.Database(engine, strict=True), "sqlalchemy"), set()
        threads = stack.enter_context(ThreadPoolExecutor(30))
        list(threads.map(lambda id: hf.run_sync("pool", code, input=id), range(1, 31)))
    assert shop.sql("SELECT DISTINCT cents FROM orders") == [(101,)]


def test_a_migration_that_waits_between_the_two_connections_gets_through(open_shop):
    shop, migrations = open_shop("psycopg", strict=True), []
    tools = SQLTools(shop.database, "psycopg")

    def migrate():
        with psycopg.connect(shop.url) as db:
            db.execute("LOCK orders")

    def after(text):
        if text == RAISE and not migrations:
            migrations.append(threads.submit(migrate))
            outside(until_blocked, shop)

    with ThreadPoolExecutor() as threads:
        tools.after = after
        hf.run_sync("migrated", lambda run: (tools.query(CENTS), tools.change([RAISE])))
    assert (migrations[0].result(), shop.cents()) == (None, 101)


def test_a_worker_that_is_paused_in_its_last_check_loses_its_lock_and_its_write(open_shop):
    def setup(db):
        db.execute("SET LOCAL idle_in_transaction_session_timeout = '2s'")

    shop, rival, reads = open_shop("psycopg", strict=True, setup=setup), open_shop("psycopg", strict=True), []
    tools = SQLTools(shop.database, "psycopg", isolation="read committed")

    def after(text):
        reads.append(text)
        if reads.count(CENTS) == 4 and text == CENTS:
            outside(hf.run_sync, "rival", lambda run: rival.put(1, rival.get(1) + 1))

    tools.after = after
    emptying = ["UPDATE orders SET cents = 0 WHERE id = 2"]
    with pytest.raises(hf.Conflict):
        hf.run_sync("paused", lambda run: (tools.query(CENTS), tools.change(emptying)))
    assert (shop.cents(1), shop.cents(2)) == (101, 100)


def test_strict_steps_can_join_the_transaction_of_a_test(open_shop):
    shop = open_shop("sqlalchemy", strict=True)

    async def code(run):
        await run.step(shop.put, 1, await run.step(shop.get, 1) + 1)
        await run.step(lambda: connection.exec_driver_sql(RAISE).rowcount)
        await run.step(shop.put, 2, 0)

    with shop.engine.connect() as connection, shop.database.joined(connection), pytest.raises(hf.Conflict):
        asyncio.run(hf.run_async("joined", code))
    assert shop.cents() == 100
