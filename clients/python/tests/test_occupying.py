"""A run that waits occupies nothing that other runs need, however its wait is spelled."""

import asyncio
import logging
import re
import sys
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import PATIENCE, eventually, until_waiting, worker

import holdfast_agents as hf


@hf.tool(approve=True)
def refund():
    return "refunded"


def answering(name):
    async def code(run):
        return "pong"

    return hf.Workflow(code, name=f"{name}-ping")


async def directly(run):
    return refund()


async def through_sync(run):
    return run.sync.step(refund)


async def in_default_pool(run):
    return await asyncio.to_thread(refund)


def in_own_pool(run):
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(refund).result()


@pytest.mark.parametrize("spelling", [directly, through_sync, in_default_pool, in_own_pool])
def test_code_that_would_hold_a_loop_or_a_pooled_thread_unwinds(client, name, spelling):
    left = threading.Event()

    async def code(run):
        try:
            return await spelling(run)
        finally:
            left.set()

    def blocking_code(run):
        try:
            return spelling(run)
        finally:
            left.set()

    workflow = hf.Workflow(blocking_code if spelling is in_own_pool else code, name=name)
    with worker(workflow, ping := answering(name), concurrency=1, keep_in_memory=3600):
        handle = workflow.start()
        (question,) = handle.wait(PATIENCE).questions
        assert left.wait(PATIENCE) and ping.start().result(PATIENCE) == "pong"
        client.approve(question)
        assert handle.result(PATIENCE) == "refunded"


@pytest.mark.skipif(sys.version_info < (3, 11), reason="needs asyncio.TaskGroup")
def test_a_blocking_call_that_waits_lets_the_steps_of_other_branches_end(client, name):
    calls = []

    async def book():
        await asyncio.sleep(0.01)
        calls.append("booked")

    async def code(run):
        async with asyncio.TaskGroup() as group:
            group.create_task(run.step(book))
            refunded = group.create_task(directly(run))
        return refunded.result()

    workflow = hf.Workflow(code, name=name)
    with worker(workflow, concurrency=1):
        handle = workflow.start()
        (question,) = handle.wait(PATIENCE).questions
        assert calls == ["booked"]
        client.approve(question)
        assert handle.result(PATIENCE) == "refunded"
    assert calls == ["booked"]


@pytest.mark.parametrize("spelling", ["result", "result in a step", "run"])
def test_a_wait_for_another_run_gives_up_its_slot(client, name, spelling):
    async def receive(run):
        return await run.receive("go")

    async def result():
        return await (await inner.start_async(id=f"{name}-inner")).result()

    async def code(run):
        if spelling == "run":
            return await inner.run_async()
        return await (result() if spelling == "result" else run.step(result))

    inner, outer = hf.Workflow(receive, name=f"{name}-inner"), hf.Workflow(code, name=name)
    with worker(inner, outer, ping := answering(name), concurrency=1):
        handle = outer.start()
        (waiting,) = eventually(lambda: list(client.runs(name=inner.name, status="waiting")))
        assert ping.start().result(PATIENCE) == "pong"
        client.send(waiting.id, "go", 7)
        assert handle.result(PATIENCE) == 7


@pytest.mark.parametrize("seconds", [0, 0.1, pytest.param(None, marks=pytest.mark.slow)])
def test_a_waiting_run_leaves_memory(client, name, seconds):
    left = threading.Event()

    def code(run):
        try:
            return run.receive("go")
        finally:
            left.set()

    workflow = hf.Workflow(code, name=name)
    with worker(workflow, keep_in_memory=seconds):
        until_waiting(handle := workflow.start())
        assert left.wait(PATIENCE)
        handle.send("go", 7)
        assert handle.result(PATIENCE) == 7


def health(url):
    try:
        return urllib.request.urlopen(url, timeout=PATIENCE).status
    except urllib.error.HTTPError as error:
        return error.code


@pytest.mark.slow
def test_a_worker_whose_loop_stands_says_so_and_takes_no_run(client, name, caplog):
    caplog.set_level(logging.INFO, "holdfast_agents")
    may_go_on = threading.Event()

    async def standing_still(run):
        may_go_on.wait(PATIENCE)

    workflow = hf.Workflow(standing_still, name=name)
    with worker(workflow, ping := answering(name), metrics_port=0):
        url = eventually(lambda: re.search(r"http://\S+/", caplog.text))[0] + "health"
        assert health(url) == 200
        handle = workflow.start()
        eventually(lambda: health(url) == 503, pause=0.2)
        eventually(lambda: "in standing_still" in caplog.text)
        other = ping.start()
        # A take that the store had before may still bring the run. The worker gives it back without beginning it.
        assert other.wait(2).status == "queued"
        may_go_on.set()
        assert (handle.result(PATIENCE), other.result(PATIENCE), health(url)) == (None, "pong", 200)


@pytest.mark.slow
def test_a_bare_except_stalls_no_other_run_and_no_shutdown(launch, client, name):
    process = launch(sys.executable, "swallowing.py", name)
    handles = [client.start(f"{name}-{kind}") for kind in ("async", "tasks", "blocking")]
    for handle in handles:
        until_waiting(handle)
    assert client.start(f"{name}-ping").result(PATIENCE) == "pong"
    for handle in handles:
        handle.send("go", 7)
    assert [handle.result(PATIENCE) for handle in handles] == [7, 7, 7]
    process.terminate()
    output = process.communicate(timeout=PATIENCE)[0]
    assert (process.returncode, output.count("in place of a bare `except:`")) == (0, 3), output
