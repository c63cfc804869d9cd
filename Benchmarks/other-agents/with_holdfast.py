"""Holdfast under a Python framework, with the changed lines of docs/python/frameworks.md.

Each framework is imported only if it is used, because that takes seconds.
"""

import sys

import holdfast_agents as hf
from payments import BANK_KNOWS_KEYS, RUN, TASK, WAITS_FOR_PERSON, pay

EFFECTS: dict[str, str] = {"transfer": "idempotent" if BANK_KNOWS_KEYS else "unprotected"}


def transfer(to: str, amount: int) -> str:
    """Pays money."""
    return pay(to, amount, hf.call().key)


def pydantic_ai() -> None:
    from holdfast_agents.pydantic_ai import HoldfastDurability, run_sync
    from pydantic_ai import Agent

    agent = Agent("openai-chat:any", name="payer", tools=[transfer], capabilities=[HoldfastDurability(EFFECTS)])
    run_sync(agent, TASK, id=RUN)


def langgraph() -> None:
    from holdfast_agents.langgraph import durable
    from langchain.agents import create_agent
    from langchain_openai import ChatOpenAI

    graph = durable(create_agent(ChatOpenAI(model="any"), [transfer]), EFFECTS)
    graph.invoke({"messages": [TASK]}, {"configurable": {"thread_id": RUN}}, id=RUN)


def openai_agents() -> None:
    from agents import Agent, function_tool
    from holdfast_agents.openai_agents import DurableRunner

    DurableRunner(EFFECTS).run_sync(Agent(name="payer", tools=[function_tool(transfer)]), TASK, id=RUN)


try:
    {"pydantic_ai": pydantic_ai, "langgraph": langgraph, "openai_agents": openai_agents}[sys.argv[4]]()
except hf.RunWaiting:
    sys.exit(WAITS_FOR_PERSON)
