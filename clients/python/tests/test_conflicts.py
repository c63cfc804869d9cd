"""Workflows that share state."""

import asyncio
import functools
import pickle
import threading
from concurrent.futures import ThreadPoolExecutor
from contextvars import Context

import pytest
from support import PATIENCE, PATIENT_WORKER, eventually

import holdfast_agents as hf
from holdfast_agents._program import find_program


class Account:
    """A service that knows nothing of Holdfast, and the steps that use it."""

    def __init__(self, name):
        self.name, self.cents, self.reads = name, 0, 0

    def get(self):
        self.reads += 1
        return {"cents": self.cents, "asked": self.reads}  # No two reads give the same result.

    def put(self, cents):
        self.cents = cents

    def read(self, **options):
        return hf.Step(self.get).options(effect="pure", reads=self.name, **options)

    def write(self, cents, **options):
        return hf.Step(self.put, cents).options(effect="idempotent", writes=self.name, **options)

    def write_in_another_run(self, cents):
        with ThreadPoolExecutor() as thread:
            id = f"{self.name}-writes-{cents}"
            outside = functools.partial(thread.submit, Context().run)
            outside(hf.run_sync, "other", lambda run: run.perform(self.write(cents)), id=id).result(PATIENCE)
        return id


@pytest.fixture
def account(client, name):
    return Account(name)


@pytest.mark.parametrize("declares", [True, False])
def test_runs_at_once_lose_no_update(account, declares):
    amounts, names = [1, 2, 4, 8], [account.name] if declares else []
    have_read, conflicts = threading.Barrier(len(amounts)), []

    @hf.workflow
    def add(run, amount: int):
        cents = run.step(account.get, effect="pure", reads=names)["cents"]
        have_read.wait(PATIENCE)
        while True:
            try:
                return run.step(account.put, cents + amount, effect="idempotent", writes=names)
            except hf.Conflict:
                conflicts.append(amount)
                cents = run.step(account.get, effect="pure", reads=names)["cents"]

    with ThreadPoolExecutor(len(amounts)) as threads:
        list(threads.map(add.run, amounts, timeout=PATIENCE))
    if declares:
        # Each run has its turn after one conflict.
        assert account.cents == 15 and len(conflicts) == len(set(conflicts)) == 3
    else:
        assert account.cents in amounts


@pytest.mark.parametrize("checkpoints", [False, True])
def test_a_conflict_is_the_same_on_replay(account, client, name, checkpoints):
    seen = []

    def code(run):
        run.perform(account.read(key="read"))
        if not seen:
            account.write_in_another_run(5)
        with pytest.raises(hf.Conflict) as conflict:
            run.perform(account.write(9, key="write"))
        seen.append(vars(pickle.loads(pickle.dumps(conflict.value))))
        run.ask("go on")

    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync("replay", code, id=name, checkpoints=checkpoints)
    # The turn has ended, because the run waits for a person.
    account.write_in_another_run(6)
    client.approve(*waiting.value.questions)
    hf.run_sync("replay", code, id=name, checkpoints=checkpoints)
    expected = {"step": "put", "cause": "changed", "names": [name], "readers": ["get"], "writer": f"{name}-writes-5"}
    assert seen[0] == seen[1] and seen[0].items() >= expected.items() and not seen[0]["may_have_taken_effect"]
    assert account.cents == 6


def test_an_approval_that_has_gone_stale_makes_no_call(account, client, name):
    def code(run):
        run.perform(account.write(run.perform(account.read())["cents"] + 1, approve=True))

    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync("stale", code, id=name)
    account.write_in_another_run(5)
    client.approve(*waiting.value.questions)
    with pytest.raises(hf.Conflict, match="changed after you read it"):
        hf.run_sync("stale", code, id=name)
    assert account.cents == 5


def test_the_reads_of_a_thread_count(account, name):
    hf.run_sync("look", lambda run: run.perform(account.read()), thread=name)
    account.write_in_another_run(5)
    with pytest.raises(hf.Conflict):
        hf.run_sync("write", lambda run: run.perform(account.write(1)), thread=name)
    assert account.cents == 5


