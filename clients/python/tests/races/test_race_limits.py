"""A search that cannot see or finish gives no verdict, and touches nothing but its own leases."""

import itertools
import threading

import psycopg
import pytest
import redis
from redis.backoff import NoBackoff
from redis.exceptions import LockError
from redis.retry import Retry

from holdfast_agents.testing import RaceUndecided


def test_what_cannot_be_judged_is_named(bank):
    def deposit(cents):
        bank.redis.incrby("cents", cents)

    secure = redis.Redis.from_url(bank.race.redis_url.replace("redis:", "rediss:"), retry=Retry(NoBackoff(), 0))
    for reason, caller, options in [
        ("no command of caller B was seen", lambda cents: cents == 10 and deposit(cents), {}),
        ("the same serial order gave two states", deposit, {"observe": itertools.count().__next__}),
        ("caller A fails even when it runs alone: ZeroDivisionError", lambda _: 1 / 0, {}),
        ("setup has failed", deposit, {"setup": lambda: 1 / 0}),
        ("observe fails even without a race", deposit, {"observe": lambda: pytest.fail("never right")}),
        ("TLS: connect to Redis", lambda _: secure.get("cents"), {}),
        ("TLS: connect to PostgreSQL", lambda _: psycopg.connect(bank.url, sslmode="require"), {}),
        ("names no interleaving", deposit, {"only": "first"}),
        ("'fire' is no fault", deposit, {"faults": ["fire"]}),
        ("needs three lock nodes", deposit, {"faults": ["restart"]}),
        ("the timeout must be", deposit, {"timeout": 1e300}),
    ]:
        with pytest.raises(RaceUndecided, match=reason):
            bank.search(caller, **options)
    bank.passes(deposit)


def test_a_mutex_of_the_process_proves_nothing(bank):
    mutex = threading.Lock()

    def deposit(cents):
        with mutex:
            bank.redis.set("cents", int(bank.redis.get("cents")) + cents)

    with pytest.raises(RaceUndecided, match="never overlapped"):
        bank.search(deposit)


def test_a_deadlock_is_told_and_its_callers_are_ended(bank):
    def transfer(cents):
        with bank.redis.lock(f"lock {cents}"), bank.redis.lock(f"lock {15 - cents}"):
            bank.redis.incrby("cents", cents)

    with pytest.raises(RaceUndecided, match="(?s)did not end within the timeout.*SET lock 5"):
        bank.search(transfer, timeout=10)
    assert not {"race a", "race b"} & {thread.name for thread in threading.enumerate()}
    bank.passes(lambda cents: bank.redis.incrby("cents", cents))


def test_data_with_a_time_to_live_does_not_expire(bank):
    bank.redis.set("of another test", 1, ex=600)

    def reset():
        bank.redis.pipeline().delete("hits").set("cached", 1, ex=600).execute()

    def count(cents):
        with bank.redis.lock("ann", timeout=60, sleep=0.01):
            bank.redis.get("cached")
            bank.redis.pipeline().incrby("hits", cents).expire("hits", 600).delete("cached").execute()

    report = bank.passes(count, setup=reset, observe=lambda: bank.redis.get("hits"), refusals=[LockError])
    assert "Leases expired in 6 runs: ann." in report["notes"]
    assert bank.redis.get("of another test")
