"""Locks on five nodes. The table in docs/reference/races.md holds the expected results."""

import asyncio
import contextlib
import json
import threading
import time
import uuid
from pathlib import Path

import pottery
import pytest
import redis
import redlock
from race_support import told

import holdfast_agents as hf
from holdfast_agents.testing import RaceFound, RaceUndecided
from holdfast_agents.testing._race import _background_loop

PAGE = (Path(__file__).parents[4] / "docs/reference/races.md").read_text()
SECTION = PAGE.partition("### Four Redlocks")[2].partition("\n## ")[0]
LINES = [line for line in SECTION.splitlines() if line.startswith("| ")]
HEAD, *ROWS = [[cell.strip(" `*") for cell in line.split("|")[1:-1]] for line in LINES]
RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"
FENCED = """
if tonumber(redis.call('GET', KEYS[2]) or 0) > tonumber(ARGV[1]) then return false end
redis.call('SET', KEYS[2], ARGV[1])
if ARGV[2] then redis.call('SET', KEYS[1], ARGV[2]) end
return redis.call('GET', KEYS[1])
"""


class Refused(Exception):
    pass


@contextlib.contextmanager
def with_pottery(urls):
    nodes = [redis.Redis.from_url(url) for url in urls]

    def locked(work):
        with pottery.Redlock(key="ann", masters=nodes, auto_release_time=60):
            work()

    yield locked, [pottery.ReleaseUnlockedLock]


@contextlib.contextmanager
def with_aioredlock(urls):
    import aioredlock  # It needs distutils, which later versions of Python lack.

    manager = aioredlock.Aioredlock(urls, retry_count=1000, retry_delay_min=0.01, retry_delay_max=0.02)

    async def locked(work):
        async with await manager.lock("ann", lock_timeout=60):
            await asyncio.to_thread(work)

    yield locked, [aioredlock.LockError]
    asyncio.run_coroutine_threadsafe(manager.destroy(), _background_loop()).result()


@contextlib.contextmanager
def with_redlock_py(urls):
    manager = redlock.Redlock(urls, retry_delay=0.01)

    def locked(work):
        if not (lock := manager.lock("ann", 60_000)):
            raise Refused
        try:
            work()
        finally:
            manager.unlock(lock)

    yield locked, []


@contextlib.contextmanager
def with_holdfast(_):
    def locked(work):
        with hf.lock("ann") as lease:
            work(lease.token)

    yield locked, []


LIBRARIES = {
    "pottery": with_pottery,
    "aioredlock": with_aioredlock,
    "redlock-py": with_redlock_py,
    "Holdfast": with_holdfast,
}


def add(store, cents, token=None):
    store.set("cents", int(store.get("cents")) + cents)


def add_fenced(store, cents, token=None):
    token = token or store.incr("token")
    balance = store.eval(FENCED, 2, "cents", "fence", token)
    if balance is None or store.eval(FENCED, 2, "cents", "fence", token, int(balance) + cents) is None:
        raise Refused


@pytest.mark.parametrize("row", ROWS, ids=lambda row: f"{row[0].split()[0]}-{row[1]}")
def test_the_table_of_the_manual(bank, row):
    write = add_fenced if row[1] == "yes" else add
    with LIBRARIES[row[0].split()[0]](bank.race.lock_nodes(5)) as (locked, refusals):

        def deposit(cents):
            return locked(lambda token=None: write(bank.redis, cents, token))

        # A search ends at its first finding, so it is repeated with the faults that it has not come to.
        faults = HEAD[2:]
        results = {}
        while faults:
            try:
                report = bank.search(deposit, faults=faults, refusals=[Refused, *refusals])
            except RaceFound as found:
                report = found.report
                print(report.text)
            results |= dict.fromkeys(report.details["faultRuns"], "passes")
            for finding in report.details["findings"]:
                results[finding["fault"]] = "error" if finding["kind"] == "error" else "lost update"
            assert faults[0] in results
            faults = [fault for fault in faults if fault not in results]
    assert results == dict(zip(HEAD[2:], row[2:], strict=True))


def with_quorum(store, nodes, is_enough):
    """`is_enough` gets the numbers of grants and of errors."""

    def ask(command):
        answers = []
        for node in nodes:
            with contextlib.suppress(redis.ConnectionError):
                answers.append(command(node))
        return answers

    def deposit(cents):
        owner = uuid.uuid4().hex
        answers = ask(lambda node: node.set("ann", owner, nx=True, px=60_000))
        try:
            if not is_enough(answers.count(True), len(nodes) - len(answers)):
                raise Refused
            add(store, cents)
        finally:
            ask(lambda node: node.eval(RELEASE, 1, "ann", owner))

    return deposit


