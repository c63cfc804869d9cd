"""An event reaches the code once, or its loss is listed."""

import asyncio
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support import PATIENCE, worker

import holdfast_agents as hf


def basket(name):
    def code(run):
        return list(iter(lambda: run.receive("item"), "checkout"))

    return hf.Workflow(code, name=name)


def test_a_key_is_delivered_once_also_after_its_run_has_ended(client, name):
    with worker(workflow := basket(name)), ThreadPoolExecutor(4) as pool:
        first = workflow.send("item", "chair", thread=name)
        assert set(pool.map(lambda _: workflow.send("item", "lamp", thread=name, key="hook"), range(4))) == {first}
        workflow.send("item", "checkout", thread=name)
        assert first.result(PATIENCE) == ["chair", "lamp"]
        assert workflow.send("item", "lamp", thread=name, key="hook") == first
        assert [run.id for run in client.runs(thread=name)] == [first]
        assert workflow.send("item", "lamp", thread=f"{name}-other", key="hook") != first


def test_a_repeated_step_sends_to_a_thread_once(client, name):
    def add():
        workflow.send("item", "lamp", thread=name)
        workflow.send("item", "lamp", thread=name)
        if hf.call().attempt == 1:
            raise ConnectionError

    with worker(workflow := basket(name)):
        hf.run_sync(f"{name}-offer", lambda run: run.step(add, effect="idempotent"))
        assert workflow.send("item", "checkout", thread=name).result(PATIENCE) == ["lamp", "lamp"]


def test_the_engine_says_how_each_request_repeats(cluster):
    sources = "".join(path.read_text() for path in Path(hf.__file__).parent.rglob("*.py"))
    known = hf.run_sync("table", lambda run: list(run._execution.owner.connection.repetitions))
    sent = set(re.findall(r'\._call\(\s*"([a-z]+\.[a-z_]+)"', sources))
    assert sent - set(known) == {"run.journal", "lock.enter", "lock.leave"}


@pytest.mark.parametrize(
    ("use", "result", "unused"),
    [("none", ["first", "second"], 0), ("done", ["second"], 1), ("await", ["second"], 0), ("result", ["second"], 0)],
)
def test_an_event_in_a_task_is_not_lost_at_a_continuation(client, name, use, result, unused):
    async def code(run, is_first: bool):
        if not is_first:
            return [await run.receive("item") for _ in range(len(result))]
        task = asyncio.create_task(run.receive("item"))
        await run.receive("continue")
        if use != "none":
            await task if use == "await" else getattr(task, use)()
        return run.continue_as_new(False)

    workflow = hf.Workflow(code, name=name)
    handle = workflow.start(True)
    for event, data in (("item", "first"), ("item", "second"), ("continue", None)):
        handle.send(event, data)
    with worker(workflow):
        assert handle.result(PATIENCE) == result
    assert len(client.info(handle.id).unused) == unused
