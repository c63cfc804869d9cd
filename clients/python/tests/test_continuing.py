"""A workflow continues as a new run."""

import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from support import PATIENCE, eventually, execute, holdfast, store, until_waiting, worker

import holdfast_agents as hf


def collector(name):
    """Each of its runs takes one event."""

    async def code(run, seen: list[int], ids: list[str]):
        if (number := await run.receive("next")) is None:
            return [seen, [*ids, run.id], run.thread, run.context]
        return run.continue_as_new([*seen, number], ids=[*ids, run.id])

    return hf.Workflow(code, name=name)


def until_continued(handle):
    eventually(lambda: (info := handle.info()).id != handle and info.status == "waiting")


def test_a_new_run_gets_the_events_the_thread_and_the_options(client, name):
    workflow = collector(name)
    options = {"thread": name, "context": {"user": "ann"}, "secrets": {"pin": "12345678"}, "labels": {"test": name}}
    handle = workflow.start([], [], id=name, **options)
    behind = workflow.start([], [], thread=name, on_busy="queue")
    for number in (1, 2):
        handle.send("next", number, key=str(number))
    handle.send("other")
    with worker(workflow):
        eventually(lambda: len(client.runs(labels={"test": name})) == 3)
        assert behind.status() == "pending"
        sent = [handle.send("next", number, key=str(number)) for number in (1, 3, 3)]
        eventually(lambda: len(client.runs(labels={"test": name})) == 4)
        assert [*sent, handle.send("next", 3, key="3")] == [False, True, False, False]
        holdfast("agent", "send", name, "next")
        seen, ids, thread, context = handle.result(PATIENCE)
        until_waiting(behind)
    assert (seen, len(set(ids)), thread) == ([1, 2, 3], 4, name)
    assert context == {"user": "ann", "pin": "{context.pin}"}
    first = client.info(name)
    assert (first.status, first.successor, first.unused) == ("completed", ids[1], [])
    assert (handle.info().id, handle.info().unused) == (ids[-1], ['the event "other"'])
    assert workflow.start([], [], id=name, **options).info().id == ids[-1]


def test_no_event_is_lost_or_doubled_across_kills(launch, client, effects, name):
    workers = [launch(sys.executable, "account.py", name, each) for each in "abc"]
    handle = client.start(name, {"total": 0, "span": 2})

    def send(amounts):
        for amount in amounts:
            assert [handle.send("deposit", amount, key=str(amount)) for _ in range(2)] == [True, False]

    with ThreadPoolExecutor() as pool:
        senders = [pool.submit(send, range(first, 60, 2)) for first in (0, 1)]
        for number, victim in enumerate(workers[:2]):
            eventually(lambda: len(effects.lines("booked")) > 10 + 20 * number)  # noqa: B023
            victim.kill()
        for sender in senders:
            sender.result()
    handle.send("deposit", None)
    assert handle.result(PATIENCE) == sum(range(60))
    # An idempotent step is repeated after a kill, with the same key.
    booked = [line.split()[1:] for line in dict.fromkeys(effects.lines("booked"))]
    assert len({key for _, key in booked}) == 60
    for first in (0, 1):
        assert [int(amount) for amount, _ in booked if int(amount) % 2 == first] == list(range(first, 60, 2))


@pytest.mark.parametrize("late", ["event", "cancellation"])
def test_what_arrives_just_before_the_end_is_not_left_behind(client, name, late):
    def code(run):
        if run.input:
            return run.receive("late", timeout=0)
        # This is no step, so the worker does not know of it when it ends the run.
        holdfast("agent", *(("send", name, "late", "7") if late == "event" else ("cancel", name)))
        return run.continue_as_new("second")

    if late == "event":
        assert execute(name, code) == 7
    else:
        with pytest.raises(hf.RunFailed, match="cancelled"):
            execute(name, code)
        assert client.info(name).successor is None


def test_the_first_id_cancels_and_resumes_the_newest_run_and_is_kept_as_long(client, name):
    def lifetimes():
        return {store("TTL", f"rq:hf:{kind}:{name}") > 0 for kind in ("run", "journal")}

    with worker(workflow := collector(name)):
        (handle := workflow.start([], [], id=name)).send("next", 1)
        until_continued(handle)
        assert lifetimes() == {False}
        with pytest.raises(hf.WrongState, match="continued as"):
            client.delete(name)
        assert handle.cancel() and handle.wait(PATIENCE).status == "cancelled"
        assert lifetimes() == {True}
        holdfast("agent", "resume", "--detach", name)
        assert lifetimes() == {False}
        handle.send("next", None)
        assert handle.result(PATIENCE)[0] == [1]


