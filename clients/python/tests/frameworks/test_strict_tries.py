"""Each try of a write begins afresh, holds its locks for a bounded time, and sees only its own tenant."""

import contextlib
import dataclasses
import time

import psycopg
import pydantic
import pytest
from sql_tools import SQLTools, outside
from test_strict_functions import CENTS, LEVEL, LIBRARIES, LOCK, RAISE, REFUND, step

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.testing import crash_at


class Cart(pydantic.BaseModel):
    items: list[str]


@dataclasses.dataclass(frozen=True)
class Purchase:
    cart: Cart
    extras: dict[str, list[str]]


@pytest.mark.parametrize("is_step", [True, False])
def test_each_try_gets_fresh_arguments(open_shop, is_step):
    shop, tries = open_shop("psycopg", strict=True), []

    @shop.database.write
    def place(db, purchase: Purchase) -> None:
        db.execute(LOCK)
        tries.append((purchase.cart.items.pop(), purchase.extras.pop("gifts").pop()))
        if len(tries) == 2 and is_step:
            raise hf.Unavailable("the engine makes another attempt")

    purchase = Purchase(Cart(items=["tea"]), {"gifts": ["cup"]})
    step(place, purchase) if is_step else place(purchase)
    assert tries == [("tea", "cup")] * (2 + is_step)


def test_a_row_that_changes_during_each_first_check_can_be_written(open_shop):
    shop, locks = open_shop("psycopg", strict=True), []
    tools = SQLTools(shop.database, "psycopg")

    def after(text):
        if text != RAISE:
            outside(shop.sql, f"{RAISE} AND EXISTS ({LOCK} SKIP LOCKED)")
            locks.append(outside(shop.sql, "SELECT mode FROM pg_locks WHERE locktype = 'advisory'"))

    tools.after = after
    hf.run_sync("busy", lambda run: (tools.query("SELECT 1"), tools.change([RAISE])))
    assert (shop.cents(), locks) == (104, [[]] * 4 + [[("ExclusiveLock",)]])


@pytest.mark.parametrize("kind", ["psycopg", "sqlalchemy", "django"])
@pytest.mark.parametrize("place", ["SQL", "Python"])
def test_a_read_that_is_too_slow_is_named_and_then_put_to_an_operator(open_shop, client, name, kind, place):
    def setup(connection):
        text = f"SET LOCAL idle_in_transaction_session_timeout = {0 if hf.call().name == 'query' else 700}"
        connection.exec_driver_sql(text) if kind == "sqlalchemy" else connection.cursor().execute(text)

    shop = open_shop(kind, strict=True, setup=setup)
    tools = SQLTools(shop.database, kind)
    tools.after = lambda text: text == "SELECT 1" and time.sleep(0.8)

    def code(run):
        tools.query(CENTS), tools.query("SELECT 1 FROM pg_sleep(0.8)" if place == "SQL" else "SELECT 1")
        tools.change([RAISE]), tools.change([RAISE])

    with pytest.raises(hf.StepFailed, match=r"SELECT 1.*too slow.*browsing=True"):
        hf.run_sync(name, code, id=name)
    client.reopen(name)
    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync(name, code, id=name)
    assert shop.cents() == 100
    client.approve(*waiting.value.questions)
    hf.run_sync(name, code, id=name)
    assert shop.cents() == 102


@pytest.mark.parametrize("place", ["trigger", "view"])
def test_a_lock_counts_wherever_it_is_taken(open_shop, place):
    shop = open_shop("psycopg", strict=True)
    trigger = """
        CREATE FUNCTION extra.hold() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN PERFORM pg_advisory_xact_lock(7); RETURN NULL; END';
        CREATE CONSTRAINT TRIGGER hold AFTER INSERT ON refunds INITIALLY DEFERRED
            FOR EACH ROW EXECUTE FUNCTION extra.hold();
        CREATE VIEW extra.held AS SELECT 1"""
    shop.sql(f"CREATE SCHEMA extra; {trigger if place == 'trigger' else 'CREATE VIEW extra.held AS ' + LOCK}")
    try:
        texts = ["SELECT * FROM extra.held", REFUND, LEVEL]
        assert step(SQLTools(shop.database, "psycopg").change, texts) == [["read committed"]]
    finally:
        shop.sql("DROP SCHEMA extra CASCADE")


def test_a_durable_block_of_django_commits_with_its_step(open_shop):
    shop = open_shop("django", strict=True)
    from django.db import transaction

    @shop.database.write
    def checkout(is_nested: bool) -> None:
        with transaction.atomic() if is_nested else contextlib.nullcontext(), transaction.atomic(durable=True):
            shop.refund(1, 5)

    step(checkout, False)
    with pytest.raises(hf.StepFailed, match="durable"):
        step(checkout, True)
    assert shop.refunds() == [(1, 5)]


@pytest.mark.parametrize("kind", LIBRARIES)
def test_a_read_cannot_end_its_transaction(open_shop, kind):
    shop = open_shop(kind, strict=True)
    query = SQLTools(shop.database, kind).query
    for ending in ["COMMIT", "rollback", "SELECT $a$'$a$; /* /* */ ' */ END WORK", "SELECT 1; -- '\nABORT"]:
        with pytest.raises(hf.StepFailed, match="must not end its transaction"):
            step(query, f"{ending}; {RAISE}; COMMIT -- '")
    assert step(query, "SELECT CASE WHEN true THEN '; COMMIT ' END, $$; END $$;") == [["; COMMIT ", "; END "]]
    step(query, "SAVEPOINT own; ROLLBACK TO own")
    assert shop.cents() == 100


@pytest.mark.parametrize("is_owner", [True, False])
def test_under_row_level_security_a_tool_cannot_read_the_results_of_writes(cluster, postgres_server, name, is_owner):
    role = f"tenant_{is_owner}".lower()
    with postgres_server.connect() as server:
        server.execute(f"CREATE ROLE {role} LOGIN")
        server.execute(f"CREATE DATABASE {role} OWNER {role}")
    url = f"postgresql://{role}@/{role}?host={postgres_server.directory}&port=5432"
    with psycopg.connect(url, user=role if is_owner else "postgres") as owner:
        owner.execute("CREATE TABLE notes (); ALTER TABLE notes ENABLE ROW LEVEL SECURITY")
        owner.execute(f"ALTER TABLE notes {'' if is_owner else 'NO'} FORCE ROW LEVEL SECURITY")
        postgres.install(owner), postgres.install(owner)
        owner.execute(f"GRANT USAGE ON SCHEMA holdfast TO {role}; GRANT ALL ON ALL TABLES IN SCHEMA holdfast TO {role}")
    with contextlib.closing(postgres.Database(url, strict=True)) as database:
        tools, calls = SQLTools(database, "psycopg"), []
        tools.after = calls.append
        results = "SELECT count(result) FROM holdfast.keys"

        def code(run):
            return [tools.change(["SELECT 'private'"]), tools.query(results), tools.change([results])]

        with crash_at("change"):
            hf.run_sync(name, code, id=name)
        assert hf.run_sync(name, code, id=name) == [[["private"]], [[0]], [[0]]]
    assert calls.count("SELECT 'private'") == 1
