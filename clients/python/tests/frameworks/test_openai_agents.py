import asyncio
import json
import uuid
from typing import Annotated

import pytest
from agents import (
    Agent,
    AgentOutputSchema,
    GuardrailFunctionOutput,
    ModelBehaviorError,
    OpenAIChatCompletionsModel,
    Runner,
    ShellTool,
    SQLiteSession,
    UserError,
    function_tool,
    handoff,
    input_guardrail,
    tool_namespace,
)
from agents.mcp import MCPServerStreamableHttp
from openai import AsyncOpenAI
from pydantic import AfterValidator, BaseModel, Field, SecretStr
from suite.scene import serve_mcp

import holdfast_agents as hf
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.openai_agents._private import tool_execution, turn_input
from holdfast_agents.openai_agents._trial import try_hooks
from holdfast_agents.testing import crash_at

pytestmark = pytest.mark.usefixtures("cluster")

PAY = {"calls": [{"tool": "pay"}]}


@pytest.fixture
def payments():
    return []


@pytest.fixture
def pay(payments):
    def pay() -> str:
        payments.append(1)
        return "paid"

    return pay


def test_a_timeout_of_a_tool_is_an_unknown_outcome(scripted, name):
    async def pay():
        await asyncio.Event().wait()

    scripted([PAY])
    with pytest.raises(hf.RunWaiting, match="pay"):
        DurableRunner().run_sync(Agent("a", tools=[function_tool(pay, timeout=0.01)]), "Pay.", id=name)


def test_a_handoff_leads_to_an_agent_whose_approvals_become_questions(scripted, client, name, pay, payments):
    class Receipt(BaseModel):
        cents: int

    model = scripted([{"calls": [{"tool": "transfer_to_clerk"}]}, PAY, {"say": '{"cents": 5}'}])
    own_model = OpenAIChatCompletionsModel("scripted", AsyncOpenAI())
    clerk = Agent("clerk", model=own_model, tools=[function_tool(pay, needs_approval=True)], output_type=Receipt)
    triage = Agent("triage", handoffs=[handoff(clerk)])
    with pytest.raises(hf.RunWaiting) as waiting:
        DurableRunner().run_sync(triage, "Pay.", id=name)
    assert payments == []
    client.approve(*waiting.value.questions)
    first, again = (DurableRunner().run_sync(triage, "Pay.", id=name) for _ in range(2))
    assert first.final_output == again.final_output == Receipt(cents=5) and again.last_agent is clerk
    assert first.to_input_list() == again.to_input_list() and again.usage.total_tokens == 6
    assert payments == [1] and len(model.requests) == 3


def test_an_agent_as_a_tool_records_its_own_steps(scripted, client, name, pay, payments):
    def answer(messages):
        if messages[-1].role == "tool":
            return {"say": messages[-1].text}
        return PAY if messages[-1].text == "Pay." else {"calls": [{"tool": "clerk", "arguments": {"input": "Pay."}}]}

    model = scripted(answer)
    boss = Agent(
        "boss", tools=[Agent("clerk", tools=[function_tool(pay)]).as_tool("clerk", "Pays.", needs_approval=True)]
    )
    with pytest.raises(hf.RunWaiting) as waiting:
        DurableRunner().run_sync(boss, "Go.", id=name)
    client.approve(*waiting.value.questions)
    with crash_at("model", "before", occurrence=2):
        DurableRunner().run_sync(boss, "Go.", id=name)
    assert DurableRunner().run_sync(boss, "Go.", id=name).final_output == "paid"
    assert payments == [1] and len(model.requests) == 4


@pytest.mark.parametrize("when", ["before", "after"])
@pytest.mark.parametrize("occurrence", [1, 2, 3])
def test_a_session_gets_each_item_once(scripted, name, pay, payments, when, occurrence):
    scripted([PAY, {"say": "Paid."}])
    agent, session = Agent("a", tools=[function_tool(pay)]), SQLiteSession(name)
    with crash_at("session.add_items", when, occurrence=occurrence):
        DurableRunner().run_sync(agent, "Pay.", id=name, session=session)
    with pytest.raises(hf.ThreadBusy):
        DurableRunner().run_sync(agent, "More.", id=f"{name}-2", session=session)
    DurableRunner().run_sync(agent, "Pay.", id=name, session=session)
    kinds = [item.get("role") or item["type"] for item in asyncio.run(session.get_items())]
    assert kinds == ["user", "function_call", "function_call_output", "assistant"] and payments == [1]
    session.close()


