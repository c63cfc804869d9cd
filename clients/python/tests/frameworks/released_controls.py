"""Stored switches, caps and undos. Keep their code as it is. Each case has its own tool, named like the case."""

import time
from contextlib import contextmanager
from dataclasses import dataclass

import pytest
from released_support import asked, reaches, result, worker
from support import Ledger, eventually

import holdfast_agents as hf

LONGEST_WINDOW = 400 * 86_400


def payer(id, **rules):
    @hf.tool(name=id, **rules)
    def pay(cents: int) -> str:
        Ledger().add(f"{id} pay-{cents} {hf.call().key}")
        return f"receipt-{cents}"

    return hf.Workflow(lambda run, cents: pay(cents), name=id)


def permit(run):
    question = asked(run)
    assert question.is_for_operator
    hf.default_client().approve(question)


class Held:
    """A switch holds the run of one customer."""

    effects = ["pay-1", "pay-2", "pay-3"]

    def hold(self, flow, cents, run):
        handle = flow.start(cents, id=run, context={"customer": "ann"})
        eventually(lambda: handle.info().obstacle)
        reaches(run, "waiting")

    def store(self, id):
        hf.default_client().effects.switch("hold", tool=id, context={"customer": "ann"}, reason="a bad day")
        with worker(flow := payer(id)):
            self.hold(flow, 1, id)

    def finish(self, id):
        client = hf.default_client()
        assert "an operator holds" in client.info(id).obstacle
        with worker(flow := payer(id)):
            self.hold(flow, 2, f"{id}-new")
            assert flow.run(3, context={"customer": "bob"}) == "receipt-3"
            assert (client.effects.status().held_runs, len(Ledger().lines(f"{id} "))) == (2, 1)
            client.effects.switch("allow", tool=id, context={"customer": "ann"})
            assert [result(id), result(f"{id}-new")] == ["receipt-1", "receipt-2"]


class Asked:
    """A switch has put a call to an operator."""

    effects = ["pay-1"]

    def store(self, id):
        hf.default_client().effects.switch("ask", agent=id)
        with pytest.raises(hf.RunWaiting):
            payer(id).run(1, id=id)

    def finish(self, id):
        permit(id)
        assert payer(id).run(1, id=id) == "receipt-1"


class Refused:
    effects = []

    def store(self, id):
        hf.default_client().effects.switch("refuse", tool=id)

    def finish(self, id):
        with pytest.raises(hf.StepFailed, match="switched it off"):
            payer(id).run(1, id=id)


class Capped:
    """A customer has got 70 of 100 cents, and a call for 40 more waits for an operator."""

    effects = ["pay-101", "pay-40", "pay-70"]

    def pay(self, id, cents):
        return payer(id).run(cents, id=f"{id}-{cents}", context={"customer": "ann"})

    def store(self, id):
        hf.default_client().effects.cap(id, 100, tool=id, sum="cents", within=LONGEST_WINDOW, each="context.customer")
        Ledger().add(f"{id}-since {time.time()}")
        self.pay(id, 70)
        with pytest.raises(hf.RunWaiting):
            self.pay(id, 40)

    def finish(self, id):
        permit(f"{id}-40")
        self.pay(id, 40)
        with pytest.raises(hf.RunWaiting):
            self.pay(id, 101)
        age = time.time() - float(Ledger().lines(f"{id}-since")[0].split()[1])
        totals = [110] if age < LONGEST_WINDOW else [110, 40]
        assert any(f"The total is {total}," in asked(f"{id}-101").message for total in totals)
        permit(f"{id}-101")
        self.pay(id, 101)


@contextmanager
def undoable_payer(id):
    @hf.tool(approve={"cents": {"maximum": 1}})
    def take_back(cents: int) -> None:
        Ledger().add(f"{id} void-{hf.call().result}-{hf.call().context['customer']} {hf.call().key}")

    try:
        yield payer(id, undo=take_back)
    finally:
        del hf.tools.undos[id]


@dataclass
class Undo:
    """The undo of the older of two payments needs an approval.

    They declare no names, whose versions a lock node may forget. released_strict.py has undos that are checked.
    """

    stored_stages: int
    """How many of `stages` the release has done."""
    effects = ["pay-1", "pay-2", "void-receipt-1-ann", "void-receipt-2-ann"]

    def stages(self, id, flow):
        client = hf.default_client()

        def plan():
            return Ledger().lines(f"{id}-plan")[0].split()[1]

        def questions():
            return [question for question in client.questions() if question.tool == f"undo {id}"]

        def pay():
            for cents in (1, 2):
                flow.run(cents, context={"customer": "ann"})

        def confirm():
            Ledger().add(f"{id}-plan {client.effects.undo(client.effects.plan_undo(tool=id)).id}")

        def undo_the_newer():
            with worker(flow):
                reaches(eventually(questions)[0].run, "waiting")
                reaches(plan(), "waiting")

        def undo_the_older():
            client.approve(*questions())
            with worker(flow):
                assert not (skipped := result(plan())["skipped"]), skipped

        return [pay, confirm, undo_the_newer, undo_the_older]

    def store(self, id):
        with undoable_payer(id) as flow:
            for stage in self.stages(id, flow)[: self.stored_stages]:
                stage()

    def finish(self, id):
        with undoable_payer(id) as flow:
            for stage in self.stages(id, flow)[self.stored_stages :]:
                stage()
        items = hf.default_client().effects.plan_undo(tool=id).items
        assert [(item.effect.state, item.action) for item in items] == [("undone", "skip")] * 2


CASES = {
    "switch-hold": Held(),
    "switch-ask": Asked(),
    "switch-refuse": Refused(),
    "capped": Capped(),
    "undoable": Undo(1),
    "undone-partly": Undo(3),
    "undone-wholly": Undo(4),
    # Any worker would begin its plan, so it is stored last.
    "undo-confirmed": Undo(2),
}
