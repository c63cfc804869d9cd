"""The same chat in each framework. Its tool `pay` writes the customer from the framework's context into the ledger."""

import asyncio
import os
from dataclasses import dataclass

import agents
import pydantic_ai
from langchain.agents import create_agent
from langchain.tools import ToolRuntime
from langchain_openai import ChatOpenAI
from pydantic_ai.models.openai import OpenAIChatModel
from support import Ledger

import holdfast_agents as hf
from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner


@dataclass
class Customer:
    name: str


class Chat:
    context = "context"
    """The name of the argument that tools get."""

    def during_payment(self):
        pass

    def pay(self, customer):
        Ledger().add(customer.name if customer else "paid")
        self.during_payment()
        return "receipt"


class LangGraph(Chat):
    def __init__(self, name, tools=None, **options):
        def pay(runtime: ToolRuntime[Customer | None]) -> str:
            """Pays."""
            return self.pay(runtime.context)

        model = ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"])
        self.thing = durable(create_agent(model, [pay]), tools, name=name, **options)
        self.served = self.thing.served

    def call(self, verb, prompt, thread, **options):
        method = getattr(self.thing, {"run": "ainvoke", "start": "astart", "start_sync": "start"}[verb])
        return method({"messages": [("user", prompt)]}, {"configurable": {"thread_id": thread}}, **options)

    def text(self, result):
        return result["messages"][-1].text


class PydanticAI(Chat):
    context = "deps"

    def __init__(self, name, tools=None, **options):
        def pay(context: pydantic_ai.RunContext) -> str:
            """Pays."""
            return self.pay(context.deps)

        capabilities = [durable_pydantic_ai.HoldfastDurability(tools, **options)]
        self.thing = pydantic_ai.Agent(OpenAIChatModel("scripted"), name=name, tools=[pay], capabilities=capabilities)

    def served(self, **factories):
        return durable_pydantic_ai.served(self.thing, **factories)

    def call(self, verb, prompt, thread, **options):
        return getattr(durable_pydantic_ai, verb)(self.thing, prompt, thread=thread, **options)

    def text(self, result):
        return result.output


class OpenAIAgents(Chat):
    def __init__(self, name, tools=None, **options):
        def pay(wrapper: agents.RunContextWrapper) -> str:
            """Pays."""
            return self.pay(wrapper.context)

        self.agent = agents.Agent(name, model="scripted", tools=[agents.function_tool(pay)])
        self.runner = DurableRunner(tools, **options)
        self.thing = self.served()

    def served(self, **factories):
        return self.runner.served(self.agent, **factories)

    def call(self, verb, prompt, thread, **options):
        return getattr(self.runner, verb)(self.agent, prompt, thread=thread, **options)

    def text(self, result):
        return result.final_output


def call_in_process(kind, name, prompt, environment):
    os.environ.clear()
    os.environ.update(environment)
    hf.set_default_client(None)
    asyncio.run(kind(name, stream_tokens=True).call("run", prompt, name, id=name))
