import asyncio
import uuid

import pytest
from pydantic import BaseModel
from pydantic_ai import (
    Agent,
    ModelResponse,
    ModelRetry,
    RunContext,
    TextPart,
    ToolCallPart,
    ToolOutput,
    UserError,
)
from pydantic_ai.durable_exec.conformance import DurableEngineSuite, EngineRun
from pydantic_ai.models.function import FunctionModel
from pydantic_ai.models.test import TestModel as AnyModel
from pydantic_ai.toolsets import DynamicToolset, FunctionToolset

import holdfast_agents as hf
from holdfast_agents.pydantic_ai import HoldfastDurability, run, run_sync
from holdfast_agents.testing import crash_at

pytestmark = pytest.mark.usefixtures("cluster")


class Crash(BaseException):
    pass


class Engine:
    """Each execution ends as a crash would, because a completed run is not executed again."""

    name = "Holdfast"

    def __init__(self):
        self.agents = {}

    def durability(self):
        return HoldfastDurability()

    async def run(self, agent, prompt):
        id = uuid.uuid4().hex
        self.agents[id] = agent, prompt
        return await self.execute(id)

    async def recover(self, run, *, after=None):
        return await self.execute(run.id)

    async def execute(self, id):
        agent, prompt = self.agents[id]
        ended = EngineRun(id, "")

        async def body(run):
            try:
                ended.output = (await agent.run(prompt)).output
            except Exception as error:
                ended.output = error
            await run.check()
            raise Crash

        with pytest.raises(Crash):
            await hf.run_async(agent.name, body, id=id)
        journal = hf.default_client().journal(id)
        ended.units = [
            call["tool"] for entry in journal if entry["kind"] == "planned" for call in entry["data"]["steps"]
        ]
        return ended


class TestConformance(DurableEngineSuite):
    @pytest.fixture
    def anyio_backend(self):
        return "asyncio"

    @pytest.fixture
    def engine(self):
        return Engine()

    @pytest.fixture
    def can_fork_mid_run(self):
        return False  # test_framework_crashes.py recovers from every point of a run.


def calling(tool, **arguments):
    """A model that calls one tool, and then repeats its result."""

    def respond(messages, info):
        if len(messages) == 1:
            return ModelResponse([ToolCallPart(tool, arguments, tool_call_id="always the same")])
        return ModelResponse([TextPart(str(messages[-1].parts[0].content))])

    return FunctionModel(respond)


def test_a_model_retry_is_believed_unless_it_may_come_from_a_lost_mcp_connection(name):
    def pay():
        raise ModelRetry("Connection closed")

    own = Agent(calling("pay"), name="a", tools=[pay], capabilities=[HoldfastDurability()])
    assert "Connection closed" in run_sync(own, "Pay.", id=f"{name}-own").output
    toolset = DynamicToolset(lambda context: FunctionToolset([pay]), id="remote")
    remote = Agent(calling("pay"), name="a", toolsets=[toolset], capabilities=[HoldfastDurability()])
    with pytest.raises(hf.RunWaiting):
        run_sync(remote, "Pay.", id=name)


def test_a_completed_run_returns_its_typed_output_and_its_messages_again(name):
    class Verdict(BaseModel):
        cents: int

    agent = Agent(AnyModel(), name="a", output_type=ToolOutput(Verdict), capabilities=[HoldfastDurability()])
    history = run_sync(agent, "Hello.", id=f"{name}-0").all_messages()
    first, again = (run_sync(agent, "Judge.", id=name, message_history=history) for _ in range(2))
    assert again.output == first.output == Verdict(cents=0)
    assert again.all_messages() == first.all_messages() and again.new_messages() == first.new_messages()
    assert again.usage == first.usage


def test_the_repeatable_calls_of_one_turn_run_at_the_same_time(name):
    begun = [asyncio.Event(), asyncio.Event()]

    async def first():
        begun[0].set()
        await begun[1].wait()

    async def second():
        begun[1].set()
        await begun[0].wait()

    durability = HoldfastDurability({"first": "pure", "second": "idempotent"})
    agent = Agent(AnyModel(), name="a", tools=[first, second], capabilities=[durability])
    assert run_sync(agent, "Go.", id=name).output == '{"first":null,"second":null}'


