"""A pass needs evidence, and errors and answers are judged with the state."""

import itertools
import runpy
import time
import types
import warnings

import psycopg
import pytest
import redis
from race_support import READ, WRITE, told
from redis.backoff import NoBackoff
from redis.exceptions import LockError
from redis.retry import Retry

from holdfast_agents.testing import RaceFound, RaceUndecided, RaceWarning


def test_a_lease_with_a_new_name_in_each_run_expires(bank):
    ids = itertools.count()
    account = types.SimpleNamespace()

    def create():
        account.name = f"account:{next(ids)}"
        bank.redis.set(account.name, 100)

    def deposit(_):
        bank.redis.set(f"seen:{account.name}", 1, ex=600)
        with bank.redis.lock(f"lock:{account.name}", timeout=60, sleep=0.01):
            bank.redis.set(account.name, int(bank.redis.get(account.name)) + 1)

    finding = bank.fails(deposit, setup=create, observe=lambda: int(bank.redis.get(account.name)))
    assert (finding["kind"], finding["found"]) == ("expiry", "101")
    assert [line for line in told(finding).splitlines() if "expires" in line and "seen" in line] == []


@pytest.mark.parametrize(
    ("name", "timeout", "reason"),
    [("ann {}", 60, "shared nothing"), ("ann", 60, "a lock, but no data"), ("ann", None, "a lock, but no data")],
)
def test_data_past_the_proxy_gives_no_verdict(bank, tmp_path, name, timeout, reason):
    file = tmp_path / "cents"

    def deposit(cents):
        with bank.redis.lock(name.format(cents), timeout=timeout, sleep=0.01):
            file.write_text(str(int(file.read_text()) + cents))

    with pytest.raises(RaceUndecided, match=reason):
        bank.search(deposit, setup=lambda: file.write_text("100"), observe=file.read_text, refusals=[LockError])


def test_callers_that_are_turned_away_give_no_verdict(bank):
    with pytest.raises(RaceUndecided, match="neither caller has written"):
        bank.search(lambda _: bank.redis.get("session") or 401)
    with pytest.raises(RaceUndecided, match="observe reads nothing that a caller has written"):
        bank.search(lambda _: bank.redis.incr("failed logins") and 401)


def test_work_in_a_function_passes_with_a_doubt_that_is_no_error(bank):
    bank.connection.execute(
        "CREATE OR REPLACE FUNCTION deposit(int) RETURNS void LANGUAGE sql AS 'UPDATE accounts SET cents = cents + $1'"
    )

    def deposit(cents):
        with psycopg.connect(bank.url, autocommit=True) as connection:
            connection.execute("SELECT deposit(%s)", [cents])

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("error", RaceWarning)
        bank.search(deposit)
    assert any("cannot look into their scripts and functions" in str(one.message) for one in caught)


@pytest.mark.parametrize("store", ["redis", "postgres"])
def test_a_caller_that_has_written_is_not_absent(bank, store):
    def deposit(_):
        with bank.redis.lock("ann", timeout=60, sleep=0.01), psycopg.connect(bank.url) as connection:
            if store == "redis":
                bank.redis.set("cents", int(bank.redis.get("cents")) + 1)
            else:
                connection.execute(WRITE, [connection.execute(READ).fetchone()[0] + 1])
        bank.redis.incr("deposits")

    assert "101" in bank.fails(deposit, refusals=[LockError])["found"]


def take(bank, on_nothing):
    def caller(_):
        if bank.redis.exists("cents") and bank.redis.getdel("cents") is None:
            on_nothing()

    return {"deposit": caller, "observe": lambda: bank.redis.exists("cents")}


def test_another_error_is_a_finding_until_the_test_names_it(bank):
    def refuse():
        raise KeyError("cents")

    assert bank.fails(**take(bank, refuse))["found"] == "caller A fails with KeyError: 'cents'"
    assert bank.passes(**take(bank, refuse), refusals=[LookupError])["warnings"] == []


