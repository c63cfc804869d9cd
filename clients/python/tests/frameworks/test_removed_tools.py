"""A deployment removes a tool whose call waits."""

import json
import sys
from types import SimpleNamespace

import pytest
from agents import ModelBehaviorError
from framework_agents import BUILDERS
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI
from test_effect_transactions import once

import holdfast_agents as hf
from holdfast_agents import replay
from holdfast_agents.langgraph import durable
from holdfast_agents.testing import crash_at

GRAPHS = ["langgraph", "langgraph_async"]


def hours() -> str:
    """Tells the opening hours."""
    return "8-18"


def book_lab() -> str:
    """Books a test."""
    return "booked"


@pytest.mark.parametrize("framework", GRAPHS)
def test_its_unbegun_call_ends_as_not_done(client, scripted, name, framework):
    scripted(once("book_lab"))
    with pytest.raises(hf.RunWaiting) as waiting:
        BUILDERS[framework]([hours, hf.tool(approve=True)(book_lab)], None)("Book.", name)
    client.approve(*waiting.value.questions)
    assert "no longer exists" in BUILDERS[framework]([hours], None)("Book.", name)


@pytest.mark.parametrize("framework", GRAPHS)
def test_a_person_is_asked_about_its_call_that_may_have_acted(client, scripted, name, framework):
    scripted(once("book_lab"))
    with crash_at("book_lab", "after"):
        BUILDERS[framework]([hours, hf.tool(effect="idempotent")(book_lab)], None)("Book.", name)
    with pytest.raises(hf.RunWaiting, match="may have taken effect"):
        BUILDERS[framework]([hours], None)("Book.", name)


@pytest.mark.parametrize("framework", ["pydantic_ai", "openai_agents"])
def test_a_rollback_frees_a_run_without_checkpoints(client, scripted, name, framework):
    scripted(once("book_lab"))
    old = BUILDERS[framework]([hours, hf.tool(approve=True)(book_lab)], None)
    with pytest.raises(hf.RunWaiting) as waiting:
        old("Book.", name)
    client.approve(*waiting.value.questions)
    with pytest.raises((hf.RunFailed, ModelBehaviorError)):
        BUILDERS[framework]([hours], None)("Book.", name)
    client.reopen(name)
    assert old("Book.", name) == "booked"


def test_the_replay_check_names_the_agents_that_it_has_skipped(client, scripted, name, monkeypatch, capsys):
    scripted(once("book_lab"))
    graph = durable(create_agent(ChatOpenAI(model="scripted"), [book_lab]), name=name)
    handle = graph.start({"messages": ["Book."]}, {"configurable": {"thread_id": name}})
    monkeypatch.setitem(sys.modules, name, SimpleNamespace(graph=graph, flow=hf.Workflow(lambda run: 1), __spec__=None))
    replay.main([name, "--allow-empty", "--json"])
    assert json.loads(capsys.readouterr().out)["skipped"] == {name: [handle.id]}
    handle.cancel()
