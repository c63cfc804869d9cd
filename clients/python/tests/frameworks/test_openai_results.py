"""A program of the OpenAI Agents SDK gets the SDK's own objects back, whichever way it enters the SDK."""

import asyncio
from dataclasses import dataclass, field

import pytest
from agents import (
    Agent,
    AgentHooks,
    GuardrailFunctionOutput,
    InputGuardrailTripwireTriggered,
    Model,
    ModelResponse,
    OutputGuardrailTripwireTriggered,
    Runner,
    RunResult,
    RunResultStreaming,
    RunState,
    SQLiteSession,
    ToolGuardrailFunctionOutput,
    ToolOutputGuardrailTripwireTriggered,
    Usage,
    UserError,
    function_tool,
    input_guardrail,
    output_guardrail,
    tool_output_guardrail,
)
from openai.types.responses import ResponseFunctionToolCall
from support import PATIENCE
from test_openai_agents import PAY, calling, delegating, pay, payments, results  # noqa: F401

import holdfast_agents as hf
from holdfast_agents.openai_agents import DurableRunner, Result
from holdfast_agents.testing import crash_at

pytestmark = pytest.mark.usefixtures("cluster")
# ruff: noqa: F811


@dataclass
class Patient:
    name: str
    diagnosis: str = field(repr=False)


class OpaquePatient:
    diagnosis = "private"


def members(result):
    return {
        "items": [(type(item), type(item.raw_item), item.agent.name) for item in result.new_items],
        "outputs": [item.output for item in result.new_items if item.type == "tool_call_output_item"],
        "handoff": [item.target_agent.name for item in result.new_items if item.type == "handoff_output_item"],
        "answers": [len(response.output) for response in result.raw_responses],
        "end": (result.final_output_as(str), result.last_agent.name, result.interruptions, result.input),
        "counts": (result.context_wrapper.usage.requests, len(result.to_input_list()), bool(result.last_response_id)),
    }


def test_a_result_has_the_members_of_the_sdk_in_each_way(scripted, name, pay, payments):
    model = scripted([calling("transfer_to_clerk"), PAY, {"say": "Paid."}])
    agent, runner = Agent(name, handoffs=[Agent("clerk", tools=[function_tool(pay)])]), DurableRunner()

    async def ways():
        found = [await Runner.run(agent, "Pay.")]
        found += [await runner.run(agent, "Pay.", id=name) for _ in range(2)]
        async with hf.serving(runner.served(agent)):
            found.append(await (await runner.start(agent, "Pay.")).result())
        # The journal does not fit an agent without its tool.
        agent.handoffs[0].tools = []
        return [*found, await runner.run(agent, "Pay.", id=name)]

    plain, *durable = asyncio.run(ways())
    assert [members(result) for result in durable] == [members(plain)] * 4
    assert all(isinstance(result, RunResult) and isinstance(result, Result) for result in durable)
    assert durable[0] == durable[1] and durable[0].last_response_id == durable[3].last_response_id
    assert payments == [1] * 3 and len(model.requests) == 9


def test_a_session_and_the_released_constructor_give_their_input_lists(scripted, name):
    scripted([{"say": "One."}, {"say": "Two."}])
    agent, session = Agent("a"), SQLiteSession(name)
    results = [DurableRunner().run_sync(agent, text, id=f"{name}-{text}", session=session) for text in "122"]
    session.close()
    assert [len(result.to_input_list()) for result in results] == [2, 2, 2]
    last = results[-1]
    assert Result(last.final_output, agent, last.usage, last.to_input_list()) == last


@pytest.mark.parametrize("patient", [Patient("Ann", "private"), OpaquePatient()])
def test_a_guardrail_judges_the_tools_own_value_and_a_crash_changes_nothing(scripted, name, patient):
    @tool_output_guardrail
    def discreet(data):
        if getattr(data.output, "diagnosis", None):
            return ToolGuardrailFunctionOutput.reject_content("Withheld.")
        return ToolGuardrailFunctionOutput.allow()

    model = scripted([calling("find"), {"say": "Done."}])
    agent = Agent("a", tools=[function_tool(lambda: patient, name_override="find", tool_output_guardrails=[discreet])])
    with crash_at("model", "after", occurrence=2):
        DurableRunner().run_sync(agent, "Find.", id=name)
    result = DurableRunner().run_sync(agent, "Find.", id=name)
    assert [request[-1].text for request in model.requests[1:]] == ["Withheld."] * 2
    assert [each.guardrail.get_name() for each in result.tool_output_guardrail_results] == ["discreet"]


def test_a_guardrail_that_failed_does_not_judge_a_text_in_place_of_the_value(scripted, name):
    @tool_output_guardrail
    def broken(data):
        return ToolGuardrailFunctionOutput.allow() if isinstance(data.output, str) else 1 / 0

    model = scripted([calling("find"), {"say": "Done."}])
    tool = function_tool(lambda: OpaquePatient(), name_override="find", tool_output_guardrails=[broken])
    for message in ("division by zero", "only the text is left"):
        with pytest.raises(UserError, match=message):
            DurableRunner().run_sync(Agent("a", tools=[tool]), "Find.", id=name)
    assert len(model.requests) == 1


