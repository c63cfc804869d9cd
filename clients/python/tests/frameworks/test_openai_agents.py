import asyncio

import pytest
from agents import Agent, OpenAIChatCompletionsModel, Runner, SQLiteSession, UserError, function_tool, handoff
from openai import AsyncOpenAI
from pydantic import BaseModel

import holdfast_agents as hf
from holdfast_agents.openai_agents import DurableRunner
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
