"""An execution stays in memory while its run waits, and goes on only if nobody else has had the run."""

import asyncio
import contextlib
import functools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import support
from support import PATIENCE, eventually, store, until_waiting

import holdfast_agents as hf

# By default an execution stays for seconds, which a slow machine may need between two lines of a test.
worker = functools.partial(support.worker, keep_in_memory=3600)
# A process that has kept an execution has one second to take its run again, before any other worker may.
RIVALS = [0, pytest.param(2, marks=pytest.mark.alone)]


@contextlib.contextmanager
def workers(count, workflow):
    with contextlib.ExitStack() as stack:
        for _ in range(count):
            stack.enter_context(worker(workflow))
        yield


def deposit(handle, effects, amount):
    until_waiting(handle)
    handle.send("deposit", amount)
    eventually(lambda: effects.lines(f"booked {amount} "))
    until_waiting(handle)


@pytest.mark.parametrize("rivals", RIVALS)
def test_a_run_returns_to_its_worker_without_a_replay(client, name, rivals):
    passes = []

    def code(run):
        while (number := run.receive("next")) is not None:
            passes.append(number)
            hf.emit("seen", number)
        return run.ask("end").approved

    workflow = hf.Workflow(code, name=name, limits=hf.Limits(runs=1))
    with workers(1 + rivals, workflow):
        handle = workflow.start()
        for number in (*range(10), None):
            until_waiting(handle)
            handle.send("next", number)
        client.approve(*handle.wait(PATIENCE).questions)
        assert handle.result(PATIENCE) is True
    assert passes == list(range(10))
    assert [event.data for event in handle.stream() if event.kind == "custom"] == list(range(10))
    assert not [event for event in handle.stream() if event.kind == "gap"]


@pytest.mark.parametrize("rivals", RIVALS)
def test_a_run_returns_to_the_caller_that_executes_it(client, name, rivals):
    passes = []

    async def code(run):
        for _ in range(5):
            passes.append(await run.receive("next"))

    workflow = hf.Workflow(code, name=name)
    with ThreadPoolExecutor() as pool:
        ended = pool.submit(workflow.run, id=name)
        eventually(lambda: (info := client.info(name)) and info.status == "waiting")
        with workers(rivals, workflow):
            for number in range(5):
                until_waiting(client.handle(name))
                client.send(name, "next", number)
            ended.result(PATIENCE)
    assert passes == list(range(5))


@pytest.mark.parametrize("other", ["this release", "an earlier release"])
def test_an_execution_does_not_go_on_after_another_worker_has_had_its_run(launch, client, effects, name, other):
    launch(sys.executable, "account.py", name, "a")
    handle = client.start(name, {"total": 0, "span": 100})
    deposit(handle, effects, 1)
    marks = store("HMGET", f"rq:hf:run:{handle}", "keeper", "kept")
    blocker = client.start(f"{name}-a")
    eventually(lambda: effects.lines("blocked"))
    second = launch(sys.executable, "account.py", name, "b")
    deposit(handle, effects, 2)
    second.terminate()
    assert second.wait(PATIENCE) == 0
    if other == "an earlier release":  # Its workers leave these fields alone.
        store("HSET", f"rq:hf:run:{handle}", "keeper", marks[0], "kept", marks[1])
    effects.add("unblock")
    blocker.result(PATIENCE)
    deposit(handle, effects, 3)
    handle.send("deposit", None)
    assert handle.result(PATIENCE) == 6
    assert [line[5:] for line in effects.lines("pass")] == ["a 1", "b 1", "b 2", "a 1", "a 2", "a 3"]
    assert [line.split()[1] for line in effects.lines("booked")] == ["1", "2", "3"]


def test_an_execution_does_not_go_on_with_another_run_that_has_its_id(client, name):
    async def code(run, word: str):
        return [word, await run.receive("go")]

    workflow = hf.Workflow(code, name=name)
    with worker(workflow):
        until_waiting(workflow.start("old", id=name))
        # The store now has another run under this id, with as many entries.
        until_waiting(workflow.start("new", id=f"{name}-new"))
        for kind in ("run", "journal"):
            store("RENAME", f"rq:hf:{kind}:{name}-new", f"rq:hf:{kind}:{name}")
        store("ZREM", "rq:hf:runs:waiting", f"{name}-new")
        client.send(name, "go", 1)
        assert workflow.handle(name).result(PATIENCE) == ["new", 1]


