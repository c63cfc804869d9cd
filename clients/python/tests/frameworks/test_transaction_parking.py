"""A rollback says that nothing happened. It does not say that the order is refused."""

import pytest
from support import PATIENCE, eventually, worker
from test_parking import OutOfStock, Shop, until_parked

import holdfast_agents as hf


@pytest.mark.parametrize("kind", ["psycopg", "sqlalchemy", "django"])
def test_a_new_column_without_a_default_parks_the_run(client, open_shop, name, kind):
    tables = open_shop(kind, strict=True)
    shop = Shop(name, lambda shop, run: run.step(tables.refund, 1, 5))
    with worker(shop.buy):
        tables.sql("ALTER TABLE refunds ADD express bool NOT NULL")
        try:
            assert "express" in until_parked(handle := shop.buy.start())
        finally:
            tables.sql("ALTER TABLE refunds DROP express")
        client.reopen(handle.id)
        handle.result(PATIENCE)
    assert (shop.books, tables.refunds()) == (["paid"], [(1, 5)])


@pytest.mark.parametrize("error", [OutOfStock, hf.Refused])
def test_a_refusal_in_a_transaction_undoes(open_shop, name, error):
    @open_shop("psycopg", strict=True).database.write
    def reserve(db) -> None:
        raise error("none left")

    shop = Shop(name, lambda shop, run: run.step(reserve))
    with worker(shop.buy):
        assert (shop.buy.start().wait(PATIENCE).status, shop.books) == ("failed", ["paid", "paid back"])


@pytest.mark.parametrize(
    ("answer", "end"), [("approve", ("completed", 200)), ("deny", ("failed", 300)), ("cancel", ("cancelled", 300))]
)
def test_resuming_lets_a_stale_write_pass_only_if_an_operator_says_so(client, open_shop, name, answer, end):
    tables = open_shop("psycopg", strict=True)

    async def double(shop, run):
        cents = await run.step(tables.get, 1)
        await run.step(lambda: tables.sql("UPDATE orders SET cents = 300"), effect="pure")
        await run.step(tables.put, 1, 2 * cents)
        await run.step(tables.put, 2, 0)

    shop = Shop(name, double)
    with worker(shop.buy):
        assert "does not mend" not in until_parked(handle := shop.buy.start())
        client.reopen(handle.id)
        eventually(lambda: client.questions(handle.id))
        [question] = client.questions(handle.id)
        assert question.is_for_operator and "get(id=1) now gives: 300\nThe run had read: 100" in question.message
        assert (shop.books, tables.cents()) == (["paid"], 300)
        {"approve": client.approve, "deny": lambda one: client.deny(one, "stale"), "cancel": lambda _: handle.cancel()}[
            answer
        ](question)
        assert (handle.wait(PATIENCE).status, tables.cents()) == end
        assert shop.books == ["paid"] + ["paid back"] * (answer != "approve")


def test_a_read_that_has_parked_its_run_counts_only_with_its_repetition(client, open_shop, name):
    tables = open_shop("psycopg", strict=True)

    async def double(shop, run):
        await run.step(tables.put, 9, 2 * await run.step(tables.get, 9))

    shop = Shop(name, double)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        tables.sql("INSERT INTO orders VALUES (9, 4)")
        client.reopen(handle.id)
        handle.result(PATIENCE)
    assert tables.cents(9) == 8
