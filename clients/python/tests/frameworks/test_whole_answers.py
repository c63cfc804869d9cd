"""No call passes an earlier one or a question of its answer, however long a middleware holds that one back."""

import asyncio
import os
import time

import agents
import pydantic_ai
import pytest
from framework_agents import BUILDERS
from langchain.agents import create_agent
from langchain.agents.middleware import AgentMiddleware
from langchain_openai import ChatOpenAI
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from pydantic_ai.capabilities import AbstractCapability
from pydantic_ai.models.openai import OpenAIChatModel

import holdfast_agents as hf
from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents.langgraph import _tasks, durable
from holdfast_agents.openai_agents import DurableRunner

TABLE = {"pay": {"approve": True}}
# Longer than the engine waits for a call of which it has heard nothing.
DELAY = 1.3


def delay(tool):
    return DELAY if tool == "pay" else 0


class SlowMiddleware(AgentMiddleware):
    def wrap_tool_call(self, request, handler):
        time.sleep(delay(request.tool_call["name"]))
        return handler(request)

    async def awrap_tool_call(self, request, handler):
        await asyncio.sleep(delay(request.tool_call["name"]))
        return await handler(request)


def model():
    return ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"])


def arguments(id, **config):
    return {"messages": ["Refund."]}, {"configurable": {"thread_id": id}, **config}


def sent_calls(functions, id):
    graph = durable(create_agent(model(), functions, middleware=[SlowMiddleware()]), TABLE)
    return lambda: graph.invoke(*arguments(id), id=id)


def async_sent_calls(functions, id):
    graph = durable(create_agent(model(), functions, middleware=[SlowMiddleware()]), TABLE)
    return lambda: asyncio.run(graph.ainvoke(*arguments(id), id=id))


def one_node(functions, id, **config):
    tools = ToolNode(functions, wrap_tool_call=SlowMiddleware().wrap_tool_call)
    nodes = [("model", lambda state: {"messages": [model().invoke(state["messages"])]}), ("tools", tools)]
    graph = durable(StateGraph(MessagesState).add_sequence(nodes).add_edge(START, "model").compile(), TABLE)
    return lambda: graph.invoke(*arguments(id, **config), id=id)


def capability(functions, id):
    class Slow(AbstractCapability):
        async def wrap_tool_execute(self, ctx, *, call, tool_def, args, handler):
            await asyncio.sleep(delay(call.tool_name))
            return await handler(args)

    capabilities = [Slow(), durable_pydantic_ai.HoldfastDurability(TABLE)]
    agent = pydantic_ai.Agent(OpenAIChatModel("scripted"), name="support", tools=functions, capabilities=capabilities)
    return lambda: durable_pydantic_ai.run_sync(agent, "Refund.", id=id)


def run_hooks(functions, id):
    class Slow(agents.RunHooks):
        async def on_tool_start(self, context, agent, tool):
            await asyncio.sleep(delay(tool.name))

    agent = agents.Agent("support", model="scripted", tools=list(map(agents.function_tool, functions)))
    return lambda: DurableRunner(TABLE).run_sync(agent, "Refund.", id=id, hooks=Slow())


def tools_for(effects):
    def pay(cents: int) -> str:
        """Pays."""
        effects.append("pay")
        return "paid"

    def mail(number: int) -> str:
        """Says that the money is on its way."""
        effects.append(number)
        return "sent"

    return [pay, mail]


def answer(*calls):
    return [{"calls": list(calls)}, {"say": "Done."}]


def mail(number):
    return {"tool": "mail", "arguments": {"number": number}}


PAY = {"tool": "pay", "arguments": {"cents": 5}}


@pytest.mark.parametrize("build", [sent_calls, async_sent_calls, one_node, capability, run_hooks])
def test_no_mail_passes_a_slow_payment_that_is_denied(client, scripted, name, build):
    scripted(answer(mail(1), PAY, mail(2)))
    ask = build(tools_for(effects := []), name)
    with pytest.raises(hf.RunWaiting) as waiting:
        ask()
    client.deny(*waiting.value.questions)
    ask()
    assert effects == []


@pytest.mark.parametrize("framework", ["pydantic_ai", "langgraph", "langgraph_async", "openai_agents"])
def test_calls_that_are_rejected_or_wait_for_a_thread_hold_up_no_other(client, scripted, name, framework):
    wrong = {"tool": "pay", "arguments": {"cents": "many"}}
    scripted(answer(wrong, *map(mail, range(40)), wrong))
    BUILDERS[framework](tools_for(effects := []), {})("Refund.", name)
    assert effects == list(range(40))


class OneAtATime(AgentMiddleware):
    def __init__(self):
        self.turn = asyncio.Lock()

    async def awrap_tool_call(self, request, handler):
        async with self.turn:
            return await handler(request)


@pytest.mark.parametrize(("rules", "asked"), [({"approve": True}, ["mail", "pay"]), ("pure", ["pay"])])
def test_a_middleware_may_hold_a_question_behind_a_call_that_no_denial_stops(client, scripted, name, rules, asked):
    def ask():
        graph = durable(create_agent(model(), tools, middleware=[OneAtATime()]), TABLE | {"mail": rules})
        asyncio.run(graph.ainvoke(*arguments(name), id=name))

    scripted(answer(mail(1), PAY))
    tools = tools_for(effects := [])
    for tool in asked:
        with pytest.raises(hf.RunWaiting) as waiting:
            ask()
        assert [question.tool for question in waiting.value.questions] == [tool]
        client.approve(*waiting.value.questions)
    ask()
    assert effects == [1, "pay"]


def test_calls_reach_a_middleware_in_their_order_although_the_engine_replies_in_another(
    client, scripted, name, monkeypatch
):
    class Recorder(AgentMiddleware):
        async def awrap_tool_call(self, request, handler):
            seen.append(request.tool_call["args"])
            return await handler(request)

    async def check_with_late_first_reply(run):
        open_checks.append(run)
        await asyncio.sleep(0.3 if len(open_checks) == 1 else 0)
        await check(run)
        open_checks.pop()

    seen = []
    open_checks = []
    check = _tasks.run_is_live
    monkeypatch.setattr(_tasks, "run_is_live", check_with_late_first_reply)
    scripted(answer(mail(1), mail(2), mail(3)))
    graph = durable(create_agent(model(), tools_for([]), middleware=[Recorder()]), TABLE)
    asyncio.run(graph.ainvoke(*arguments(name), id=name))
    assert seen == [mail(number)["arguments"] for number in (1, 2, 3)]


def test_a_node_that_makes_one_call_at_a_time_does_not_wait_for_a_later_question(client, scripted, name):
    scripted(answer(mail(1), PAY, mail(2)))
    ask = one_node(tools_for(effects := []), name, max_concurrency=1)
    with pytest.raises(hf.RunWaiting) as waiting:
        ask()
    client.deny(*waiting.value.questions)
    ask()
    assert effects == [1]
