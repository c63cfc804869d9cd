"""A cancelled run stops what is pure, ends what has an effect, and cleans up once."""

import asyncio
import threading

import pytest
from support import PATIENCE, eventually, execute, until_asked, worker

import holdfast_agents as hf
from holdfast_agents._bridge.connection import Request


def cancelled(name, code):
    """Execute the code of a run that is cancelled, or cancels itself."""
    with pytest.raises(hf.RunFailed, match="cancelled"):
        execute(name, code)
    return hf.default_client().info(name)


def cancel():
    hf.default_client().cancel(hf.call().run)


def test_a_pure_step_is_dropped_and_an_effect_can_see_the_cancellation(client, name, effects):
    async def think():
        try:
            await asyncio.to_thread(cancel)
            await asyncio.Event().wait()
        finally:
            effects.add("dropped")

    def export():
        eventually(lambda: hf.call().is_cancelled)
        return "stopped early"

    async def code(run):
        await asyncio.gather(run.step(think, effect="pure"), run.step(export))

    cancelled(name, code)
    assert effects.lines() == ["dropped"] and "stopped early" in str(client.journal(name))


@pytest.mark.parametrize("is_async", [False, True])
def test_steps_in_finally_run_once_after_a_cancellation_and_not_before_a_wait(client, name, effects, is_async):
    def blocking(run):
        run.step(effects.add, "rent", undo=lambda line: effects.add("undo"))
        try:
            run.ask("use")
        finally:
            effects.add(f"got {run.step(lambda: effects.add('stop') or 7)}")
            hf.tool(effects.add)("give back")

    async def code(run):
        await run.step(effects.add, "rent", undo=lambda line: effects.add("undo"))
        try:
            await run.ask("use")
        finally:
            effects.add(f"got {await run.step(lambda: effects.add('stop') or 7)}")
            hf.tool(effects.add)("give back")

    until_asked(name, code if is_async else blocking)
    assert effects.lines() == ["rent"] and client.cancel(name)
    cancelled(name, code if is_async else blocking)
    assert effects.lines() == ["rent", "stop", "got 7", "give back", "undo"]
    with pytest.raises(hf.WrongState, match="cleaned up"):
        client.reopen(name)


def test_a_cancellation_at_the_end_of_the_try_block_skips_nothing_of_finally(client, name, effects):
    def code(run):
        try:
            run.step(cancel)
        finally:
            run.step(effects.add, "give back")
        run.step(effects.add, "go on")

    cancelled(name, code)
    assert effects.lines() == ["give back"]


def test_code_that_swallows_a_cancellation_gets_no_further_step(client, name, effects):
    def code(run):
        run.step(cancel)
        for line in ("one", "two"):
            try:
                run.step(effects.add, line)
            except hf.Suspended:
                effects.add(f"refused {line}")

    cancelled(name, code)
    assert effects.lines() == ["refused one", "refused two"]


def test_a_wait_in_finally_is_listed_as_left_out(client, name):
    def code(run):
        try:
            run.step(cancel)
            run.sleep(3600)
        finally:
            run.child("notify", "ann")

    assert cancelled(name, code).unused == ["the step notify, which would have waited after the cancellation"]


def test_each_branch_cleans_up(client, name, effects):
    async def branch(run, machine):
        try:
            await run.receive("never")
        finally:
            await run.step(effects.add, f"{machine} stop")
            await run.step(effects.add, f"{machine} free")

    async def code(run):
        await asyncio.gather(branch(run, "a"), branch(run, "b"), run.step(cancel))

    cancelled(name, code)
    assert sorted(effects.lines()) == ["a free", "a stop", "b free", "b stop"]


def test_a_cleanup_that_was_cut_off_is_not_repeated_without_a_person(client, name, effects):
    def give_back():
        if effects.first_time("give back"):
            raise KeyboardInterrupt

    def code(run):
        try:
            run.step(cancel)
            run.sleep(3600)
        finally:
            run.step(effects.add, "stop")
            run.step(give_back)
            run.step(effects.add, "report")

    with pytest.raises(KeyboardInterrupt):
        execute(name, code)
    client.settle(until_asked(name, code), None)
    cancelled(name, code)
    assert effects.lines() == ["stop", "give back", "report"]


