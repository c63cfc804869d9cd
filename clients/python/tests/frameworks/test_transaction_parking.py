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


def test_resuming_does_not_let_a_stale_write_pass(client, open_shop, name):
    tables = open_shop("psycopg", strict=True)

    async def double(shop, run):
        cents = await run.step(tables.get, 1)
        tables.sql("UPDATE orders SET cents = 300")
        await run.step(tables.put, 1, 2 * cents)

    def parkings():
        return [entry["kind"] for entry in client.journal(handle.id)].count("parked")

    shop = Shop(name, double)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        for count in range(2, 7):
            client.reopen(handle.id)
            eventually(lambda count=count: parkings() == count)
            until_parked(handle)
        assert (shop.books, tables.cents()) == (["paid"], 300)
        handle.cancel()
        assert (handle.wait(PATIENCE).status, shop.books) == ("cancelled", ["paid", "paid back"])
