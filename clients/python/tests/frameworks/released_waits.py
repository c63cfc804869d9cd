"""Stored workflows that wait with reads, events, streams, limits and times. Keep their code as it is."""

import itertools
import time
from dataclasses import dataclass

import pytest
from released_runs import approve, effect, effects_of
from released_support import asked, reaches, result, status, until_asked, worker
from support import Ledger, eventually

import holdfast_agents as hf

YEARS = 10**9
"""Seconds that no sample outlives."""
SOON = 10
"""Seconds that pass only after a case is stored."""


@hf.tool(effect="pure", reads="{account}")
def balance(account: str) -> int:
    """Reads an account. No two reads give the same result."""
    return time.time_ns()


@hf.workflow
def raise_limit(run, account: str):
    run.step(balance, account)
    run.ask("go")
    try:
        return run.step(effect("write", writes="{order}", must_read=True), account)
    except hf.Conflict as conflict:
        run.step(balance, account)
        run.step(effect("write", writes="{order}"), account)
        return [conflict.cause, conflict.readers]


@dataclass
class Read:
    """Has read a name that it will write. A run that had forgotten the read would get the cause "unread"."""

    is_stale: bool
    effects = ["write"]

    def store(self, id):
        until_asked("go", lambda: raise_limit.run(id, id=id))
        if self.is_stale:
            with hf.lock(id):
                pass

    def finish(self, id):
        approve(id)
        outcome = raise_limit.run(id, id=id)
        # Lock nodes that have restarted need not vouch for a version, so a current read may be refused too.
        refusals = [[cause, ["balance"]] for cause in ("changed", "unknown")]
        assert outcome in refusals or (not self.is_stale and outcome == f"write {id} 500"), outcome


@hf.workflow
def collect(run, order: int):
    first = run.step(effect("note"), order, run.receive("paid"))
    address = run.receive("address", timeout=YEARS)
    return [first, address, run.step(effect("mail"), order, run.receive("paid", returns=int))]


class Events:
    """Has received one event and waits for another. A third was sent, and is not yet received."""

    effects = ["mail", "note"]

    def store(self, id):
        with worker(collect):
            run = collect.start(7, id=id)
            assert run.send("paid", 10, key="first")
            eventually(lambda: effects_of(id))
            assert run.send("paid", 20, key="second")
            reaches(id, "waiting")

    def finish(self, id):
        run = collect.handle(id)
        assert not run.send("paid", 11, key="first") and not run.send("paid", 21, key="second")
        assert run.send("address", "Rome")
        with worker(collect):
            assert result(id) == ["note 7 10", "Rome", "mail 7 20"]


def say(text):
    Ledger().add(f"{hf.call().run} say {hf.call().key}")
    hf.emit_text(text)


@hf.workflow
def narrate(run):
    hf.emit("stage", 1)
    run.step(say, "Before.")
    run.ask("go")
    hf.emit("stage", 2)
    run.step(say, "After.")


class Streamed:
    """Has written to its stream. A reader has kept its cursor."""

    effects = ["say", "say"]

    def store(self, id):
        until_asked("go", lambda: narrate.run(id=id))
        *_, last = itertools.islice(narrate.handle(id).stream(), 2)
        Ledger().add(f"cursor {id} {last.cursor}")

    def finish(self, id):
        approve(id)
        narrate.run(id=id)
        (line,) = Ledger().lines(f"cursor {id} ")
        later = ["question", "decision", 2, "After.", "end"]
        assert self.read(id, after=None) == [1, "Before.", *later]
        assert self.read(id, after=line.split()[-1]) == later

    def read(self, id, after):
        events = narrate.handle(id).stream(after)
        return [event.text if event.kind == "text" else getattr(event, "data", event.kind) for event in events]


def rival_status(rival):
    """Keeps this run's slot until the other run has had its chance."""
    eventually(lambda: status(rival) == "waiting" or effects_of(rival))
    return status(rival)


def exclusive(run, rival: str):
    run.step(effect("begin"), 7)
    return run.step(rival_status, rival)