def test_a_cancelled_run_goes_to_its_code_or_says_that_it_had_none(client, name, effects):
    def code(run):
        try:
            run.ask("use")
        finally:
            run.step(effects.add, run.id)

    own, other = hf.Workflow(code, name=name), hf.Workflow(lambda run: None, name=f"{name}-other")
    until_asked(name, code)
    with worker(other):
        client.cancel(name)
        assert "no worker had" in eventually(lambda: client.info(name).unused)[0]
        with worker(own):
            runs = [own.start() for _ in range(6)]
            for run in runs:
                assert run.wait(PATIENCE).questions and run.cancel()
            eventually(lambda: all(run.status() == "cancelled" for run in runs))
    assert sorted(effects.lines()) == sorted(runs)


def test_a_wait_does_not_time_out_while_its_event_is_in_the_store(client, name, caplog):
    def code(run):
        run.step(client.send, run.id, "item", "lamp", effect="pure")
        item = run.receive("item", timeout=0)
        run.step(client.send, run.id, "item", "late")
        return item

    assert execute(name, code) == "lamp"
    assert client.info(name).unused == ['the event "item"'] and "has not used" in caplog.text


def test_one_run_for_each_user_ends_when_it_is_idle_and_loses_no_event(client, name, effects):
    idle, gate = threading.Event(), threading.Event()

    @hf.workflow(name=name)
    def basket(run, user: str) -> None:
        try:
            while True:
                run.step(effects.add, f"{user} {run.receive('item', timeout=0.2)}")
        except hf.ReceiveTimeout:
            run.step(lambda: (idle.set(), gate.wait(PATIENCE)))

    def send(item):
        return basket.send("item", item, thread=name, args=["ann"])

    first = send("lamp")
    with worker(basket):
        assert idle.wait(PATIENCE) and send("desk") == send("chair") == first
        gate.set()
        eventually(lambda: len(effects.lines()) == 3)
        assert first.wait(PATIENCE).unused == []
    assert effects.lines() == ["ann lamp", "ann desk", "ann chair"]


def test_a_backlog_obeys_the_limit_of_the_deployed_code(client, name, effects, monkeypatch):
    gate, stop = threading.Event(), Request.stop

    def work():
        effects.add(1)
        gate.wait(PATIENCE)
        effects.add(-1)

    def declared(most):
        return hf.Workflow(lambda run: run.step(work), name=name, limits=hf.Limits(runs=most))

    runs = [declared(3).start() for _ in range(9)]
    with worker(declared(3)):
        eventually(lambda: [run.status() for run in runs].count("waiting") == 6 and len(effects.lines()) == 3)
        # The steps end when the worker has been told to stop, so that it takes no new run.
        monkeypatch.setattr(Request, "stop", lambda request: (stop(request), gate.set()))
    before = len(effects.lines())
    with worker(hf.Workflow(lambda run: run.step(work), name=name, limits=hf.Limits(runs=1))):
        eventually(lambda: all(run.status() == "completed" for run in runs))
    assert effects.lines()[before:] == ["1", "-1"] * (9 - before // 2)


def test_cancelled_runs_leave_the_line_of_a_rate(client, name):
    mail = hf.Workflow(lambda run: None, name=name, limits=hf.Limits(rate=hf.Rate(1, per=3)))
    mistakes = [mail.start() for _ in range(60)]
    with worker(mail):
        eventually(lambda: all(run.status() in ("waiting", "completed") for run in mistakes), pause=0.1)
        wanted = mail.start()
        eventually(lambda: wanted.status() == "waiting")
        for run in mistakes:
            run.cancel()
        # Their turns would last longer than the test waits.
        assert wanted.wait(PATIENCE).status == "completed"


def test_one_customers_backlog_does_not_fill_a_rate(client, name):
    limits = hf.Limits(rate=hf.Rate(1, per=1), per_context={"customer": 1})
    mail = hf.Workflow(lambda run: None, name=name, limits=limits)
    backlog = [mail.start(context={"customer": "ann"}) for _ in range(40)]
    with worker(mail):
        eventually(lambda: "its turn" in str(client.journal(backlog[-1])), pause=0.1)
        assert mail.start(context={"customer": "bob"}).wait(PATIENCE).status == "completed"
        assert backlog[-1].status() == "waiting"
        for run in backlog:
            run.cancel()
