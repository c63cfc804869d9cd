"""Each step ends by itself, and every execution sees the same order."""

import asyncio
import contextlib
import gc
import sys
import threading

import pytest
from support import eventually

import holdfast_agents as hf
from holdfast_agents._execution.turns import Turns

HOUR = 3600


def replayed(client, name, body, **options):
    """Runs `body`, makes the run wait, and continues it. Returns what `body` returned in each execution."""
    seen = []

    async def code(run):
        seen.append(await body(run))
        await run.ask("go on")

    workflow = hf.Workflow(code, name=name, **options)
    with pytest.raises(hf.RunWaiting) as waiting:
        workflow.run(id=name)
    assert [question.tool for question in waiting.value.questions] == ["go on"]
    client.approve(waiting.value.questions[0])
    workflow.run(id=name)
    return seen


async def for_ever():
    await asyncio.Event().wait()


async def echo(value):
    return value


def test_results_come_again_in_the_order_of_their_ends(client, name):
    turns = {}

    async def in_turn(number):
        await turns.setdefault(number, asyncio.Event()).wait()
        return number

    async def body(run):
        turns.setdefault(5, asyncio.Event()).set()
        order = []
        for next_one in asyncio.as_completed([run.step(in_turn, number) for number in range(6)]):
            order.append(await next_one)
            turns.setdefault(order[-1] - 1, asyncio.Event()).set()
        return order

    assert replayed(client, name, body) == [[5, 4, 3, 2, 1, 0]] * 2


def test_a_race_has_one_winner_and_does_not_wait_for_the_others(client, name):
    async def body(run):
        rivals = [run.sleep(HOUR), run.ask("never"), *(run.step(echo, number, effect="pure") for number in range(4))]
        tasks = [asyncio.ensure_future(rival) for rival in rivals]
        done, pending = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in pending:
            task.cancel()
        return [task.result() for task in done]

    first, again = replayed(client, name, body)
    assert first == again and len(first) == 1


def test_a_timeout_fires_again_without_the_step(client, name):
    async def body(run):
        with contextlib.suppress(asyncio.TimeoutError):
            return await asyncio.wait_for(run.step(for_ever, effect="pure"), 0.05)
        slow = asyncio.ensure_future(run.step(for_ever, effect="pure"))
        done, _ = await asyncio.wait([slow], timeout=0.05)
        slow.cancel()
        return len(done), await asyncio.wait_for(run.step(echo, 1), HOUR)

    assert replayed(client, name, body) == [(0, 1)] * 2
    assert len([entry for entry in client.watch(name) if entry["kind"] == "marked"]) == 2


def test_a_time_limit_outlasts_the_execution_that_has_set_it(client, name):
    executions = []

    @hf.workflow(name=name)
    async def patient(run):
        executions.append(1)
        try:
            return bool(await asyncio.wait_for(run.ask("pay"), 2.5))
        except asyncio.TimeoutError:
            return "late"

    async def serve():
        stop = asyncio.Event()
        worker = asyncio.ensure_future(hf.serve_async(patient, stop=stop))
        patient.start(id=name)
        await asyncio.to_thread(eventually, lambda: client.info(name).status == "completed")
        stop.set()
        await worker

    asyncio.run(serve())
    assert client.info(name).result == "late" and client.questions(name) == []
    assert len(executions) <= 2


def test_a_branch_goes_on_while_another_waits_for_a_person(client, name):
    reminders = []

    @hf.workflow(name=name)
    async def expense(run):
        async def remind():
            for number in range(3):
                await run.sleep(0.01)
                await run.step(lambda number: reminders.append(number), number)

        answer, _ = await asyncio.gather(run.ask("pay"), remind())
        return bool(answer)

    with pytest.raises(hf.RunWaiting) as waiting:
        expense.run(id=name)
    assert reminders == [0, 1, 2]
    client.approve(waiting.value.questions[0])
    assert expense.run(id=name) is True and reminders == [0, 1, 2]


def test_a_cancelled_step_with_an_effect_ends_and_is_undone(client, name):
    effects, begun = [], threading.Event()

    def book():
        begun.set()
        next(entry for entry in client.watch(name) if entry["kind"] == "withdrawn")
        effects.append("booked")

    @hf.workflow(name=name)
    async def trip(run):
        booking = asyncio.ensure_future(run.step(book, undo=lambda: effects.append("released")))
        await run.step(begun.wait, effect="pure")
        await asyncio.wait_for(booking, 0.01)

    with pytest.raises(asyncio.TimeoutError):
        trip.run(id=name)
    assert effects == ["booked", "released"]


