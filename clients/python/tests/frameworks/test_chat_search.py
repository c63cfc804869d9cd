"""Plays generated conversations on a busy database. HOLDFAST_SEEDS says how many.

Each order is owed 100 cents. The staff and the agents refund what they believe is left, so in every serial order
nobody pays too much. An agent knows only what it has read, or has been told.
"""

import os
import random
import re
from typing import TypedDict

import pytest
from desks import OWED, REFUND, SALE, SPECIALISTS_TOOLS, Desk, calling
from langgraph.graph import START, StateGraph
from langgraph.types import Command, interrupt
from mutant_programs import always_false, mutant_program
from test_transaction_agents import FRAMEWORKS, call

import holdfast_agents as hf
from holdfast_agents._adapters.cohorts import Cohorts
from holdfast_agents.langgraph import durable

COUNT = int(os.environ.get("HOLDFAST_SEEDS", "12"))
SEED = int(os.environ.get("HOLDFAST_SEED", "1"))
ORDERS = (1, 2, 3)


class Conversation:
    def __init__(self, desk, seed):
        self.desk = desk
        self.chance = random.Random(seed)
        self.beliefs = {}
        self.faults = []

    def play(self):
        desk, chance = self.desk, self.chance
        desk.shop.sql("DELETE FROM refunds; DELETE FROM orders WHERE id > 3")
        desk.begin_conversation()
        pace = chance.choice([0, 0.5, 1])
        desk.on_request = lambda: chance.random() < pace and desk.shop.sql(SALE)
        desk.on_question = self.answer
        for _ in range(chance.randint(1, 3)):
            # The conversation may have been handed to an agent that cannot read what is owed.
            tools = [name for name in desk.tools if name != "owed" or chance.random() < 0.5]
            desk.say(self.message(tools), *tools)
            if chance.random() < 0.5:
                desk.remove("legacy")
        return self.faults + [f"order {id} was refunded too much" for id in ORDERS if self.owed(id) < 0]

    def answer(self, question):
        self.let_staff_refund()
        if question.is_for_operator and "owed(" in question.message:
            hf.default_client().deny(question, "a refund depends on that read")
        else:
            hf.default_client().approve(question)

    def owed(self, id):
        return self.desk.shop.sql(OWED, id)[0][0]

    def let_staff_refund(self):
        for id in ORDERS:
            if self.chance.random() < 0.3 and self.owed(id) > 0:
                self.desk.shop.sql(REFUND, id, 50)

    def message(self, tools):
        chance = self.chance
        aside = chance.choice([name for name in ("sales", "browse", "clock", "legacy", "account") if name in tools])
        yield from self.read(tools, aside, **({"id": 1} if aside in ("legacy", "account") else {}))
        yield from self.look(tools, chance.choice(ORDERS))
        self.let_staff_refund()
        if self.desk.framework == "openai_agents" and chance.random() < 0.5:
            assert "specialist" in (yield call("transfer_to_specialist"))
            tools = SPECIALISTS_TOOLS
        if chance.random() < 0.7:
            yield from self.settle(tools, chance.choice(sorted(self.beliefs)))

    def read(self, tools, tool, **arguments):
        is_own = tool in tools and self.chance.random() < 0.5
        return (yield call(tool, **arguments) if is_own else self.desk.subagent(calling(call(tool, **arguments)), tool))

    def look(self, tools, id):
        self.beliefs[id] = int((yield from self.read(tools, "owed", id=id)))

    def settle(self, tools, id):
        tool = self.chance.choice(["pay", "ask"])
        for _ in range(8):
            if self.chance.random() < 0.4:
                stale = yield from self.pay(tool, id, self.beliefs)
            else:
                stale = yield self.desk.subagent(self.pay(tool, id, self.beliefs.copy()), "account", tool)
            if stale == "none":
                break
            for order in stale.split():
                yield from self.look(tools, int(order))
        if self.owed(id) > 0:
            self.faults.append(f"the refund of order {id} has not got through")
        self.beliefs[id] = 0

    def pay(self, tool, id, beliefs):
        """Returns the orders that must be read again."""
        if self.chance.random() < 0.7:
            yield call("account", id=id)
        for _ in range(12):
            if beliefs[id] <= 0 or (result := (yield call(tool, id=id, cents=beliefs[id]))) == "paid":
                break
            beliefs |= {int(one): int(cents) for one, cents in re.findall(r"owed\(id=(\d)\) now gives: (\d+)", result)}
            if stale := re.findall(r"owed\(\{\W+id\W+(\d)", result):
                return " ".join(stale)
        return "none"


