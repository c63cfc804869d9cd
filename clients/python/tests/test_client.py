"""Handles, lists, copies, erasure, schedules and jobs, on one store and on a Redis Cluster."""

import asyncio
import contextlib
import copy
import json
import pickle
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

import pytest
from support import PATIENCE, PATIENT_WORKER, eventually, holdfast, until_waiting

import holdfast_agents as hf
from holdfast_agents._program import find_program


@dataclass
class Receipt:
    order: str
    cents: int


@pytest.fixture(scope="module", params=["one store", "partitions"])
def directory(request, cluster, tmp_path_factory):
    if request.param == "one store":
        yield cluster.directory
        return
    directory = tmp_path_factory.mktemp("partitions")
    holdfast("cluster", "up", "--nodes", "1", "--shards", "1", "--partitions", "4", "--dir", directory)
    yield directory
    holdfast("cluster", "down", "--dir", directory)


@pytest.fixture
def client(directory):
    outer = hf.default_client()
    with hf.Client(directory=directory) as client:
        hf.set_default_client(client)
        yield client
        hf.set_default_client(outer)


@pytest.fixture
def buy(name):
    @hf.workflow(name=name)
    def buy(run, order: str, cents: int = 5) -> Receipt:
        if cents > 100 and not run.ask("so much?"):
            raise hf.Refused("too much")
        return Receipt(order, cents)

    return buy


@pytest.fixture
def worker(launch, name, directory):
    options = ["--python", "shop", "--concurrency", "1", "--dir", directory, *PATIENT_WORKER]
    return lambda: launch(find_program(), "worker", name, *options)


@contextlib.contextmanager
def served(workflow):
    stop = asyncio.Event()
    with contextlib.closing(asyncio.new_event_loop()) as loop, ThreadPoolExecutor() as pool:
        serving = pool.submit(loop.run_until_complete, hf.serve_async(workflow, stop=stop))
        try:
            yield
        finally:
            loop.call_soon_threadsafe(stop.set)
            serving.result(PATIENCE)


def test_a_handle_gives_the_typed_result_and_works_as_the_id(client, buy, name):
    handle = buy.start("7", id=name)
    assert (handle, type(handle.id), handle.status(), client.info(handle).id) == (name, str, "queued", name)
    assert json.dumps({handle: f"{handle}"}) == json.dumps({name: name})
    assert pickle.loads(pickle.dumps(handle)) == name
    assert b"holdfast" not in pickle.dumps(handle)
    with served(buy):
        for same in handle, copy.copy(handle), copy.deepcopy([handle])[0], buy.handle(name):
            assert same.result(PATIENCE) == Receipt("7", 5)
    assert client.handle(name).result() == {"order": "7", "cents": 5}
    assert not handle.cancel()
    with pytest.raises(hf.OtherRequest, match="not to other"):
        hf.Workflow(lambda run: 0, name="other").handle(name).result()
    for method in "result", "status", "wait", "cancel":
        with pytest.raises(hf.NotFound):
            getattr(client.handle("none"), method)()


def test_a_handle_is_stored_like_any_text(client, buy, caplog):
    def begin() -> str:
        return buy.start("7")

    @hf.workflow
    def outer(run, first: str) -> Receipt:
        ids = [first, run.step(begin), run.step(lambda: [begin()])[0]]
        return Receipt(client.handle(first), sum(type(id) is str for id in ids))

    assert outer.run(first := begin()) == Receipt(first, 3)
    assert not caplog.records


def test_result_waits_through_an_approval_and_a_cancelled_wait_leaves_the_run(client, buy):
    async def main():
        handle = await buy.start_async("7", 500)
        leaving, staying = asyncio.create_task(handle.result()), asyncio.create_task(handle.result(PATIENCE))
        (question,) = (await handle.wait(PATIENCE)).questions
        with pytest.raises(TimeoutError, match=f"answer to {question.id}"):
            await handle.result(0.01)
        assert leaving.cancel()
        await client.aio.approve(question)
        return await staying, await client.aio.handle(handle).status()

    with served(buy):
        assert asyncio.run(main()) == (Receipt("7", 500), "completed")


def test_result_raises_for_a_run_that_failed_or_was_cancelled(client, buy):
    with served(buy):
        denied, cancelled = buy.start("7", 500), buy.start("8", 500)
        client.deny(*denied.wait(PATIENCE).questions)
        assert cancelled.cancel("a mistake")
        with pytest.raises(hf.RunFailed, match="failed.*too much"):
            denied.result(PATIENCE)
        with pytest.raises(hf.RunFailed, match="cancelled.*a mistake"):
            cancelled.result(PATIENCE)


