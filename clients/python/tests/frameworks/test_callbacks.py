"""A callback that answers otherwise in a replay changes no path, and still stops a call that has not begun."""

from types import SimpleNamespace

import agents
import pydantic_ai
import pytest
from agents import ToolGuardrailFunctionOutput as Verdict
from langchain.agents import create_agent
from langchain.agents.middleware import wrap_tool_call
from langchain_core.messages import ToolMessage
from langchain_core.tools import tool as langchain_tool
from langchain_openai import ChatOpenAI
from pydantic_ai.capabilities import AbstractCapability, HandleDeferredToolCalls, Hooks, PrepareTools
from pydantic_ai.models.openai import OpenAIChatModel
from support import eventually, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents import pydantic_ai as durable_pydantic_ai
from holdfast_agents._adapters import callbacks
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import _hook_answers
from holdfast_agents.testing import crash_at

RULES = {"close": {"approve": True}}


@pytest.fixture
def shop(client, scripted):
    """The model refunds, and then closes the ticket. That needs an approval, and so a replay."""
    shop = SimpleNamespace(log=[], is_flipped=False, first="refund", raises=False)

    def turn(messages):
        turns = [[shop.first], ["close"]] if shop.first else [[], ["close"]]
        tools = next(iter(turns[sum(message.role == "assistant" for message in messages) :]), [])
        return {"calls": [{"tool": tool} for tool in tools]} if tools else {"say": "Done."}

    def flipped(*_, **__):
        if shop.raises:
            raise KeyError("the order is gone")
        return shop.is_flipped

    def refund() -> str:
        shop.log.append("refund")
        return "refunded"

    def close() -> str:
        shop.log.append("close")
        return "closed"

    shop.model, shop.flipped, shop.refund, shop.close = scripted(turn), flipped, refund, close
    return shop


def openai(shop, tool=None, **options):
    tools = [agents.function_tool(shop.refund, **(tool or {})), agents.function_tool(shop.close)]
    agent = agents.Agent("support", model="scripted", tools=tools, **options)
    return lambda id, rules=RULES: DurableRunner(rules).run_sync(agent, "Go.", id=id).final_output


def tool_guardrail(shop):
    guardrail = agents.ToolInputGuardrail(
        lambda _: Verdict.reject_content("No.") if shop.flipped() else Verdict.allow()
    )
    return openai(shop, {"tool_input_guardrails": [guardrail]})


def input_guardrail(shop):
    guardrail = agents.InputGuardrail(lambda *_: agents.GuardrailFunctionOutput(None, shop.flipped()))
    return openai(shop, input_guardrails=[guardrail])


def handoff(shop):
    specialist = agents.Agent("specialist", model="scripted", tools=[agents.function_tool(shop.close)])
    offer = agents.handoff(
        specialist,
        tool_name_override="refund",
        on_handoff=lambda _: shop.log or shop.refund(),
        is_enabled=lambda *_: not shop.flipped(),
    )
    agent = agents.Agent("support", model="scripted", handoffs=[offer])
    return lambda id: DurableRunner(RULES).run_sync(agent, "Go.", id=id).final_output


def pydantic(shop, tool=None, wrap=lambda toolset: toolset, capabilities=(), validator=None, **options):
    def ask(id, rules=RULES):
        # A validator of arguments is a step, for which no stand-in of the tool would ask.
        refund = pydantic_ai.Tool(shop.refund, args_validator=lambda _: None, **(tool or {}))
        toolset = wrap(pydantic_ai.FunctionToolset([refund], id="shop"))
        own = [*capabilities, durable_pydantic_ai.HoldfastDurability(rules)]
        agent = pydantic_ai.Agent(
            OpenAIChatModel("scripted"),
            name="support",
            tools=[shop.close],
            toolsets=[toolset],
            capabilities=own,
            **options,
        )
        if validator:
            agent.output_validator(validator)
        return durable_pydantic_ai.run_sync(agent, "Go.", id=id).output

    return ask


def wrapper(shop):
    async def cached(_, *, call, tool_def, args, handler):
        return "refunded before" if call.tool_name == "refund" and shop.flipped() else await handler(args)

    return pydantic(shop, capabilities=[Hooks(tool_execute=cached)])


def hook(shop):
    async def check(_, *, call, tool_def, args):
        await hf.current_run().step(lambda: None, name="check", effect="pure")
        if call.tool_name == "refund" and shop.flipped():
            raise pydantic_ai.ModelRetry("No.")
        return args

    return pydantic(shop, capabilities=[Hooks(before_tool_execute=check)])


