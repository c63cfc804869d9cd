"""A transaction commits only if what its author has read about the data that it touches is still true."""

import asyncio
import contextlib
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import psycopg
import pytest
import sqlalchemy as sa
from shops import KINDS, ORMS, Order
from sqlalchemy import orm
from support import PATIENCE, worker

import holdfast_agents as hf

RAISE = "UPDATE orders SET cents = cents + 5 WHERE id = %s"
REFUND = "INSERT INTO refunds (order_id, cents) VALUES (%s, 1)"
NOTE = "UPDATE orders SET note = 'seen'"
REFUSED, MADE = "refused", "made"


def outcome(shop, *plan, **options):
    """Execute a plan of tools and edits by hand, and tell what has become of its last call."""

    def code(run):
        for action, *arguments in plan[:-1]:
            if hasattr(shop, action):
                with contextlib.suppress(hf.StepFailed) if action == "get" else contextlib.nullcontext():
                    run.step(getattr(shop, action), *arguments)
            else:
                shop.edit(action, *arguments)
        try:
            run.step(getattr(shop, plan[-1][0]), *plan[-1][1:])
        except hf.Conflict:
            return REFUSED
        return MADE

    return hf.run_sync("plan", code, **options)


FOR_ANY_SQL = {
    "a changed row": (REFUSED, ("get", 1), (RAISE, 1), ("put", 1, 7)),
    "raw SQL": (REFUSED, ("get", 1), (RAISE, 1), ("put_raw", 1, 7)),
    "the same value as the other's": (REFUSED, ("get", 1), (RAISE, 1), ("put_raw", 1, 105)),
    "a list": (REFUSED, ("list_all",), (RAISE, 1), ("put", 1, 7)),
    "each source": (REFUSED, ("list_all",), (RAISE, 1), ("get", 1), ("put", 1, 7)),
    "an empty query": (REFUSED, ("refunded", 1), (REFUND, 1), ("refund", 1, 100)),
    "a further row": (REFUSED, (REFUND, 1), ("refunded", 1), (REFUND, 1), ("refund", 1, 99)),
    "a row that was missing": (REFUSED, ("get", 4), ("INSERT INTO orders VALUES (4, 1)",), ("put_raw", 4, 7)),
    "a foreign key": (REFUSED, ("get", 1), (RAISE, 1), ("refund", 1, 100)),
    "back to what was read": (REFUSED, ("get", 1), ("put", 1, 95), (RAISE, 1), ("put", 1, 7)),
    "beside an own insert": (REFUSED, ("refunded", 1), ("refund", 1, 5), (REFUND, 1), ("refund", 1, 5)),
    "no read": (MADE, (RAISE, 1), ("put", 1, 7)),
    "a new read": (MADE, ("get", 1), (RAISE, 1), ("get", 1), ("put", 1, 7)),
    "another row": (MADE, ("get", 1), (RAISE, 2), ("put", 1, 7)),
    "another column": (MADE, ("get", 1), (NOTE,), ("put", 1, 7), ("put", 1, 8)),
    "another column after an own write": (MADE, ("get", 1), ("put", 1, 7), (NOTE,), ("put", 1, 8)),
    "another table": (MADE, ("refunded", 1), (REFUND, 1), ("put", 2, 7)),
    "refunds of another order": (MADE, (REFUND, 1), ("refunded", 1), (REFUND, 2), ("refund", 1, 5)),
    "own writes": (MADE, ("list_all",), ("get", 1), ("put", 1, 7), ("put_raw", 1, 8), ("put", 1, 9)),
    "own inserts": (MADE, (REFUND, 1), ("refunded", 1), ("refund", 1, 5), ("refund", 1, 5), ("refund", 1, 5)),
    "no change after an own write": (MADE, ("get", 1), ("put", 1, 7), ("UPDATE orders SET id = id",), ("put", 1, 8)),
}
FOR_ROWS = {
    "a busy list": (MADE, ("list_all",), (RAISE, 2), ("INSERT INTO orders VALUES (4, 1)",), ("put", 1, 7)),
    "a busy list and raw SQL": (MADE, ("list_all",), (RAISE, 2), ("put_raw", 1, 7)),
    "a busy list and a count": (MADE, ("list_all",), (RAISE, 2), ("refund_rest", 1)),
    "a busy list and a foreign key": (MADE, ("list_all",), (RAISE, 2), ("refund", 1, 5)),
    "a row that is only loaded": (REFUSED, ("get", 1), (RAISE, 1), ("refund_rest", 1)),
    "a row that is read raw": (REFUSED, ("get", 1), (RAISE, 1), ("refund_raw", 1)),
    "a row that has stayed stale": (REFUSED, ("list_all",), (RAISE, 2), ("put", 1, 7), ("put", 2, 7)),
}


