"""Crashes, retries and Redis keys that expire, each with a mistake and its repair."""

import psycopg
import pytest
import redis.asyncio
from psycopg_pool import ConnectionPool
from race_support import told

import holdfast_agents as hf
from holdfast_agents.testing import RaceUndecided, RaceWarning


def test_a_crash_leaves_a_counter_without_an_expiry(bank):
    def count(_):
        if bank.redis.incr("hits") == 1:
            bank.redis.expire("hits", 600)

    def repaired(_):
        bank.redis.get("hits")
        bank.redis.pipeline().incr("hits").expire("hits", 600).execute()

    options = {"observe": lambda: bank.redis.get("hits"), "refusals": []}
    assert bank.passes(count, **options)["faultRuns"] == {}
    finding = bank.fails(count, faults=["crash"], **options)
    assert (finding["interleaving"], finding["found"][:24]) == ("a2b1-crash", "hits has no time to live")
    with pytest.warns(RaceWarning, match="to strike: key-expiry"):
        assert bank.passes(repaired, faults=["crash", "key-expiry"], **options)["faultRuns"] == {"crash": 4}


def test_a_crashed_coroutine_cannot_clean_up(bank):
    client = redis.asyncio.Redis.from_url(bank.race.redis_url)

    async def borrow(cents):
        await client.decrby("cents", cents)
        try:
            await client.get("rate")
        finally:
            await client.incrby("cents", cents)

    finding = bank.fails(borrow, faults=["crash"])
    assert (finding["interleaving"], finding["found"]) == ("a2b1-crash", "(100, 90)")


def test_a_retry_pays_twice_unless_its_mark_is_in_the_transaction(bank):
    def pay(cents):
        with bank.redis.lock("ann", timeout=60, sleep=0.01):
            if not bank.redis.exists(f"paid {cents}"):
                bank.redis.decrby("cents", cents)
                bank.redis.set(f"paid {cents}", 1)

    def repaired(cents):
        with pool.connection() as connection:
            if connection.execute("INSERT INTO accounts VALUES (%s) ON CONFLICT DO NOTHING", [str(cents)]).rowcount:
                connection.execute("UPDATE accounts SET cents = cents - %s WHERE name = 'ann'", [cents])

    finding = bank.fails(pay, faults=["retry"])
    assert finding["found"] == "(100, 75)" and "(crashes, and ann expires; it is called again)" in told(finding)
    with ConnectionPool(bank.url, min_size=2) as pool:
        assert bank.passes(repaired, faults=["crash", "retry"], refusals=[])["faultRuns"] == {"crash": 6, "retry": 8}


def test_a_lock_of_holdfast_is_free_after_a_crash(bank):
    def deposit(cents):
        with hf.lock("ann"):
            bank.redis.set("cents", int(bank.redis.get("cents")) + cents)

    assert bank.passes(deposit, faults=["crash"], refusals=[])["faultRuns"]["crash"] >= 8


def test_a_connection_that_stays_closed_gives_no_verdict(bank):
    connections = {cents: psycopg.connect(bank.url, autocommit=True) for cents in (5, 10)}
    with pytest.raises(RaceUndecided, match="no longer work after a caller crashed"):
        bank.search(lambda n: connections[n].execute("UPDATE accounts SET cents = cents + 1"), faults=["crash"])


def test_a_redis_key_expires_between_two_commands(bank):
    def count(_):
        bank.redis.set("hits", 0, nx=True, ex=600)
        bank.redis.incr("hits")

    def repaired(_):
        bank.redis.pipeline().set("hits", 0, nx=True, ex=600).incr("hits").execute()

    options = {
        "setup": lambda: bank.redis.set("hits", 7, ex=600),
        "observe": lambda: bank.redis.get("hits"),
        "faults": ["key-expiry"],
    }
    finding = bank.fails(count, **options)
    assert "(hits expires)" in told(finding) and "no time to live" in finding["found"]
    assert bank.fails(count, only=finding["interleaving"], **options)["story"] == finding["story"]
    assert bank.passes(repaired, **options)["faultRuns"] == {"key-expiry": 4}
