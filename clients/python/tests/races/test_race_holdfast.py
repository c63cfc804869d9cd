"""Holdfast's own protections pass the search, also when their leases expire."""

import time

import psycopg
import pytest
from race_support import READ, REPEATS, WRITE

import holdfast_agents as hf
from holdfast_agents import postgres


@pytest.fixture(autouse=True)
def schema(bank):
    postgres.install(bank.connection)


def test_a_lock_needs_the_guard_and_passes_with_it(bank):
    def deposit(cents, guard=postgres.guard):
        with hf.lock("account/ann") as lease, psycopg.connect(bank.url) as connection:
            guard(connection, lease)
            connection.execute(WRITE, [connection.execute(READ).fetchone()[0] + cents])

    assert bank.passes(deposit)["expiryRuns"] >= 8
    assert bank.fails(lambda cents: deposit(cents, guard=lambda *_: None))["kind"] == "expiry"


def test_a_fenced_value_passes(bank):
    def update(change):
        with hf.lock("value/ann") as lease:
            value = change(lease.read())
            lease.write(value)
            return value

    report = bank.passes(
        lambda cents: update(lambda old: old + cents),
        setup=lambda: update(lambda _: 100),
        observe=lambda: update(lambda old: old),
    )
    assert report["expiryRuns"] >= 4


def test_transaction_steps_pass(bank):
    accounts = postgres.Database(bank.url, strict=True)

    @accounts.read
    def balance(connection) -> int:
        return connection.execute(READ).fetchone()[0]

    @accounts.write
    def set_balance(connection, cents: int) -> None:
        connection.execute(WRITE, [cents])

    @hf.workflow
    def deposit(run: hf.SyncRun, cents: int) -> None:
        while True:
            try:
                return set_balance(balance() + cents)
            except hf.Conflict:
                continue

    def under_a_lock(cents):
        with hf.lock("account/ann"):
            deposit.run(cents)

    assert bank.passes(deposit.run)["runs"] > 10
    # Without a rival the steps take no lease, so this lock supplies one. It expires between the read and the write.
    assert bank.search(under_a_lock, only=None if REPEATS > 1 else "a10b1-expiry").details["expiryRuns"]


def test_the_renewals_of_a_lock_on_five_nodes_are_no_steps(bank):
    def deposit(cents):
        with hf.lock("slow/ann"):
            time.sleep(0.3)
            bank.redis.incrby("cents", cents)

    bank.race.lock_nodes(5)
    assert bank.passes(deposit, only="a2b1-expiry", refusals=[hf.LeaseLost])["commands"] == {"a": 3, "b": 3}