def test_text_is_streamed_and_the_agent_still_works_with_the_plain_runner(scripted, name, pay, payments):
    scripted([PAY, {"say": "Paid."}])
    agent, events = Agent("a", tools=[function_tool(pay)]), []
    DurableRunner().run_sync(agent, "Pay.", id=name, on_event=events.append)
    assert "Paid." in [getattr(event.data, "delta", "") for event in events if event.type == "raw_response_event"]
    assert asyncio.run(Runner.run(agent, "Pay.")).final_output == "Paid." and payments == [1, 1]
    with pytest.raises(UserError, match="needs an id"):
        DurableRunner().run_sync(agent, "Pay.")


def calling(tool, **arguments):
    return {"calls": [{"tool": tool, "arguments": arguments}]}


def results(model):
    return [message.text for message in model.requests[-1] if message.call_id]


def delegating(messages):
    """The outer agent asks the clerk, the clerk pays, and both repeat what they have read."""
    if messages[-1].role == "tool":
        return {"say": messages[-1].text}
    return PAY if messages[-1].text == "Pay." else calling("clerk", input="Pay.")


def clerk_of(inner):
    @function_tool
    async def clerk(input: str) -> str:
        return (await Runner.run(inner, input)).final_output

    return clerk


@pytest.mark.parametrize("streams", [(True, False), (False, True)])
def test_a_run_goes_on_with_or_without_a_stream(scripted, client, name, pay, payments, streams):
    model = scripted([calling("transfer_to_clerk"), PAY, calling("wire"), {"say": "Paid."}])
    wire = function_tool(lambda: "wired", name_override="wire", needs_approval=True)
    agent, session = Agent("a", handoffs=[Agent("clerk", tools=[function_tool(pay), wire])]), SQLiteSession(name)
    first, second = ({"on_event": (lambda event: None) if stream else None, "session": session} for stream in streams)
    with pytest.raises(hf.RunWaiting) as waiting:
        DurableRunner().run_sync(agent, "Pay.", id=name, **first)
    client.approve(*waiting.value.questions)
    result = DurableRunner().run_sync(agent, "Pay.", id=name, **second)
    assert (result.final_output, result.usage.requests, result.usage.total_tokens) == ("Paid.", 4, 8)
    assert DurableRunner().run_sync(agent, "Pay.", id=name, **first) == result
    assert payments == [1] and len(model.requests) == 4 and len(asyncio.run(session.get_items())) == 8
    session.close()


def test_a_streamed_answer_of_an_earlier_release_is_replayed(scripted, name, pay, payments, monkeypatch):
    def last_event(response, scope):
        whole = {"id": response.response_id, "output": [item.model_dump() for item in response.output]}
        return json.dumps({"type": "response.completed", "response": whole})

    model, agent = scripted([PAY, {"say": "Paid."}]), Agent("a", tools=[function_tool(pay)])
    with monkeypatch.context() as patch, crash_at("model", "before", occurrence=2):
        patch.setattr("holdfast_agents.openai_agents._models._stored", last_event)
        DurableRunner().run_sync(agent, "Pay.", id=name, on_event=lambda event: None)
    assert DurableRunner().run_sync(agent, "Pay.", id=name).final_output == "Paid."
    assert payments == [1] and len(model.requests) == 2


def test_agents_that_a_tool_runs_side_by_side_keep_their_own_answers(scripted, client, name):
    def answer(messages):
        if messages[0].text != "Go.":
            return {"say": messages[0].text.upper()}
        return [calling("ask_all"), calling("wire"), {"say": "Done."}][sum(m.role == "tool" for m in messages)]

    model, orders = scripted(answer), [["b", "a"], ["a", "b"]]

    @function_tool
    async def ask_all() -> str:
        texts = orders.pop()
        answers = await asyncio.gather(*(Runner.run(Agent("inner"), text) for text in texts))
        return " ".join(sorted(f"{text}={each.final_output}" for text, each in zip(texts, answers, strict=True)))

    agent = Agent("a", tools=[ask_all, function_tool(lambda: "wired", name_override="wire", needs_approval=True)])
    runner = DurableRunner({"ask_all": "delegate"})
    with pytest.raises(hf.RunWaiting) as waiting:
        runner.run_sync(agent, "Go.", id=name)
    client.approve(*waiting.value.questions)
    runner.run_sync(agent, "Go.", id=name)
    assert results(model) == ["a=A b=B", "wired"] and len(model.requests) == 5


