"""Each way into an agent of Pydantic AI is durable, or is refused before any effect."""

import asyncio
import json

import pytest
from pydantic_ai import Agent, UserError
from pydantic_ai.models.test import TestModel as AnyModel
from pydantic_ai.ui.ag_ui import AGUIAdapter
from pydantic_ai.ui.vercel_ai import VercelAIAdapter

import holdfast_agents as hf
from holdfast_agents.pydantic_ai import HoldfastDurability

pytestmark = pytest.mark.usefixtures("cluster")


async def run(agent):
    return (await agent.run("Pay.")).output


async def run_sync(agent):
    return (await asyncio.to_thread(agent.run_sync, "Pay.")).output


async def run_stream(agent):
    async with agent.run_stream("Pay.") as response:
        return await response.get_output()


async def run_stream_events(agent):
    async with agent.run_stream_events("Pay.") as events:
        return [event async for event in events][-1].result.output


async def iter(agent):
    async with agent.iter("Pay.") as nodes:
        async for _ in nodes:
            pass
    return nodes.result.output


async def through(adapter, agent, request):
    events = adapter(agent, adapter.build_run_input(json.dumps(request).encode())).run_stream_native()
    return [event async for event in events][-1].result.output


async def ag_ui(agent):
    request = {"threadId": "t", "runId": "r", "state": {}, "tools": [], "context": [], "forwardedProps": {}}
    return await through(AGUIAdapter, agent, request | {"messages": [{"id": "m", "role": "user", "content": "Pay."}]})


async def vercel(agent):
    message = {"id": "m", "role": "user", "parts": [{"type": "text", "text": "Pay."}]}
    return await through(VercelAIAdapter, agent, {"trigger": "submit-message", "id": "t", "messages": [message]})


def paying(payments, table, decorate=lambda function: function):
    def pay() -> str:
        payments.append(1)
        return "paid"

    return Agent(AnyModel(), name="a", tools=[decorate(pay)], capabilities=[HoldfastDurability(table)])


@pytest.mark.parametrize("way", [run, run_sync, run_stream, run_stream_events, iter, ag_ui, vercel])
def test_no_way_skips_an_approval(client, name, way):
    agent = paying(payments := [], {"pay": {"approve": True}})
    with pytest.raises(UserError, match="'pay' would skip its approval"):
        asyncio.run(way(agent))
    with pytest.raises(hf.RunWaiting) as waiting:
        asyncio.run(hf.run_async(name, lambda _: way(agent), id=name))
    assert payments == []
    client.approve(*waiting.value.questions)
    assert "paid" in asyncio.run(hf.run_async(name, lambda _: way(agent), id=name)) and payments == [1]


@pytest.mark.parametrize("rules", [{"lock": "till"}, {"writes": "till"}])
def test_a_plain_call_is_refused_for_the_rules_of_a_table_and_of_a_function(rules):
    payments = []
    for agent in (paying(payments, {"pay": rules}), paying(payments, {}, hf.tool(**rules))):
        with pytest.raises(UserError, match="outside of a run"):
            agent.run_sync("Pay.")
    assert payments == []


def test_a_plain_call_without_such_rules_passes_with_one_warning():
    agent = paying(payments := [], {"pay": {"effect": "pure", "reads": "till"}})
    with pytest.warns(UserWarning, match="does not record this call") as warnings:
        assert all("paid" in agent.run_sync("Pay.").output for _ in range(2))
    assert len(warnings) == 1 and payments == [1, 1]
