"""The application whose runs a release stores, and which later builds continue.

Stored runs replay this code, so keep the steps of a case as they are. A new case is only in later samples.
"""

import asyncio
import operator
import os
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, TypedDict

import pytest
from agents import SQLiteSession
from framework_agents import BUILDERS
from langgraph.graph import START, StateGraph
from langgraph.types import Command, interrupt
from released_support import scripted
from support import Ledger

import holdfast_agents as hf
from holdfast_agents.langgraph import durable
from holdfast_agents.testing import crash_at


def effect(name, kind="unprotected", **rules):
    def act(order, cents=500):
        Ledger().add(f"{hf.call().run} {name} {hf.call().key}")
        return f"{name} {order} {cents}"

    return hf.tool(name=name, effect=kind, **rules)(act)


def effects_of(run):
    """The names of a run's effects. A charge that is repeated under its key counts once, as it does for a bank."""
    lines = [line.split()[1:] for line in Ledger().lines(f"{run} ")]
    repeats = {tuple(line) for line in lines if line[0] == "charge"}
    return sorted([name for name, _ in lines if name != "charge"] + [name for name, _ in repeats])


def approve(run, arguments=None):
    client = hf.default_client()
    (question,) = client.questions(run)
    assert question.reason == "permission"
    client.approve(question, arguments)


@hf.workflow(refusals=ValueError)
async def book(run, order: int):
    booked = await run.all(
        hf.Step(effect("flight"), order).options(undo=effect("no-flight")),
        hf.Step(effect("hotel", lock="order/{order}"), order).options(undo=effect("no-hotel")),
    )
    if not await run.ask("go", {"order": order}):
        raise ValueError("not wanted")
    return [*booked, await run.step(effect("mail"), order)]


@hf.workflow
def pay(run, order: int):
    fee = run.step(effect("fee"), order, key="fee")
    large = effect("pay", lock="order/{order}", approve={"cents": {"minimum": 100}})
    return [fee, *run.all(hf.Step(effect("note"), order), hf.Step(large, order))]


@hf.workflow
def sell(run, order: int):
    return [run.step(effect("charge", "idempotent"), order), run.step(effect("mail"), order)]


@hf.workflow
def abandon(run, order: int):
    run.step(effect("flight"), order, undo=effect("no-flight", approve=True))
    run.step(effect("hotel"), order, undo=effect("no-hotel"))
    raise ValueError("no car")


class Booked:
    """Waits for an answer, after two steps that ran side by side."""

    effects = ["flight", "hotel", "mail"]

    def store(self, id):
        with pytest.raises(hf.RunWaiting):
            book.run(7, id=id)

    def finish(self, id):
        approve(id)
        assert book.run(7, id=id) == ["flight 7 500", "hotel 7 500", "mail 7 500"]


class Undone(Booked):
    effects = ["flight", "hotel", "no-flight", "no-hotel"]

    def finish(self, id):
        hf.default_client().deny(*hf.default_client().questions(id))
        with pytest.raises(ValueError, match="not wanted"):
            book.run(7, id=id)


class HalfUndone:
    """Has undone one step, and waits for the permission to undo the other. It goes on even without `refusals`."""

    effects = Undone.effects

    def store(self, id):
        with pytest.raises(hf.RunWaiting):
            hf.workflow(refusals=ValueError)(abandon.function).run(7, id=id)
        assert effects_of(id) == ["flight", "hotel", "no-hotel"]

    def finish(self, id):
        approve(id)
        with pytest.raises(ValueError, match="no car"):
            abandon.run(7, id=id)


class Edited:
    """One of two parallel steps has ended, and the other needs permission."""

    effects = ["fee", "note", "pay"]

    def store(self, id):
        with pytest.raises(hf.RunWaiting):
            pay.run(7, id=id)

    def finish(self, id):
        approve(id, {"order": 7, "cents": 80})
        assert pay.run(7, id=id) == ["fee 7 500", "note 7 500", "pay 7 80"]


class AskedAgain(Edited):
    """A person has changed a call's arguments, and the call has crashed. Its second question is open."""

    def store(self, id):
        super().store(id)
        approve(id, {"order": 7, "cents": 80})
        with crash_at("pay"):
            pay.run(7, id=id)
        super().store(id)

    def finish(self, id):
        (question,) = hf.default_client().questions(id)
        assert (question.reason, question.arguments["cents"], question.id[-2:]) == ("unknown", 80, ".2")
        hf.default_client().settle(question, "paid")
        assert pay.run(7, id=id) == ["fee 7 500", "note 7 500", "paid"]


@dataclass
class Crashed:
    step: str
    effects = ["charge", "mail"]

    def store(self, id):
        with crash_at(self.step):
            sell.run(7, id=id)

    def finish(self, id):
        if self.step == "mail":
            with pytest.raises(hf.RunWaiting) as waiting:
                sell.run(7, id=id)
            assert [question.reason for question in waiting.value.questions] == ["unknown"]
            hf.default_client().settle(*waiting.value.questions, "mail 7 500")
        else:
            try:
                sell.run(7, id=id)
            except hf.RunWaiting as old:
                # In an old sample the other side may have forgotten the key, so a person must allow the repeat.
                assert [(question.tool, question.reason) for question in old.questions] == [("charge", "unknown")]
                hf.default_client().approve(*old.questions)
        assert sell.run(7, id=id) == ["charge 7 500", "mail 7 500"]


