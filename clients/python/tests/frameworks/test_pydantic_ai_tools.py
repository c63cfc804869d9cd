"""Each way of giving a tool to an agent of Pydantic AI ends in a step, or in an error before the tool runs."""

import asyncio
import uuid
from dataclasses import dataclass, field

import pydantic_ai
import pytest
from pydantic import BaseModel, Field, SecretStr, TypeAdapter
from pydantic_ai import (
    Agent,
    CallDeferred,
    DeferredToolRequests,
    DeferredToolResults,
    FunctionToolset,
    ModelResponse,
    ModelRetry,
    TextPart,
    Tool,
    ToolCallPart,
    ToolDenied,
    ToolsetTool,
    WrapperToolset,
)
from pydantic_ai.mcp import MCPToolset
from pydantic_ai.models.function import FunctionModel
from pydantic_ai.toolsets import DynamicToolset
from suite.scene import serve_mcp
from support import PATIENCE, worker
from test_pydantic_ai import calling

import holdfast_agents as hf
from holdfast_agents.pydantic_ai import HoldfastDurability, run_sync, start_sync
from holdfast_agents.testing import crash_at

pytestmark = pytest.mark.usefixtures("cluster")


@pytest.fixture
def payments():
    return []


@pytest.fixture
def pay(payments):
    async def pay() -> str:
        payments.append(1)
        return "paid"

    return pay


def agent_with(model, effects=None, **options):
    return Agent(model, name="a", capabilities=[HoldfastDurability(effects)], **options)


def question_of(agent, id):
    with pytest.raises(hf.RunWaiting) as waiting:
        run_sync(agent, "Pay.", id=id)
    (question,) = waiting.value.questions
    return question


@pytest.mark.parametrize("declared", ["bank_pay", "pay"])
def test_a_prefixed_tool_is_found_by_either_name(client, name, pay, payments, declared):
    toolsets = [FunctionToolset([pay], id="bank").prefixed("bank")]
    agent = agent_with(calling("bank_pay"), {declared: {"approve": True}}, toolsets=toolsets)
    question = question_of(agent, name)
    assert (question.tool, payments) == ("bank_pay", [])
    client.approve(question)
    assert run_sync(agent, "Pay.", id=name).output == "paid" and payments == [1]


@dataclass
class Batches(WrapperToolset):
    """Has a tool of its own, which calls one of the toolset inside."""

    async def get_tools(self, ctx):
        tools = await super().get_tools(ctx)
        (own,) = (await FunctionToolset([Tool(lambda: None, name="batch")]).get_tools(ctx)).values()
        return tools | {
            "batch": ToolsetTool(toolset=self, tool_def=own.tool_def, max_retries=1, args_validator=own.args_validator)
        }

    async def call_tool(self, name, tool_args, ctx, tool):
        return await super().call_tool("pay", {}, ctx, (await super().get_tools(ctx))["pay"])


def test_a_wrapper_s_own_tool_is_a_step_and_cannot_skip_the_rules_of_those_it_calls(name, pay, payments):
    def asked(id, effects):
        toolsets = [Batches(FunctionToolset([pay], id="bank"))]
        return question_of(agent_with(calling("batch"), effects, toolsets=toolsets), f"{name}-{id}")

    assert asked(1, {"batch": {"approve": True}}).tool == "batch"
    assert 'the effect "delegate"' in asked(2, {"pay": {"approve": True}}).message
    assert asked(3, {"batch": "delegate", "pay": {"approve": True}}).tool == "pay"
    assert payments == []


def test_the_table_counts_for_a_tool_that_opts_out(name, pay, payments):
    agent = agent_with(calling("pay"), {"pay": {"approve": True}}, tools=[Tool(pay, durable=False)])
    assert question_of(agent, name).tool == "pay" and payments == []


def test_the_search_for_tools_is_no_step(client, name, pay):
    def respond(messages, info):
        turns = [ToolCallPart("search_tools", {"queries": ["pay"]}), ToolCallPart("pay", {}), TextPart("Done.")]
        return ModelResponse([turns[sum(isinstance(message, ModelResponse) for message in messages)]])

    agent = agent_with(FunctionModel(respond), {"pay": {"approve": True}}, tools=[Tool(pay, defer_loading=True)])
    client.approve(question_of(agent, name))
    assert run_sync(agent, "Pay.", id=name).output == "Done."


def test_a_name_that_no_tool_has_is_an_error(name, pay, payments):
    def delegating(inner):
        async def clerk() -> str:
            return (await inner.run("Pay.")).output

        return agent_with(calling("clerk"), {"clerk": "delegate", **mistake}, tools=[clerk])

    mistake = {"pya": {"approve": True}}
    agents = [
        agent_with(calling("pay"), mistake, tools=[pay]),
        agent_with(calling("pay"), {"pay": "idempotent", **mistake}, tools=[pay]),
        agent_with(calling("pay"), mistake, toolsets=[DynamicToolset(lambda _: FunctionToolset([pay]), id="bank")]),
        delegating(Agent(calling("pay"), tools=[pay])),
        delegating(agent_with(calling("pay"), tools=[pay])),
    ]
    for number, agent in enumerate(agents):
        with pytest.raises(hf.Invalid, match="names 'pya', but no tool has that name.*pay"):
            run_sync(agent, "Pay.", id=f"{name}-{number}")
    assert payments == []