def test_a_blocking_tool_and_a_guardrail_record_their_agents(scripted, name, pay, payments):
    model = scripted(lambda messages: {"say": "Fine."} if messages[0].text == "Check." else delegating(messages))

    @function_tool
    def clerk(input: str) -> str:
        return Runner.run_sync(Agent("inner", tools=[function_tool(pay)]), input).final_output

    @input_guardrail
    async def check(context, agent, input):
        return GuardrailFunctionOutput(None, (await Runner.run(Agent("checker"), "Check.")).final_output != "Fine.")

    agent, runner = Agent("a", tools=[clerk], input_guardrails=[check]), DurableRunner({"clerk": "delegate"})
    with crash_at("model", "before", occurrence=5):
        runner.run_sync(agent, "Go.", id=name)
    assert runner.run_sync(agent, "Go.", id=name).final_output == "paid"
    assert payments == [1] and len(model.requests) == 5


def test_the_model_of_an_agent_inside_a_step_reads_no_unknown_outcome(scripted, name):
    def pay() -> str:
        raise OSError("no answer from the bank")

    model = scripted(delegating)
    agent = Agent("a", tools=[clerk_of(Agent("inner", tools=[function_tool(pay)]))])
    with pytest.raises(hf.RunWaiting) as waiting:
        DurableRunner().run_sync(agent, "Go.", id=name)
    assert [(each.tool, each.reason) for each in waiting.value.questions] == [("clerk", "unknown")]
    assert len(model.requests) == 2


def test_a_run_of_an_earlier_release_does_not_repeat_the_calls_of_a_plain_agent(
    scripted, name, pay, payments, monkeypatch
):
    scripted(delegating)
    monkeypatch.setattr(hf.Run, "patched", lambda run, name: False)
    agent = Agent("a", tools=[clerk_of(Agent("inner", tools=[function_tool(pay)]))])
    with pytest.raises(UserError, match="an earlier release began this run"):
        DurableRunner({"clerk": "delegate"}).run_sync(agent, "Go.", id=name)
    assert payments == []


def test_invalid_arguments_reach_the_model_and_valid_ones_are_validated_once(scripted, name, payments):
    validated = []

    def pay(cents: Annotated[int, AfterValidator(lambda cents: validated.append(cents) or cents)] = 0) -> str:
        payments.append(cents)
        return "paid"

    model = scripted([calling("pay", cents="many"), calling("pay", cents="5"), {"say": "Paid."}])
    DurableRunner().run_sync(Agent("a", tools=[function_tool(pay)]), "Pay.", id=name)
    assert "The call failed" in results(model)[0] and payments == validated == [5]


def test_the_words_of_an_exception_do_not_make_it_a_refusal(scripted, name):
    def pay() -> str:
        raise ModelBehaviorError("Invalid JSON input for tool pay")

    scripted([PAY])
    with pytest.raises(hf.RunWaiting, match="pay"):
        DurableRunner().run_sync(Agent("a", tools=[function_tool(pay)]), "Pay.", id=name)


@pytest.mark.parametrize("on_stream", [None, lambda event: None])
def test_only_invalid_arguments_of_an_agent_as_a_tool_reach_the_model(scripted, name, pay, payments, on_stream):
    model = scripted(
        lambda messages: [calling("clerk", text=1), calling("clerk", input="Pay."), PAY, calling("missing")][
            len(model.requests) - 1
        ]
    )
    clerk = Agent("inner", tools=[function_tool(pay)]).as_tool("clerk", "Pays.", on_stream=on_stream)
    with pytest.raises(ModelBehaviorError, match="missing"):
        DurableRunner().run_sync(Agent("a", tools=[clerk]), "Go.", id=name)
    assert "The call failed" in model.requests[1][-1].text and payments == [1]


@pytest.mark.parametrize("named", ["pya", "pay", "transfer_to_clerk"])
def test_a_name_that_matches_no_tool_is_refused(scripted, name, pay, named):
    model = scripted([PAY])
    tools = tool_namespace(name="bank", description="Pays.", tools=[function_tool(pay)])
    agent = Agent("a", handoffs=[Agent("clerk", tools=tools)])
    with pytest.raises(hf.Invalid, match=f"{named}.*bank.pay"):
        DurableRunner({named: {"approve": True}}).run_sync(agent, "Pay.", id=name)
    assert model.requests == []