@pytest.mark.parametrize(("kind", "case"), [*itertools.product(KINDS, FOR_ANY_SQL), *itertools.product(ORMS, FOR_ROWS)])
def test_a_write_is_refused_only_if_a_read_is_stale(open_shop, kind, case):
    expected, *plan = (FOR_ANY_SQL | FOR_ROWS)[case]
    assert outcome(open_shop(kind), *plan) == expected


@pytest.fixture
def shop(open_shop):
    return open_shop("sqlalchemy")


def test_a_conflict_names_the_rows_and_the_reads(shop):
    def code(run):
        shop.get(1), shop.get(2), shop.refunded(1)
        shop.edit(f"{RAISE % 1}; {REFUND % 1}")
        shop.refund_rest(1)

    with pytest.raises(hf.Conflict) as conflict:
        hf.run_sync("named", code)
    assert (conflict.value.names, conflict.value.readers) == (["orders/1", "refunded(id=1)"], ["get", "refunded"])


def test_code_that_never_reads_again_fails(shop):
    def code(run):
        shop.get(1)
        shop.edit(RAISE, 1)
        while True:
            with contextlib.suppress(hf.Conflict):
                return shop.put(1, 7)

    with pytest.raises(hf.StepFailed, match=r'stale read of "orders/1".*with get'):
        hf.run_sync("stubborn", code)


@pytest.mark.parametrize("kind", ["sqlalchemy", "psycopg"])
def test_two_inserts_at_once_after_an_empty_query(open_shop, kind):
    shop, both, calls = open_shop(kind), threading.Barrier(2), itertools.count()

    @shop.database.write
    def refund_slowly(db) -> None:
        shop.refund(1, 100)
        if next(calls) < 2:
            both.wait(PATIENCE)

    def code(run):
        while not shop.refunded(1):
            with contextlib.suppress(hf.Conflict):
                refund_slowly()

    with ThreadPoolExecutor(2) as threads:
        list(threads.map(lambda _: hf.run_sync("refund", code), range(2)))
    assert shop.refunds() == [(1, 100)]


def test_an_edit_by_hand_of_a_loaded_row_during_the_transaction(shop):
    edits = [RAISE % 1]

    @shop.database.write
    def copy(session) -> None:
        session.get_one(Order, 2).cents = session.get_one(Order, 1).cents
        if edits:
            shop.sql(edits.pop())

    with pytest.raises(hf.Conflict):
        hf.run_sync("copy", lambda run: (shop.get(1), copy()))


def test_the_reads_of_a_thread_and_of_a_parent_count(shop, name):
    hf.run_sync("look", lambda run: shop.get(1), thread=name)
    assert outcome(shop, (RAISE, 1), ("put", 1, 7), thread=name) == REFUSED

    @hf.workflow(name=name)
    def child(run, cents: int) -> None:
        shop.put(1, cents)

    def parent(run):
        child.run(shop.get(1) + 1)
        child.run(107)  # The first child has given the new tag back.
        shop.edit(RAISE, 1)
        with pytest.raises(hf.Conflict, match="orders/1"):
            child.run(0)
        child.run(shop.get(1) + 1)

    hf.run_sync("parent", parent)
    assert shop.cents() == 113


@pytest.mark.parametrize("branches", ["tasks", "children"])
def test_two_branches_after_their_parents_read_lose_no_update(shop, name, branches):
    @hf.workflow(name=name)
    async def put(run, cents: int) -> None:
        await run.step(shop.put, 1, cents)

    async def code(run):
        async def add(cents):
            await (run.step(shop.put, 1, cents) if branches == "tasks" else run.child(put, cents))

        cents = await run.step(shop.get, 1)
        ends = await asyncio.gather(add(cents + 1), add(cents + 2), return_exceptions=True)
        return sorted(type(end).__name__ for end in ends)

    with worker(put, concurrency=1):
        assert asyncio.run(hf.run_async("branches", code)) == ["Conflict", "NoneType"]


def test_a_read_of_ten_thousand_rows_is_compared_by_its_result(shop, client, name):
    shop.sql("INSERT INTO orders SELECT id, 100 FROM generate_series(4, 10000) id")
    assert outcome(shop, ("list_all",), ("put", 1, 7), ("put", 2, 7), id=name) == MADE
    assert max(len(str(entry)) for entry in client.journal(name) if entry["kind"] == "observed") < 2000
    assert outcome(shop, ("list_all",), (RAISE, 9999), ("put", 9999, 7)) == REFUSED


