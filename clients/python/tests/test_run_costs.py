"""The store's own counters show the fixed cost of a run. A private cluster keeps other tests out of them."""

import asyncio
import json
import sys
import time
from collections import Counter

import pytest
import redis
from support import PATIENCE, eventually, holdfast

import holdfast_agents as hf
from holdfast_agents._bridge.connection import Connection
from holdfast_agents._program import find_program

RUNS = 200
# The engine's timers add to these counts when a run is slow, and no test can stop its clock.
counts_timers = pytest.mark.alone


@hf.workflow
async def steps(run, count: int) -> int:
    for number in range(count):
        await run.step(abs, number)
    return count


@hf.tool(effect="idempotent", writes="order/{order}")
def put(order: int) -> int:
    return order


@hf.workflow
def writes(run, count: int) -> None:
    for order in range(count):
        run.step(put, order)


def echo(number: int) -> int:
    return number


@hf.workflow
def echoes(run, count: int, lock: str | None = None) -> None:
    options = {"lock": lock} if lock else {}
    for number in range(count):
        run.step(echo, number, **options)


@pytest.fixture(scope="module")
def own():
    with hf.LocalCluster(nodes=1) as local, hf.Client(directory=local.directory) as client:
        status = json.loads(holdfast("cluster", "status", "--dir", local.directory, "--json"))
        with redis.Redis.from_url(status["stores"][0]) as store:
            steps.run(1, client=client)
            yield client, store


def cost(store, work):
    """For each run: the reads of the store's sockets, its commands with those inside scripts, and new connections."""
    before = store.info("stats")
    work()
    after = store.info("stats")
    names = ("total_reads_processed", "total_commands_processed", "total_connections_received")
    return [round((after[name] - before[name]) / RUNS) for name in names]


@counts_timers
def test_a_run_in_the_callers_process_takes_two_round_trips_and_one_for_each_step(own):
    client, store = own
    trips, commands, connections = cost(store, lambda: [steps.run(0, client=client) for _ in range(RUNS)])
    assert (trips, connections) == (2, 0) and commands <= 60
    assert cost(store, lambda: [steps.run(1, client=client) for _ in range(RUNS)])[0] == 3


def test_a_run_in_the_callers_process_needs_no_new_connection_and_leaves_no_job(own):
    client, store = own
    assert cost(store, lambda: [steps.run(number % 2, client=client) for number in range(RUNS)])[2] == 0
    assert store.keys("rq:job:*") + store.keys("rq:wip:*") + store.keys("rq:lease:*") == []


@counts_timers
@pytest.mark.parametrize(("options", "most_trips"), [({}, 4), ({"concurrency": 1}, 7)])
def test_a_busy_worker_takes_few_round_trips_for_a_run(own, options, most_trips):
    """Runs that end together share commands, and the scheduler decides how many do. With one slot none can."""
    # About 40 of the commands put the run into the index: while it is queued, and again after its end.
    client, store = own

    def are_over():
        return not store.exists("rq:hf:runs:queued", "rq:hf:runs:running")

    async def serve():
        async with hf.serving(steps, client=client, **options):
            await asyncio.to_thread(eventually, are_over, 0.1)

    handles = []
    start = cost(store, lambda: handles.extend(steps.start(0, client=client) for _ in range(RUNS)))
    work = cost(store, lambda: asyncio.run(serve()))
    trips, commands, connections = (one + other for one, other in zip(start, work, strict=True))
    assert trips <= most_trips and commands <= 140 and connections == 0
    assert handles[-1].result(PATIENCE) == 0


def test_a_step_that_writes_takes_three_messages_and_its_reply_and_sends_no_script(own, monkeypatch):
    client, store = own
    writes.run(2, client=client)
    messages, write, deliver = Counter(), Connection.write, Connection._deliver

    def count_sent(connection, line):
        messages[json.loads(bytes(line))["op"]] += 1
        write(connection, line)

    def count_received(connection, message, loop=None):
        messages[message.get("event", "reply")] += 1
        deliver(connection, message, loop)

    monkeypatch.setattr(Connection, "write", count_sent)
    monkeypatch.setattr(Connection, "_deliver", count_received)
    store.config_resetstat()
    writes.run(RUNS, client=client)
    each = {kind: count // RUNS for kind, count in messages.items() if count >= RUNS}
    assert each == {"steps": 1, "attempt": 1, "answer": 1, "reply": 1}
    assert not {"cmdstat_eval", "cmdstat_script|load"} & set(store.info("commandstats"))


def counts(store, work):
    """The scripts and all commands of the store, the bytes of its append-only file, and this thread's calls."""

    def counters():
        info = store.info("everything")
        return [info["cmdstat_evalsha"]["calls"], info["total_commands_processed"], info["aof_current_size"]]

    calls = Counter()
    before = counters()
    sys.setprofile(lambda frame, event, argument: calls.update([event]))
    try:
        work()
    finally:
        sys.setprofile(None)
    return [late - early for early, late in zip(before, counters(), strict=True)] + [calls["call"]]


@pytest.fixture(scope="module")
def alone():
    """A store that also grants the locks."""
    with hf.LocalCluster(nodes=0) as local, hf.Client(directory=local.directory) as client:
        status = json.loads(holdfast("cluster", "status", "--dir", local.directory, "--json"))
        with redis.Redis.from_url(status["stores"][0]) as store:
            # The store then never shrinks its file.
            store.config_set("auto-aof-rewrite-percentage", 0)
            echoes.run(2, "order", client=client)
            yield client, store


@counts_timers
@pytest.mark.parametrize(
    ("size", "lock", "budgets"),
    [
        pytest.param(0, None, (3, 55, 4_700, 430), id="a run"),
        pytest.param(10, None, (14, 185, 14_500, 3_400), id="a run of ten steps"),
        pytest.param(10, "order", (34, 330, 17_500, 3_800), id="a run of ten steps under a lock"),
    ],
)
def test_scripts_commands_written_bytes_and_calls_stay_within_their_budgets(alone, size, lock, budgets):
    client, store = alone
    # Timers add to the counts of a run that is slow, so each budget must hold for one of many runs.
    least = [sys.maxsize] * len(budgets)
    deadline = time.monotonic() + PATIENCE
    while any(count > budget for count, budget in zip(least, budgets, strict=True)):
        assert time.monotonic() < deadline, f"the counts {least} are above the budgets {budgets}"
        least = list(map(min, least, counts(store, lambda: echoes.run(size, lock, client=client))))


def test_an_idle_worker_and_gateway_send_six_shards_at_most_a_hundred_commands_a_second(launch, tmp_path):
    status = json.loads(holdfast("cluster", "up", "--nodes", "1", "--shards", "6", "--dir", tmp_path, "--json"))
    shards = [redis.Redis.from_url(member["url"]) for member in status["members"] if member["role"] == "store"]

    def commands():
        return sum(shard.info("stats")["total_commands_processed"] for shard in shards)

    def is_quiet():
        # This is a rate, so it needs time. The start of a process sends more, and a busy machine only lowers it.
        began, before = time.monotonic(), commands()
        time.sleep(5)
        return commands() - before - len(shards) <= 100 * (time.monotonic() - began)

    try:
        worker = launch(find_program(), "worker", "default", "--dir", tmp_path)
        gateway = launch(find_program(), "serve", "--port=0", "--dir", tmp_path)
        assert any("started" in line for line in worker.stdout)
        assert any("Serving at" in line for line in gateway.stdout)
        eventually(is_quiet)
        assert (worker.poll(), gateway.poll()) == (None, None)
    finally:
        holdfast("cluster", "down", "--dir", tmp_path)
