"""Ten times the work costs at most twelve times as much. A private cluster keeps other tests out of the counters."""

import asyncio
import json
import queue
import uuid

import pytest
import redis
from support import PATIENCE, continued, holdfast, until_asked, worker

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


@hf.workflow
async def conversation(run, turns: int) -> int:
    said = ["hello" * 500]
    for _ in range(turns):
        said.append(await run.step(answer, said, effect="pure"))
    await run.sleep(0.01)  # The run is replayed after it.
    return len(said)


def answer(said: list[str]) -> str:
    return f"{len(said)} " * 100


@hf.workflow
async def asking(run) -> None:
    await run.ask("go")


@pytest.fixture(scope="module")
def own():
    with hf.LocalCluster(nodes=1) as local, hf.Client(directory=local.directory) as client:
        status = json.loads(holdfast("cluster", "status", "--dir", local.directory, "--json"))
        store = redis.Redis.from_url(status["stores"][0])
        with store, worker(account, parent, child, asking, client=client, keep_in_memory=3600):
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


def history(client, store, count):
    assert conversation.run(count, client=client) == count + 1


def cost(work, client, store, count):
    """Runs enter their index in batches, which a small load may miss. A count by name updates the index."""
    passes.clear()
    client.count(name="none")
    before = store.info("stats")
    work(client, store, count)
    client.count(name="none")
    after = store.info("stats")
    commands, read, written = (
        after[name] - before[name]
        for name in ("total_commands_processed", "total_net_input_bytes", "total_net_output_bytes")
    )
    return {"commands": commands, "bytes": read + written, "passes": len(passes)}


@pytest.mark.parametrize(("work", "count"), [(events, 8), (children, 16), (schedules, 20), (history, 10)])
def test_ten_times_the_work_costs_at_most_twelve_times_as_much(own, work, count):
    work(*own, 1)  # The store gets the scripts.
    small, large = cost(work, *own, count), cost(work, *own, 10 * count)
    assert all(large[name] <= 12 * small[name] for name in small), (small, large)


def test_the_status_of_a_run_costs_the_same_beside_many_questions(own):
    client, store = own

    def ask(count):
        for handle in [asking.start(client=client) for _ in range(count)]:
            assert client.wait(handle, timeout=PATIENCE).questions
        return handle

    def questions(client, _, count):
        assert all(len(client.questions(first)) == 1 for _ in range(count))

    first = ask(10)
    few = cost(questions, *own, 50)
    ask(200)
    assert cost(questions, *own, 50)["bytes"] < 2 * few["bytes"]


def test_a_digest_of_large_arguments_still_shows_a_change(name):
    def code(text):
        def run(run):
            run.step(answer, [text * 5000], effect="pure")
            run.ask("go")

        return run

    until_asked(name, code("a"))
    assert "aaaa" not in json.dumps(hf.default_client().journal(name))
    with pytest.raises(hf.RunFailed, match="answer"):
        continued(name, code("b"))


def test_an_undo_gets_large_arguments_whole(name):
    undone = []

    @hf.workflow(refusals=ValueError)
    def regret(run):
        run.step(answer, ["a" * 5000], effect="idempotent", undo=lambda said: undone.append(said))
        run.sleep(0.01)
        raise ValueError("no")

    with pytest.raises(ValueError, match="no"):
        regret.run(id=name)
    assert undone == [["a" * 5000]]
