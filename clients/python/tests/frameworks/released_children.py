"""Stored workflows whose child has completed, and whose booking may have to be undone. Keep their code as it is."""

import pytest
from released_runs import effect, effects_of
from released_support import asked, reaches, result, worker
from support import Ledger

import holdfast_agents as hf


def trip(id, has_undo):
    """Returns a workflow that bills, lets a child book, and asks; and that child. Only one case has their names."""

    @hf.tool(name=f"{id}-book", undo=lambda seat: Ledger().add(f"{id} free-{seat} {hf.call().key}"))
    def book(seat: str) -> None:
        Ledger().add(f"{id} book-{seat} {hf.call().key}")

    def unbook(seat):
        Ledger().add(f"{id} unbook-{hf.call().result['booked']} {hf.call().key}")

    def code(run):
        run.step(effect("bill"), 7, undo=effect("no-bill"))
        run.child(flight, "12A", **({"undo": unbook} if has_undo else {}))
        if not run.ask("go"):
            raise hf.Refused("no room")

    flight = hf.Workflow(lambda run, seat: book(seat) or {"booked": seat}, name=f"{id}-flight")
    return hf.Workflow(code, name=id), flight


class Undoable:
    """It waits, and has an undo for its child."""

    has_undo = True
    effects = ["bill", "book-12A", "no-bill", "unbook-12A"]

    def store(self, id):
        with worker(*(flows := trip(id, self.has_undo))):
            flows[0].start(id=id)
            asked(id)
            reaches(id, "waiting")
            self.go_on(id)

    def go_on(self, id):
        pass

    def cancel(self, run):
        assert hf.default_client().cancel(run)
        reaches(run, "cancelled")

    def finish(self, id):
        with worker(*trip(id, self.has_undo)):
            self.cancel(id)
        assert hf.default_client().info(id).unfinished == []


class Owing(Undoable):
    """It was cancelled without an undo for its child, so it lists the booking until an operator undoes that."""

    has_undo = False
    effects = ["bill", "book-12A", "free-12A", "no-bill"]

    def go_on(self, id):
        self.cancel(id)

    def finish(self, id):
        client = hf.default_client()
        (work,) = client.info(id).unfinished
        assert (work.kind, work.tool) == ("undo", f"{id}-book")
        with worker(*trip(id, self.has_undo)):
            result(client.effects.undo(client.effects.plan_undo([work.effect])).id)
        assert client.info(id).unfinished == []


class Replaced(Undoable):
    """Its fork has ended it for good, and owns both undos."""

    effects = ["bill", "book-12A", "unbook-12A"]

    def go_on(self, id):
        hf.default_client().fork(id, at=2, id=f"{id}-fork")
        asked(f"{id}-fork")
        reaches(f"{id}-fork", "waiting")

    def finish(self, id):
        with pytest.raises(hf.WrongState, match=f"fork {id}-fork has replaced it"):
            hf.default_client().resume(id)
        with worker(*trip(id, self.has_undo)):
            self.cancel(f"{id}-fork")
        assert effects_of(f"{id}-fork") == ["no-bill"]


CASES = {"child-undoable": Undoable(), "child-owed": Owing(), "replaced-by-fork": Replaced()}