def test_a_deadlock_of_postgres_is_a_finding(bank):
    def deposit(cents):
        with psycopg.connect(bank.url, options="-c deadlock_timeout=100") as connection:
            for lock in (cents, 15 - cents):
                connection.execute("SELECT pg_advisory_xact_lock(%s)", [lock])
            connection.execute("UPDATE accounts SET cents = cents + %s", [cents])

    assert "DeadlockDetected" in bank.fails(deposit)["found"]
    bank.passes(deposit, refusals=[psycopg.errors.DeadlockDetected])


def test_a_caller_may_refuse_in_its_answer(bank):
    def answering(status):
        def deposit(cents):
            with psycopg.connect(bank.url, autocommit=True) as connection:
                (old,) = connection.execute(READ).fetchone()
                rows = connection.execute(WRITE + " AND cents = %s", [old + cents, old]).rowcount
            return types.SimpleNamespace(status_code=200 if rows else status, headers={})

        return deposit

    assert bank.passes(answering(409), refusals=[])["warnings"] == []
    assert bank.passes(answering(400), refusals=[400])["warnings"] == []
    assert bank.fails(answering(400), refusals=[])["found"] == "caller A answers 400"
    assert bank.fails(answering(500))["kind"] == "error"
    assert bank.fails(answering(200))["kind"] == "race"


def test_two_winners_are_found_although_the_state_is_right(bank):
    def redeem(_):
        return not bank.redis.exists("used") and bank.redis.set("used", 1)

    options = {"observe": lambda: bank.redis.exists("used")}
    assert bank.fails(redeem, **options)["found"] == "caller A answers True, caller B answers True, the state is 1"
    bank.passes(lambda _: (bank.redis.exists("cents"), bank.redis.setnx("used", 1)), **options)
    assert "were not compared" in str(bank.passes(lambda _: (redeem(0), time.time_ns()), **options)["notes"])


def test_a_client_that_timed_out_while_it_was_held_proves_nothing(bank):
    hasty = redis.Redis.from_url(bank.race.redis_url, socket_timeout=1, retry=Retry(NoBackoff(), 0))
    waiting = []

    def deposit(cents):
        if cents == 5:
            while waiting:
                time.sleep(0.01)
            return bank.redis.incrby("cents", cents)
        waiting.append(cents)
        try:
            return hasty.incrby("cents", cents)
        finally:
            waiting.clear()

    for retries in (0, 1):
        hasty.set_retry(Retry(NoBackoff(), retries))
        with pytest.raises(RaceUndecided, match="the run a1b1 proves nothing"):
            bank.search(deposit, only="a1b1")


def test_a_long_story_shows_the_conflict_and_folds_the_rest(bank):
    def deposit(cents):
        with psycopg.connect(bank.url, autocommit=True) as connection:
            (old,) = connection.execute(READ).fetchone()
            for number in range(15):
                bank.redis.get(f"setting {number}")
                bank.redis.rpush(f"log {number}", cents)
            connection.execute(WRITE, [old + cents])

    finding = bank.fails(deposit)
    assert [line["text"].split()[0] for line in finding["story"]] == ["SELECT"] * 2 + ["(30", "UPDATE", "(ends)"] * 2
    assert "connection.execute(WRITE" in told(finding, "source")


def test_a_story_shows_the_lines_of_an_installed_application(bank, tmp_path):
    file = tmp_path / "site-packages/shop.py"
    file.parent.mkdir()
    file.write_text("def pay(store):\n    store.set('cents', int(store.get('cents')) - 1)\n")
    pay = runpy.run_path(str(file))["pay"]
    with pytest.raises(RaceFound, match="at shop.py:2  store.set"):
        bank.race(lambda: pay(bank.redis), lambda: pay(bank.redis), setup=bank.open, observe=bank.balances)
