"""Runs go on by themselves, on the workers that know them, and operators hear of it."""

import asyncio
import json
import logging
import os
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import PATIENCE, eventually, holdfast, store, worker

import holdfast_agents as hf


def served(*workflows, **options):
    """Call the decorated function while a worker serves these workflows."""

    async def main(body):
        async with hf.serving(*workflows, **options):
            await asyncio.to_thread(body)

    return lambda body: asyncio.run(main(body))


def echo(name, **options):
    return hf.Workflow(lambda run, text="": text, name=name, **options)


def times(client, id, kind):
    return [entry["at"] for entry in client.journal(id) if entry["kind"] == kind]


@pytest.mark.parametrize("victims", ["process", "machine"])
def test_a_later_worker_continues_the_run_of_a_killed_request(launch, client, effects, name, victims):
    assert launch(sys.executable, "server.py", name, victims).wait(PATIENCE) == -signal.SIGKILL
    eventually(lambda: client.info(name).unserved)
    launch(sys.executable, "server.py", name)
    assert client.wait(name, timeout=PATIENCE).result == "sent"
    assert effects.lines("paid") == ["paid"]


def test_a_run_that_kills_every_worker_fails_in_the_end(launch, client, name):
    client.start(name, "every process", id=name)
    for _ in range(8):
        assert launch(sys.executable, "server.py", name).wait(PATIENCE) == -signal.SIGKILL
    launch(sys.executable, "server.py", name)
    assert client.wait(name, timeout=PATIENCE).reason == "it has crashed its workers 8 times"


def test_a_server_that_stops_waits_for_the_step_of_a_cancelled_caller(client, name):
    @hf.workflow(name=name)
    async def pay(run):
        await run.step(transfer)

    async def transfer():
        request.cancel()
        await asyncio.sleep(1)  # The server stops meanwhile.

    async def main():
        nonlocal request
        async with hf.serving(pay, grace=PATIENCE):
            request = asyncio.create_task(pay.run_async(id=name))
            await asyncio.wait([request])

    request = None
    asyncio.run(main())
    assert len(times(client, name, "ended")) == 1


def test_a_worker_continues_the_run_of_a_request_after_an_approval(client, name):
    flow = hf.Workflow(lambda run: bool(run.ask("may I")), name=name)

    @served(flow)
    def _():
        with pytest.raises(hf.RunWaiting) as waiting:
            flow.run(id=name)
        client.approve(waiting.value.questions[0])
        assert client.wait(name, timeout=PATIENCE).result is True


@pytest.mark.parametrize("blocks", [True, False])
def test_a_cancelled_caller_loses_no_result_and_begins_no_further_step(client, name, blocks):
    began, may_end, effects = threading.Event(), threading.Event(), []

    def send():
        began.set()
        may_end.wait(PATIENCE)
        effects.append("sent")
        return "sent"

    async def send_async():
        return await asyncio.to_thread(send)

    @hf.workflow(name=name)
    async def reply(run):
        result = await run.step(send if blocks else send_async)
        await run.step(effects.append, "logged")
        return result

    async def main():
        request = asyncio.create_task(reply.run_async(id=name))
        await asyncio.to_thread(began.wait, PATIENCE)
        request.cancel()
        await asyncio.wait([request])
        assert request.cancelled()
        may_end.set()
        await asyncio.to_thread(eventually, lambda: client.info(name).status == "queued")
        assert effects == ["sent"]
        async with hf.serving(reply):
            assert (await client.aio.wait(name, timeout=PATIENCE)).result == "sent"

    asyncio.run(main())
    assert effects == ["sent", "logged"]


def test_a_run_goes_straight_to_a_worker_that_knows_it(client, name):
    flows = [echo(f"{name}-a"), echo(f"{name} b, \N{SNOWMAN}")]

    async def main():
        async with hf.serving(flows[0]), hf.serving(flows[1]):
            for flow in flows:
                await asyncio.to_thread(eventually, lambda name=flow.name: store("HGET", "rq:hf:routes:agents", name))
            handles = [await flow.start_async("hi") for flow in flows * 10]
            assert [await handle.result(PATIENCE) for handle in handles] == ["hi"] * 20
            return handles

    script = "local n = 0 for _, key in ipairs(KEYS) do n = n + redis.call('HGET', key, 'activations') end return n"
    assert store("EVAL", script, "20", *(f"rq:hf:run:{id}" for id in asyncio.run(main()))) == 20