def test_a_parameter_with_the_name_of_an_option_gets_its_argument(client, name):
    @hf.workflow(name=name)
    def plan(run, labels=0, delay=0, limits=0, *, budget=0):
        return [labels, delay, limits, budget]

    arguments = {"labels": 1, "delay": 9000, "limits": 3, "budget": None}
    with served(plan):
        assert plan.start(**arguments).result(PATIENCE) == plan.run(**arguments) == [1, 9000, 3, None]
        both = plan.start(1, labels={"plan": name})
        assert both.result(PATIENCE) == [1, 0, 0, 0]
    assert [run.id for run in client.runs(labels={"plan": name})] == [both]


def test_runs_are_found_and_listed_page_by_page(client, buy, name):
    def found(*search, **conditions):
        return {run.id for run in client.runs(*search, name=name, **conditions)}

    ids = [buy.start(str(n), labels={"odd": str(n % 2)}, context={"user": f"u{n}"}) for n in range(5)]
    buy.run("9", id=name, thread=name, labels={"order": "4711"})
    assert found(labels={"odd": "1"}) == found("odd=1") == {ids[1], ids[3]}
    assert found(labels={"odd": "1"}, context={"user": "u3"}) == {ids[3]}
    assert found("4711") == found(status="completed") == found(thread=name) == {name}
    assert found(status=["queued", "failed"]) == set(ids)
    first = client.runs(name=name, limit=4)
    rest = asyncio.run(client.aio.runs(name=name, limit=4, before=first.next))
    assert (len(first), rest.next, sorted(run.id for run in first + rest)) == (4, None, sorted([*ids, name]))
    assert (first[0].id, first[0].labels, first[0].status) == (name, {"order": "4711"}, "completed")
    later = first[0].updated + timedelta(seconds=1)
    assert (found(since=later), len(found(until=later)), found(parent="none")) == (set(), 6, set())
    for wrong in {"status": "done"}, {"limit": 0}, {"since": "today"}, {"before": "x"}, {"labels": {"order": 7}}:
        with pytest.raises(hf.Invalid):
            client.runs(**wrong)


def test_a_fork_keeps_the_first_steps(client, name):
    numbers = iter(range(10))

    def draw():
        return next(numbers)

    thrice = hf.Workflow(lambda run: [run.step(draw, key=key) for key in "abc"], name=name)
    assert thrice.run(id=name) == [0, 1, 2]
    with served(thrice):
        for _ in range(2):
            assert client.fork(name, at=2, id=f"{name}-copy").result(PATIENCE) == [0, 1, 3]
    with pytest.raises(hf.Invalid, match="has 3 ended steps"):
        client.fork(name, at=4)


def test_only_an_ended_run_is_deleted(client, buy, name):
    buy.run("7", id=name)
    assert [client.delete(name), client.delete(name), client.info(name)] == [True, False, None]
    with pytest.raises(hf.WrongState, match="cancel it first"):
        client.delete(buy.start("8"))


def test_erasing_takes_one_customer_and_leaves_the_others(client, buy, name):
    ann = {"customer": f"ann-{name}"}
    buy.run("1", context=ann)
    buy.run("2", id=name, thread=name, context={"customer": "bob"})
    client.schedule(name, "@yearly", buy, {"order": "3"}, context=ann)
    for wrong in {}, {"thread": ""}, {"context": ann, "thread": name}, {"context": ann | {"shop": "1"}}:
        with pytest.raises(hf.Invalid, match="either"):
            client.erase(**wrong)
    erased = client.erase(context=ann)
    assert (erased.runs, erased.schedules, [run.id for run in client.runs(name=name)]) == (1, 1, [name])
    assert (client.erase(thread=name).runs, client.runs(name=name)) == (1, [])


def test_an_erasure_that_leaves_a_running_step_raises(client, name):
    def erase():
        with pytest.raises(hf.RunBusy, match="not all is erased"):
            client.erase(thread=name, patience=0)

    with contextlib.suppress(hf.RunFailed):
        hf.run_sync(name, lambda run: run.step(erase), thread=name)
    assert client.erase(thread=name).runs == 1


def test_a_schedule_is_replaced_listed_and_removed(client, buy, name):
    client.schedule(name, "@yearly", "other")
    client.schedule(name, "0 3 1 1 *", buy, {"order": "7"}, zone="Europe/Berlin")
    (one,) = (one for one in client.schedules() if one.name == name)
    assert (one.cron, one.workflow, one.input, one.due.hour) == ("0 3 1 1 *", name, {"order": "7"}, 2)
    assert [client.unschedule(name), client.unschedule(name)] == [True, False]
    with pytest.raises(hf.Invalid):
        client.schedule(name, "sometimes", buy)


