"""An effect includes the runs that it has started, so the books and the bank agree after its undo."""

import pytest
from pages import dashboard, texts
from support import PATIENCE, eventually, until_waiting, worker

import holdfast_agents as hf


class Refunds:
    """A refund books 49, and starts a payout that waits for the events "pay" and "end"."""

    def __init__(self, name, can_recall=False):
        self.books, self.bank, self.is_broken = [], [], False
        self.name, self.client = name, hf.default_client()
        self.payout = self.client.handle(f"{name}-payout")
        wire = hf.tool(name=f"{name}-wire", undo=self.bank.clear if can_recall else None)(lambda: self.bank.append(49))
        self.flow = hf.Workflow(lambda run: [run.receive("pay"), wire(), run.receive("end")], name=f"{name}-payout")

        def strike():
            if self.is_broken:
                raise hf.Refused("the books are closed")
            self.books.clear()

        @hf.tool(name=name, effect="idempotent", undo=strike)
        def refund():
            self.books.append(49)
            self.flow.start(id=self.payout.id)

        hf.run_sync(name, lambda run: refund(), id=name, context={"customer": f"{name}-ann"})

    def pay(self):
        self.payout.send("pay")
        self.payout.send("end")
        self.payout.result(PATIENCE)

    def plan(self):
        return self.client.effects.plan_undo(tool=self.name)

    def undo(self):
        return self.client.effects.undo(self.plan()).result(PATIENCE)


def test_a_held_payout_is_cancelled(controls, name):
    shop = Refunds(name)
    controls.switch("hold", context={"customer": f"{name}-ann"})
    with worker(shop.flow):
        shop.payout.send("pay")
        assert [call.tool for call in eventually(lambda: controls.status().held)] == [f"{name}-wire"]
        assert f"first cancels {name}-payout" in shop.plan().items[0].reason
        assert shop.undo()["skipped"] == []
        assert controls.switch("allow", context={"customer": f"{name}-ann"}).released == []
    assert (shop.books, shop.bank, shop.payout.status()) == ([], [], "cancelled")
    with pytest.raises(hf.WrongState, match="an operator has undone"):
        shop.client.reopen(shop.payout.id)


def test_the_dry_run_skips_a_refund_that_is_paid_for_good(controls, name):
    shop = Refunds(name)
    with worker(shop.flow):
        shop.pay()
        assert f"its run {name}-payout has called {name}-wire, which stays" in shop.plan().items[0].reason
        shop.undo()
        assert len(controls.list(context={"customer": f"{name}-ann"}).effects) == 2
        shop.client.delete(shop.payout.id)
        assert "is deleted" in shop.plan().items[0].reason
    assert shop.books == shop.bank == [49]


def test_a_payout_that_goes_out_after_the_confirmation_keeps_its_refund(controls, name):
    shop = Refunds(name)
    plan = controls.undo(shop.plan())
    shop.payout.send("pay")
    shop.payout.send("end")
    shop.flow.run(id=shop.payout.id)
    with worker(shop.flow):
        assert plan.result(PATIENCE)["undone"] == []
    assert shop.books == shop.bank == [49]


def test_a_payout_with_an_undo_is_undone_first(controls, name):
    shop = Refunds(name, can_recall=True)
    with worker(shop.flow):
        shop.pay()
        assert [item.effect.tool for item in shop.plan().items] == [f"{name}-wire", name]
        assert len(shop.undo()["undone"]) == 2
    assert shop.books == shop.bank == []


def test_a_cancelled_payout_undoes_its_steps_although_its_agent_is_held(controls, name):
    shop = Refunds(name, can_recall=True)
    with worker(shop.flow):
        shop.payout.send("pay")
        eventually(lambda: shop.bank)
        until_waiting(shop.payout)
        controls.switch("hold", agent=name)
        assert shop.undo()["skipped"] == []
    assert shop.books == shop.bank == []


@pytest.fixture
def page(cluster):
    with dashboard() as get:
        yield get


def test_the_payout_goes_on_if_the_undo_fails_and_the_pages_say_so(controls, name, page):
    shop = Refunds(name)
    shop.is_broken = True
    with worker(shop.flow):
        plan = controls.undo(shop.plan())
        assert plan.result(PATIENCE)["skipped"][0]["failed"]
        shop.pay()
    assert shop.books == shop.bank == [49]
    assert '<h1 class="bad">The undo has ended: 0 undone, 0 skipped, 1 failed' in page(f"/runs/{plan.id}")
    own = page(f"/runs/{name}")
    assert {"Runs that it started", "not undone"} <= set(texts(own)) and f"{name}-ann" in own