def test_steps_that_have_not_begun_are_dropped_when_the_code_ends(client, name):
    begun = []

    async def work(number):
        begun.append(number)

    @hf.workflow(name=name, width=1)
    async def first(run):
        tasks = [asyncio.ensure_future(run.step(work, number)) for number in range(200)]
        await tasks[0]

    first.run(id=name)
    assert begun == list(range(len(begun))) and len(begun) < 200


@pytest.mark.skipif(sys.version_info < (3, 11), reason="TaskGroup")
def test_resuming_repeats_the_failure_that_ended_a_task_group_and_no_earlier_one(client, name):
    calls = []

    async def refuse(what):
        calls.append(what)
        if calls.count(what) == 1:
            raise hf.Refused(what)

    @hf.workflow(name=name)
    async def group(run):
        async def branch():
            with contextlib.suppress(hf.StepFailed):
                await run.step(refuse, "handled")
            await run.step(refuse, "fatal")

        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(run.ask("beside"))
            tasks.create_task(branch())

    with pytest.raises(Exception, match="TaskGroup"):
        group.run(id=name)
    with pytest.raises(hf.RunWaiting) as waiting:
        group.run(id=name, reopen=True)
    client.approve(waiting.value.questions[0])
    group.run(id=name)
    assert calls == ["handled", "fatal", "fatal"]


def test_a_write_does_not_rest_on_a_later_read_of_another_branch(client, name):
    balance = {"cents": 0}
    look = hf.Step(lambda: balance["cents"]).options(name="look", effect="pure", reads=name)

    def store(cents):
        balance["cents"] = cents

    @hf.workflow(name=f"{name}-other")
    def other(run):
        run.step(store, 50, writes=name)

    @hf.workflow(name=name)
    async def add(run):
        async def look_later():
            await run.ask("look again")
            await run.perform(look)

        later = asyncio.ensure_future(look_later())
        cents = await run.perform(look)
        await asyncio.gather(run.step(store, cents + 30, writes=name, approve=True), later)

    for tool in ("look again", "store"):
        with pytest.raises(hf.RunWaiting) as waiting:
            add.run(id=name)
        if tool == "look again":
            other.run()
        client.approve(next(question for question in waiting.value.questions if question.tool == tool))
    with pytest.raises(hf.Conflict):
        add.run(id=name)
    assert balance["cents"] == 50


def test_the_width_is_an_option(client, name):
    begun = []

    async def together(number):
        begun.append(number)
        while len(begun) < 30:
            await asyncio.sleep(0.001)

    async def body(run):
        return len(await run.all(*(hf.Step(together, number) for number in range(30))))

    assert replayed(client, name, body, width=30) == [30, 30]


def test_short_sleeps_do_not_replay_the_code(client, name):
    async def body(run):
        for number in range(30):
            await run.step(echo, number, effect="pure")
            await run.sleep(0.002)

    assert len(replayed(client, name, body)) == 2


def test_an_exception_during_the_replay_undoes_nothing_and_a_patch_spares_old_runs(client, name):
    effects = []

    def release(added):
        async def order(run):
            await run.step(echo, "charged", undo=lambda _: effects.append("refunded"))
            await added(run)
            await run.ask("ship")

        return hf.Workflow(order, name=name)

    async def bug(run):
        raise KeyError("coupon")

    async def check(run):
        if run.patched("check"):
            await run.step(lambda: effects.append(f"checked {run.id}"))

    old, new = f"{name}-old", f"{name}-new"
    for id, added in ((old, echo), (new, check)):
        with pytest.raises(hf.RunWaiting) as waiting:
            release(added).run(id=id)
        client.approve(waiting.value.questions[0])
    with pytest.raises(KeyError):
        release(bug).run(id=old)
    assert client.info(old).changed and "nothing was undone" in client.info(old).reason
    for id in (old, new):
        release(check).run(id=id, reopen=True)
    assert effects == [f"checked {new}"]


