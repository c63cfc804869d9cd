"""A workflow that names its refusals is undone only by a decision."""

import asyncio
import subprocess
import sys

import pytest
from pages import dashboard, texts
from support import PATIENCE, PATIENT_WORKER, eventually, store, worker

import holdfast_agents as hf
from holdfast_agents._program import find_program
from holdfast_agents.testing.plugin import holdfast  # noqa: F401


class OutOfStock(Exception):
    pass


class Shop:
    """Its workflow charges, and then calls `rest`."""

    def __init__(self, name, rest, refusals=OutOfStock, **options):
        self.books, self.is_broken = [], True

        async def buy(run):
            await run.step(self.books.append, "paid", undo=lambda _: self.books.append("paid back"))
            return await rest(self, run)

        self.buy = hf.Workflow(buy, name=name, **({"refusals": refusals} if refusals else {}), **options)

    def ship(self):
        if self.is_broken:
            raise ImportError("no module named labels")
        return "shipped"


def until_parked(handle):
    return eventually(lambda: "resume the run" in (obstacle := handle.info().obstacle or "") and obstacle)


def raising(error):
    def fail():
        raise error

    return fail


async def in_code(shop, run):
    return shop.ship()


async def in_step(shop, run):
    return await run.step(shop.ship, effect="pure")


async def beside_a_branch(shop, run):
    return (await asyncio.gather(in_step(shop, run), run.sleep(2)))[0]


async def in_task_group(shop, run):
    async with asyncio.TaskGroup() as group:
        shipping = group.create_task(in_step(shop, run))
        group.create_task(run.sleep(2))
    return shipping.result()


async def in_child(shop, run):
    return await hf.Workflow(lambda run: shop.ship(), name=f"{shop.buy.name}-child", refusals=()).run_async()


BUGS = [in_code, in_step, beside_a_branch, in_child] + [in_task_group] * (sys.version_info >= (3, 11))


@pytest.mark.parametrize("rest", BUGS)
def test_a_bug_parks_the_run_until_it_is_resumed(client, name, rest):
    shop = Shop(name, rest)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        shop.is_broken = False
        client.reopen(handle.id)
        assert (handle.result(PATIENCE), shop.books) == ("shipped", ["paid"])


def test_a_new_worker_goes_on_by_itself(client, name):
    shop = Shop(name, in_step)
    with worker(shop.buy):
        assert "no module named labels" in until_parked(handle := shop.buy.start())
    shop.is_broken = False
    with worker(shop.buy):
        assert (handle.result(PATIENCE), shop.books) == ("shipped", ["paid"])


@pytest.mark.parametrize("rest", BUGS)
def test_cancelling_a_parked_run_undoes_it(client, name, rest):
    shop = Shop(name, rest)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        handle.cancel()
        info = handle.wait(PATIENCE)
    assert (info.status, info.not_undone, shop.books) == ("cancelled", [], ["paid", "paid back"])


def test_its_deadline_ends_a_parked_run(holdfast, name):  # noqa: F811
    shop = Shop(name, in_code, limits=hf.Limits(deadline=3600))
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        holdfast.advance(3700)
        assert (handle.wait(PATIENCE).status, shop.books) == ("cancelled", ["paid", "paid back"])


DECISIONS = {
    "its own refusal": lambda shop, run: raising(OutOfStock())(),
    "Refused": lambda shop, run: raising(hf.Refused("no"))(),
    "its refusal in a step": lambda shop, run: run.step(raising(OutOfStock()), effect="pure", attempts=1),
    "Refused in a step": lambda shop, run: run.step(raising(hf.Refused("no"))),
    "a step's refusal": lambda shop, run: run.step(raising(KeyError()), refusals=KeyError),
    "exhausted": lambda shop, run: run.step(
        shop.ship, effect="idempotent", attempts=1, retry=hf.Retry(exhausted="undo"), undo=lambda: None
    ),
    "a wait's timeout": lambda shop, run: run.receive("never", timeout=0.01),
    "a time limit": lambda shop, run: asyncio.wait_for(run.receive("never"), 0.01),
    "a child's refusal": lambda shop, run: hf.Workflow(
        lambda run: raising(KeyError())(), name=f"{shop.buy.name}-child", refusals=KeyError
    ).run_async(),
}


@pytest.mark.parametrize("decision", DECISIONS)
def test_a_decision_undoes(client, name, decision):
    shop = Shop(name, DECISIONS[decision])
    with worker(shop.buy):
        assert (shop.buy.start().wait(PATIENCE).status, shop.books) == ("failed", ["paid", "paid back"])


