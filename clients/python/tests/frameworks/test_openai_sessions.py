"""Sessions of the OpenAI Agents SDK in runs that continue, that are cancelled, and that follow each other."""

import asyncio
from contextlib import closing

import pytest
from agents import Agent, SessionSettings, SQLiteSession, UserError, function_tool

import holdfast_agents as hf
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.testing import crash_at

pytestmark = pytest.mark.usefixtures("cluster")


@pytest.fixture
def session(name):
    with closing(SQLiteSession(name)) as session:
        yield session


def texts(request):
    return [message.text for message in request]


def echo(messages):
    return {"say": messages[-1].text.upper()}


@pytest.mark.parametrize(("limit", "expected"), [(None, ["a", "A", "b", "B", "c"]), (2, ["b", "B", "c"])])
def test_a_run_that_continues_reads_the_same_history(scripted, name, limit, expected):
    model, agent = scripted(echo), Agent("a")
    with closing(SQLiteSession(name, session_settings=SessionSettings(limit=limit))) as session:
        for text in "ab":
            DurableRunner().run_sync(agent, text, id=f"{name}-{text}", session=session)
        with crash_at("model", "before"):
            DurableRunner().run_sync(agent, "c", id=name, session=session)
        DurableRunner().run_sync(agent, "c", id=name, session=session)
    assert texts(model.requests[-1]) == expected


def test_no_model_is_asked_without_the_history_that_its_run_has_read(scripted, name, session):
    model, agent = scripted(echo), Agent("a")
    DurableRunner().run_sync(agent, "a", id=f"{name}-a", session=session)
    with crash_at("model", "before"):
        DurableRunner().run_sync(agent, "b", id=name, session=session)
    asyncio.run(session.clear_session())
    with pytest.raises(UserError, match="no longer has the items"):
        DurableRunner().run_sync(agent, "b", id=name, session=session)
    assert len(model.requests) == 1


def test_a_workflow_may_keep_its_session_in_memory(scripted, name):
    async def chat(run):
        with closing(SQLiteSession(name)) as session:
            return [(await DurableRunner().run(Agent("a"), text, session=session)).final_output for text in "ab"]

    model = scripted(echo)
    with crash_at("model", "before", occurrence=2):
        asyncio.run(hf.run_async("chat", chat, id=name))
    assert asyncio.run(hf.run_async("chat", chat, id=name)) == ["A", "B"]
    assert texts(model.requests[-1]) == ["a", "A", "b"]


def test_a_run_stores_no_copy_of_the_history(scripted, client, name, session):
    scripted(echo)
    for text in ("the first message", "the second"):
        DurableRunner().run_sync(Agent("a"), text, id=f"{name}-{len(text)}", session=session)
    assert "the first message" not in str(client.journal(f"{name}-10")).lower()


@pytest.mark.parametrize("ends_by", ["cancel", "interrupt"])
def test_the_next_run_learns_what_a_cancelled_one_has_done(scripted, client, name, session, ends_by):
    def fail() -> str:
        raise OSError("no answer")

    inner = Agent("inner", tools=[function_tool(lambda: "sent", name_override="mail"), function_tool(fail)])
    tools = [function_tool(lambda: "done", name_override=tool) for tool in ("pay", "wire")]
    agent = Agent("a", tools=[*tools, function_tool(fail), inner.as_tool("clerk", "Mails.")])
    calls = [{"tool": "pay"}, {"tool": "fail"}, {"tool": "wire"}, {"tool": "clerk", "arguments": {"input": "Mail."}}]
    turns = {"Pay.": {"calls": calls}, "Mail.": {"calls": [{"tool": "mail"}]}, "sent": {"calls": [{"tool": "fail"}]}}
    model = scripted(lambda messages: turns.get(messages[-1].text, {"say": "Hello."}))
    runner = DurableRunner(on_busy="reject" if ends_by == "cancel" else "interrupt")
    with pytest.raises(hf.RunWaiting):
        runner.run_sync(agent, "Pay.", id=name, session=session)
    if ends_by == "cancel":
        client.cancel(name)
    with crash_at("session.get_items", "after"):
        runner.run_sync(agent, "Hello.", id=f"{name}-2", session=session)
    for id in (f"{name}-2", f"{name}-3"):
        assert runner.run_sync(agent, "Hello.", id=id, session=session).final_output == "Hello."
    paid, failed, wired, mailed = (message.text for message in model.requests[-1] if message.call_id)
    assert "succeeded" in paid and "Not done" in wired and "unknown" in failed
    assert "mail: The call was made and succeeded" in mailed and "fail: The outcome of this call is unknown" in mailed
    assert len(asyncio.run(session.get_items())) == 1 + 8 + 4
