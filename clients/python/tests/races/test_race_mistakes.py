"""The usual mistakes with a lock, each beside its repair."""

import contextlib
import time

import pytest
from psycopg_pool import ConnectionPool
from race_support import READ, TRIES, WRITE, told
from redis.exceptions import LockError


@pytest.fixture
def pool(bank):
    with ConnectionPool(bank.url, min_size=2) as pool:
        pool.wait()
        yield pool


def add(connection, cents):
    (balance,) = connection.execute(READ).fetchone()
    connection.execute(WRITE, [balance + cents])


def under(lock, pool):
    def deposit(cents):
        with lock(cents), pool.connection() as connection:
            add(connection, cents)

    return deposit


def test_a_release_before_the_commit_is_told_and_replayed(bank, pool):
    def deposit(cents):
        with pool.connection() as connection, bank.redis.lock("ann", timeout=60):
            add(connection, cents)

    finding = bank.fails(deposit)
    assert (finding["kind"], finding["found"]) == ("race", "(105, 100)")
    assert finding["expected"] == ["(115, 100)  (A then B)", "(115, 100)  (B then A)"]
    assert "WHERE name = 'ann' [105]" in told(finding)
    assert "(is blocked)" in told(finding, "answer")
    assert "connection.execute(WRITE, [balance + cents])" in told(finding, "source")
    assert told(bank.fails(deposit, only=finding["interleaving"]), "source") == told(finding, "source")


def test_a_wrong_name_is_a_race_even_if_expiry_is_accepted(bank, pool):
    deposit = under(lambda cents: bank.redis.lock(f"ann/{cents}", timeout=60), pool)
    assert bank.fails(deposit, accept_expiry=True)["kind"] == "race"


def test_a_path_without_the_lock(bank, pool):
    deposit = under(lambda cents: bank.redis.lock("ann", timeout=60) if cents > 5 else contextlib.nullcontext(), pool)
    assert bank.fails(deposit)["kind"] == "race"


def test_a_lease_that_expires_is_a_finding_that_can_be_accepted(bank, pool):
    deposit = under(lambda _: bank.redis.lock("ann", timeout=60), pool)
    finding = bank.fails(deposit)
    assert finding["kind"] == "expiry" and "until ann expires" in told(finding)
    assert bank.passes(deposit, accept_expiry=True)["findings"][0]["isAccepted"]


def test_an_error_at_the_release_does_not_excuse_the_loss_of_an_equal_update(bank, pool):
    deposit = under(lambda _: bank.redis.lock("ann", timeout=60, sleep=0.01), pool)
    assert bank.fails(lambda _: deposit(1))["found"] == "(101, 100)"


def test_a_fence_passes_when_leases_expire(bank, pool):
    def deposit(cents):
        with bank.redis.lock("ann", timeout=60):
            token = bank.redis.incr("token")
            with pool.connection() as connection:
                if not connection.execute("UPDATE accounts SET fence = %s WHERE fence < %s", [token, token]).rowcount:
                    raise TimeoutError("a later holder has been here")
                add(connection, cents)

    report = bank.passes(deposit, refusals=[TimeoutError, LockError])
    assert report["expiryRuns"] == 12 and not report["findings"]


def test_a_waiter_that_goes_on_without_the_lock(bank):
    def deposit(cents):
        any(bank.redis.set("lock", 1, nx=True) for _ in range(4))
        bank.redis.set("cents", int(bank.redis.get("cents")) + cents)
        bank.redis.delete("lock")

    assert "the last line repeats 3 more times" in told(bank.fails(deposit, budget=600))


def test_a_race_that_needs_two_switches(bank):
    def enter(cents):
        bank.redis.incr("inside")
        if int(bank.redis.get("inside")) == 2:
            bank.redis.incr("met")
        bank.redis.decr("inside")

    def at_most_one_has_met_the_other():
        assert bank.redis.get("met") != b"2"

    assert bank.search(enter, observe=at_most_one_has_met_the_other, budget=0).details["switches"] == 1
    assert "AssertionError" in bank.fails(enter, observe=at_most_one_has_met_the_other, budget=600)["found"]


def test_a_slow_caller_is_not_taken_for_a_waiting_one(bank):
    def deposit(cents):
        balance = int(bank.redis.get("cents"))
        time.sleep(0.15 if cents == 5 else 0)
        bank.redis.set("cents", balance + cents)

    assert any("(waits)" not in told(bank.fails(deposit)) for _ in TRIES)


def test_a_lease_that_gets_its_time_to_live_in_a_second_command(bank):
    def deposit(cents):
        while not bank.redis.setnx("lock", 1):
            time.sleep(0.01)
        bank.redis.expire("lock", 60)
        bank.redis.set("cents", int(bank.redis.get("cents")) + cents)
        bank.redis.delete("lock")

    assert bank.fails(deposit)["interleaving"] == "a4b1-expiry"