@pytest.mark.parametrize("ending", ["result", "cancellation"])
def test_a_parent_follows_a_child_that_continues(client, name, ending):
    child = collector(f"{name}-child")

    async def code(run):
        return (await run.child(child, [], []))[0]

    with worker(child, parent := hf.Workflow(code, name=name)):
        until_waiting(handle := parent.start())
        first = child.handle(f"{handle}:1:0")
        first.send("next", 1)
        until_continued(first)
        if ending == "result":
            first.send("next", None)
            assert handle.result(PATIENCE) == [1]
        else:
            handle.cancel()
            assert first.wait(PATIENCE).status == "cancelled"


def test_a_parent_learns_that_the_earlier_runs_of_a_failed_child_have_acted(client, name):
    def pay(run, has_paid: bool):
        if has_paid:
            raise hf.Refused("no receipt")
        run.step(abs, 1)
        run.continue_as_new(True)

    with pytest.raises(hf.StepFailed, match="no receipt") as failure:
        execute(name, lambda run: hf.Workflow(pay, name=f"{name}-child").run(False))
    assert failure.value.may_have_taken_effect


def test_a_child_that_continues_writes_under_the_claim_of_its_step(client, name):
    def take(run, is_second: bool):
        if not is_second:
            run.continue_as_new(True)
        return run.step(abs, -4, writes=name)

    with worker(child := hf.Workflow(take, name=f"{name}-child")):
        assert execute(name, lambda run: run.child(child, False, writes=name)) == 4


def test_a_caller_executes_the_new_runs_and_a_question_stops_it(client, name):
    @hf.workflow(name=name)
    def count(run, number: int = 0) -> int:
        if number == 2:
            run.ask("go on")
        if number == 3:
            return number
        try:
            run.continue_as_new(number + 1)
        except Exception:
            return -1

    with pytest.raises(hf.RunWaiting):
        count.run(id=name)
    client.approve(*client.questions(name))
    assert count.run(id=name) == 3


def test_a_late_event_of_a_thread_starts_a_run_with_the_first_arguments(client, name):
    async def code(run, state: str):
        number = await run.receive("next")
        if state == "first" and number == 1:
            run.continue_as_new("later")
        if number == 2:
            await run.step(lambda: workflow.send("next", 3, thread=name, args=["first"]), name="send")
        results.append((state, number))

    results, workflow = [], hf.Workflow(code, name=name)
    for number in (1, 2):
        workflow.send("next", number, thread=name, args=["first"])
    with worker(workflow):
        eventually(lambda: len(results) == 2)
    assert results == [("later", 2), ("first", 3)]


def test_a_write_rests_on_the_read_of_an_earlier_run(client, name):
    def code(run):
        if run.input is None:
            run.step(lambda: 5, name="look", effect="pure", reads=name)
            hf.run_sync(name, lambda other: other.step(lambda: 4, name="take", writes=name), id=f"{name}-other")
            run.continue_as_new(5)
        with pytest.raises(hf.Conflict):
            run.step(lambda: 4, name="take", writes=name)
        return "refused"

    assert execute(name, code) == "refused"


@pytest.mark.skipif(sys.version_info < (3, 11), reason="needs asyncio.TaskGroup")
def test_a_branch_can_continue_and_the_others_leave_their_events(client, name):
    async def code(run):
        if run.input:
            await client.aio.send(name, "other", 8)
            return await run.receive("other")

        async def branch():
            await run.step(abs, 1)
            run.continue_as_new(True)

        async with asyncio.TaskGroup() as group:
            group.create_task(run.receive("other"))
            group.create_task(branch())
        return "the first run has gone on"

    assert execute(name, code) == 8


def test_mistakes_are_named(client, name):
    with pytest.raises(hf.StepFailed, match="inside the step"):
        execute(name, lambda run: run.step(lambda: run.continue_as_new(), effect="pure", attempts=1))
    with pytest.raises(hf.Invalid, match="checkpoints"):
        hf.run_sync(name, lambda run: run.continue_as_new(), checkpoints=True)
    with pytest.raises(TypeError, match="too many"):
        hf.Workflow(lambda run: run.continue_as_new(1), name=name).run()