@pytest.mark.parametrize("error", [OutOfStock(), hf.Refused("no")], ids=["listed", "Refused"])
@pytest.mark.parametrize("border", ["child", "result"])
def test_a_decision_crosses_the_border_to_another_run(client, name, border, error):
    other = Shop(f"{name}-other", lambda shop, run: raising(error)())

    async def rest(shop, run):
        await (run.child(other.buy) if border == "child" else (await other.buy.start_async()).result())

    shop = Shop(name, rest)
    with worker(shop.buy, other.buy):
        assert (shop.buy.start().wait(PATIENCE).status, shop.books) == ("failed", ["paid", "paid back"])


@pytest.mark.parametrize(("function", "books"), [("weigh", ["paid", "paid back"]), ("missing", ["paid"])])
def test_a_job_decides_only_by_its_own_refusal(client, launch, name, function, books):
    arguments = {"parcel": name}
    shop = Shop(name, lambda shop, run: run.job(f"scales.{function}", arguments, queue=name))
    launch(find_program(), "worker", name, "--python", "scales", *PATIENT_WORKER)
    with worker(shop.buy):
        handle = shop.buy.start()
        eventually(lambda: (info := handle.info()).reason or info.actions or info.questions)
        assert shop.books == books
        handle.cancel()
        handle.wait(PATIENCE)


def test_the_timeout_of_a_socket_is_no_decision(client, name):
    shop = Shop(name, lambda shop, run: raising(TimeoutError("timed out"))())
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        assert ([action.name for action in handle.info().actions], shop.books) == (["resume", "cancel"], ["paid"])
        handle.cancel()
        handle.wait(PATIENCE)


def test_a_denial_undoes(client, name):
    shop = Shop(name, lambda shop, run: run.step(shop.ship, approve=True))
    with worker(shop.buy):
        client.deny(*(handle := shop.buy.start()).wait(PATIENCE).questions, "no")
        assert (handle.wait(PATIENCE).status, shop.books) == ("failed", ["paid", "paid back"])


def test_a_caller_gets_the_exception_at_once_and_can_resume(client, name):
    shop = Shop(name, in_code)
    with pytest.raises(ImportError):
        shop.buy.run(id=name)
    shop.is_broken = False
    client.reopen(name)
    assert (shop.buy.run(id=name), shop.books) == ("shipped", ["paid"])


def test_a_bug_undoes_nothing_without_any_option(client, name):
    shop = Shop(name, in_code, refusals=None)
    with pytest.raises(ImportError):
        shop.buy.run(id=name)
    shop.is_broken = False
    client.resume(name)
    assert (shop.buy.run(id=name), shop.books) == ("shipped", ["paid"])


def test_refusals_must_be_exceptions():
    with pytest.raises(hf.Invalid, match="'refusals' of the workflow"):
        hf.Workflow(lambda run: None, refusals=[KeyError])


def test_the_operator_sees_the_parked_runs_and_resumes_them_together(client, name):
    shop = Shop(name, in_code)
    with worker(shop.buy), dashboard() as page:
        for handle in (handles := [shop.buy.start() for _ in range(3)]):
            until_parked(handle)
        doctor = subprocess.run([find_program(), "cluster", "doctor"], capture_output=True, text=True, check=False)
        assert f"{name} has 3 parked runs" in doctor.stdout
        assert {name, "Resume 3 runs"} <= set(texts(page("/")))
        shop.is_broken = False
        page("/parked-runs", form=f"agent={name}&obstacle=code".encode())
        assert [handle.result(PATIENCE) for handle in handles] == ["shipped"] * 3
        assert name not in texts(page("/"))


def test_a_held_run_is_parked_until_its_switch_is_lifted(controls, name):
    shop = Shop(name, in_code)
    shop.is_broken = False
    controls.switch("hold", agent=name)
    with worker(shop.buy), dashboard() as page:
        handle = shop.buy.start()
        eventually(lambda: f"Allow the agent {name}" in texts(page("/")))
        assert f'holdfast_runs_parked{{agent="{name}",obstacle="hold"}} 1' in page("/metrics")
        controls.switch("allow", agent=name)
        assert handle.result(PATIENCE) == "shipped"
        assert name not in texts(page("/"))


def test_a_run_is_cancelled_and_undone_although_the_store_is_full(client, name):
    shop = Shop(name, in_code)
    with worker(shop.buy):
        until_parked(handle := shop.buy.start())
        store("CONFIG", "SET", "maxmemory", "1")
        try:
            handle.cancel()
            assert (handle.wait(PATIENCE).status, shop.books) == ("cancelled", ["paid", "paid back"])
        finally:
            store("CONFIG", "SET", "maxmemory", "0")
            store("DEL", "rq:hf:full")
