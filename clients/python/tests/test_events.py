"""Events into a run."""

import asyncio
import json
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pytest
from support import continued, eventually, execute, holdfast, until_asked

import holdfast_agents as hf


@dataclass
class Payment:
    cents: int


def test_early_events_are_received_once_and_in_order(client, name):
    def code(run):
        run.ask("begin")
        first = run.receive("paid", returns=Payment).cents
        run.ask("replay")
        rest = [run.receive("paid"), run.receive("message")]
        with pytest.raises(hf.Invalid, match="the event paid"):
            run.receive("paid", returns=Payment)
        with pytest.raises(hf.ReceiveTimeout):
            run.receive("paid", timeout=0)
        return [first, *rest]

    until_asked(name, code)
    holdfast("agent", "say", name, "Hurry.", "--key", "1")
    assert [client.send(name, "paid", Payment(cents), key="1") for cents in (5, 6)] == [True, False]
    assert json.loads(holdfast("agent", "send", name, "paid", "--json")) == {"run": name, "new": True}
    holdfast("agent", "send", name, "paid", '{"cents": "many"}')
    client.send(name, "shipped")
    with pytest.raises(hf.RunWaiting):
        continued(name, code)
    assert continued(name, code) == [5, None, "Hurry."]
    assert list(client.journal(name))[-1]["data"]["unused"] == ['the event "shipped"']
    assert client.send(name, "paid", key="1") is False
    with pytest.raises(hf.WrongState, match="is over"):
        client.send(name, "paid", key="2")


def test_an_event_wakes_a_run_that_waits_without_a_worker(client, name):
    async def code(run):
        return await asyncio.gather(run.receive("paid", timeout=100), run.receive("paid", timeout=100))

    with ThreadPoolExecutor() as pool:
        result = pool.submit(execute, name, code)
        for number in range(2):
            eventually(lambda: (info := client.info(name)) and info.status == "waiting")
            client.send(name, "paid", number)
        assert result.result() == [0, 1]
    assert "the event paid" in holdfast("agent", "watch", name)


def test_the_loser_of_a_race_leaves_its_event(client, name):
    async def code(run):
        await run.ask("begin")
        tasks = [asyncio.create_task(run.receive(each)) for each in "ab"]
        (winner,), (loser,) = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        loser.cancel()
        return [winner.result(), await run.receive("a", timeout=0)]

    until_asked(name, code)
    for each in "ba":
        client.send(name, each, each)
    assert continued(name, code) == ["b", "a"]


def test_an_event_reaches_a_branch_while_a_step_runs(client, name):
    async def code(run):
        received = asyncio.Event()

        async def work():
            await client.aio.send(name, "stop", "now")
            await received.wait()

        step = asyncio.create_task(run.step(work, key="work"))
        data = await run.receive("stop")
        received.set()
        await step
        return data

    assert execute(name, code) == "now"


def test_mistakes_are_named(client, name):
    with pytest.raises(hf.NotFound):
        client.send(name, "paid")
    with pytest.raises(hf.Invalid, match="1024 KiB"):
        client.send(name, "paid", "x" * (1 << 20))
    with pytest.raises(hf.Invalid, match="key of an event is empty"):
        client.send(name, "paid", key="")
    with pytest.raises(hf.Invalid, match="1 to 100 bytes"):
        execute(name, lambda run: run.receive("x" * 101))