@pytest.fixture
def nodes(bank):
    return [redis.Redis.from_url(url) for url in bank.race.lock_nodes(5)]


def test_a_story_has_one_line_for_five_nodes_and_names_its_fault(bank, nodes):
    deposit = with_quorum(bank.redis, nodes, lambda grants, _: grants >= 3)
    assert bank.fails(deposit, refusals=[Refused])["story"][0]["answer"] == "OK on nodes 1, 2, 3, 4, 5"
    finding = bank.fails(deposit, accept_expiry=True, refusals=[Refused])
    assert finding["fault"] == "restart" and "(node 1 restarts empty)" in told(finding)
    assert "OK on nodes 1, 4, 5; nil on nodes 2, 3" in told(finding, "answer")
    assert bank.fails(deposit, only=finding["interleaving"])["found"] == finding["found"]


def test_a_risk_of_every_redlock_names_the_option_that_accepts_it(bank, nodes):
    deposit = with_quorum(bank.redis, nodes, lambda grants, _: grants >= 3)
    with pytest.raises(RaceFound, match=r'To live with this risk, pass faults=\["early-expiry"\]'):
        bank.search(deposit, faults=["restart", "early-expiry"], accept_expiry=True, refusals=[Refused])
    bank.passes(deposit, faults=["early-expiry"], accept_expiry=True, refusals=[Refused])


def test_a_wrong_quorum_is_found(bank, nodes):
    too_small = with_quorum(bank.redis, nodes, lambda grants, _: grants >= 2)
    assert bank.fails(too_small, faults=[], refusals=[Refused])["kind"] == "race"
    trusting = with_quorum(bank.redis, nodes, lambda grants, errors: grants + errors >= 3)
    assert bank.fails(trusting, faults=["minority"], refusals=[Refused])["fault"] == "minority"
    right = with_quorum(bank.redis, nodes, lambda grants, _: grants >= 3)
    assert bank.passes(right, faults=["minority"], refusals=[Refused])["faultRuns"]["minority"] >= 8


def test_a_command_that_is_retried_after_its_run_takes_no_lock(bank, nodes):
    missed = []
    refused = []

    def deposit(cents):
        owner = uuid.uuid4().hex
        for node in nodes:
            try:
                node.set("ann", owner, nx=True, px=60_000)
            except redis.ConnectionError:
                missed.append((node, owner))
        bank.redis.incrby("cents", cents)
        for node in nodes:
            with contextlib.suppress(redis.ConnectionError):
                node.eval(RELEASE, 1, "ann", owner)

    def retry():
        bank.open()
        while missed:
            node, owner = missed.pop()
            refused.append(pytest.raises(redis.ResponseError, node.set, "ann", owner, nx=True, px=60_000))

    assert bank.passes(deposit, setup=retry, faults=["minority"]) and refused


@pytest.mark.parametrize("place", [0, 2])
def test_nodes_past_the_proxy_give_no_verdict(bank, place):
    with hf.LocalCluster(nodes=3) as cluster:
        state = json.loads(Path(cluster.directory, "cluster.json").read_text())
        nodes = [redis.Redis("127.0.0.1", node["port"], password=state["password"]) for node in state["members"][:3]]
        nodes[place] = bank.redis
        with pytest.raises(RaceUndecided, match=r"nodes that the search cannot see.*lock_nodes\(5\)"):
            bank.search(with_quorum(bank.redis, nodes, lambda grants, _: grants >= 2), refusals=[Refused])


@pytest.mark.parametrize("count", [1, 5])
def test_a_thread_that_renews_takes_no_step(bank, nodes, count):
    servers = nodes if count > 1 else [bank.redis]
    # Like aioredlock's renewal, it takes an expired lease back.
    extend = "if (redis.call('GET', KEYS[1]) or ARGV[1]) == ARGV[1] then redis.call('SETEX', KEYS[1], 60, ARGV[1]) end"

    def deposit(cents):
        def renew():
            while not done.wait(0.01):
                for server in servers:
                    server.eval(extend, 1, "ann", owner)

        owner = uuid.uuid4().hex
        done = threading.Event()
        time.sleep(0.03)
        is_held = 2 * sum(bool(server.set("ann", owner, nx=True, px=60_000)) for server in servers) > count
        if is_held:
            (renewer := threading.Thread(target=renew)).start()
            time.sleep(0.03)
            add(bank.redis, cents)
            done.set()
            renewer.join()
        for server in servers:
            server.eval(RELEASE, 1, "ann", owner)
        return is_held

    assert bank.passes(deposit, faults=[], refusals=[False])["commands"] == {"a": 4, "b": 4}
    assert bank.fails(deposit, refusals=[False])["interleaving"] == "a3b1-expiry"