def objecting(hook, keyword=None):
    """Builds an agent whose hook objects to the refund before it passes anything on. `keyword` is that of `Hooks`."""

    def build(shop):
        async def check(context, request_context=None, *, handler=None, **given):
            subject = given.get(_hook_answers.RECORDED[hook], request_context)
            response = given.get("response") or getattr(given.get("node"), "model_response", None)
            calls = [given["call"]] if "call" in given else response.tool_calls if response else []
            is_refund = any(call.tool_name == "refund" for call in calls)
            if (is_refund or request_context and not response and context.run_step == 1) and shop.flipped():
                raise pydantic_ai.ModelRetry("No.")
            return await handler(subject) if handler else subject

        own = type("Guard", (AbstractCapability,), {hook: staticmethod(check)})
        return pydantic(shop, capabilities=[Hooks(**{keyword: check}) if keyword else own()])

    return build


def approval_handler(shop):
    def approve(_, asked):
        approvals = {call.tool_call_id: not shop.flipped() for call in asked.approvals}
        return pydantic_ai.DeferredToolResults(approvals=approvals)

    return pydantic(shop, {"requires_approval": True}, capabilities=[HandleDeferredToolCalls(handler=approve)])


def middleware(shop):
    @wrap_tool_call
    def check(request, handler):
        if request.tool_call["name"] == "refund" and shop.flipped():
            return ToolMessage("No.", tool_call_id=request.tool_call["id"])
        return handler(request)

    def ask(id, rules=RULES):
        tools = [langchain_tool(function, description="-") for function in (shop.refund, shop.close)]
        agent = durable(create_agent(ChatOpenAI(model="scripted"), tools, middleware=[check]), rules)
        return agent.invoke({"messages": ["Go."]}, {"configurable": {"thread_id": id}}, id=id)["messages"][-1].content

    return ask


def offered(shop, definitions):
    return [each for each in definitions if each.name != "refund" or not shop.flipped()]


GUARDS = {
    "tool guardrail": tool_guardrail,
    "is_enabled": lambda shop: openai(shop, {"is_enabled": lambda *_: not shop.flipped()}),
    "middleware": middleware,
    "before_tool_execute": hook,
    "wrap_tool_execute": wrapper,
    "before_tool_validate": objecting("before_tool_validate"),
    "wrap_tool_validate": objecting("wrap_tool_validate", "tool_validate"),
    "after_tool_validate": objecting("after_tool_validate"),
    "after_model_request": objecting("after_model_request"),
    "approval handler": approval_handler,
    "prepare": lambda shop: pydantic(shop, {"prepare": lambda _, own: None if shop.flipped() else own}),
    "prepare_tools": lambda shop: pydantic(shop, capabilities=[PrepareTools(lambda _, every: offered(shop, every))]),
    "filtered": lambda shop: pydantic(shop, wrap=lambda tools: tools.filtered(lambda *_: not shop.flipped())),
    "approval_required": lambda shop: pydantic(shop, wrap=lambda tools: tools.approval_required(shop.flipped)),
}
CALLBACKS = GUARDS | {
    "input guardrail": input_guardrail,
    "handoff": handoff,
    "before_model_request": objecting("before_model_request"),
    "wrap_model_request": objecting("wrap_model_request", "model_request"),
    "before_node_run": objecting("before_node_run"),
    "wrap_node_run": objecting("wrap_node_run", "node_run"),
    "needs_approval": lambda shop: openai(shop, {"needs_approval": shop.flipped}),
    "tool_use_behavior": lambda shop: openai(
        shop,
        tool_use_behavior=lambda _, results: agents.ToolsToFinalOutputResult(
            results[0].tool.name == "refund" and shop.flipped(), "Early."
        ),
    ),
    "instructions": lambda shop: openai(shop, instructions=lambda _, __: "" if shop.log[1:] else str(shop.flipped())),
    "instructions of Pydantic AI": lambda shop: pydantic(
        shop, instructions=lambda: "" if shop.log[1:] else str(shop.flipped())
    ),
}


def until_approved(ask, name, *rules):
    with pytest.raises(hf.RunWaiting) as waiting:
        ask(name, *rules)
    hf.default_client().approve(waiting.value.questions[0])


@pytest.mark.parametrize("callback", CALLBACKS)
def test_a_replay_follows_the_first_answer(shop, name, callback):
    until_approved(ask := CALLBACKS[callback](shop), name)
    shop.is_flipped = True
    assert (ask(name), shop.log) == ("Done.", ["refund", "close"])


def test_a_filter_of_all_tools_that_raises_lets_no_new_call_begin(shop, name):
    until_approved(ask := CALLBACKS["prepare_tools"](shop), name)
    shop.raises = True
    with pytest.raises(KeyError):
        ask(name)
    assert shop.log == ["refund"]


@pytest.mark.parametrize("callback", [callback for callback in CALLBACKS if callback != "prepare_tools"])
def test_a_callback_may_raise_in_a_replay(shop, name, callback):
    until_approved(ask := CALLBACKS[callback](shop), name)
    shop.raises = True
    # The turn after the approval is new, and asks the filters anew.
    shop.log = ClosingRepairs(shop)
    assert (ask(name), shop.log) == ("Done.", ["refund", "close"])


