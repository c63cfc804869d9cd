"""Runs the usual kinds of workflow beside a library that patches threads or the event loop: NEIGHBOUR ORDER."""

import sys

neighbour, order = sys.argv[1:]
if neighbour == "gevent":
    from gevent import monkey

    monkey.patch_all()

import asyncio  # noqa: E402
import json  # noqa: E402
import threading  # noqa: E402
import uuid  # noqa: E402
from concurrent.futures import ThreadPoolExecutor  # noqa: E402

import holdfast_agents as hf  # noqa: E402

calls = []
meeting = threading.Barrier(4)


def install():
    if neighbour == "sentry":
        import sentry_sdk

        class Nowhere(sentry_sdk.transport.Transport):
            def capture_envelope(self, envelope):
                pass

        sentry_sdk.init(dsn="http://key@127.0.0.1/1", transport=Nowhere, auto_enabling_integrations=False)
    elif neighbour == "opentelemetry":
        from opentelemetry import trace
        from opentelemetry.instrumentation.asyncio import AsyncioInstrumentor
        from opentelemetry.instrumentation.threading import ThreadingInstrumentor
        from opentelemetry.sdk.trace import TracerProvider

        trace.set_tracer_provider(TracerProvider())
        AsyncioInstrumentor().instrument()
        ThreadingInstrumentor().instrument()
    elif neighbour == "uvloop":
        import uvloop

        asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())


@hf.tool(effect="idempotent")
def note(what):
    calls.append(what)
    return what


@hf.tool(approve=True)
def refund():
    calls.append("refund")


def threads(run):
    done = []
    bare = [threading.Thread(target=lambda what=what: done.append(run.step(note, what))) for what in "ab"]
    for thread in bare:
        thread.start()
    for thread in bare:
        thread.join()
    with ThreadPoolExecutor() as pool:
        done += pool.map(note, "cd")
    refund()
    return sorted(done)


def skipping_an_approval(run):
    def call():
        try:
            refund()
        except hf.Invalid:
            calls.append("refused")

    (thread := threading.Thread(target=call)).start()
    thread.join()


async def tasks(run):
    if neighbour == "sentry":
        from sentry_sdk.integrations.asyncio import patch_asyncio

        patch_asyncio()
    done = await asyncio.gather(run.step(note, "e"), asyncio.to_thread(note, "f"))
    try:
        await asyncio.wait_for(run.receive("never"), 0.05)
    except TimeoutError:
        done.append("late")
    refund()
    return done


async def cleaning_up(run):
    try:
        await run.client.aio.cancel(run.id)
        await run.receive("never")
    finally:
        await asyncio.gather(run.step(note, "cleaned"))


def meet(what):
    """Returns when two runs are both in the middle of their steps."""
    meeting.wait(60)
    return what


async def echo(what):
    return what


@hf.workflow(name=f"blocking-{uuid.uuid4().hex}")
def blocking(run):
    return [*run.all(hf.Step(meet, 1), hf.Step(meet, 2)), run.step(echo, 3)]


@hf.workflow(name=f"awaiting-{uuid.uuid4().hex}")
async def awaiting(run):
    return await run.all(hf.Step(meet, 1), hf.Step(meet, 2), hf.Step(echo, 3))


async def on_a_worker():
    async with hf.serving(blocking, awaiting):
        handles = [await workflow.start_async() for workflow in (blocking, awaiting)]
        return [await handle.result(60) for handle in handles]


def side_by_side():
    with ThreadPoolExecutor(2) as requests:
        results = list(requests.map(hf.Workflow.run, [blocking, blocking, awaiting, awaiting]))
    return results + asyncio.run(on_a_worker())


def outcome(code):
    workflow, id = hf.Workflow(code, name=code.__name__), uuid.uuid4().hex
    while True:
        try:
            return workflow.run(id=id)
        except hf.RunWaiting as waiting:
            hf.default_client().approve(waiting.questions[0])
        except hf.RunFailed as failure:
            return failure.status


if order == "after":
    hf.run_sync("first", lambda run: None)
install()
outcomes = [outcome(code) for code in (threads, skipping_an_approval, tasks, cleaning_up)]
print(json.dumps([outcomes, sorted(calls), side_by_side()]))
