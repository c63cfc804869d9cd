"""Blocks that share a lease or a lock object, and holds without a block."""

import asyncio
import contextlib
import contextvars
import os
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import PATIENCE

import holdfast_agents as hf


def is_free(name):
    try:
        contextvars.Context().run(lambda: hf.lock(name, wait=0).acquire().release())
    except hf.LockBusy:
        return False
    return True


def test_tasks_that_re_enter_lose_no_update(client, name):
    async def add():
        async with hf.lock(name, reentrant=True, wait=0) as lease:
            count = await asyncio.create_task(read())
            await asyncio.sleep(0)
            await lease.awrite(count + 1)

    async def read():
        async with hf.lock(name, reentrant=True) as lease:
            return await lease.aread() or 0

    async def main():
        async with hf.lock(name):
            await asyncio.gather(*[add() for _ in range(10)])

    asyncio.run(main())
    assert client.read(name) == 10


def test_threads_that_re_enter_lose_no_update(client, name):
    def add():
        with hf.lock(name, reentrant=True, wait=None) as lease:
            lease.write((lease.read() or 0) + 1)

    async def main():
        async with hf.lock(name):
            await asyncio.gather(*[asyncio.to_thread(add) for _ in range(10)])

    asyncio.run(main())
    assert client.read(name) == 10


def test_the_lock_is_held_until_a_task_that_outlives_the_block_has_left(client, name):
    async def main():
        entered, may_leave = asyncio.Event(), asyncio.Event()

        async def background():
            async with hf.lock(name, reentrant=True):
                entered.set()
                await may_leave.wait()
                async with hf.lock(name, reentrant=True) as lease:
                    await lease.awrite("late")

        async with hf.lock(name):
            task = asyncio.create_task(background())
            await entered.wait()
        assert not await asyncio.to_thread(is_free, name)
        may_leave.set()
        await task

    asyncio.run(main())
    assert client.read(name) == "late" and is_free(name)


def test_a_wait_for_a_turn_can_end_and_never_blocks_the_event_loop(client, name):
    async def main():
        entered, may_leave = asyncio.Event(), asyncio.Event()

        async def reenter(wait=None):
            async with hf.lock(name, reentrant=True, wait=wait):
                entered.set()
                await may_leave.wait()

        async with hf.lock(name):
            first = asyncio.create_task(reenter())
            await entered.wait()
            with pytest.raises(hf.LockBusy, match="has not left it"):
                await reenter(wait=0.01)
            with pytest.raises(hf.LockBusy, match="async with"), hf.lock(name, reentrant=True):
                pass
            cancelled = asyncio.create_task(reenter())
            await asyncio.sleep(0)
            cancelled.cancel()
            may_leave.set()
            await first
            await reenter()

    asyncio.run(main())
    assert is_free(name)


def test_a_workflow_whose_tasks_re_enter_is_replayed(client, name):
    async def part(run, number):
        async with hf.lock(name, reentrant=True):
            return await run.step(abs, -number, effect="idempotent")

    @hf.workflow(name=name)
    async def code(run):
        async with hf.lock(name):
            numbers = await asyncio.gather(*[part(run, number) for number in (1, 2, 3)])
        await run.ask("go on")
        return numbers

    with pytest.raises(hf.RunWaiting):
        code.run(id=name)
    client.approve(*client.questions(name))
    assert code.run(id=name) == [1, 2, 3]


def test_a_generator_that_ends_in_another_context_frees_its_own_slot(client, name):
    gpus = hf.semaphore(name, 2)

    def gpu():
        with gpus as lease:
            yield lease.name

    long, short = gpu(), gpu()
    slots = [contextvars.Context().run(next, request) for request in (long, short)]
    contextvars.Context().run(next, short, None)
    assert [is_free(slot) for slot in slots] == [False, True]
    long.close()


def test_an_exit_that_matches_no_block_frees_none_under_running_code(client, name, caplog):
    gpus, stacks = hf.semaphore(name, 2), [contextlib.ExitStack(), contextlib.ExitStack()]
    slots = [contextvars.Context().run(stack.enter_context, gpus).name for stack in stacks]
    stacks[1].close()
    assert not any(map(is_free, slots)) and "use acquire()" in caplog.text
    stacks[0].close()
    assert all(map(is_free, slots))


def test_another_thread_may_release_an_explicit_hold(client, name):
    gpus = hf.semaphore(name, 2)
    first, second = gpus.acquire(), asyncio.run(gpus.aacquire())
    with ThreadPoolExecutor() as threads:
        threads.submit(second.release).result()
    second.release()
    assert not is_free(first.lease.name) and is_free(second.lease.name)
    asyncio.run(first.arelease())
    assert is_free(first.lease.name)


def test_a_decorator_holds_a_slot_for_each_call(client, name):
    gpus, together = hf.semaphore(name, 2, wait=PATIENCE), threading.Barrier(2, timeout=PATIENCE)

    @gpus
    def render(_):
        together.wait()
        return hf.current_lease().name

    @gpus
    async def arender():
        await asyncio.sleep(0)
        return is_free(hf.current_lease().name)

    with ThreadPoolExecutor(2) as threads:
        assert len(set(threads.map(render, range(2)))) == 2
    assert asyncio.run(arender()) is False
    with pytest.raises(hf.Invalid, match="use `with` inside it"):
        gpus(lambda: (yield))
    with pytest.raises(hf.Invalid, match="make it `async`"):
        gpus(lambda: arender())()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGHUP, signal.SIGTERM])
def test_a_signal_to_all_processes_of_a_service_frees_no_lock(client, name, number):
    with hf.lock(name) as lease:
        os.kill(client._child.connection().pid, number)
        for _ in range(50):
            lease.check()
