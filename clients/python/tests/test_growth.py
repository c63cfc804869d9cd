"""Ten times the work costs at most twelve times as much. A private cluster keeps other tests out of the counters."""

import asyncio
import json
import queue
import uuid

import pytest
import redis
from support import PATIENCE, holdfast, worker

import holdfast_agents as hf

passes = []
reached = queue.SimpleQueue()


@hf.workflow
async def account(run, count: int) -> None:
    for _ in range(count):
        amount = await run.receive("deposit")
        passes.append(amount)
        await run.step(reached.put, amount)


@hf.workflow
async def parent(run, count: int) -> None:
    for ended in asyncio.as_completed([run.child(child, number) for number in range(count)]):
        passes.append(await ended)


@hf.workflow
async def child(run, number: int) -> int:
    await run.step(reached.put, run.id)
    await run.receive("end")
    return number


@pytest.fixture(scope="module")
def own():
    with hf.LocalCluster(nodes=1) as local, hf.Client(directory=local.directory) as client:
        status = json.loads(holdfast("cluster", "status", "--dir", local.directory, "--json"))
        store = redis.Redis.from_url(status["stores"][0])
        with store, worker(account, parent, child, client=client, keep_in_memory=3600):
            yield client, store


def until_waiting(store, id):
    """It listens instead of polling, so that a slow machine does not change the counters."""
    with store.pubsub() as news:
        news.subscribe(f"rq:hf:watch:{id}")
        while news.get_message(timeout=PATIENCE):
            if store.hget(f"rq:hf:run:{id}", "status") == b"waiting":
                return
    raise AssertionError(f"{id} does not wait")


def events(client, store, count):
    handle = account.start(count, client=client)
    for amount in range(count):
        until_waiting(store, handle)
        handle.send("deposit", amount)
        assert reached.get(timeout=PATIENCE) == amount
    handle.result(PATIENCE)


def children(client, store, count):
    handle = parent.start(count, client=client)
    for id in [reached.get(timeout=PATIENCE) for _ in range(count)]:
        until_waiting(store, handle)
        client.send(id, "end")
        client.handle(id).result(PATIENCE)
    handle.result(PATIENCE)


def schedules(client, store, count):
    names = [uuid.uuid4().hex for _ in range(count)]
    for name in names:
        client.schedule(name, "@yearly", account, 0, thread=name)
    assert all(client.unschedule(name) for name in names)


def cost(work, client, store, count):
    passes.clear()
    before = store.info("stats")
    work(client, store, count)
    after = store.info("stats")
    commands, read, written = (
        after[name] - before[name]
        for name in ("total_commands_processed", "total_net_input_bytes", "total_net_output_bytes")
    )
    return {"commands": commands, "bytes": read + written, "passes": len(passes)}


@pytest.mark.parametrize(("work", "count"), [(events, 8), (children, 8), (schedules, 20)])
def test_ten_times_the_work_costs_at_most_twelve_times_as_much(own, work, count):
    work(*own, 1)  # The store gets the scripts.
    small, large = cost(work, *own, count), cost(work, *own, 10 * count)
    assert all(large[name] <= 12 * small[name] for name in small), (small, large)
