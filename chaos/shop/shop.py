"""A small shop on PostgreSQL, which fits the file of `holdfast chaos new`. DATABASE_URL names a database for tests.

With SHOP=wrong, `charge` is declared idempotent, but ignores its key. A customer then pays twice if a worker dies
between the commit and Holdfast's record of it.
"""

import os
import sys
import time
import uuid

import holdfast_agents as hf
import psycopg
from holdfast_agents import postgres

IS_RIGHT: bool = os.environ.get("SHOP") != "wrong"


def database() -> psycopg.Connection:
    return psycopg.connect(os.environ["DATABASE_URL"])


@hf.tool(effect="idempotent")
def charge(order: str, cents: int) -> None:
    with database() as connection:
        if IS_RIGHT and not postgres.guard(connection, key=hf.call().key).is_first:
            return
        connection.execute("INSERT INTO shop_charges VALUES (%s, %s)", [order, cents])


@hf.tool(effect="unprotected")
def send_receipt(order: str) -> None:
    with database() as connection:
        connection.execute("INSERT INTO shop_receipts VALUES (%s)", [order])


@hf.workflow
def buy(run: hf.SyncRun, order: str, cents: int) -> None:
    run.step(charge, order, cents)
    run.step(send_receipt, order)


def setup() -> None:
    with database() as connection:
        postgres.install(connection)
        connection.execute("DROP TABLE IF EXISTS shop_charges, shop_receipts")
        connection.execute("CREATE TABLE shop_charges (order_id text, cents int)")
        connection.execute("CREATE TABLE shop_receipts (order_id text)")


def work() -> None:
    hf.serve(buy, lease=3)


def load() -> None:
    while True:
        order = f"order-{uuid.uuid4().hex[:12]}"
        buy.start(order, 500, id=order)
        time.sleep(0.1)


def check() -> None:
    with database() as connection:
        for table, deed in (("shop_charges", "was charged"), ("shop_receipts", "got a receipt")):
            query = f"SELECT order_id, count(*) FROM {table} GROUP BY order_id HAVING count(*) > 1"
            for order, times in connection.execute(query):
                sys.exit(f"{order} {deed} {times} times")
        for (order,) in connection.execute(
            "SELECT order_id FROM shop_receipts EXCEPT SELECT order_id FROM shop_charges"
        ):
            sys.exit(f"{order} got a receipt, and was not charged")


if __name__ == "__main__":
    {"setup": setup, "work": work, "load": load, "check": check}[sys.argv[1]]()
