"""What counts as a cleanup is known from the code that was loaded, and passes to its tasks and threads."""

import ast
import asyncio
import dis
import subprocess
import sys
import threading
import time
import types
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from support import PATIENCE, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents._execution.finally_blocks import finally_lines


async def in_group(run, step):
    async with asyncio.TaskGroup() as group:
        group.create_task(run.step(step))


async def in_inner_task(run, step):
    await asyncio.create_task(in_group(run, step))


async def in_pool(run, step):
    with ThreadPoolExecutor(1) as pool:
        await asyncio.wrap_future(pool.submit(run.sync.step, step))


async def in_bare_thread(run, step):
    (thread := threading.Thread(target=run.sync.step, args=(step,))).start()
    thread.join()


SPELLINGS = {
    "gather": lambda run, step: asyncio.gather(run.step(step)),
    "wait_for": lambda run, step: asyncio.wait_for(run.step(step), PATIENCE),
    "shield": lambda run, step: asyncio.shield(run.step(step)),
    "to_thread": lambda run, step: asyncio.to_thread(run.sync.step, step),
    "pool": in_pool,
    "bare thread": in_bare_thread,
}
if sys.version_info >= (3, 11):
    SPELLINGS |= {"group": in_group, "inner task": in_inner_task}


def cancelled(code, name, **options):
    workflow = hf.Workflow(code, name=name)
    with worker(workflow, **options):
        until_waiting(handle := workflow.start())
        handle.cancel()
        return handle.wait(PATIENCE)


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_the_tasks_and_threads_of_a_cleanup_clean_up(client, name, spelling):
    calls = []

    async def code(run):
        try:
            await run.receive("never")
        finally:
            await SPELLINGS[spelling](run, lambda: calls.append("cleaned"))

    info = cancelled(code, name)
    assert (info.status, list(info.unused), calls) == ("cancelled", [], ["cleaned"])


def test_a_step_that_is_skipped_after_a_cancellation_is_listed(client, name):
    calls = []

    async def code(run):
        await asyncio.gather(run.receive("never"), return_exceptions=True)
        await run.step(lambda: calls.append("shipped"), name="ship")

    info = cancelled(code, name)
    assert calls == [] and len(info.unused) == 1 and "the step ship" in info.unused[0]


def test_a_finally_block_is_known_without_its_file(client, name):
    source = "def code(run):\n try:\n  run.step(cancel, run.id)\n finally:\n  run.step(calls.append, 'cleaned')\n"
    variables = {"cancel": lambda id: client.cancel(id), "calls": []}
    exec(compile(source, "/deployed/and/gone.py", "exec"), variables)
    with pytest.raises(hf.RunFailed, match="cancelled"):
        hf.run_sync(name, variables["code"])
    assert variables["calls"] == ["cleaned"]


def test_a_cancellation_frees_the_loop_from_a_step_that_has_ended(client, name):
    calls = []

    async def slow():
        calls.append("slow")

    def cancel():
        client.cancel(name)
        # The worker learns of the cancellation while this step runs.
        time.sleep(1.5)

    @hf.workflow(name=name)
    async def code(run):
        async def blocking():
            run.sync.step(cancel, effect="idempotent")

        await asyncio.gather(run.step(slow, effect="idempotent"), blocking())

    with worker(code):
        assert code.start(id=name).wait(PATIENCE).status == "cancelled"
    assert calls == ["slow"]


def functions_in(code):
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from functions_in(constant)


@pytest.mark.parametrize("module", [subprocess, threading, asyncio.base_events, asyncio.tasks])
def test_the_bytecode_shows_the_blocks_that_the_source_shows(module):
    source = Path(module.__file__).read_text()
    bodies = [body for node in ast.walk(ast.parse(source)) if (body := getattr(node, "finalbody", None))]
    blocks = [range(body[0].lineno, body[-1].end_lineno + 1) for body in bodies]
    for code in functions_in(compile(source, module.__file__, "exec")):
        calls = {step.positions.lineno for step in dis.get_instructions(code) if step.opname == "CALL"}
        wanted = {line for line in calls for block in blocks if line in block and block.start > code.co_firstlineno}
        assert finally_lines(code) & calls == wanted, code
