"""Stored workflows whose code calls tools, other workflows and the client. Keep their code as it is.

0.2.0 recorded none of the direct calls, and gave a parent the result of its child as JSON. Its runs must end that way,
whatever new runs do.
"""

from dataclasses import dataclass
from decimal import Decimal

from released_runs import approve, effect, effects_of
from released_support import asked, result, status, until_asked, worker
from support import Ledger

import holdfast_agents as hf


@hf.tool
def quote(order: int) -> int:
    """Names a price."""
    return order * 100


@hf.tool(approve=True, lock="order/{order}")
def hold(order: int, cents: int) -> int:
    """Holds money back, and names the amount with the fee."""
    return cents + 1


@hf.tool(effect="idempotent")
async def convert(cents: int) -> int:
    """Names an amount in the other currency."""
    return cents * 2


@hf.workflow
def direct(run, order: int):
    fee = run.step(effect("fee"), order, quote(order))
    cents = hold(order, quote(order))
    run.ask("go", {"cents": cents})
    return [fee, run.step(effect("mail"), order, cents), quote(order + 1)]


@hf.workflow
async def direct_async(run, order: int):
    fee = await run.step(effect("fee"), order, await convert(350))
    cents = hold(order, await convert(350))
    await run.ask("go", {"cents": cents})
    return [fee, await run.step(effect("mail"), order, cents), await convert(400)]


@dataclass
class Direct:
    """Has called tools as plain functions, before and after a step."""

    workflow: hf.Workflow
    effects = ["fee", "mail"]

    def store(self, id):
        until_asked("go", lambda: self.workflow.run(7, id=id))

    def finish(self, id):
        approve(id)
        assert self.workflow.run(7, id=id) == ["fee 7 700", "mail 7 701", 800]


@hf.workflow
def pack(run, order: int) -> int:
    run.step(effect("pack"), order)
    return 30


@hf.workflow
def ship(run, order: int):
    return run.step(effect("ship"), order, run.receive("address"))


@hf.workflow
def dispatch(run, order: int):
    cents = pack.run(order, id=f"{run.id}-pack")
    fee = run.step(effect("fee"), order, cents)
    shipment = ship.start(order, id=f"{run.id}-ship")
    run.client.send(shipment, "address", "Rome", key="address")
    job = hf.default_client().enqueue("shop.label", order, queue="labels", id=f"{run.id}-label")
    run.ask("go", {"shipment": str(shipment), "job": str(job)})
    return [fee, run.step(effect("mail"), order, cents)]


@hf.workflow
async def dispatch_async(run, order: int):
    cents = await pack.run_async(order, id=f"{run.id}-pack")
    fee = await run.step(effect("fee"), order, cents)
    shipment = await ship.start_async(order, id=f"{run.id}-ship")
    await shipment.send("address", "Rome", key="address")
    job = await run.client.aio.enqueue("shop.label", order, queue="labels", id=f"{run.id}-label")
    await run.ask("go", {"shipment": str(shipment), "job": str(job)})
    return [fee, await run.step(effect("mail"), order, cents)]


@dataclass
class Dispatched:
    """Has executed one workflow, started another, sent it an event, and enqueued a job."""

    workflow: hf.Workflow
    effects = ["fee", "mail"]

    def store(self, id):
        with worker(self.workflow, pack):
            assert asked(self.workflow.start(7, id=id)).tool == "go"

    def finish(self, id):
        approve(id)
        assert self.workflow.run(7, id=id) == ["fee 7 30", "mail 7 30"]
        with worker(ship):
            assert result(f"{id}-ship") == "ship 7 Rome"
        assert (effects_of(f"{id}-pack"), effects_of(f"{id}-ship")) == (["pack"], ["ship"])
        assert hf.default_client().job(f"{id}-label").status() == "queued"


@dataclass
class Offer:
    item: str
    price: Decimal


@hf.workflow
def price(run, item: str) -> Decimal:
    run.ask("price")
    return Decimal("10.50")


@hf.workflow
def offer(run, item: str) -> Offer:
    run.ask("offer")
    return Offer(item, Decimal("10.50"))


def describe(value):
    Ledger().add(f"{hf.call().run} describe {hf.call().key}")
    return repr(value)


@hf.workflow
def compare(run, child: str):
    value = run.child(child, "lamp")
    before = run.step(describe, value)
    run.ask("go")
    return [before, run.step(describe, [value]), repr(value)]


@dataclass
class Parent:
    """Has the result of its child, or waits for it. It must end like a run that the release has finished itself."""

    child: hf.Workflow
    has_result: bool
    effects = ["describe", "describe"]

    def store(self, id):
        with worker(compare, self.child):
            model, parent = (compare.start(self.child.name, id=run) for run in (f"{id}-model", id))
            self.allow(model, self.child.name, "go")
            assert "10.5" in result(model)[0]
            if self.has_result:
                self.allow(parent, self.child.name)
            assert asked(parent).tool == ("go" if self.has_result else self.child.name)

    def finish(self, id):
        assert status(id) == "waiting"
        with worker(compare, self.child):
            self.allow(id, *(["go"] if self.has_result else [self.child.name, "go"]))
            assert result(id) == result(f"{id}-model")

    def allow(self, run, *titles):
        for title in titles:
            question = asked(run)
            assert question.tool == title
            hf.default_client().approve(question)


CASES = {
    "direct": Direct(direct),
    "direct-async": Direct(direct_async),
    "dispatched": Dispatched(dispatch),
    "dispatched-async": Dispatched(dispatch_async),
    "got-decimal": Parent(price, has_result=True),
    "got-dataclass": Parent(offer, has_result=True),
    "awaits-decimal": Parent(price, has_result=False),
    "awaits-dataclass": Parent(offer, has_result=False),
}