def test_a_job_gets_exact_arguments_and_its_id_enqueues_it_once(client, worker, name, effects):
    job = client.enqueue("shop.tasks.echo", 1.0, "ü", kwargs={"queue": None, "a": 1}, queue=name, id=name)
    assert (job, job.status()) == (name, "queued")
    with pytest.raises(hf.ResultTimeout):
        job.result(0)
    worker()
    assert repr(job.result()) == repr([[1.0, "ü"], {"queue": None, "a": 1}])
    again = client.enqueue("shop.tasks.echo", 1.0, "ü", kwargs={"a": 1, "queue": None}, queue=name, id=name)
    assert (again.result(), again.cancel(), effects.lines()) == (client.job(name).result(), False, ["echo"])
    with pytest.raises(hf.OtherRequest):
        client.enqueue("shop.tasks.echo", 2, queue=name, id=name)

    async def sums():
        jobs = [await client.aio.enqueue("shop.tasks.add", n, 1, queue=name) for n in range(8)]
        return await asyncio.gather(*(job.result(PATIENCE) for job in jobs))

    assert asyncio.run(sums()) == list(range(1, 9))


def test_a_job_fails_is_retried_cancelled_or_stopped(client, worker, name, effects):
    worker()
    with pytest.raises(hf.JobFailed, match="KeyError: 'customer 7'"):
        client.enqueue("shop.tasks.fail", queue=name).result(PATIENCE)
    assert client.enqueue("shop.tasks.flaky", queue=name, attempts=2).result(PATIENCE) is None
    later = client.enqueue(json.dumps, 1, queue=name, delay=datetime.now(timezone.utc) + timedelta(days=1))
    running = client.enqueue("shop.tasks.hang", False, queue=name)
    eventually(lambda: effects.lines("hangs"))
    for job, before, after in (later, "scheduled", "canceled"), (running, "started", "stopped"):
        assert (job.status(), job.cancel()) == (before, True)
        with pytest.raises(hf.JobFailed, match=f"is {after}"):
            job.result(PATIENCE)


def test_a_job_that_cannot_work_is_refused(client):
    for function, options in (lambda: 0, {}), (client.close, {}), ("f", {"attempts": 0}), ("f", {"queue": ""}):
        with pytest.raises(hf.Invalid):
            client.enqueue(function, **options)
    for method in "result", "status", "cancel":
        with pytest.raises(hf.NotFound):
            getattr(client.job("none"), method)()


def test_a_schedule_fires_on_a_python_worker_alone(client, buy, name):
    client.schedule(name, "@every 1s", buy, {"order": "7"}, labels={"from": name})
    with served(buy):
        runs = eventually(lambda: client.runs(labels={"from": name}, status="completed"), pause=0.1)
        client.unschedule(name)
    assert buy.handle(runs[0].id).result() == Receipt("7", 5)


def test_a_timeout_says_that_nobody_serves_the_run(client, buy, name):
    with pytest.raises(hf.ResultTimeout, match=f"no worker serves {name}"):
        buy.start("7").result(0)


def test_each_form_of_a_delay_holds_a_run_back(client, buy):
    hour = timedelta(hours=1)
    later = [buy.start("7", delay=delay) for delay in (3600, hour, datetime.now() + hour)]
    with served(buy):
        assert buy.start("8", delay=datetime.now(timezone.utc) - hour).result(PATIENCE).order == "8"
        for handle in later:
            until_waiting(handle)
        assert [handle.wait(0.2).status for handle in later] == ["waiting"] * 3
    for wrong in {"delay": -1}, {"delay": "soon"}, {"budget": hf.Budget(tokens=0)}, {"limits": hf.Limits(runs=0)}:
        with pytest.raises(hf.Invalid):
            buy.start("7", **wrong)


def test_a_run_has_the_limits_of_its_workflow_unless_it_gets_its_own(client, name):
    @hf.workflow(name=name, limits=hf.Limits(deadline=0.2))
    def hurried(run):
        run.ask("now?")

    with served(hurried):
        patient = hurried.start(limits=hf.Limits(deadline=3600))
        with pytest.raises(hf.RunFailed, match="deadline"):
            hurried.start().result(PATIENCE)
        assert patient.wait(PATIENCE).questions


def test_a_handle_sends_events_and_reads_the_stream(client, name):
    async def rest(after):
        return [event.kind async for event in client.aio.stream(handle, after)]

    echo = hf.Workflow(lambda run: hf.emit_text(run.receive("word")), name=name)
    handle = echo.start()
    assert [handle.send("word", "hello", key="1"), client.send(handle, "word", "hello", key="1")] == [True, False]
    with served(echo):
        text, end = handle.stream()
    assert (text.text, end.status, asyncio.run(rest(text.cursor))) == ("hello", "completed", ["end"])