@pytest.mark.slow
def test_changed_code_is_checked_against_the_run_of_a_killed_worker(launch, client, effects, name):
    first = launch(sys.executable, "account.py", name, "a")
    handle = client.start(name, {"total": 0, "span": 100})
    deposit(handle, effects, 1)
    first.kill()
    first.wait()
    launch(sys.executable, "account.py", name, "b", STEP="renamed")
    handle.send("deposit", None)
    eventually(lambda: "whose code fits" in (handle.info().obstacle or ""))
    assert len(effects.lines("booked")) == 1


def test_a_parent_polls_all_children_after_a_wake_without_a_cause(client, name):
    is_busy, may_go_on = threading.Event(), threading.Event()

    async def code(run):
        return await next(asyncio.as_completed([run.child(child, number) for number in range(3)]))

    def hold():
        is_busy.set()
        may_go_on.wait(PATIENCE)

    child = hf.Workflow(lambda run, number: run.receive("end"), name=f"{name}-child")
    parent, blocker = hf.Workflow(code, name=name), hf.Workflow(lambda run: run.step(hold), name=f"{name}-blocker")
    with worker(parent, blocker, concurrency=1), worker(child):
        until_waiting(handle := parent.start())
        blocker.start()
        assert is_busy.wait(PATIENCE)
        client.send(f"{handle}:1:1", "end", 7)
        client.handle(f"{handle}:1:1").result(PATIENCE)
        # An earlier release records none.
        assert store("HDEL", f"rq:hf:run:{handle}", "woke:1") == 1
        may_go_on.set()
        assert handle.result(PATIENCE) == 7


def test_a_cancelled_run_cleans_up_and_is_undone_in_its_kept_execution(client, name):
    log = []

    async def code(run):
        log.append("begun")
        await run.step(lambda: None, name="rent", undo=lambda: log.append("undone"))
        try:
            await run.receive("never")
        finally:
            await run.step(lambda: log.append("cleaned"), name="clean")

    workflow = hf.Workflow(code, name=name)
    with worker(workflow):
        until_waiting(handle := workflow.start())
        handle.cancel()
        assert handle.wait(PATIENCE).status == "cancelled"
    assert log == ["begun", "cleaned", "undone"]


def test_a_worker_that_stops_unwinds_its_executions_without_a_step(client, name):
    log = []

    async def code(run):
        try:
            await run.receive("never")
        finally:
            log.append("unwound")
            await run.step(lambda: log.append("cleaned"), name="clean")

    workflow = hf.Workflow(code, name=name)
    with worker(workflow):
        until_waiting(handle := workflow.start())
        assert log == []
    assert (log, handle.status()) == (["unwound"], "waiting")


def test_code_does_not_hold_a_lock_while_its_run_waits(client, name):
    async def code(run):
        async with hf.lock(name):
            await run.receive("go")

    workflow = hf.Workflow(code, name=name)
    with worker(workflow):
        until_waiting(handle := workflow.start())
        with hf.lock(name, wait=PATIENCE):
            handle.send("go")
        handle.result(PATIENCE)


def test_output_without_a_lease_comes_back_with_a_replay(client, name):
    log = []

    async def code(run):
        waiting = asyncio.ensure_future(run.receive("go"))
        while not log:
            await asyncio.sleep(0.01)
        hf.emit("late")
        log.append("emitted")
        await waiting

    workflow = hf.Workflow(code, name=name)
    with worker(workflow):
        until_waiting(handle := workflow.start())
        eventually(lambda: not store("EXISTS", "rq:job:" + store("HGET", f"rq:hf:run:{handle}", "job")))
        log.append("waits")
        eventually(lambda: "emitted" in log)
        handle.send("go")
        assert [event.name for event in handle.stream() if event.kind == "custom"] == ["late"]


@pytest.mark.slow
def test_a_worker_keeps_at_most_a_thousand_executions(client, name):
    left = []

    async def code(run, number: int):
        try:
            return await run.receive("go")
        finally:
            left.append(number)

    workflow = hf.Workflow(code, name=name)
    with worker(workflow, concurrency=1):
        handles = []
        for number in range(1003):
            handles.append(workflow.start(number))
            if number < 3:
                until_waiting(handles[-1])
        eventually(lambda: len(left) == 3)
        until_waiting(handles[-1])
        assert left == [0, 1, 2]
        handles[0].send("go", "replayed")
        assert handles[0].result(PATIENCE) == "replayed"
