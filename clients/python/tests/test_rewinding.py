"""A parked run goes back to its failure, also if it has made steps since."""

import asyncio
import subprocess
import sys
import time

import pytest
from pages import dashboard, texts
from support import PATIENCE, eventually, holdfast, until_waiting, worker
from test_conflicts import Account
from test_parking import Shop, in_code, in_step, until_parked

import holdfast_agents as hf
from holdfast_agents._execution.state import Phase
from holdfast_agents._execution.step_request import StepRequest
from holdfast_agents._program import find_program

needs_task_groups = pytest.mark.skipif(sys.version_info < (3, 11), reason="needs asyncio.TaskGroup")


def offered(handle):
    return {action.name: action for action in eventually(lambda: handle.info().actions)}


def noting(shop, run, what, **options):
    return run.step(shop.books.append, what, name=what, **options)


def cleaning_up(work):
    async def rest(shop, run):
        try:
            return await work(shop, run)
        finally:
            await noting(shop, run, "release")

    return rest


async def before_a_step(shop, run):
    return await run.step(str, shop.ship(), effect="pure")


async def alerting(shop, run):
    try:
        return await in_step(shop, run)
    except hf.StepFailed:
        await noting(shop, run, "alert")
        raise


async def beside_a_booking(shop, run):
    shipping = asyncio.ensure_future(in_step(shop, run))

    async def book():
        # A booking that joined the open step would leave the failure in the last position, where a resume is enough.
        await asyncio.wait([shipping])
        await run.sleep(0)
        await noting(shop, run, "booked", undo=lambda _: shop.books.append("unbooked"))

    outcome, _ = await asyncio.gather(shipping, book(), return_exceptions=True)
    if isinstance(outcome, Exception):
        raise outcome
    return outcome


@pytest.mark.parametrize(
    ("rest", "since", "books"),
    [
        (alerting, "alert", ["paid", "alert"]),
        (cleaning_up(in_step), "release", ["paid", "release", "release"]),
        (cleaning_up(before_a_step), "release", ["paid", "release", "release"]),
        (beside_a_booking, "booked", ["paid", "booked"]),
    ],
)
def test_a_rewind_lists_the_later_steps_and_repeats_only_a_cleanup(client, name, rest, since, books):
    shop = Shop(name, rest)
    with worker(shop.buy):
        actions = offered(handle := shop.buy.start())
        assert "resume" not in actions and actions["rewind"].steps == [since]
        assert since in handle.info().obstacle
        shop.is_broken = False
        client.reopen(handle.id, rewind=True)
        assert (handle.result(PATIENCE), shop.books) == ("shipped", books)


@pytest.mark.parametrize("rest", [alerting, cleaning_up(before_a_step)])
def test_neither_a_new_worker_nor_a_plain_resume_goes_back_past_an_effect(client, name, rest):
    shop = Shop(name, rest)

    def until_tried(count):
        eventually(lambda: sum(entry["kind"] == "waiting" for entry in client.journal(handle.id)) == count)
        assert "rewind" in offered(handle)

    with worker(shop.buy):
        offered(handle := shop.buy.start())
    shop.is_broken = False
    with worker(shop.buy):
        until_tried(2)
        client.reopen(handle.id)
        until_tried(3)
        holdfast("agent", "resume", "--rewind", handle.id)
        assert handle.result(PATIENCE) == "shipped"


def test_a_run_goes_back_by_itself_past_pure_steps(client, name):
    async def rest(shop, run):
        try:
            return await in_step(shop, run)
        finally:
            await run.step(str, "log", effect="pure")

    shop = Shop(name, rest)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        with pytest.raises(hf.WrongState, match="offers no rewind"):
            client.reopen(handle.id, rewind=True)
    shop.is_broken = False
    with worker(shop.buy):
        assert (handle.result(PATIENCE), shop.books) == ("shipped", ["paid"])


@needs_task_groups
def test_a_rewind_makes_the_step_that_a_bug_has_cancelled_while_another_branch_went_on(client, name):
    async def rest(shop, run):
        async def ship():
            shop.ship()

        async def group():
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(noting(shop, run, "packed"))
                tasks.create_task(ship())

        async def book():
            await run.sleep(0.01)
            await noting(shop, run, "booked", undo=lambda _: shop.books.append("unbooked"))

        for outcome in await asyncio.gather(group(), book(), return_exceptions=True):
            if outcome is not None:
                raise outcome

    shop = Shop(name, rest)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        shop.is_broken = False
        client.resume(handle.id)
        assert eventually(lambda: offered(handle).get("rewind")).steps == ["booked"]
        client.resume(handle.id, rewind=True)
        handle.result(PATIENCE)
    assert shop.books == ["paid", "booked", "packed"]


