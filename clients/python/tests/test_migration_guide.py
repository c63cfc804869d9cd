"""The code of docs/locks/leases-and-migration.md, beside holders of redis-py's lock."""

import re
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from redis import Redis
from support import PATIENCE, store_url

GUIDE = (Path(__file__).parents[3] / "docs/locks/leases-and-migration.md").read_text()


@pytest.fixture
def redis(cluster):
    with Redis.from_url(store_url()) as connection:
        yield connection


@pytest.fixture
def releases():
    """The function `locked` of each release."""
    found, names = {"old": lambda redis, name: redis.lock(f"lock:{name}", timeout=PATIENCE)}, {}
    for release, code in zip(("both", "new"), re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL), strict=True):
        exec(code, names)
        found[release] = names["locked"]
    return found


def add_one(locked, redis, name, after_read=lambda: None):
    with locked(redis, name):
        balance = int(redis.get(name) or 0)
        after_read()
        redis.set(name, balance + 1)


def race(first, second, redis, name, window):
    """Give the second holder so many seconds for its update, between the first one's read and its write."""
    # Its first lock takes a process long enough to miss the window.
    with second(redis, name):
        pass
    has_read, has_overtaken = threading.Event(), threading.Event()

    def overtake():
        assert has_read.wait(PATIENCE)
        add_one(second, redis, name)
        has_overtaken.set()

    def linger():
        has_read.set()
        has_overtaken.wait(window)

    with ThreadPoolExecutor() as threads:
        rival = threads.submit(overtake)
        add_one(first, redis, name, linger)
        rival.result()
    return int(redis.get(name))


@pytest.mark.parametrize(("first", "second"), [("old", "new"), ("new", "old")])
def test_a_direct_switch_loses_an_update(releases, redis, name, first, second):
    assert race(releases[first], releases[second], redis, name, window=PATIENCE) == 1


@pytest.mark.parametrize(("first", "second"), [("old", "both"), ("both", "old"), ("both", "new"), ("new", "both")])
def test_a_release_with_both_locks_loses_none(releases, redis, name, first, second):
    assert race(releases[first], releases[second], redis, name, window=0.4) == 2


@pytest.mark.parametrize("neighbour", ["old", "new"])
def test_many_holders_of_two_releases_neither_lose_an_update_nor_wait_for_each_other(releases, redis, name, neighbour):
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda release: add_one(releases[release], redis, name), ["both", neighbour] * 25))
    assert int(redis.get(name)) == 50