def test_a_read_that_was_dropped_makes_the_next_write_unknown(shop):
    shop.sql("INSERT INTO orders SELECT id, 100 FROM generate_series(4, 25000) id")

    @shop.database.read
    def page(session, number: int) -> int:
        return len(session.scalars(sa.select(Order).order_by(Order.id).offset(1000 * number).limit(1000)).all())

    def code(run):
        for number in range(21):
            page(number)
        for _ in range(2):
            with pytest.raises(hf.Conflict) as conflict:
                shop.put(1, 7)
        shop.put(1, shop.get(1) + 1)
        return conflict.value.cause

    assert (hf.run_sync("pages", code), shop.cents()) == ("unknown", 101)


def test_without_a_competitor_the_statements_are_few(shop, monkeypatch):
    shop.sql("INSERT INTO orders SELECT id, 100 FROM generate_series(4, 50) id")
    statements, execute = [], psycopg.Cursor.execute

    def counted(cursor, text, *args, **kwargs):
        statements.append(text)
        return execute(cursor, text, *args, **kwargs)

    def code(run):
        shop.list_all(), shop.get(1)
        # SQLAlchemy's events would miss the statements that go straight to the driver.
        monkeypatch.setattr(psycopg.Cursor, "execute", counted)
        shop.put(1, 7)

    hf.run_sync("counted", code)
    own = [text.partition("holdfast.")[2].partition("(")[0] for text in statements if "holdfast." in text]
    assert own == ["begin_step", "inspect", "end_step"]
    # The function's own query, and the short read that it has overtaken.
    assert sum("FROM orders" in text for text in statements) == 2


def test_fields_that_always_differ_can_be_left_out(shop):
    ticks = itertools.count()

    @shop.database.read(compare=["order.cents"])
    def aged(session) -> dict:
        return {"order": {"cents": session.scalar(sa.select(Order.cents).filter_by(id=1))}, "age": next(ticks)}

    shop.aged = aged
    assert outcome(shop, ("aged",), ("put", 1, 7)) == MADE
    assert outcome(shop, ("aged",), (RAISE, 1), ("put", 1, 7)) == REFUSED


def test_partitions_views_odd_names_and_secret_keys(shop, client, name):
    shop.sql(f"""
        CREATE SCHEMA "{name}";
        CREATE TABLE "{name}"."Gift/Cards" (code text, shop int, cents int, PRIMARY KEY (shop, code))
            PARTITION BY LIST (shop);
        CREATE TABLE "{name}".part PARTITION OF "{name}"."Gift/Cards" DEFAULT;
        CREATE VIEW "{name}".total AS SELECT sum(cents)::int FROM "{name}".part;
        INSERT INTO "{name}".part VALUES ('a/b''c', 1, 1), ('very-secret-code', 1, 1);
    """)
    columns = [sa.Column("shop", sa.Integer, primary_key=True), sa.Column("code", sa.Text, primary_key=True)]
    table = sa.Table("Gift/Cards", sa.MetaData(), *columns, sa.Column("cents", sa.Integer), schema=name)
    orm.registry().map_imperatively(Card := type("Card", (), {}), table)
    shop.cards = shop.database.read(name="cards")(lambda db: sorted(one.cents for one in db.scalars(sa.select(Card))))
    shop.total = shop.database.read(name="total")(lambda db: db.scalar(sa.text(f'TABLE "{name}".total')))
    shop.empty = shop.database.write(name="empty")(lambda db, code: setattr(db.get_one(Card, (1, code)), "cents", 0))
    fill = f'UPDATE "{name}".part SET cents = cents + 1 WHERE code LIKE %s'
    assert outcome(shop, ("cards",), (fill, "very%"), ("empty", "a/b'c")) == MADE
    assert outcome(shop, ("cards",), (fill, "a%"), ("empty", "a/b'c")) == REFUSED
    assert outcome(shop, ("total",), (fill, "very%"), ("empty", "a/b'c")) == REFUSED

    @shop.database.write
    def empty_secret(db) -> None:
        db.get_one(Card, (1, hf.call().context["code"])).cents = 0

    shop.empty_secret, secret = empty_secret, {"secrets": {"code": "very-secret-code"}}
    assert outcome(shop, ("cards",), (fill, "very%"), ("empty_secret",), id=name, **secret) == REFUSED
    assert "very-secret-code" not in str(client.journal(name))
    assert outcome(shop, ("cards",), ("empty_secret",), **secret) == MADE
