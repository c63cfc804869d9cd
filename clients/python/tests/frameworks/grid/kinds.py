"""One agent of each kind. All have the tool `act`, which needs an approval from 1,000 cents on."""

import json

import agents
import pydantic_ai
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from pydantic_ai.models.openai import OpenAIChatModel

import holdfast_agents as hf
from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents._adapters.conversation import ModelTurn, record_turn
from holdfast_agents.langgraph import HoldfastSaver, durable
from holdfast_agents.openai_agents import DurableRunner

from . import outside

act = hf.tool(approve={"cents": {"minimum": 1000}})(outside.act)


def renamed(options):
    return {"run_context" if name == "context" else name: value for name, value in options.items()}


class AgentFile:
    title, name = "an agent file", "grid-file"

    def __init__(self, world, folder):
        model = {"name": "openai:scripted", "base_url": world.model.url}
        file = {"name": self.name, "model": model, "tools": [{"python": "grid_tools"}]}
        (folder / "grid_tools.py").write_text(
            "import holdfast_agents as hf\nfrom grid import outside\n"
            f"act = hf.tool(approve={act.approve})(outside.act)\n"
        )
        (folder / "clerk.yml").write_text(json.dumps(file))
        world.launch("worker", "agents", "--agents", folder)
        self.served = None

    def start(self, text, client=None, **options):
        return (client or hf.default_client()).start(self.name, text, **options)

    run = arun = start


class Workflow:
    title, name = "a workflow", "grid-workflow"

    def __init__(self, world, folder):
        self.served = hf.Workflow(self._code, name=self.name)
        self.start, self.run, self.arun = self.served.start, self.served.run, self.served.run_async

    @staticmethod
    async def _code(run, text: str) -> str:
        for number, (_, order, *cents) in enumerate(word.split(":") for word in text.split()[1:]):
            record_turn(run, str(number), ModelTurn("scripted", "", [], 10, 10))
            await run.step(act, order, *map(int, cents))
        return await run.receive("note") if text.endswith(":1001") else text


class LangGraph:
    title, name = "LangGraph", "grid-graph"

    def __init__(self, world, folder):
        self._graph = create_agent(ChatOpenAI(model="scripted", base_url=world.model.url), [act])
        self.served = durable(self._graph, name=self.name)

    def start(self, text, **options):
        return self._call("start", text, **options)

    def run(self, text, **options):
        return self._call("invoke", text, **options)

    def arun(self, text, **options):
        return self._call("ainvoke", text, **options)

    def _call(self, method, text, thread=None, on_busy="reject", client=None, **options):
        graph = self._graph.copy({"checkpointer": HoldfastSaver(client=client)})
        config = {"configurable": {"thread_id": thread or text}}
        call = getattr(durable(graph, name=self.name, on_busy=on_busy), method)
        return call({"messages": [text]}, config, **renamed(options))


class PydanticAI:
    title, name = "Pydantic AI", "grid-pydantic"

    def __init__(self, world, folder):
        capabilities = [durable_pydantic_ai.HoldfastDurability()]
        self.served = pydantic_ai.Agent(
            OpenAIChatModel("scripted"), name=self.name, tools=[act], capabilities=capabilities
        )

    def start(self, text, **options):
        return durable_pydantic_ai.start_sync(self.served, text, **renamed(options))

    def run(self, text, **options):
        return durable_pydantic_ai.run_sync(self.served, text, **renamed(options))

    def arun(self, text, **options):
        return durable_pydantic_ai.run(self.served, text, **renamed(options))


class OpenAIAgents:
    title, name = "OpenAI Agents", "grid-openai"

    def __init__(self, world, folder):
        self._agent = agents.Agent(self.name, model="scripted", tools=[agents.function_tool(act)])
        self.served = DurableRunner().served(self._agent)

    def start(self, text, **options):
        return DurableRunner().start_sync(self._agent, text, **renamed(options))

    def run(self, text, **options):
        return DurableRunner().run_sync(self._agent, text, **renamed(options))

    def arun(self, text, **options):
        return DurableRunner().run(self._agent, text, **renamed(options))


KINDS = {kind.__name__: kind for kind in (AgentFile, Workflow, LangGraph, PydanticAI, OpenAIAgents)}
FRAMEWORKS = {"LangGraph", "PydanticAI", "OpenAIAgents"}