def test_a_step_of_another_branch_keeps_its_undo(client, name):
    async def rest(shop, run):
        await beside_a_booking(shop, run)
        await run.receive("never")

    shop = Shop(name, rest)
    with worker(shop.buy):
        offered(handle := shop.buy.start())
        shop.is_broken = False
        client.reopen(handle.id, rewind=True)
        until_waiting(handle)
        handle.cancel()
        assert (handle.wait(PATIENCE).not_undone, shop.books) == ([], ["paid", "booked", "unbooked", "paid back"])
    assert {effect.state for effect in client.effects.list(agent=name, tool="booked").effects} == {"undone"}


def test_a_step_in_doubt_keeps_its_idempotency_key(client, name):
    keys = []

    def send():
        keys.append(hf.call().key)
        return shop.ship()

    options = {"effect": "idempotent", "attempts": 1, "retry": hf.Retry(exhausted="fail")}
    shop = Shop(name, cleaning_up(lambda _, run: run.step(send, **options)))
    with worker(shop.buy):
        assert "fork" not in offered(handle := shop.buy.start())
        shop.is_broken = False
        client.reopen(handle.id, rewind=True)
        client.approve(*eventually(lambda: handle.info().questions))
        assert handle.result(PATIENCE) == "shipped"
    assert keys == [keys[0]] * 2


def test_a_caller_can_rewind_its_failed_run(client, name):
    shop = Shop(name, alerting)
    with pytest.raises(hf.StepFailed):
        shop.buy.run(id=name)
    shop.is_broken = False
    assert client.info(name).actions[0] == hf.RunAction("rewind", ["alert"])
    client.reopen(name, rewind=True)
    assert (shop.buy.run(id=name), shop.books) == ("shipped", ["paid", "alert"])


def test_the_doctor_and_the_dashboard_offer_the_rewind(client, name):
    shop = Shop(name, alerting)
    with worker(shop.buy), dashboard() as page:
        offered(handle := shop.buy.start(id=name))
        doctor = subprocess.run([find_program(), "cluster", "doctor"], capture_output=True, text=True, check=False)
        assert f"--rewind {name}" in " ".join(doctor.stdout.split())
        assert f"Rewind {name}" in texts(page("/"))
        shop.is_broken = False
        page(f"/runs/{name}/continue", form=b"rewind=yes")
        assert handle.result(PATIENCE) == "shipped"


@pytest.mark.parametrize("has_rested", [False, True])
def test_a_conflict_goes_back_to_its_read_unless_an_effect_has_rested_on_it(client, name, has_rested):
    account = Account(name)

    async def rest(shop, run):
        cents = (await run.perform(account.read()))["cents"]
        if has_rested:
            await noting(shop, run, f"told {cents}")
        await run.receive("go")
        await run.perform(account.write(cents + 1))

    shop = Shop(name, rest)
    with worker(shop.buy):
        until_waiting(handle := shop.buy.start())
        account.write_in_another_run(50)
        handle.send("go")
        assert (list(offered(handle)) == ["cancel"]) == has_rested
        handle.cancel() if has_rested else client.reopen(handle.id, rewind=True)
        assert (handle.wait(PATIENCE).status, account.cents) == (("cancelled", 50) if has_rested else ("completed", 51))


def test_a_fork_takes_over_the_id_the_parent_and_the_events(client, name):
    async def rest(shop, run):
        await alerting(shop, run)
        return await run.receive("address")

    shop = Shop(f"{name}-child", rest)
    parent = hf.Workflow(lambda run: run.child(shop.buy), name=name)
    with worker(shop.buy, parent):
        above = parent.start()
        handle = client.handle(eventually(lambda: client.runs(name=shop.buy.name))[0].id)
        position = offered(handle)["fork"].at
        handle.send("address", "Paris")
        shop.is_broken = False
        fork = client.fork(handle.id, at=position, id=f"{name}-fork")
        assert [one.result(PATIENCE) for one in (fork, handle, above)] == ["Paris"] * 3
        assert client.fork(handle.id, at=position, id=fork.id) == fork
    assert (handle.cancel(), client.info(handle.id).successor, shop.books) == (False, fork.id, ["paid", "alert"])


def test_a_fork_takes_over_the_undos(client, name):
    async def rest(shop, run):
        await alerting(shop, run)
        await run.receive("never")

    shop = Shop(name, rest)
    with worker(shop.buy):
        offered(handle := shop.buy.start())
        shop.is_broken = False
        until_waiting(fork := client.fork(handle.id, at=1))
        handle.cancel()
        assert (fork.wait(PATIENCE).status, shop.books) == ("cancelled", ["paid", "alert", "paid back"])
    # An operator who saw the charge as done might refund it again.
    states = [effect.state for effect in client.effects.list(agent=name).effects if effect.run == handle.id]
    assert states[-1] == "undone"


