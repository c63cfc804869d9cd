"""`postgres.guard` in a step whose transaction the user's code ends."""

import contextlib

import psycopg
import pytest
import sqlalchemy as sa
from sqlalchemy import orm

import holdfast_agents as hf
from holdfast_agents import postgres


@contextlib.contextmanager
def request(shop):
    """Gives a connection and a function for SQL, and commits at the end, as a web framework does."""
    if shop.kind == "django":
        from django.db import connection, transaction

        with transaction.atomic():
            yield connection.connection, connection.cursor().execute
        connection.close()
    elif shop.kind == "sqlalchemy":
        with orm.Session(shop.engine) as session, session.begin():
            yield session, lambda text: session.execute(sa.text(text))
    else:
        with psycopg.connect(shop.url) as connection:
            yield connection, connection.execute


@pytest.mark.parametrize("kind", ["django", "sqlalchemy", "psycopg"])
@pytest.mark.parametrize("has_names", [False, True])
def test_a_transaction_that_stays_open_after_its_step_is_aborted(open_shop, name, kind, has_names):
    shop, names = open_shop(kind), {"writes": name} if has_names else {}

    def store():
        if postgres.guard(connection):
            execute("UPDATE orders SET cents = 110 WHERE id = 1")

    with request(shop) as (connection, execute), pytest.raises(hf.RunWaiting, match="Commit inside the step"):
        hf.run_sync(name, lambda run: run.step(store, effect="idempotent", **names), id=name)
    assert shop.cents() == 100
    hf.default_client().cancel(name)


@pytest.mark.parametrize("kind", ["sqlalchemy", "psycopg"])
@pytest.mark.parametrize("has_committed", [False, True])
def test_a_broken_constraint_is_a_refusal_if_the_guarded_transaction_was_rolled_back(
    open_shop, name, kind, has_committed
):
    shop = open_shop(kind)

    def withdraw():
        with request(shop) as (connection, execute):
            if postgres.guard(connection):
                execute(f"UPDATE orders SET cents = cents - {1 if has_committed else 500}")
        shop.sql("UPDATE orders SET cents = -1")

    with pytest.raises(hf.RunWaiting if has_committed else hf.StepFailed, match="orders_cents_check"):
        hf.run_sync(name, lambda run: run.step(withdraw, effect="idempotent", writes=name, attempts=2), id=name)
    assert shop.cents() == 100 - has_committed
    hf.default_client().cancel(name)