class ClosingRepairs(list):
    def __init__(self, shop):
        super().__init__(shop.log)
        self.shop = shop

    def append(self, line):
        self.shop.raises = False
        super().append(line)


@pytest.mark.parametrize("callback", [guard for guard in GUARDS if guard not in ("is_enabled", "approval_required")])
def test_a_call_that_was_stopped_is_not_made_in_a_replay(shop, name, callback):
    shop.is_flipped = True
    until_approved(ask := GUARDS[callback](shop), name)
    shop.is_flipped = False
    assert (ask(name), shop.log) == ("Done.", ["close"])


@pytest.mark.parametrize("callback", GUARDS)
def test_an_objection_after_an_approval_stops_the_call_and_leaves_a_debt(client, shop, name, callback):
    rules = {"refund": {"approve": True}}
    until_approved(ask := GUARDS[callback](shop), name, rules)
    shop.is_flipped = True
    assert (ask(name, rules), shop.log) == ("Done.", ["close"])
    assert [(work.kind, work.tool) for work in client.info(name).unfinished] == [("approved_call", "refund")]


@pytest.mark.parametrize("callback", GUARDS)
def test_a_crash_in_the_tool_leads_to_a_question_although_its_guard_objects_now(shop, name, callback):
    ask = GUARDS[callback](shop)
    with crash_at("refund", "after"):
        ask(name, {})
    shop.is_flipped = True
    with pytest.raises(hf.RunWaiting) as waiting:
        ask(name, {})
    hf.default_client().settle(waiting.value.questions[0], "refunded")
    assert (ask(name, {}), shop.log) == ("Done.", ["refund", "close"])


@pytest.mark.parametrize("is_recorded", [True, False])
def test_a_validator_has_rejected_an_output_for_good(shop, name, monkeypatch, is_recorded):
    def validate(output: str) -> str:
        if not shop.is_flipped:
            raise pydantic_ai.ModelRetry("Close the ticket first.")
        return output

    shop.first = None
    with monkeypatch.context() as earlier:
        if not is_recorded:
            earlier.setattr(callbacks, "record_answer", lambda *_: None)
        until_approved(ask := pydantic(shop, validator=validate), name)
    shop.is_flipped = True
    assert (ask(name), shop.log) == ("Done.", ["close"])


@pytest.mark.parametrize("callback", ["tool guardrail", "input guardrail", "handoff", "tool_use_behavior"])
def test_a_run_without_recorded_answers_follows_its_steps(shop, name, monkeypatch, callback):
    """The release 0.7.0 has recorded none."""
    with monkeypatch.context() as earlier:
        earlier.setattr(callbacks, "record_answer", lambda *_: None)
        earlier.setattr("holdfast_agents.openai_agents._filters.record_answer", lambda *_: None)
        until_approved(ask := CALLBACKS[callback](shop), name)
    shop.is_flipped = True
    assert (ask(name), shop.log) == ("Done.", ["refund", "close"])


def test_a_guardrail_that_has_rejected_a_call_under_0_7_0_has_done_so_for_good(shop, name, monkeypatch):
    shop.is_flipped = True
    with monkeypatch.context() as earlier:
        earlier.setattr(callbacks, "record_answer", lambda *_: None)
        until_approved(ask := tool_guardrail(shop), name)
    shop.is_flipped = False
    assert (ask(name), shop.log) == ("Done.", ["close"])


@pytest.mark.parametrize("is_added", [True, False])
def test_a_deployment_may_add_and_remove_a_guardrail(shop, name, is_added):
    before, after = (openai(shop), tool_guardrail(shop))[:: 1 if is_added else -1]
    until_approved(before, name)
    shop.is_flipped = True
    assert (after(name), shop.log) == ("Done.", ["refund", "close"])


def test_a_fork_knows_that_a_guardrail_has_let_its_copied_call_pass(client, shop, name):
    allow = agents.ToolInputGuardrail(lambda _: Verdict.allow())
    tools = [agents.function_tool(shop.refund, tool_input_guardrails=[allow]), agents.function_tool(shop.close)]

    async def ticket(run):
        await DurableRunner().run(agents.Agent("support", model="scripted", tools=tools), "Go.")
        await run.receive("end")

    workflow = hf.Workflow(ticket, name=name)
    with worker(workflow):
        until_waiting(original := workflow.start())
        until_waiting(fork := client.fork(original, at=2))
    with worker(workflow):
        fork.send("end")
        eventually(lambda: fork.status() == "completed" or fork.info().actions)
    assert (fork.status(), shop.log) == ("completed", ["refund", "close", "close"])
