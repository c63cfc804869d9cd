"""Draws ways to call one tool. Its function counts what has passed a cap, and its undo what it gets back."""

import functools
import os
from contextlib import suppress
from random import Random

import agents
import pydantic_ai
import pytest
from framework_agents import BUILDERS
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from langgraph.graph import START, MessagesState, StateGraph
from pydantic_ai.models.openai import OpenAIChatModel
from support import PATIENCE, worker
from test_effect_transactions import once
from test_transaction_agents import call

import holdfast_agents as hf
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability, run_sync

USUAL = 7


def wrapped(function, factor=1, times=1):
    @functools.wraps(function)
    def wrapper(cents: int = USUAL):
        return [function(cents * factor) for _ in range(times)][0]

    return wrapper


def around(function):
    @hf.tool(effect="idempotent")
    def settle(cents: int = USUAL):
        """Settles a claim."""
        return function(cents)

    return settle


def pydantic_agent(name, table=None, **options):
    capabilities = [HoldfastDurability(table)]
    return pydantic_ai.Agent(OpenAIChatModel("scripted"), name=name, capabilities=capabilities, **options)


def graph_agent(name, *tools):
    return create_agent(ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"]), tools, name=name)


def invoke(graph, id, table=None):
    durable(graph, table, name="outer").invoke({"messages": ["Go."]}, {"configurable": {"thread_id": id}}, id=id)


def in_workflow(spell):
    return lambda tool, given, id, script: hf.run_sync("wires", lambda run: spell(run, tool, given), id=id)


def by_model(framework):
    def ask(tool, given, id, script):
        script(once(tool.__name__, **given))
        BUILDERS[framework]([tool], None)("Go.", id)

    return ask


def with_prefix(tool, given, id, script):
    script(once(f"bank_{tool.__name__}", **given))
    toolset = pydantic_ai.FunctionToolset([tool], id="bank").prefixed("bank")
    run_sync(pydantic_agent("support", toolsets=[toolset]), "Go.", id=id)


def renamed(tool, given, id, script):
    script(once("send", **given))
    agent = agents.Agent("support", model="scripted", tools=[agents.function_tool(tool, name_override="send")])
    DurableRunner().run_sync(agent, "Go.", id=id)


def in_node(tool, given, id, script):
    def pay(state):
        tool(**given)

    graph = StateGraph(MessagesState).add_node(pay).add_edge(START, "pay")
    invoke(graph.compile(), id)


WAYS = {
    "direct": in_workflow(lambda run, tool, given: tool(**given)),
    "named": in_workflow(lambda run, tool, given: run.step(tool, name="pay ann", **given)),
    "partial": in_workflow(lambda run, tool, given: run.step(functools.partial(tool, *given.values()))),
    "prefix": with_prefix,
    "renamed": renamed,
    "node": in_node,
    **{framework: by_model(framework) for framework in BUILDERS},
}
# Holdfast may refuse these, and must not let them pass uncounted.
DISGUISES = [around, functools.partial(wrapped, factor=100), functools.partial(wrapped, times=9)]


class Bank:
    def __init__(self, name, result=None):
        self.paid, self.recalled = [], []

        def recall(cents: int = 0):
            self.recalled.append((cents, hf.call().result))

        @hf.tool(name=f"wire_{name[5:]}", effect="idempotent", undo=recall)
        def wire(cents: int = USUAL):
            """Wires money."""
            self.paid.append(cents)
            return result

        self.wire = wire


@pytest.mark.parametrize("seed", range(int(os.environ.get("HOLDFAST_SEEDS", "4"))))
def test_no_call_passes_a_cap_uncounted(controls, scripted, name, seed):
    random, bank = Random(seed), Bank(name)
    controls.cap(name, 200, tool=bank.wire.name, sum="cents", within=3600)
    for number, way in enumerate(random.sample(sorted(WAYS) * 2, 2 * len(WAYS))):
        disguise = random.choice([None, None, wrapped, *DISGUISES])
        given = random.choice([{}, {"cents": random.randint(1, 20)}, {"cents": 900}])
        before, counted = len(bank.paid), controls.status().caps[0].total
        with suppress(hf.RunWaiting):
            WAYS[way](disguise(bank.wire) if disguise else bank.wire, given, f"{name}-{number}", scripted)
        assert sum(bank.paid) <= controls.status().caps[0].total <= 200, (way, disguise, given)
        if disguise not in DISGUISES and counted + given.get("cents", USUAL) <= 200:
            assert len(bank.paid) == before + 1, f"{way} with {given} is within the cap"


@pytest.mark.parametrize("result", [None, False, ["sales"], "false"])
def test_an_undo_gets_what_the_function_got_and_returned(controls, scripted, name, result):
    bank = Bank(name, result)
    for way, ask in WAYS.items():
        ask(bank.wire, {}, f"{name}-{way}", scripted)
    with worker(bank.wire):
        controls.undo(controls.plan_undo(tool=bank.wire.name)).result(PATIENCE)
    assert bank.recalled == [(USUAL, result)] * len(WAYS)


def test_the_refusal_of_a_hidden_call_names_both_tools(controls, name):
    bank = Bank(name)
    hf.run_sync(name, lambda run: around(bank.wire)())
    controls.switch("hold", tool=bank.wire.name)
    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync(name, lambda run: around(bank.wire)())
    assert f"{bank.wire.name} was not called" in (message := waiting.value.questions[0].message)
    assert "inside the step settle" in message and bank.paid == [USUAL]


def handoff(name, tool):
    inner = agents.Agent(name, model="scripted", tools=[agents.function_tool(tool)])
    outer = agents.Agent("outer", model="scripted", handoffs=[agents.handoff(inner, tool_name_override="delegate")])
    return lambda id: DurableRunner().run_sync(outer, "Go.", id=id)


def pydantic_subagent(name, tool):
    async def delegate() -> str:
        return (await pydantic_agent(name, tools=[tool]).run("Pay.")).output

    return lambda id: run_sync(pydantic_agent("outer", {"delegate": "delegate"}, tools=[delegate]), "Go.", id=id)


def graph_subagent(name, tool):
    def delegate() -> str:
        """Asks the cashier."""
        return graph_agent(name, tool).invoke({"messages": ["Pay."]})["messages"][-1].text

    return lambda id: invoke(graph_agent("outer", delegate), id, {"delegate": "delegate"})


@pytest.mark.parametrize("build", [handoff, pydantic_subagent, graph_subagent])
def test_a_switch_finds_an_inner_agent(controls, scripted, name, build):
    def answer(messages):
        if messages[-1].text == "Go.":
            return call("delegate")
        has_begun = messages[-1].text == "Pay." or name in messages[-1].text
        return call(bank.wire.name, cents=1) if has_begun else {"say": "Done."}

    bank = Bank(name)
    scripted(answer)
    ask = build(name, bank.wire)
    ask(f"{name}-1")
    assert [effect.tool for effect in controls.list(agent=name).effects] == [bank.wire.name]
    assert controls.switch("refuse", agent=name).warnings == []
    ask(f"{name}-2")
    assert bank.paid == [1]
