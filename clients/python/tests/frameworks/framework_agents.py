"""The same agent in each framework. A builder takes functions and options, and returns ask(prompt, id, thread)."""

import asyncio
import os

import agents
import pydantic_ai
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from pydantic_ai.models.openai import OpenAIChatModel

from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner


def with_pydantic_ai(functions, tools):
    capabilities = [durable_pydantic_ai.HoldfastDurability(tools)]
    agent = pydantic_ai.Agent(OpenAIChatModel("scripted"), name="support", tools=functions, capabilities=capabilities)
    return lambda prompt, id, thread=None: durable_pydantic_ai.run_sync(agent, prompt, id=id, thread=thread).output


def with_langgraph(functions, tools, is_async=False):
    model = ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"])
    graph = durable(create_agent(model, functions, name="support"), tools)

    def ask(prompt, id, thread=None):
        call = {"messages": [{"role": "user", "content": prompt}]}, {"configurable": {"thread_id": thread or id}}
        state = asyncio.run(graph.ainvoke(*call, id=id)) if is_async else graph.invoke(*call, id=id)
        assert graph.get_state(call[1]).values == state, "the thread differs from what its run returned"
        assert [message.content for message in state["messages"]].count(prompt) == 1
        return state["messages"][-1].text

    return ask


def with_openai_agents(functions, tools, specialists_tools=(), **options):
    agent = agents.Agent("support", model="scripted", tools=[agents.function_tool(each) for each in functions])
    if own := [tool for tool in agent.tools if tool.name in specialists_tools]:
        agent.handoffs = [agents.Agent("specialist", model="scripted", tools=own)]
    runner = DurableRunner(tools)
    return lambda prompt, id, thread=None: runner.run_sync(agent, prompt, id=id, thread=thread, **options).final_output


BUILDERS = {
    "pydantic_ai": with_pydantic_ai,
    "langgraph": with_langgraph,
    "openai_agents": with_openai_agents,
    "langgraph_async": lambda *given: with_langgraph(*given, is_async=True),
    "openai_agents_streamed": lambda *given, **more: with_openai_agents(*given, on_event=lambda event: None, **more),
}