@pytest.mark.parametrize("has_hooks", [True, False])
def test_hooks_get_an_equal_value_and_hidden_fields_are_stored_only_for_them(scripted, client, name, has_hooks):
    class Hooks(AgentHooks):
        async def on_tool_end(self, context, agent, tool, result):
            seen.append(result)

    scripted([calling("find"), {"say": "Done."}])
    seen, tool = [], function_tool(lambda: Patient("Ann", "influenza"), name_override="find")
    agent = Agent("a", tools=[tool], hooks=Hooks() if has_hooks else None)
    first, _ = (DurableRunner().run_sync(agent, "Find.", id=name) for _ in range(2))
    assert first.new_items[1].output == Patient("Ann", "influenza")
    assert seen == [Patient("Ann", "influenza")] * 2 * has_hooks
    assert ("influenza" in str(client.journal(name))) == has_hooks


@pytest.mark.parametrize(
    "tripwire",
    [InputGuardrailTripwireTriggered, OutputGuardrailTripwireTriggered, ToolOutputGuardrailTripwireTriggered],
)
def test_a_tripwire_is_an_outcome_although_the_guardrail_changes_its_mind(scripted, client, name, pay, tripwire):
    moods = [False, True]

    def moody(*arguments):
        if len(arguments) == 1:
            return getattr(ToolGuardrailFunctionOutput, "raise_exception" if moods.pop() else "allow")({"why": 1})
        return GuardrailFunctionOutput({"why": 1}, moods.pop())

    model, agent = scripted([PAY, {"say": "Paid."}]), Agent("a", tools=[function_tool(pay)])
    if tripwire is InputGuardrailTripwireTriggered:
        agent.input_guardrails = [input_guardrail(moody)]
    elif tripwire is OutputGuardrailTripwireTriggered:
        agent.output_guardrails = [output_guardrail(moody)]
    else:
        agent.tools[0].tool_output_guardrails = [tool_output_guardrail(moody)]
    for _ in range(2):
        with pytest.raises(tripwire) as raised:
            DurableRunner().run_sync(agent, "Pay.", id=name)
        verdict = getattr(raised.value, "guardrail_result", raised.value)
        assert (verdict.guardrail.get_name(), verdict.output.output_info) == ("moody", {"why": 1})
    assert moods == [False] and len(model.requests) <= 2 and client.info(name).status == "completed"


def test_the_sessions_next_run_learns_of_a_payment_before_a_tripwire(scripted, name, pay):
    model, session = scripted([PAY, {"say": "It was paid."}]), SQLiteSession(name)
    strict = tool_output_guardrail(lambda data: ToolGuardrailFunctionOutput.raise_exception())
    agent = Agent("a", tools=[function_tool(pay, tool_output_guardrails=[strict])])
    with pytest.raises(ToolOutputGuardrailTripwireTriggered):
        DurableRunner().run_sync(agent, "Pay.", id=name, session=session)
    DurableRunner().run_sync(agent, "Again.", id=f"{name}-2", session=session)
    session.close()
    assert "was made and succeeded" in results(model)[0]


def test_a_run_ends_although_its_reader_leaves_early(scripted, client, name, pay):
    scripted([PAY, {"say": "Paid."}])

    async def glance():
        events = DurableRunner().run_streamed(Agent("a", tools=[function_tool(pay)]), "Pay.", id=name).stream_events()
        await anext(events)
        await events.aclose()

    asyncio.run(glance())
    assert client.info(name).status == "completed"


def test_a_run_ends_although_its_readers_task_has_ended_without_closing_the_stream(scripted, client, name, pay):
    scripted([PAY, {"say": "Paid."}])

    async def glance():
        events = DurableRunner().run_streamed(Agent("a", tools=[function_tool(pay)]), "Pay.", id=name).stream_events()
        await asyncio.ensure_future(anext(events))
        return await client.aio.wait(name, timeout=PATIENCE)

    assert asyncio.run(glance()).status == "completed"


async def read(result):
    kinds = []
    async for event in result.stream_events():
        if event.type == "run_item_stream_event":
            kinds.append(event.name)
        elif event.type == "raw_response_event" and event.data.type == "response.output_text.delta":
            kinds.append(event.data.delta)
    assert isinstance(result, RunResultStreaming) and result.is_complete
    return kinds, members(result), result.current_agent.name


def test_a_stream_gives_the_same_events_after_a_crash_and_after_its_end(scripted, name, pay, payments):
    model = scripted([PAY | {"say": "One moment."}, {"say": "Paid."}])
    agent = Agent("a", tools=[function_tool(pay)])

    async def stream(runner, **options):
        return await read(runner.run_streamed(agent, "Pay.", **options))

    plain = asyncio.run(stream(Runner))
    with crash_at("model", "before", occurrence=2):
        asyncio.run(stream(DurableRunner(), id=name))
    assert [asyncio.run(stream(DurableRunner(), id=name)) for _ in range(2)] == [plain] * 2
    assert payments == [1, 1] and len(model.requests) == 4


