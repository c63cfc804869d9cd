"""Stored runs that a bug, a release, an outage or their crashes have stopped. Keep their code as it is."""

import asyncio
import os
import signal
import subprocess
import sys
from contextlib import closing, suppress
from dataclasses import dataclass

from released_runs import effect, effects_of
from released_support import asked, reaches, result, status, worker
from released_transactions import sql
from released_waits import balance
from support import PATIENCE, Ledger, eventually

import holdfast_agents as hf
from holdfast_agents import postgres

MONTH = 30 * 86_400
SHIPPED = ["bill", "ship"]
PAID_BACK = ["bill", "no-bill"]


def order(id, rest, is_broken=False):
    """Returns a workflow that bills, awaits `rest`, and ships. Only one case has its name."""

    def label():
        if is_broken:
            raise KeyError("zip")

    async def code(run):
        await run.step(effect("bill"), 7, undo=effect("no-bill"))
        await rest(run, label)
        return await run.step(effect("ship"), 7)

    return hf.Workflow(code, name=id, refusals=())


def until_parked(handle):
    eventually(lambda: effects_of(handle.id) and handle.info().obstacle and handle.status() != "running")


def resume(run):
    """A new worker may have continued the run already."""
    with suppress(hf.WrongState):
        hf.default_client().reopen(run)


async def in_code(run, label):
    label()


async def in_step(run, label):
    await run.step(label, effect="pure", attempts=1)


async def beside_a_branch(run, label):
    await asyncio.gather(in_step(run, label), run.sleep(1))


async def before_a_handler(run, label):
    try:
        await in_step(run, label)
    except hf.StepFailed:
        await run.step(str, "alert", effect="pure")
        raise


async def before_a_cleanup(run, label):
    try:
        await in_step(run, label)
    finally:
        await run.step(str, "cleanup", effect="pure")


async def in_child(run, label):
    await hf.Workflow(lambda run: label(), name=f"{run.id}-child", refusals=()).run_async()


async def after_a_timeout(run, label):
    await run.receive("confirmed", timeout=1)


async def after_a_conflict(run, label):
    await run.step(balance, run.id)
    await run.ask("go")
    await run.step(effect("write", writes="{order}"), run.id)


@dataclass
class Repaired:
    """A bug has parked the run, and the upgrade brings its repair."""

    rest: object
    effects = SHIPPED

    def store(self, id):
        with worker(flow := order(id, self.rest, is_broken=True)):
            until_parked(flow.start(id=id))

    def finish(self, id):
        assert effects_of(id) == ["bill"]
        with worker(order(id, self.rest)):
            resume(id)
            assert result(id) == "ship 7 500"


class Cancelled(Repaired):
    """An operator gives the parked run up."""

    effects = PAID_BACK

    def finish(self, id):
        assert effects_of(id) == ["bill"]
        flow = order(id, self.rest, is_broken=True)
        assert flow.handle(id).cancel()
        with worker(flow):
            reaches(id, "cancelled")


class Rewound(Repaired):
    """It has made a step since its failure, or its wait has timed out. The upgrade alone must not undo it."""

    def finish(self, id):
        with worker(flow := order(id, self.rest)):
            handle = flow.handle(id)
            # The worker that parks a run finds its ways out, so those of 0.6.0 come with the first new one.
            eventually(lambda: handle.status() == "completed" or self.take_way_out(handle), 0.2)
            assert result(id) == "ship 7 500"

    def take_way_out(self, handle):
        assert "no-bill" not in effects_of(handle.id)
        if "rewind" in [action.name for action in handle.info().actions]:
            handle.send("confirmed")
            hf.default_client().reopen(handle.id, rewind=True)


class AlreadyRewound:
    """An operator has taken it back to its failure, and the repaired code waits at a question."""

    effects = SHIPPED

    async def rest(self, run, label):
        try:
            await in_step(run, label)
        except hf.StepFailed:
            await run.step(str, "alert", effect="idempotent")
            raise
        await run.ask("go")

    def store(self, id):
        with worker(flow := order(id, self.rest, is_broken=True)):
            until_parked(flow.start(id=id))
        self.go_back(id)
        with worker(order(id, self.rest)):
            asked(self.active(id))
            reaches(self.active(id), "waiting")

    def go_back(self, id):
        hf.default_client().resume(id, rewind=True)

    def active(self, id):
        return id

    def finish(self, id):
        with worker(order(id, self.rest)):
            hf.default_client().approve(asked(id))
            assert result(id) == "ship 7 500"