@dataclass
class Limited:
    """Two queued runs, of which only one may execute at a time. Their worker has no limits of its own."""

    limits: hf.Limits
    effects = ["begin"]

    def store(self, id):
        for run, rival in itertools.permutations([id, f"{id}-rival"]):
            hf.Workflow(exclusive, name=id).start(rival, id=run, context={"customer": id}, limits=self.limits)

    def finish(self, id):
        with worker(hf.Workflow(exclusive, name=id)):
            assert "waiting" in [result(id), result(f"{id}-rival")]
        assert effects_of(f"{id}-rival") == ["begin"]


def booking(name):
    """A workflow for one case, so that the workers of other cases leave its runs alone."""

    def book(run, order: int):
        run.step(effect("flight"), order, undo=effect("no-flight"))
        run.ask("go")
        return run.step(effect("mail"), order)

    return hf.Workflow(book, name=name)


class Rated:
    """Has used up its rate, so a second run waits for its turn."""

    effects = ["flight", "mail"]
    limits = hf.Limits(rate=hf.Rate(1, per=YEARS))

    def store(self, id):
        with worker(book := booking(id)):
            asked(book.start(7, id=id, limits=self.limits))
            reaches(book.start(7, id=f"{id}-second", limits=self.limits), "waiting")

    def finish(self, id):
        with worker(book := booking(id)):
            approve(id)
            assert result(id) == "mail 7 500"
            reaches(book.start(7, id=f"{id}-third", limits=self.limits), "waiting")
            for run in f"{id}-second", f"{id}-third":
                assert status(run) == "waiting" and book.handle(run).cancel()
                reaches(run, "cancelled")
                assert effects_of(run) == []


class Delayed:
    """Waits for a start that comes during the upgrade. Another run's start is still far away."""

    effects = ["flight", "mail"]

    def store(self, id):
        with worker(book := booking(id)):
            reaches(book.start(7, id=f"{id}-far", delay=YEARS), "waiting")
            reaches(book.start(7, id=id, delay=SOON, limits=hf.Limits(deadline=YEARS)), "waiting")

    def finish(self, id):
        with worker(book := booking(id)):
            hf.default_client().approve(asked(id))
            assert result(id) == "mail 7 500"
            assert status(f"{id}-far") == "waiting" and book.handle(f"{id}-far").cancel()
            reaches(f"{id}-far", "cancelled")
        assert effects_of(f"{id}-far") == []


class Late:
    """Waits for an answer, and its deadline passes during the upgrade."""

    effects = ["flight", "no-flight"]

    def store(self, id):
        until_asked("go", lambda: booking(id).run(7, id=id, limits=hf.Limits(deadline=SOON)))

    def finish(self, id):
        with worker(booking(id)):
            reaches(id, "cancelled")
        with pytest.raises(hf.RunFailed, match="deadline"):
            hf.default_client().handle(id).result()


class Scheduled:
    """A schedule that has missed its times. Its thread rejects further runs while the first one waits."""

    effects = []

    def store(self, id):
        options = {"thread": id, "context": {"customer": "ann"}, "labels": {"plan": id}, "zone": "Europe/Berlin"}
        hf.default_client().schedule(id, "@every 2s", booking(id), 7, **options)

    def finish(self, id):
        client = hf.default_client()
        (schedule,) = client.schedules()
        assert (schedule.name, schedule.workflow, schedule.input, schedule.zone) == (id, id, 7, "Europe/Berlin")
        with worker(booking(id)):
            (run,) = eventually(lambda: client.runs(labels={"plan": id}, context={"customer": "ann"}, thread=id))
            question = asked(run.id)
            assert client.unschedule(id)
            client.approve(question)
            assert result(run.id) == "mail 7 500"
        assert effects_of(run.id) == ["flight", "mail"]


CASES = {
    "read": Read(is_stale=False),
    "read-stale": Read(is_stale=True),
    "events": Events(),
    "streamed": Streamed(),
    "limited": Limited(hf.Limits(runs=1)),
    "limited-by-context": Limited(hf.Limits(per_context={"customer": 1})),
    "rated": Rated(),
    # These come last, because any worker acts on a time that has come.
    "delayed": Delayed(),
    "late": Late(),
    "scheduled": Scheduled(),
}