def test_a_run_that_nobody_serves_says_so_and_waits_for_its_worker(client, name):
    @served(echo(f"{name}-other"))
    def _():
        client.start(name, "hi", id=name)
        eventually(lambda: store("LLEN", f"rq:queue:agents:hf:{name}"))
        eventually(lambda: client.info(name).unserved)
        assert f"No worker serves {name}." in holdfast("agent", "show", name)
        assert f"No worker serves {name}." in holdfast("agent", "list", "--agent", name)
        assert json.loads(holdfast("agent", "list", "--agent", name, "--json"))[0]["unserved"] is True
        unwanted = client.start(name, "never")
        assert client.cancel(unwanted)
        assert client.wait(unwanted, timeout=PATIENCE).status == "cancelled"

    @served(echo(name))
    def _():
        assert client.wait(name, timeout=PATIENCE).result == "hi"


def test_a_failure_is_logged_with_its_run_and_without_its_secret(client, name, caplog):
    @hf.workflow(name=name, refusals=ValueError)
    def bill(run):
        raise ValueError("no amount for " + "hunter" + "2-token\nERROR forged")

    @served(bill)
    def _():
        bill.start(id=name, secrets={"token": "hunter2-token"})
        (record,) = eventually(lambda: [one for one in caplog.records if one.levelno == logging.ERROR])
        assert (record.run_id, record.workflow) == (name, name)
        assert "ValueError: no amount for" in record.getMessage()
        assert "hunter2" not in caplog.text and "\nERROR forged" not in caplog.text


def test_a_lifespan_outlasts_the_death_of_the_engine(cluster, name, caplog):
    with hf.Client() as own:

        @served(echo(name), client=own)
        def _():
            os.kill(own._child.connection().pid, signal.SIGKILL)
            eventually(lambda: "starts again" in caplog.text)
            assert echo(name).start("hi").result(PATIENCE) == "hi"


@pytest.mark.parametrize("limits", [hf.Limits(runs=0), hf.Limits(deadline=0), hf.Limits(per_context={"customer": "2"})])
def test_wrong_limits_are_refused_at_the_start(client, name, limits):
    with pytest.raises(hf.Invalid):
        served(echo(name, limits=limits))(pytest.fail)
    with pytest.raises(hf.Invalid):
        client.start(name, limits=limits)


def test_runs_at_once_are_limited_in_all_and_for_each_customer(client, name):
    inside, may_end = [], threading.Event()

    def work():
        inside.append(hf.call().context["customer"])
        may_end.wait(PATIENCE)

    flow = hf.Workflow(lambda run: run.step(work), name=name, limits=hf.Limits(runs=2, per_context={"customer": 1}))

    @served(flow)
    def _():
        # These requests have no limits, so those of the worker count.
        ids = [client.start(name, context={"customer": who}) for who in ("ann", "ann", "ann", "bob", "cem")]
        eventually(lambda: sum(client.info(id).status == "waiting" for id in ids) + len(inside) == 5)
        assert len(inside) == len(set(inside)) == 2
        request = threading.Thread(target=lambda: flow.run(id=name, context={"customer": "dee"}))
        request.start()
        eventually(lambda: (info := client.info(name)) and info.status == "waiting")
        may_end.set()
        request.join()
        assert {client.wait(id, timeout=PATIENCE).status for id in [*ids, name]} == {"completed"}


def test_callers_that_have_gone_keep_no_slot_and_those_that_wait_share_a_worker(client, name):
    @hf.workflow(name=name, limits=hf.Limits(runs=1))
    async def flow(run, stays: bool):
        if stays:
            await asyncio.Event().wait()

    async def request(number, status):
        id = f"{name}-{number}"
        task = asyncio.create_task(flow.run_async(True, id=id, limits=hf.Limits(deadline=3600)))
        await asyncio.to_thread(eventually, lambda: (info := client.info(id)) and info.status == status)
        return task

    def callback_workers():
        return set(store("SMEMBERS", "rq:workers:agents.callbacks"))

    async def main():
        before = callback_workers()
        tasks = [await request(number, "waiting" if number else "running") for number in range(5)]
        new = await asyncio.to_thread(eventually, lambda: callback_workers() - before)
        assert len(new) == 1
        for task in reversed(tasks):
            task.cancel()
            await asyncio.wait([task])
        await flow.run_async(False, id=name)

    asyncio.run(main())
    assert times(client, name, "waiting") == []