class Forked(AlreadyRewound):
    """A fork has replaced it. Its id leads to the fork, which pays its bill back."""

    effects = ["bill"]

    def go_back(self, id):
        hf.default_client().fork(id, at=1, id=self.active(id))

    def active(self, id):
        return f"{id}-fork"

    def finish(self, id):
        with worker(flow := order(id, self.rest)):
            assert flow.handle(id).cancel()
            reaches(self.active(id), "cancelled")
        assert effects_of(self.active(id)) == ["no-bill"]


class Unfinished:
    """It was cancelled while its undo was refused, so it is listed until it has paid back."""

    effects = PAID_BACK

    def flow(self, id, is_closed):
        def pay_back(order):
            if is_closed:
                raise hf.Refused("the books are closed")
            effect("no-bill").function(order)

        async def code(run):
            await run.step(effect("bill"), 7, undo=pay_back)
            await run.receive("dispatch")

        return hf.Workflow(code, name=id, refusals=())

    def store(self, id):
        with worker(flow := self.flow(id, is_closed=True)):
            handle = flow.start(id=id)
            reaches(id, "waiting")
            handle.cancel()
            reaches(id, "failed")

    def finish(self, id):
        client = hf.default_client()
        assert [work.kind for run in client.unfinished() if run.id == id for work in run.work] == ["undo"]
        with worker(self.flow(id, is_closed=False)):
            client.resume(id)
            assert client.wait(id, timeout=PATIENCE).not_undone == []
        assert id not in [run.id for run in client.unfinished()]


class Conflicted(Cancelled):
    """Its code does not catch the conflict of its write."""

    def store(self, id):
        with worker(flow := order(id, self.rest)):
            handle = flow.start(id=id)
            question = asked(id)
            with hf.lock(id):
                pass
            hf.default_client().approve(question)
            until_parked(handle)


class Raised(Repaired):
    """Its caller has got the exception, so the run has failed with nothing undone."""

    def store(self, id):
        with suppress(KeyError):
            asyncio.run(order(id, self.rest, is_broken=True).run_async(id=id))
        assert status(id) == "failed"


async def with_a_question(run, label):
    await run.ask("go")


class Unfit:
    """It has met a release whose steps differ from its journal, and the upgrade brings its own code back."""

    effects = SHIPPED

    def store(self, id):
        with worker(flow := order(id, with_a_question)):
            handle = flow.start(id=id)
            question = asked(id)
            reaches(id, "waiting")
        with worker(order(id, in_step)):
            hf.default_client().approve(question)
            until_parked(handle)

    def finish(self, id):
        with worker(order(id, with_a_question)):
            assert result(id) == "ship 7 500"


def finish_repeated(runs):
    """In an old sample the time for repetitions is over, so a person must allow each."""
    client = hf.default_client()
    for run in runs:
        resume(run)
        for question in client.wait(run, timeout=PATIENCE).questions:
            assert question.reason == "unknown"
            client.approve(question)
        assert (result(run), effects_of(run)) == ("ship 7 500", SHIPPED)


def group(id):
    return [id, f"{id}-second", f"{id}-third"]


def park_group(flow):
    """One of these runs makes the next attempt, and the others wait for their turns."""
    for run in group(flow.name):
        flow.start(id=run)
    for run in group(flow.name):
        eventually(lambda run=run: is_in_outage(run))


def is_in_outage(run):
    return any(entry["kind"] == "retrying" for entry in hf.default_client().journal(run)) and status(run) == "waiting"


class Outage:
    """Three runs wait for a service that refuses connections."""

    effects = SHIPPED

    def flow(self, id, is_away):
        def notify():
            if is_away:
                raise ConnectionRefusedError

        return order(id, lambda run, _: run.step(notify, effect="idempotent", retry=hf.Retry(total_time=MONTH)))

    def store(self, id):
        with worker(flow := self.flow(id, is_away=True)):
            park_group(flow)

    def finish(self, id):
        with worker(self.flow(id, is_away=False)):
            finish_repeated(group(id))