@needs_task_groups
@pytest.mark.parametrize("has_cleanup", [False, True])
def test_a_child_that_a_bug_has_cancelled_goes_on_or_begins_anew(client, name, has_cleanup):
    child = Shop(f"{name}-child", lambda shop, run: run.ask("go"))

    async def work(shop, run):
        async with asyncio.TaskGroup() as group:
            group.create_task(run.child(child.buy))
            await run.receive("go")
            shop.ship()

    async def wait_for_child(run):
        try:
            await run.child(child.buy)
        finally:
            await run.step(lambda: eventually(lambda: len(child.books) != 1 or not shop.is_broken), effect="pure")

    async def slow_work(shop, run):
        async with asyncio.TaskGroup() as group:
            group.create_task(wait_for_child(run))
            await run.receive("go")
            shop.ship()

    shop = Shop(name, slow_work if has_cleanup else work)
    with worker(shop.buy, child.buy):
        handle = shop.buy.start()
        eventually(lambda: client.questions(handle.id))
        handle.send("go")
        rewinds = "resume" not in offered(handle)
        shop.is_broken = False
        client.reopen(handle.id, rewind=rewinds)
        client.approve(*eventually(lambda: client.questions(handle.id)))
        info = handle.wait(PATIENCE)
    assert (info.status, shop.books) == ("completed", ["paid"])
    assert child.books == (["paid", "paid back", "paid"] if has_cleanup else ["paid"])


def test_a_run_whose_result_was_a_bug_is_read_again(client, name):
    other = Shop(f"{name}-other", in_code)

    async def rest(shop, run):
        return await client.aio.handle(name).result()

    shop = Shop(name, rest)
    with pytest.raises(ImportError):
        other.buy.run(id=name)
    with worker(shop.buy, other.buy):
        until_parked(handle := shop.buy.start())
        other.is_broken = False
        client.reopen(name)
        client.reopen(handle.id)
        assert (handle.result(PATIENCE), shop.books) == ("shipped", ["paid"])


def test_a_run_that_cannot_go_on_offers_only_its_cancellation(client, name):
    look = hf.tool(name="look", effect="pure", reads=name)(lambda: len(writes))
    put = hf.tool(name="put", writes=name)(lambda: writes.append(1))
    writes = []

    async def rest(shop, run):
        await run.step(put)

    def parent(run):
        look()
        run.step(lambda: hf.run_sync(f"{name}-other", lambda run: put()))
        run.child(shop.buy)

    shop = Shop(name, rest)
    with worker(shop.buy, flow := hf.Workflow(parent, name=f"{name}-parent")):
        flow.start()
        (child,) = eventually(lambda: client.runs(name=name))
        handle = shop.buy.handle(child.id)
        assert list(offered(handle)) == ["cancel"]
        handle.cancel()
        assert (handle.wait(PATIENCE).status, shop.books) == ("cancelled", ["paid", "paid back"])


def test_the_engine_hears_of_a_cancellation_before_the_step_ends(client, name):
    """Otherwise the end looks like a failure of the step, and a rewind hands that to the repaired code."""
    began = asyncio.Event()

    async def look():
        began.set()
        await asyncio.sleep(3600)

    async def cancel_and_stay_busy(run):
        task = asyncio.create_task(run.step(look, effect="pure", attempts=1))
        await began.wait()
        task.cancel()
        for _ in range(20):
            time.sleep(0.01)
            await asyncio.sleep(0)

    hf.Workflow(cancel_and_stay_busy, name=name).run(id=name)
    kinds = [entry["kind"] for entry in client.journal(name)]
    assert "withdrawn" in kinds[: kinds.index("ended")]


@pytest.mark.parametrize("is_after_the_end", [False, True])
def test_a_step_that_is_cancelled_beside_a_bug_is_no_refusal(client, name, monkeypatch, is_after_the_end):
    """The step's attempt is on its way when the code fails. A refusal would undo the order after the repair."""
    is_on_its_way, tasks, call = asyncio.Event(), [], StepRequest._call

    async def arriving_late(request, event, blocks):
        if shop.is_broken and request._fields["name"] == "packed":
            is_on_its_way.set()
            await asyncio.to_thread(eventually, lambda: request._execution.state.phase == Phase.ENDED)
            tasks[0].cancel()
            await asyncio.wait(tasks)
        await call(request, event, blocks)

    async def rest(shop, run):
        tasks.append(packing := asyncio.create_task(noting(shop, run, "packed")))
        await run.step(is_on_its_way.wait, name="pause", effect="pure")
        if shop.is_broken and not is_after_the_end:
            packing.cancel()
        shipment = shop.ship()
        await packing
        return shipment

    monkeypatch.setattr(StepRequest, "_call", arriving_late)
    shop = Shop(name, rest)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        shop.is_broken = False
        client.resume(handle.id)
        assert (handle.result(PATIENCE), shop.books) == ("shipped", ["paid", "packed"])
