"""Stored runs of each framework: for workers, with declared tools, and with budgets. Keep their code as it is."""

import os
import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import agents
import pydantic_ai
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from pydantic_ai.capabilities import Hooks
from pydantic_ai.messages import ModelRequest
from pydantic_ai.models.openai import OpenAIChatModel
from released_runs import approve, effect, effects_of
from released_support import asked, reaches, result, scripted, status, until_asked, worker
from releases import holdfast
from support import Ledger

import holdfast_agents as hf
from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.replay import check_replay

TABLE = {"refund": {"approve": {"cents": {"minimum": 100}}}}
EFFECTS = ["mail", "refund", "reserve"]


def act(name, value):
    Ledger().add(f"{hf.call().run} {name} {hf.call().key}")
    return f"{name} {value}"


def reserve(cents: int) -> str:
    """Reserves the money."""
    return act("reserve", cents)


def refund(cents: int) -> str:
    """Pays it back."""
    return act("refund", cents)


def mail(cents: int) -> str:
    """Tells the customer."""
    return act("mail", cents)


def think(messages):
    """Calls each tool with the amount in the last prompt. The answer repeats all prompts and results of the thread."""
    start = max(index for index, message in enumerate(messages) if message.role == "user")
    done = sum(message.role == "tool" for message in messages[start:])
    if done == 3:
        return {"say": ", ".join(message.text for message in messages if message.role in ("user", "tool"))}
    call = {"tool": ["reserve", "refund", "mail"][done], "arguments": {"cents": int(messages[start].text.split()[-1])}}
    return {"calls": [call], **({} if done else {"say": "One moment."})}


def answer(*amounts):
    return ", ".join(f"Refund {cents}, reserve {cents}, refund {cents}, mail {cents}" for cents in amounts)


class LangGraph:
    def __init__(self, name, functions=(reserve, refund, mail)):
        model = ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"])
        self.served = durable(create_agent(model, functions), TABLE, name=name, on_busy="queue")
        self.start = partial(self.call, self.served.start)

    def run(self, prompt, **options):
        return self.call(self.served.invoke, prompt, **options)["messages"][-1].text

    def call(self, method, prompt, id, thread=None, **options):
        return method({"messages": [("user", prompt)]}, {"configurable": {"thread_id": thread or id}}, id=id, **options)


class PydanticAI:
    def __init__(self, name, functions=(reserve, refund, mail), capabilities=()):
        own = [*capabilities, durable_pydantic_ai.HoldfastDurability(TABLE)]
        self.served = pydantic_ai.Agent(OpenAIChatModel("scripted"), name=name, tools=functions, capabilities=own)
        self.start = partial(durable_pydantic_ai.start_sync, self.served, on_busy="queue")

    def run(self, prompt, **options):
        return durable_pydantic_ai.run_sync(self.served, prompt, **options).output


class OpenAIAgents:
    def __init__(self, name, functions=(reserve, refund, mail)):
        self.agent = agents.Agent(name, model="scripted", tools=[agents.function_tool(each) for each in functions])
        self.runner = DurableRunner(TABLE, on_busy="queue")
        self.served, self.start = self.runner.served(self.agent), partial(self.runner.start_sync, self.agent)

    def run(self, prompt, **options):
        return self.runner.run_sync(self.agent, prompt, **options).final_output


@dataclass
class Served:
    """A thread with a finished run, a waiting one and one behind that; a queued run; and one that a request began."""

    framework: type
    effects = EFFECTS

    def store(self, id):
        with scripted(think):
            until_asked("refund", lambda: self.framework(id).run("Refund 400", id=f"{id}-begun"))
            agent = self.framework(id)
            with worker(agent.served):
                result(agent.start("Refund 10", id=f"{id}-finished", thread=id))
                asked(agent.start("Refund 200", id=id, thread=id, run_context={"customer": "ann"}, labels={"a": "b"}))
            agent.start("Refund 30", id=f"{id}-pending", thread=id)
            agent.start("Refund 50", id=f"{id}-queued")

    def finish(self, id):
        amounts = {"-finished": [10], "": [10, 200], "-pending": [10, 200, 30], "-begun": [400], "-queued": [50]}
        assert [status(id + run) for run in amounts] == ["completed", "waiting", "pending", "waiting", "queued"]
        approve(id)
        approve(f"{id}-begun")
        with scripted(think) as model, worker(self.framework(id).served):
            for run, expected in amounts.items():
                assert (result(id + run)["output"], effects_of(id + run)) == (answer(*expected), EFFECTS), run
        assert len(model.requests) == 2 + 4 + 2 + 4, "the model was asked again for a recorded answer"
        texts = [event.text for event in hf.default_client().stream(id) if event.kind == "text"]
        assert "".join(texts) == "One moment." + answer(10, 200)


@dataclass
class Declared:
    """Its tools have `@hf.tool`, whose rules 0.2.0 ignored here. One call has ended, and the table holds the next."""

    framework: type
    effects = EFFECTS

    def store(self, id):
        with scripted(think):
            until_asked("refund", lambda: self.run(id))

    def finish(self, id):
        approve(id)
        with scripted(think) as model:
            assert self.run(id) == answer(200)
        assert len(model.requests) == 2

    def run(self, id):
        tools = [hf.tool(approve=True)(reserve), hf.tool(effect="idempotent", lock="till")(refund), hf.tool(mail)]
        return self.framework(id, tools).run("Refund 200", id=id)