def test_a_misspelt_name_is_refused_when_a_plain_agent_shows_its_tools(scripted, name, pay, payments):
    scripted(delegating)
    agent = Agent("a", tools=[clerk_of(Agent("inner", tools=[function_tool(pay)]))])
    with pytest.raises(UserError, match="names 'pays', .* 'pay' was not called"):
        DurableRunner({"clerk": "delegate", "pays": {"approve": True}}).run_sync(agent, "Go.", id=name)
    assert payments == []
    tools = [function_tool(pay), function_tool(lambda: "", name_override="pays")]
    agent = Agent("a", tools=[clerk_of(Agent("inner", tools=tools))])
    DurableRunner({"clerk": "delegate", "pays": {"approve": True}}).run_sync(agent, "Go.", id=name)
    assert payments == [1]


def test_the_outer_table_holds_for_an_inner_runner(scripted, name, pay, payments):
    @function_tool
    async def clerk(input: str) -> str:
        return (await DurableRunner().run(Agent("inner", tools=[function_tool(pay)]), input)).final_output

    scripted(delegating)
    runner = DurableRunner({"clerk": "delegate", "pay": {"approve": True}})
    with pytest.raises(hf.RunWaiting, match="pay needs permission"):
        runner.run_sync(Agent("a", tools=[clerk]), "Go.", id=name)
    assert payments == []


def test_what_cannot_be_recorded_is_refused_before_the_first_request(scripted, client, name):
    model = scripted([PAY])
    shell = Agent("shell", tools=[ShellTool(executor=lambda request: "")])
    with pytest.raises(UserError, match="cannot record the ShellTool"):
        DurableRunner().run_sync(Agent("a", handoffs=[shell]), "Go.", id=name)
    with pytest.raises(TypeError, match="'sesion'"):
        DurableRunner().run_sync(Agent("a"), "Go.", id=f"{name}-2", sesion=None)
    assert model.requests == [] and client.info(f"{name}-2") is None


@pytest.mark.parametrize(
    ("owner", "function", "hook"),
    [
        (turn_input, "get_model", "get_model"),
        (turn_input, "get_handoffs", "get_handoffs"),
        (tool_execution, "_invoke_function_tool_with_metadata", "invoke_tool"),
    ],
)
def test_an_sdk_that_gets_past_a_hook_is_refused_before_the_run(monkeypatch, client, name, owner, function, hook):
    asyncio.run(try_hooks())
    monkeypatch.setattr(owner, function, getattr(owner, function).__wrapped__)
    monkeypatch.setattr("holdfast_agents.openai_agents._trial._has_passed", False)
    with pytest.raises(ImportError, match=f"past the hook {hook}.*openai-agents>=0.28"):
        DurableRunner().run_sync(Agent("a"), "Go.", id=name)
    assert client.info(name) is None


def test_a_failure_of_an_mcp_tool_is_an_unknown_outcome(scripted, client, name, payments):
    def pay(cents: int) -> str:
        payments.append(cents)
        raise OSError("no answer from the bank")

    def look() -> str:
        raise OSError("closed")

    async def ask(table):
        async with MCPServerStreamableHttp({"url": url}, client_session_timeout_seconds=120) as server:
            await DurableRunner(table).run(Agent("a", mcp_servers=[server]), "Pay.", id=name)

    url, model = serve_mcp([pay, look]), scripted([calling("look"), calling("pay"), calling("pay", cents=5)])
    with pytest.raises(hf.Invalid, match="lok"):
        asyncio.run(ask({"lok": "pure"}))
    with pytest.raises(hf.RunWaiting) as waiting:
        asyncio.run(ask({"look": "pure"}))
    assert [(each.arguments, each.reason) for each in waiting.value.questions] == [({"cents": 5}, "unknown")]
    assert payments == [5] and all(text.startswith("The call failed") for text in results(model))


def test_a_repeated_request_gives_the_same_output_and_agent(scripted, name):
    class Ticket(BaseModel):
        number: uuid.UUID = Field(default_factory=uuid.uuid4)

    class Login(BaseModel):
        password: SecretStr

    for kind, text in ((Ticket, "{}"), (Login, '{"password": "x"}')):
        scripted([calling("transfer_to_a"), {"say": text}])
        namesake = Agent("a", output_type=AgentOutputSchema(kind, strict_json_schema=False))
        agent, id = Agent("a", handoffs=[namesake]), f"{name}-{kind.__name__}"
        first, again = (DurableRunner().run_sync(agent, "Go.", id=id) for _ in range(2))
        assert type(again.final_output) is kind and first.final_output == again.final_output
        assert again.last_agent is namesake