@pytest.mark.parametrize("beside", [None, "step", "sleep"])
def test_recheck_finds_a_writer_outside(account, beside):
    async def code(run):
        async def write(cents):
            # The first step of a position gets the rechecks of all.
            first = {None: [], "step": [lambda: run.step(int, effect="pure")], "sleep": [lambda: run.sleep(0)]}[beside]
            await asyncio.gather(*(ask() for ask in first), run.perform(account.write(cents)))

        await run.perform(account.read(recheck=["cents"]))
        await write(1)
        await write(2)  # Neither its own write nor the other field is a conflict.
        account.cents = 50
        await write(3)

    with pytest.raises(hf.Conflict) as conflict:
        asyncio.run(asyncio.wait_for(hf.run_async("recheck", code), PATIENCE))
    assert (conflict.value.cause, account.cents) == ("recheck", 50)


def test_a_step_reports_the_conflict_of_its_service(account, name):
    def refuse():
        raise hf.Conflict()

    def inner():
        hf.run_sync("inner", lambda run: (run.step(account.put, 1), run.step(refuse)))

    with pytest.raises(hf.Conflict) as conflict:
        hf.run_sync("service", lambda run: run.step(refuse, writes=name))
    assert (conflict.value.step, conflict.value.cause, conflict.value.names) == ("refuse", "service", [name])
    # The inner run has had an effect, so its conflict must not pass for "nothing happened".
    with pytest.raises(hf.RunWaiting, match="inner may have taken effect"):
        hf.run_sync("outer", lambda run: run.step(inner))


def test_an_undo_writes_what_its_step_wrote(account, client, name):
    def fail(run):
        run.perform(account.read(recheck=["cents"]))
        run.perform(account.write(5, undo=lambda cents: account.put(0)))
        run.ask("go on")
        raise hf.Refused("no")

    def add(run):
        cents = run.perform(account.read())["cents"]
        run.ask("go on")
        run.perform(account.write(cents + 1))

    for code in (fail, add):
        with pytest.raises(hf.RunWaiting):
            hf.run_sync("undo", code, id=f"{name}-{code.__name__}")
    for code, error in ((fail, hf.Refused), (add, hf.Conflict)):
        client.approve(*client.questions(f"{name}-{code.__name__}"))
        with pytest.raises(error):
            hf.run_sync("undo", code, id=f"{name}-{code.__name__}")
    assert account.cents == 0


def test_jobs_read_and_write(account, launch, name):
    launch(find_program(), "worker", name, "--python", "shop", *PATIENT_WORKER)
    writers = []

    def code(run):
        def job(**rules):
            return run.job("shop.tasks.add", {"a": 1}, queue=name, **rules)

        job(effect="pure", reads=name)
        writers[:] = writers or [account.write_in_another_run(5)]
        with pytest.raises(hf.Conflict):
            job(writes=name)
        job(effect="pure", reads=name)
        return job(writes=name, must_read=True)

    assert hf.run_sync("jobs", code) == 1
    with pytest.raises(hf.Invalid, match="must name its effect"):
        hf.run_sync("jobs", lambda run: run.job("shop.tasks.add", queue=name, reads=name))


def test_a_child_passes_its_reads_on_and_is_checked_as_a_write(account, client, name):
    @hf.workflow(name=f"{name}-look")
    def look(run):
        return run.perform(account.read())["cents"]

    @hf.workflow(name=f"{name}-set")
    def put(run, cents: int):
        run.perform(account.write(cents))

    @hf.workflow(name=f"{name}-add")
    def add(run):
        cents = run.child(look.name)
        run.ask("go on")
        with pytest.raises(hf.Conflict):
            run.child(put.name, cents + 1, writes=name)
        run.child(put.name, run.child(look.name) + 1, writes=name)

    def meanwhile():
        questions = eventually(lambda: client.questions(name))
        account.write_in_another_run(5)
        client.approve(*questions)
        return client.wait(name, timeout=PATIENCE)

    async def main():
        worker = asyncio.ensure_future(hf.serve_async(look, put, add))
        try:
            return await asyncio.to_thread(meanwhile)
        finally:
            worker.cancel()

    add.start(id=name)
    info = asyncio.run(main())
    assert (info.status, account.cents) == ("completed", 6), info.reason


def test_a_read_inside_a_step_is_refused(account):
    def code(run):
        run.step(lambda: run.perform(account.read()), name="outer", effect="pure", attempts=1)

    with pytest.raises(hf.StepFailed, match="get would skip"):
        hf.run_sync("nested", code)


def test_a_function_keeps_the_keywords_that_it_takes(client):
    assert hf.run_sync("own", lambda run: run.step(lambda turn, reads: [turn, reads], turn=3, reads="x")) == [3, "x"]
    with pytest.raises(hf.Invalid, match="'writes' may be an option of the step or an argument"):
        hf.run_sync("any", lambda run: run.step(lambda **all: all, writes="x"))
