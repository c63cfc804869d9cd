"""A replay that gets no further has changed only if its code shows that."""

import asyncio
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import PATIENCE, continued, eventually, until_asked

import holdfast_agents as hf


def stamp(at):
    return at


def test_the_message_shows_the_argument_that_differs(client, name):
    def code_at(time):
        return lambda run: run.ask("proceed", {"task": "deploy", "times": {"created": time}})

    until_asked(name, code_at("noon"))
    with pytest.raises(hf.RunFailed, match=r'times.created was "noon", and is "night".*a clock, a random value'):
        continued(name, code_at("night"))


async def gathered(steps):
    await asyncio.gather(*steps)


async def grouped(steps):
    async with asyncio.TaskGroup() as group:
        for step in steps:
            group.create_task(step)


async def waited(steps):
    await asyncio.wait(list(map(asyncio.ensure_future, steps)))


@pytest.mark.parametrize("join", [gathered, waited] + ([grouped] if sys.version_info >= (3, 11) else []))
def test_a_branch_that_is_gone_shows_when_all_others_wait_for_steps(client, name, join):
    def code_with(numbers):
        async def code(run):
            await join([run.ask("go"), *(run.step(stamp, number) for number in numbers)])

        return code

    until_asked(name, code_with([1, 2]))
    with pytest.raises(hf.RunFailed, match="has changed"):
        continued(name, code_with([1]))


@pytest.mark.slow
def test_a_slow_branch_is_a_wait(client, name, caplog):
    is_quick = threading.Event()

    async def slow(run):
        while not is_quick.is_set():
            await asyncio.sleep(0.05)
        return await run.step(stamp, "noon")

    async def code(run):
        return (await asyncio.gather(slow(run), run.ask("go")))[0]

    is_quick.set()
    until_asked(name, code)
    is_quick.clear()
    with ThreadPoolExecutor(1) as pool:
        ended = pool.submit(continued, name, code)
        try:
            assert "(stamp)" in eventually(lambda: client.info(name).obstacle, pause=0.5)
            eventually(lambda: " in slow" in caplog.text)
        finally:
            is_quick.set()
        assert ended.result(PATIENCE) == "noon"