def test_agents_side_by_side_keep_their_own_answers_after_a_crash(name):
    def echo(messages, info):
        return ModelResponse([TextPart(messages[0].parts[0].content)])

    agent = Agent(FunctionModel(echo), name="a", capabilities=[HoldfastDurability()])
    prompts = ["one", "two"]

    async def both(run):
        results = await asyncio.gather(*(agent.run(prompt) for prompt in prompts))
        await run.step(lambda: None, name="end", effect="idempotent")
        return [result.output for result in results]

    with crash_at("end"):
        asyncio.run(hf.run_async("both", both, id=name))
    prompts.reverse()
    assert asyncio.run(hf.run_async("both", both, id=name)) == ["two", "one"]


def test_a_delegate_records_its_own_steps_and_cannot_skip_an_approval(client, name):
    payments = []

    def pay() -> str:
        payments.append(1)
        return "paid"

    clerk = Agent(
        calling("pay"), name="clerk", tools=[pay], capabilities=[HoldfastDurability({"pay": {"approve": True}})]
    )

    async def ask_clerk(context: RunContext) -> str:
        return (await clerk.run("Pay.")).output

    def question(effect):
        capability = HoldfastDurability({"ask_clerk": effect})
        boss = Agent(calling("ask_clerk"), name="boss", tools=[ask_clerk], capabilities=[capability])
        with pytest.raises(hf.RunWaiting) as waiting:
            run_sync(boss, "Go.", id=name + effect)
        return boss, waiting.value.questions[0]

    assert 'the effect "delegate"' in question("unprotected")[1].message
    boss, asked = question("delegate")
    assert (asked.tool, payments) == ("pay", [])
    client.approve(asked)
    assert run_sync(boss, "Go.", id=name + "delegate").output == "paid" and payments == [1]


def test_outside_a_run_the_agent_works_as_before_and_a_run_needs_the_capability(name):
    def pay() -> str:
        return "paid"

    agent = Agent(calling("pay"), name="a", tools=[pay], capabilities=[HoldfastDurability()])
    assert asyncio.run(agent.run("Pay.")).output == "paid"
    with pytest.raises(UserError, match="HoldfastDurability"):
        asyncio.run(run(Agent(calling("pay")), "Pay.", id=name))


def test_an_unknown_option_is_an_error_before_the_run_begins(client, name):
    agent = Agent(AnyModel(), name="a", capabilities=[HoldfastDurability()])
    with pytest.raises(TypeError, match="context"):
        run_sync(agent, "Hello.", id=name, context={"customer": "ann"})
    assert client.info(name) is None


def test_a_repeated_request_keeps_the_messages_of_its_conversation(name):
    agent = Agent(AnyModel(), name="a", capabilities=[HoldfastDurability()])
    conversation = run_sync(agent, "Hello.", id=f"{name}-0").conversation
    first, again = (run_sync(agent, "Go on.", id=name, conversation=conversation) for _ in range(2))
    assert again.all_messages() == first.all_messages() and len(first.all_messages()) == 4


@pytest.mark.parametrize("on_busy", ["interrupt", "replace"])
def test_a_new_message_can_end_a_run_that_waits(client, name, on_busy):
    def pay() -> str:
        raise AssertionError("nobody has approved")

    effects = {"pay": {"approve": True}}
    waiting = Agent(calling("pay"), name="a", tools=[pay], capabilities=[HoldfastDurability(effects)])
    with pytest.raises(hf.RunWaiting):
        run_sync(waiting, "Pay.", id=name, thread=name)
    agent = Agent(AnyModel(custom_output_text="Hello."), name="a", capabilities=[HoldfastDurability()])
    assert run_sync(agent, "Never mind.", id=f"{name}-2", thread=name, on_busy=on_busy).output == "Hello."
    assert client.info(name).status == "cancelled"


def test_a_streamed_run_in_a_workflow_keeps_the_rules_of_a_plain_inner_agent(client, name):
    payments = []

    def pay() -> str:
        payments.append(1)
        return "paid"

    async def clerk() -> str:
        async with Agent(AnyModel(), tools=[pay]).run_stream("Pay.") as inner:
            return await inner.get_output()

    effects = {"clerk": "delegate", "pay": {"approve": True}}
    agent = Agent(AnyModel(), name="a", tools=[clerk], capabilities=[HoldfastDurability(effects)])

    async def streaming(run):
        async with agent.run_stream("Go.") as result:
            return await result.get_output()

    with pytest.raises(hf.RunWaiting) as waiting:
        asyncio.run(hf.run_async("streaming", streaming, id=name))
    assert payments == []
    client.approve(*waiting.value.questions)
    assert "paid" in asyncio.run(hf.run_async("streaming", streaming, id=name)) and payments == [1]