@pytest.fixture
def faults(open_shop, scripted):
    def search(framework, seeds):
        desk = Desk(open_shop("psycopg", strict=True), framework, scripted)
        return (f"seed {seed}: {fault}" for seed in seeds for fault in Conversation(desk, seed).play())

    return search


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_each_conversation_is_serial_and_gets_its_writes_through(faults, framework):
    seeds = range(SEED + FRAMEWORKS.index(framework), SEED + COUNT, len(FRAMEWORKS))
    assert list(faults(framework, seeds)) == []


def test_the_search_finds_a_subagent_that_ignores_those_before_it(faults, monkeypatch):
    monkeypatch.setattr(Cohorts, "note_call", lambda *_: [])
    assert any("too much" in fault for fault in faults("pydantic_ai", range(1, 200)))


class Claim(TypedDict, total=False):
    cents: int


def play_graph(shop, chance, name):
    """A node looks, and a later one pays. Returns how the payment has ended, and how it should have."""

    def pay(claim):
        if looks_aside:
            shop.get(2)
        shop.refund(1, claim["cents"])

    between = {
        "staff": lambda claim: shop.sql(REFUND, 1, 50),
        "sale": lambda claim: shop.sql(SALE),
        "pause": lambda claim: interrupt("Go on?") and None,
        "aside": lambda claim: shop.get(3) and None,
    }
    looks_aside, chosen = chance.random() < 0.7, chance.choices(list(between), k=chance.randint(1, 4))
    builder, previous = StateGraph(Claim), START
    for number, node in enumerate([lambda claim: {"cents": 100 - shop.refunded(1)}, *map(between.get, chosen), pay]):
        if chance.random() < 0.3:
            node = StateGraph(Claim).add_node("inner", node).add_edge(START, "inner").compile()
        builder.add_node(f"node{number}", node).add_edge(previous, f"node{number}")
        if chance.random() < 0.5:
            builder.add_node(f"beside{number}", between["aside"]).add_edge(previous, f"beside{number}")
        previous = f"node{number}"
    graph = durable(builder.compile(), name=name)
    shop.sql("DELETE FROM refunds")
    # After a pause the graph cannot repeat its read, so a conflict would fail each later message too.
    wanted = "paid" if "staff" not in chosen else "question" if "pause" in chosen else "conflict"
    try:
        for given in [{}] + [Command(resume=True)] * chosen.count("pause"):
            graph.invoke(given, {"configurable": {"thread_id": name}})
    except hf.Conflict:
        return "conflict", wanted
    except hf.RunWaiting as waiting:
        assert waiting.questions[0].is_for_operator
        hf.default_client().cancel(waiting.run)
        return "question", wanted
    assert shop.refunds()[-1] == (1, 100)
    return "paid", wanted


def test_each_graph_with_interrupts_has_a_conflict_only_after_a_stale_read(open_shop, name):
    shop = open_shop("psycopg", strict=True)
    for seed in range(SEED, SEED + COUNT):
        end, wanted = play_graph(shop, random.Random(seed), f"{name}-{seed}")
        assert end == wanted, f"seed {seed}"


def test_the_search_finds_a_graph_that_fails_for_a_read_that_it_cannot_repeat(open_shop, name, tmp_path):
    shop = open_shop("psycopg", strict=True)
    with mutant_program(tmp_path, always_false("mayEscalate")):
        ends = (play_graph(shop, random.Random(seed), f"{name}-{seed}") for seed in range(1, 200))
        assert ("conflict", "question") in ends