def test_a_stream_raises_the_runs_questions_and_its_cancel_ends_the_run(scripted, client, name, pay, payments):
    model, agent = scripted([PAY, {"say": "Paid."}]), Agent("a", tools=[function_tool(pay, needs_approval=True)])

    async def stream():
        result = DurableRunner().run_streamed(agent, "Pay.", id=name)
        async for event in result.stream_events():
            if getattr(event, "name", None) == "tool_output":
                result.cancel("after_turn")

    with pytest.raises(hf.RunWaiting) as waiting:
        asyncio.run(stream())
    client.approve(*waiting.value.questions)
    asyncio.run(stream())
    assert client.info(name).status == "cancelled" and payments == [1] and len(model.requests) == 1


@pytest.mark.parametrize("way", ["in memory", "as JSON", "of an inner agent"])
def test_the_sdks_approval_loop_pays_once(scripted, name, pay, payments, way):
    scripted(delegating)
    agent, prompt = Agent("clerk", tools=[function_tool(pay, needs_approval=True)]), "Pay."
    if way == "of an inner agent":
        agent, prompt = Agent("boss", tools=[agent.as_tool("clerk", "Pays.")]), "Go."

    async def loop(decide=RunState.approve, runner=DurableRunner(interruptions=True)):  # noqa: B008
        result = await DurableRunner(interruptions=True).run(agent, prompt, id=name)
        while result.interruptions:
            state = result.to_state()
            state = await RunState.from_json(agent, state.to_json()) if way == "as JSON" else state
            decide(state, *state.get_interruptions())
            result = await runner.run(agent, state, id=name)
        return result.final_output

    with pytest.raises(UserError, match="interruptions=True"):
        asyncio.run(loop(runner=DurableRunner()))
    with crash_at("model", "before"):
        asyncio.run(loop())
    assert [asyncio.run(loop()) for _ in range(2)] == ["paid"] * 2 and payments == [1]
    with pytest.raises(hf.OtherRequest):
        asyncio.run(loop(RunState.reject))


@pytest.mark.parametrize("way", ["as input", "in a rejection", "in an inner agent's rejection"])
def test_other_words_in_a_state_do_not_get_the_first_answer(scripted, name, pay, way):
    scripted(lambda messages: delegating(messages) if messages[-1].text.endswith(".") else {"say": messages[-1].text})
    agent, prompt = Agent("clerk", tools=[function_tool(pay, needs_approval=True)]), "Pay."
    if "inner" in way:
        agent, prompt = Agent("boss", tools=[agent.as_tool("clerk", "Pays.")]), "Go."

    def answer(words):
        state = DurableRunner(interruptions=True).run_sync(agent, prompt, id=name).to_state()
        state.reject(*state.get_interruptions(), rejection_message=None if way == "as input" else words)
        if way == "as input":
            state.add_input(words)
        return DurableRunner(interruptions=True).run_sync(agent, state, id=name).final_output

    with crash_at("model", "before", occurrence=3 if "inner" in way else 2):
        answer("too dear")
    assert [answer("too dear") for _ in range(2)] == ["too dear"] * 2
    with pytest.raises(hf.OtherRequest):
        answer("too late")


def test_a_model_that_the_sdk_chooses_before_an_approved_call_is_recorded(name, pay, payments):
    """From version 0.32 on, the SDK does that when a change of the reasoning is staged."""

    class Paying(Model):
        async def get_response(self, *arguments, **options):
            call = ResponseFunctionToolCall(type="function_call", name="pay", call_id="1", arguments='{"cents": 1}')
            return ModelResponse([] if payments else [call], Usage(), None)

        def stream_response(self, *arguments, **options):
            raise NotImplementedError

    agent = Agent("clerk", model=Paying(), tools=[function_tool(pay, needs_approval=True)])
    state = DurableRunner(interruptions=True).run_sync(agent, "Pay.", id=name).to_state()
    state.approve(*state.get_interruptions())
    state.add_input([{"type": "configuration_update", "reasoning": {"experimental": {"persistent": {}}}}])
    # This fails unless the request becomes a step.
    with crash_at("model", "before"):
        DurableRunner(interruptions=True).run_sync(agent, state, id=name)
    assert payments == [1]


def test_the_sdks_own_runner_skips_no_approval_in_silence(scripted, pay, payments):
    scripted([PAY, {"say": "Paid."}])
    with pytest.raises(UserError, match="skips the approval"):
        asyncio.run(Runner.run(Agent("a", tools=[function_tool(hf.tool(approve=True)(pay))]), "Pay."))
    assert payments == []
    _runner = DurableRunner({"pay": {"approve": True}})
    with pytest.raises(UserError, match="skips the approval"):
        asyncio.run(Runner.run(Agent("a", tools=[function_tool(pay)]), "Pay."))
    assert payments == []