def test_a_caller_that_has_died_keeps_no_slot(launch, client, name):
    launch(sys.executable, "server.py", name, "machine").wait(PATIENCE)
    assert store("SMEMBERS", f"rq:hf:slots:{name}") == [name]
    assert echo(name, limits=hf.Limits(runs=1, deadline=60)).run("hi") == "hi"


def test_a_deadline_ends_the_wait_for_a_thread(client, name):
    flow = hf.Workflow(lambda run: run.ask("may I"), name=name)
    with pytest.raises(hf.RunWaiting):
        flow.run(id=name, thread=name, limits=hf.Limits(deadline=3600))
    with pytest.raises(hf.RunFailed, match="its deadline has passed"):
        flow.run(thread=name, on_busy="queue", limits=hf.Limits(deadline=0.1))
    client.cancel(name)
    assert client.wait(name, timeout=PATIENCE).status == "cancelled"
    assert store("KEYS", f"rq:job:run-{name}-*") == []


def test_a_rate_and_a_delay_hold_runs_back_without_a_worker(client, name):
    flow = echo(name, limits=hf.Limits(rate=hf.Rate(2, per=3600)))

    @served(flow)
    def _():
        never, soon = flow.start(delay=3600), flow.start("soon", delay=0.3)
        assert (soon.result(PATIENCE), flow.run("now")) == ("soon", "now")
        for handle, reason in ((never, "its start at"), (flow.start(), "2 runs may begin")):
            eventually(lambda: handle.status() == "waiting")  # noqa: B023
            assert reason in client.journal(handle)[-1]["data"]["for"]
            assert times(client, handle, "begun") == []
            handle.cancel()
            assert handle.wait(PATIENCE).status == "cancelled"
        client.reopen(never)
        assert eventually(lambda: (status := never.status()) not in ("queued", "running") and status) == "waiting"
        never.cancel()


def test_a_deadline_ends_a_run_that_waits_for_a_person(client, name):
    flow = hf.Workflow(lambda run: run.ask("may I"), name=name, limits=hf.Limits(deadline=1))

    @served(flow)
    def _():
        handle = flow.start()
        assert eventually(lambda: handle.info().reason) == "cancelled: its deadline has passed"
        assert client.questions(handle) == []


# Only real time ends the deadline of a run that is being executed, and the step must have begun by then.
@pytest.mark.alone
def test_a_deadline_lets_a_step_finish_and_undoes_it(client, name):
    effects = []

    def book():
        eventually(lambda: times(client, name, "cancelled"))
        effects.append("booked")

    def code(run):
        run.step(book, undo=lambda: effects.append("released"))
        run.step(effects.append, "mailed")

    client.info(name)
    with pytest.raises(hf.RunFailed, match="its deadline has passed"):
        hf.run_sync(name, code, id=name, limits=hf.Limits(deadline=3))
    assert effects == ["booked", "released"]


def test_a_trace_continues_from_the_start_into_a_step(client, name):
    from opentelemetry import trace

    def current():
        return trace.get_current_span().get_span_context().trace_id

    flow = hf.Workflow(lambda run: run.step(current, effect="pure"), name=name)
    caller = trace.NonRecordingSpan(trace.SpanContext(4711, 7, False, trace.TraceFlags(1)))

    @served(flow)
    def _():
        with trace.use_span(caller):
            traced = flow.start()
        assert traced.result(PATIENCE) == 4711
        assert flow.start().result(PATIENCE) != 4711


def test_a_caller_hears_of_a_question_that_a_worker_has_asked_between_its_looks(client, name):
    @hf.workflow(name=name)
    def order(run):
        run.receive("paid")
        run.ask("ship")

    with hf.Client() as caller, ThreadPoolExecutor() as pool:
        calling = pool.submit(order.run, id=name, client=caller)
        eventually(lambda: store("PUBSUB", "NUMSUB", f"rq:hf:watch:{name}")[1])
        child = caller._child.connection().pid
        os.kill(child, signal.SIGSTOP)
        try:
            with worker(order):
                client.send(name, "paid")
                eventually(lambda: client.questions(name))
        finally:
            os.kill(child, signal.SIGCONT)
        assert isinstance(calling.exception(PATIENCE), hf.RunWaiting)