def test_a_keyed_step_is_made_although_one_of_its_callers_is_cancelled(client, name):
    async def body(run):
        step = hf.Step(echo, "paid").options(key="pay", approve=True)
        first, second = asyncio.ensure_future(run.perform(step)), asyncio.ensure_future(run.perform(step))
        await run.step(echo, "asked")
        first.cancel()
        return await second

    workflow = hf.Workflow(body, name=name)
    with pytest.raises(hf.RunWaiting) as waiting:
        workflow.run(id=name)
    client.approve(waiting.value.questions[0])
    assert workflow.run(id=name) == "paid"


def test_resuming_keeps_a_failure_that_blocking_code_has_handled(client, name):
    calls = []

    def refuse(what):
        calls.append(what)
        if calls.count(what) == 1:
            raise hf.Refused(what)

    @hf.workflow(name=name)
    async def pay(run):
        await run.step(echo, 1)
        with contextlib.suppress(hf.StepFailed):
            run.sync.step(refuse, "card")
        await run.step(refuse, "invoice")

    with pytest.raises(hf.StepFailed):
        pay.run(id=name)
    pay.run(id=name, reopen=True)
    assert calls == ["card", "invoice", "invoice"]


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_an_interrupt_in_a_step_that_the_code_has_left_behind_reaches_the_caller(client, name, is_cancelled):
    class Interrupt(BaseException):
        pass

    begun = threading.Event()

    def book():
        begun.set()
        next(entry for entry in client.watch(name) if entry["kind"] == "withdrawn")
        raise Interrupt

    @hf.workflow(name=name)
    async def trip(run):
        booking = asyncio.ensure_future(run.step(book))
        booking.add_done_callback(lambda task: task.cancelled() or task.exception())
        await run.step(begun.wait, effect="pure")
        if is_cancelled:
            booking.cancel()

    with pytest.raises(Interrupt):
        trip.run(id=name)


def test_a_finalizer_may_start_a_task_at_any_moment(client, name):
    closing = []

    class Connection:
        """Closes itself as the HTTP clients of model providers do. Each collection finds one of them."""

        is_replaced = True

        def __init__(self):
            self.circle = self

        def __del__(self):
            with contextlib.suppress(RuntimeError):  # The collector has run on a thread without a loop.
                closing.append(asyncio.get_running_loop().create_task(echo(None)))
            if self.is_replaced:
                Connection()

    async def code(run):
        thresholds = gc.get_threshold()
        # A collection during its construction would move it to a generation that is never collected.
        gc.collect()
        Connection()
        gc.set_threshold(1, 10**9, 10**9)
        try:
            tasks = [asyncio.create_task(echo(number)) for number in range(20)]
        finally:
            gc.set_threshold(*thresholds)
            Connection.is_replaced = False
        await asyncio.gather(*closing)
        return await asyncio.gather(*tasks)

    assert asyncio.run(hf.run_async(name, code)) == list(range(20)) and closing


def test_code_comes_to_rest_if_its_loop_gets_work_during_a_garbage_collection():
    """A finalizer can add such work, and so can any thread to which Python switches in a finalizer."""

    async def main():
        turns, thresholds, kept = Turns(None, 1, None), gc.get_threshold(), []
        turns.loop = asyncio.get_running_loop()

        def add_work(phase, _):
            if phase == "stop" and len(kept) < 1000:
                turns.loop.call_soon_threadsafe(int)
                kept.extend([set(), set()])  # So the very next allocation starts a collection.

        # Python reuses short tuples, and starts no collection for them.
        for _ in range(40):
            turns.loop.call_soon(int)
        gc.callbacks.append(add_work)
        gc.set_threshold(1, 10**9, 10**9)
        try:
            gc.collect(0)
            await turns.rest()
        finally:
            gc.set_threshold(*thresholds)
            gc.callbacks.remove(add_work)
        assert kept and turns.is_at_rest

    asyncio.run(main())


@pytest.mark.parametrize("has_error", [False, True])
def test_the_log_gets_errors_of_unawaited_tasks_but_no_suspensions(client, name, caplog, has_error):
    async def code(run):
        async def fail():
            raise KeyError(name)

        async def ask(number):
            await run.ask(f"question {number}")

        if has_error:
            await asyncio.wait([asyncio.create_task(fail())])
        for answer in asyncio.as_completed(map(ask, range(3))):
            await answer

    with pytest.raises(hf.RunWaiting):
        asyncio.run(hf.run_async(name, code, id=name))
    gc.collect()
    logged = [record.exc_info[1] for record in caplog.records if "never retrieved" in record.message]
    assert [type(error) for error in logged if name in str(error)] == [KeyError] * has_error