def test_the_table_may_name_a_tool_that_is_hidden_for_now(name, pay):
    tools = [pay, Tool(lambda: None, name="wire", prepare=lambda context, definition: None)]
    assert run_sync(agent_with(calling("pay"), {"wire": "pure"}, tools=tools), "Pay.", id=name).output == "paid"


def test_the_outer_table_counts_for_an_inner_agent_with_the_capability(name, pay, payments):
    async def clerk() -> str:
        return (await agent_with(calling("pay"), tools=[pay]).run("Pay.")).output

    agent = agent_with(calling("clerk"), {"clerk": "delegate", "pay": {"approve": True}}, tools=[clerk])
    assert question_of(agent, name).tool == "pay" and payments == []


@dataclass(frozen=True)
class Line:
    id: uuid.UUID = field(default_factory=uuid.uuid4)


class Order(BaseModel):
    pin: SecretStr
    lines: list[Line]
    reference: str = Field(default_factory=lambda: uuid.uuid4().hex)


def test_generated_arguments_stay_as_a_person_has_approved_them(client, name):
    orders = []

    def wire(order: Order) -> str:
        orders.append(order)
        return "sent"

    effects = {"wire": {"effect": "idempotent", "approve": True}}
    agent = agent_with(calling("wire", pin="1234", lines=[{}]), effects, tools=[wire])
    client.approve(question := question_of(agent, name))
    with crash_at("wire"):
        run_sync(agent, "Pay.", id=name)
    assert run_sync(agent, "Pay.", id=name).output == "sent"
    assert [order.model_dump(mode="json") for order in orders] == [question.arguments["order"]] * 2
    assert orders[0].pin.get_secret_value() == "1234"


def test_a_timeout_is_not_told_from_a_refusal_by_its_words(name):
    async def hangs():
        await asyncio.Event().wait()

    async def refuses():
        raise ModelRetry("Timed out after the bank had refused.")

    tools = [Tool(hangs, timeout=0.01), Tool(refuses, timeout=600)]
    assert question_of(agent_with(calling("hangs"), tools=tools), name).reason == "unknown"
    assert "refused" in run_sync(agent_with(calling("refuses"), tools=tools), "Pay.", id=f"{name}-2").output


def test_a_dynamic_tool_s_own_validation_error_is_an_unknown_outcome(name):
    def pay(cents: int) -> int:
        return TypeAdapter(int).validate_python("the bank's odd reply")

    def agent(cents):
        toolsets = [DynamicToolset(lambda context: FunctionToolset([pay]), id="bank")]
        return agent_with(calling("pay", cents=cents), toolsets=toolsets)

    assert "valid integer" in run_sync(agent("many"), "Pay.", id=f"{name}-invalid").output
    assert question_of(agent(5), name).reason == "unknown"


@pytest.mark.parametrize("behavior", ["retry", "failed", "error"])
def test_an_exception_in_an_mcp_server_is_an_unknown_outcome(name, payments, behavior):
    def pay() -> str:
        payments.append(1)
        raise OSError("the receipt could not be written")

    toolset = MCPToolset(serve_mcp([pay]), id="bank", tool_error_behavior=behavior)
    agent = agent_with(calling("pay"), toolsets=[toolset])
    assert question_of(agent, name).reason == "unknown" and payments == [1]


def deferring_agent():
    def fetch() -> str:
        raise CallDeferred

    def answer(messages, info):
        told = [str(part.content) for part in messages[-1].parts]
        return ModelResponse([ToolCallPart("fetch", {}, "1") if len(messages) == 1 else TextPart(" ".join(told))])

    options = {"output_type": [str, DeferredToolRequests], "capabilities": [HoldfastDurability(stream_tokens=False)]}
    return Agent(FunctionModel(answer), name="a", tools=[fetch], **options)


@pytest.mark.parametrize(
    ("kind", "result"),
    [
        ("calls", str),
        ("calls", lambda words: b"\xff" + words.encode()),
        ("calls", ModelRetry),
        ("calls", lambda words: pydantic_ai.RetryPromptPart(words)),
        ("approvals", ToolDenied),
        ("approvals", lambda words: ToolDenied() if words == "full" else True),
    ],
)
@pytest.mark.filterwarnings("ignore:.RetryPromptPart. is deprecated")
def test_other_results_of_deferred_calls_do_not_get_the_first_answer(name, kind, result):
    agent = deferring_agent()
    history = run_sync(agent, "Fetch.", id=name).all_messages()

    def answer(words):
        results = DeferredToolResults(**{kind: {"1": result(words)}})
        return run_sync(agent, id=f"{name}-2", message_history=history, deferred_tool_results=results).output

    with crash_at("model", "before"):
        answer("full")
    assert answer("full") == answer("full") != ""
    with pytest.raises(hf.OtherRequest):
        answer("empty")


def test_a_worker_gets_a_prompt_beside_the_results_of_deferred_calls(name):
    agent, results = deferring_agent(), DeferredToolResults(calls={"1": "full"})
    history = run_sync(agent, "Fetch.", id=name).all_messages()
    with worker(agent):
        run = start_sync(agent, "Go on.", message_history=history, deferred_tool_results=results)
        assert run.result(timeout=PATIENCE).output == "full Go on."