@dataclass
class Agent:
    """Has made one call, and waits for the permission for the next."""

    framework: str
    effects = ["mail", "refund", "reserve"]

    def store(self, id):
        with pytest.raises(hf.RunWaiting):
            self.ask(id)

    def finish(self, id):
        approve(id)
        answer, requests = self.ask(id)
        assert answer == "Refunded."
        results = [[message.text for message in request if message.call_id] for request in requests]
        assert results == [["reserve 7 500", "refund 7 900"], ["reserve 7 500", "refund 7 900", "mail 7 500"]]

    def ask(self, id):
        def reserve(order: int) -> str:
            """Reserves the money."""
            return effect("reserve")(order)

        def refund(order: int, cents: int) -> str:
            """Pays it back."""
            return effect("refund")(order, cents)

        def mail(order: int) -> str:
            """Tells the customer."""
            return effect("mail")(order)

        calls = [("reserve", {"order": 7}), ("refund", {"order": 7, "cents": 900}), ("mail", {"order": 7})]
        script = [{"calls": [{"tool": tool, "arguments": arguments}]} for tool, arguments in calls]
        with scripted([*script, {"say": "Refunded."}]) as model:
            rules = {"refund": {"approve": {"cents": {"minimum": 100}}, "lock": "order/{order}"}}
            return self.send([reserve, refund, mail], rules, id), model.requests

    def send(self, tools, rules, id):
        return BUILDERS[self.framework](tools, rules)("Refund order 7.", id, thread=id)


class AgentWithSession(Agent):
    """Has streamed, and has read a history that the journal knows only by its digest."""

    def send(self, tools, rules, id):
        with closing(SQLiteSession(id, Path(os.environ["LEDGER"]).with_name("session"))) as session:
            if not asyncio.run(session.get_items()):
                asyncio.run(session.add_items([{"role": "system", "content": "Be brief."}]))
            return BUILDERS[self.framework](tools, rules, session=session)("Refund order 7.", id)


class Notes(TypedDict):
    notes: Annotated[list[str], operator.add]


class Thread:
    """A thread of LangGraph with one finished turn, and one that its graph has interrupted."""

    effects = ["draft", "draft", "send", "send"]

    def store(self, id):
        graph, config = self.graph(id), {"configurable": {"thread_id": id}}
        graph.invoke({"notes": ["first"]}, config, id=f"{id}-1")
        graph.invoke(Command(resume="yes"), config, id=f"{id}-2")
        graph.invoke({"notes": ["second"]}, config, id=f"{id}-3")

    def finish(self, id):
        graph, config = self.graph(id), {"configurable": {"thread_id": id}}
        first = ["first", "draft", "yes", "send"]
        assert [len(state.values["notes"]) for state in graph.get_state_history(config)] == [6, 5, 4, 4, 3, 2, 1, 0]
        assert [each.value for each in graph.get_state(config).interrupts] == ["Send it?"]
        assert graph.invoke(Command(resume="yes"), config, id=f"{id}-2") == {"notes": first}
        state = graph.invoke(Command(resume="now"), config, id=f"{id}-4")
        assert state == {"notes": [*first, "second", "draft", "now", "send"]}

    def graph(self, id):
        def node(name):
            def act(state):
                Ledger().add(f"{id} {name} {hf.call().key}")
                return {"notes": [name]}

            return name, act

        builder = StateGraph(Notes).add_edge(START, "draft")
        builder.add_sequence([node("draft"), ("review", lambda _: {"notes": [interrupt("Send it?")]}), node("send")])
        return durable(builder.compile(name="letters"), nodes={"draft": "unprotected", "send": "unprotected"})


class Values:
    """A fenced value and a map, whose fences outlast the upgrade."""

    effects = []

    def store(self, id):
        with hf.lock(id) as lease:
            lease.write({"token": lease.token})
            hf.default_client().map(id).write(put={"a": "1"}, token=lease.token)

    def finish(self, id):
        entries = hf.default_client().map(id)
        with hf.lock(id) as lease:
            earlier = lease.read()["token"]
            assert lease.token > earlier and lease.write(None) == 2
        with pytest.raises(hf.StaleToken):
            entries.write(clear=True, token=earlier - 1)
        assert entries.range() == [("a", "1")]


def rows():
    Ledger().add(f"{hf.call().run} load {hf.call().key}")
    return [{"price": number / 4, "id": number} for number in range(200)]


def total(rows):
    Ledger().add(f"{hf.call().run} add {hf.call().key}")
    return sum(row["price"] for row in rows)


@hf.workflow
def report(run):
    loaded = run.step(rows)
    cents = run.step(total, loaded)
    run.ask("go")
    return [repr(loaded[3:5]), cents]


class Rows:
    """Has a result whose rows share their shapes, and an argument that the journal knows only by its digest."""

    effects = ["add", "load"]

    def store(self, id):
        with pytest.raises(hf.RunWaiting):
            report.run(id=id)

    def finish(self, id):
        approve(id)
        assert report.run(id=id) == ["[{'price': 0.75, 'id': 3}, {'price': 1.0, 'id': 4}]", 4975]


CASES = {
    "booked": Booked(),
    "undone": Undone(),
    "half-undone": HalfUndone(),
    "edited": Edited(),
    "asked-again": AskedAgain(),
    "repeated": Crashed("charge"),
    "unknown": Crashed("mail"),
    "langgraph": Agent("langgraph"),
    "pydantic-ai": Agent("pydantic_ai"),
    "openai-agents": Agent("openai_agents"),
    "openai-session": AgentWithSession("openai_agents_streamed"),
    "thread": Thread(),
    "values": Values(),
    "rows": Rows(),
}
