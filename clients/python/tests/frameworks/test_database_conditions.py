"""A migration or a failover lets a transaction step wait. A limit that its author has set refuses it."""

import tempfile

import psycopg
import pytest
from postgres_server import PostgresServer, running_postgres
from shops import KINDS, TABLES, Shop
from support import PATIENCE, eventually, worker

import holdfast_agents as hf
from holdfast_agents import postgres


def obstacle(handle):
    return eventually(lambda: (info := handle.info()).obstacle or info.reason, pause=0.05)


@pytest.fixture
def short_lock_timeout(shop_database):
    (text,) = shop_database.execute("SELECT pg_get_functiondef('holdfast.begin_step'::regproc)").fetchone()
    shop_database.execute(text.replace("'30s'", "'50ms'"))
    yield
    shop_database.execute(text)


def test_a_write_outlasts_the_creation_of_an_index(open_shop, name, short_lock_timeout):
    shop = open_shop("sqlalchemy")
    pay = hf.Workflow(lambda run: shop.put(1, 5), name=name)
    with worker(pay), psycopg.connect(shop.url) as migration:
        migration.execute("CREATE INDEX ON orders (cents)")
        assert "lock timeout" in obstacle(handle := pay.start())
        migration.rollback()
        assert handle.result(PATIENCE) == 5


@pytest.mark.parametrize("sql", ["LOCK orders NOWAIT", "SET LOCAL lock_timeout = 10; LOCK orders", "TABLE missing"])
def test_what_the_function_has_expected_stays_a_refusal(open_shop, sql):
    shop = open_shop("psycopg")

    @shop.database.write
    def impatient(db) -> None:
        try:
            db.execute(sql)
        except psycopg.errors.UndefinedTable as error:
            raise LookupError("no such report") from error

    with psycopg.connect(shop.url) as other, pytest.raises(hf.StepFailed) as failed:
        other.execute("TABLE orders")
        hf.run_sync("impatient", lambda run: impatient())
    assert not failed.value.may_have_taken_effect


@pytest.mark.parametrize("kind", ["sqlalchemy", "django", "psycopg"])
def test_code_that_is_ahead_of_its_migration_waits(open_shop, name, kind):
    shop = open_shop(kind)
    use = hf.Workflow(lambda run, writes: shop.put(1, 100) if writes else shop.get(1), name=name)
    with worker(use):
        shop.sql("ALTER TABLE orders RENAME cents TO amount")
        try:
            handles = [use.start(False), use.start(True)]
            assert all("cents" in obstacle(handle) for handle in handles)
        finally:
            shop.sql("ALTER TABLE orders RENAME amount TO cents")
        assert [handle.result(PATIENCE) for handle in handles] == [100, 100]


@pytest.fixture(scope="module")
def replicated():
    """The directories of a primary and its standby."""
    with running_postgres() as primary, tempfile.TemporaryDirectory(prefix="holdfast-pg-", dir="/tmp") as directory:
        with primary.connect() as connection:
            postgres.install(connection)
            connection.execute(f"{TABLES} INSERT INTO orders VALUES (1, 100)")
        standby = PostgresServer(directory, primary)
        standby.start()
        yield primary.directory, directory
        standby.stop()


@pytest.mark.parametrize("kind", KINDS)
def test_a_write_leaves_a_standby_when_the_endpoint_moves(cluster, replicated, name, tmp_path, kind):
    primary, standby = replicated
    endpoint = tmp_path / "pg"
    endpoint.symlink_to(standby)
    shop = Shop(kind, f"postgresql://postgres@/postgres?host={endpoint}&port=5432", None)
    pay = hf.Workflow(lambda run: run.step(shop.put, 1, 5), name=name)
    with worker(pay):
        assert "not ready for this transaction" in obstacle(handle := pay.start())
        endpoint.unlink()
        endpoint.symlink_to(primary)
        assert handle.result(PATIENCE) == 5
    shop.close()
