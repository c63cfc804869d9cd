"""One agent in each framework. It books, and then asks for a refund that needs an approval and is always refused.

A callback of each keeps it from booking twice by a look into the ledger, so it answers otherwise in a replay.
"""

import json

import agents
import pydantic_ai
from langchain.agents import create_agent
from langchain.agents.middleware import wrap_tool_call
from langchain_core.messages import ToolMessage
from langchain_openai import ChatOpenAI
from pydantic_ai.capabilities import Hooks
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider
from trees import ledger, refund

import holdfast_agents as hf
from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner

RULES = {"refund": {"approve": True}}


def script(release):
    def turn(messages):
        order, what = next(message.text for message in messages if message.role == "user").strip('"').split()
        tools = [release.tool.name, "refund"][sum(message.role == "assistant" for message in messages) :]
        return (
            {"calls": [{"tool": tools[0], "arguments": {"order": order, "what": what}}]} if tools else {"say": "Done."}
        )

    return turn


def has_booked(order, what):
    return any(tuple(row) == ("done", what, hf.current_run().id) for row in ledger().rows(order))


def served(release, url):
    return [build(release, url) for build in (with_langgraph, with_openai, with_pydantic)]


def with_langgraph(release, url):
    @wrap_tool_call
    async def once(request, handler):
        call = request.tool_call
        if call["name"] != "refund" and has_booked(**call["args"]):
            return ToolMessage("already booked", tool_call_id=call["id"])
        return await handler(request)

    model = ChatOpenAI(model="scripted", base_url=url, api_key="none")
    agent = create_agent(model, [release.tool, refund], name=f"{release.name}-langgraph", middleware=[once])
    return durable(agent, RULES).served()


def with_openai(release, url):
    @agents.tool_input_guardrail
    def once(data):
        if has_booked(**json.loads(data.context.tool_arguments)):
            return agents.ToolGuardrailFunctionOutput.reject_content("already booked")
        return agents.ToolGuardrailFunctionOutput.allow()

    agents.set_tracing_disabled(True)
    model = agents.OpenAIChatCompletionsModel("scripted", agents.AsyncOpenAI(base_url=url, api_key="none"))
    book = agents.function_tool(release.tool, name_override=release.tool.name, tool_input_guardrails=[once])
    agent = agents.Agent(f"{release.name}-openai", model=model, tools=[book, agents.function_tool(refund)])
    runner = DurableRunner(RULES)
    release.inline["inline openai"] = lambda prompt: runner.run(agent, prompt)
    return runner.served(agent)


def with_pydantic(release, url):
    async def once(context, *, call, tool_def, args):
        if call.tool_name != "refund" and has_booked(**args):
            raise pydantic_ai.ModelRetry("already booked")
        return args

    def retrying_refund(order: str, what: str) -> None:
        raise pydantic_ai.ModelRetry("the account is locked")

    agent = pydantic_ai.Agent(
        OpenAIChatModel("scripted", provider=OpenAIProvider(base_url=url, api_key="none")),
        name=f"{release.name}-pydantic",
        tools=[
            pydantic_ai.Tool(release.tool, name=release.tool.name),
            pydantic_ai.Tool(retrying_refund, name="refund"),
        ],
        capabilities=[Hooks(before_tool_execute=once), durable_pydantic_ai.HoldfastDurability(RULES)],
    )
    release.inline["inline pydantic"] = agent.run
    return durable_pydantic_ai.served(agent)