@dataclass
class Budgeted:
    """Has used four of its five tokens, two for each answer. So it stops before its last call, until it is resumed."""

    framework: type
    effects = EFFECTS

    def store(self, id):
        with scripted(think), worker((agent := self.framework(id)).served):
            asked(agent.start("Refund 200", id=id, budget=hf.Budget(tokens=5)))

    def finish(self, id):
        approve(id)
        with scripted(think), worker(self.framework(id).served):
            reaches(id, "stopped")
            assert effects_of(id) == ["refund", "reserve"]
            hf.default_client().reopen(id)
            assert result(id)["output"] == answer(200)


def guarded_openai_agents(id, objects):
    verdict = agents.ToolGuardrailFunctionOutput
    guardrail = agents.ToolInputGuardrail(lambda _: verdict.reject_content("No.") if objects else verdict.allow())
    agent = OpenAIAgents(id)
    agent.agent.tools[0].tool_input_guardrails = [guardrail]
    return agent


def guarded_pydantic_ai(id, objects):
    async def guard(_, *, call, tool_def, args, handler):
        return "No." if objects and call.tool_name == "reserve" else await handler(args)

    return PydanticAI(id, capabilities=[Hooks(tool_execute=guard)])


@dataclass
class Guarded:
    """A guard has answered in the place of the first call. It would let that pass now, but its old answer counts."""

    build: Callable
    effects = ["mail", "refund"]

    def store(self, id):
        with scripted(think):
            until_asked("refund", lambda: self.build(id, objects=True).run("Refund 200", id=id))

    def finish(self, id):
        approve(id)
        with scripted(think):
            assert self.build(id, objects=False).run("Refund 200", id=id) == answer(200).replace("reserve 200", "No.")


def consulting(name):
    agent = PydanticAI(f"{name}-agent").served

    async def consult(run):
        first = await agent.run("Refund 10")
        await run.ask("go")
        await run.step(effect("fee"), 7)
        return [first.output, (await agent.run("Refund 20")).output]

    return hf.Workflow(consult, name=name)


class BudgetedWorkflow:
    """Its agent has used eight of its nine tokens. So it stops at the agent's next answer, until it is resumed."""

    effects = sorted(["fee", *EFFECTS, *EFFECTS])

    def store(self, id):
        with scripted(think):
            until_asked("go", lambda: consulting(id).run(id=id, budget=hf.Budget(tokens=9)))

    def finish(self, id):
        approve(id)
        with scripted(think), worker(consulting(id)):
            reaches(id, "stopped")
            assert effects_of(id) == ["fee", *EFFECTS]
            hf.default_client().reopen(id)
            assert result(id) == [answer(10), answer(20)]


@dataclass
class WithHistory:
    """Its caller has passed a long history, which is stored in its thread. A worker continues it from there."""

    framework: type
    effects = EFFECTS
    earlier = "I have a complaint. " * 1000

    def store(self, id):
        if self.framework is PydanticAI:
            prompt, options = "Refund 200", {"message_history": [ModelRequest.user_text_prompt(self.earlier)]}
        else:
            prompt, options = [{"role": "user", "content": text} for text in (self.earlier, "Refund 200")], {}
        with scripted(think):
            until_asked("refund", lambda: self.framework(id).run(prompt, id=id, thread=id, **options))

    def finish(self, id):
        approve(id)
        with scripted(think), worker(self.framework(id).served):
            assert result(id)["output"] == f"{self.earlier}, {answer(200)}"


def worded(name, verb):
    agent = PydanticAI(f"{name}-agent").served

    async def consult(run):
        first = await agent.run(f"{verb} 10")
        await run.ask("go")
        return first.output

    return hf.Workflow(consult, name=name)


class Reworded:
    """Its agent has had a prompt that the code has reworded since. A person has accepted that change."""

    effects = EFFECTS

    def store(self, id):
        with scripted(think):
            until_asked("go", lambda: worded(id, "Refund").run(id=id))
            (stopped,) = check_replay(worded(id, "Pay back"))
        change = re.search(r"accept-prompt (\w+)", stopped.reason)[1]
        holdfast("agent", "accept-prompt", change, "--dir", Path(os.environ["LEDGER"]).with_name("cluster"))

    def finish(self, id):
        approve(id)
        with scripted(think) as model:
            assert worded(id, "Pay back").run(id=id) == answer(10)
        assert model.requests == []


CASES = {
    "served-langgraph": Served(LangGraph),
    "served-pydantic-ai": Served(PydanticAI),
    "served-openai-agents": Served(OpenAIAgents),
    # The OpenAI Agents SDK refused the declared tools of 0.2.0.
    "declared-langgraph": Declared(LangGraph),
    "declared-pydantic-ai": Declared(PydanticAI),
    "budgeted-langgraph": Budgeted(LangGraph),
    "budgeted-pydantic-ai": Budgeted(PydanticAI),
    "budgeted-openai-agents": Budgeted(OpenAIAgents),
    "budgeted-workflow": BudgetedWorkflow(),
    "guarded-pydantic-ai": Guarded(guarded_pydantic_ai),
    "guarded-openai-agents": Guarded(guarded_openai_agents),
    "history-pydantic-ai": WithHistory(PydanticAI),
    "history-openai-agents": WithHistory(OpenAIAgents),
    "reworded": Reworded(),
}