def parsing(id, is_deadly=False):
    def parse():
        if is_deadly:
            signal.raise_signal(signal.SIGKILL)

    return order(id, lambda run, _: run.step(parse, effect="idempotent"))


def serve_and_die(id):
    hf.set_default_client(hf.Client(keep_for=10**9))
    # On a busy machine a shorter lease is lost by chance, and such a loss counts as a crash too.
    hf.serve(parsing(id, is_deadly=True), lease=5)


class Suspect:
    """It has killed three workers, so a worker executes it apart from other such runs."""

    effects = SHIPPED

    def store(self, id):
        parsing(id).start(id=id)
        cluster = Ledger().path.with_name("cluster")
        variables = os.environ | {"HOLDFAST_DIR": str(cluster), "PYTHONPATH": os.pathsep.join(sys.path)}
        for _ in range(3):
            command = [sys.executable, "-c", f"import released_parked; released_parked.serve_and_die({id!r})"]
            assert subprocess.run(command, env=variables, timeout=PATIENCE).returncode == -signal.SIGKILL

    def finish(self, id):
        with worker(parsing(id)):
            finish_repeated([id])


class Migration:
    """Three runs wait for a table that a migration has not made yet."""

    def flow(self, id, shop):
        @shop.write
        def book(db, run: str) -> None:
            db.execute("INSERT INTO bookings VALUES (%s)", [run])

        return order(id, lambda run, _: run.step(book, run.id))

    def store(self, id, url):
        with closing(postgres.Database(url)) as shop, worker(flow := self.flow(id, shop)):
            park_group(flow)

    def finish(self, id, url):
        sql(url, "CREATE TABLE bookings (run text)")
        with closing(postgres.Database(url)) as shop, worker(self.flow(id, shop)):
            finish_repeated(group(id))
        assert sql(url, "SELECT run FROM bookings ORDER BY run") == [(run,) for run in group(id)]


class Rollback:
    """A constraint has rolled its transaction back, and the upgrade drops that constraint."""

    def flow(self, id, shop):
        @shop.write
        def reserve(db) -> None:
            db.execute("INSERT INTO reservations DEFAULT VALUES")

        return order(id, lambda run, _: run.step(reserve))

    def store(self, id, url):
        sql(url, "CREATE TABLE reservations (seat int NOT NULL)")
        with closing(postgres.Database(url)) as shop, worker(flow := self.flow(id, shop)):
            until_parked(flow.start(id=id))

    def finish(self, id, url):
        sql(url, "ALTER TABLE reservations ALTER seat DROP NOT NULL")
        with closing(postgres.Database(url)) as shop, worker(self.flow(id, shop)):
            resume(id)
            assert (result(id), effects_of(id)) == ("ship 7 500", SHIPPED)
        assert sql(url, "SELECT count(*) FROM reservations") == [(1,)]


# released_controls.py has the runs that a switch holds.
CASES = {
    "bug-in-code": Repaired(in_code),
    "bug-in-step": Repaired(in_step),
    "bug-beside-branch": Repaired(beside_a_branch),
    "bug-in-child": Repaired(in_child),
    "bug-of-caller": Raised(in_code),
    "bug-given-up": Cancelled(in_step),
    "bug-before-handler": Rewound(before_a_handler),
    "bug-before-cleanup": Cancelled(before_a_cleanup),
    "uncaught-timeout": Rewound(after_a_timeout),
    "uncaught-conflict": Conflicted(after_a_conflict),
    "rewound": AlreadyRewound(),
    "forked-when-parked": Forked(),
    "unfinished": Unfinished(),
    "unfit": Unfit(),
    "outage": Outage(),
    "suspect": Suspect(),
}
TRANSACTION_CASES = {"migration": Migration(), "rollback": Rollback()}
# A timeout is a decision now, so only the samples of 0.6.0 have such a run.
# And a cancellation undoes a completed child, so only those of 0.8.0 owe its booking.
NO_LONGER_STORED = {"uncaught-timeout", "child-owed"}
