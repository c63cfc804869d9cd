"""A graph sends together what needs no order, and still stores all that has led to a node before the node begins."""

import asyncio
from collections.abc import Callable
from typing import Any

import pytest
from graphs import Log, chain
from langchain.agents import create_agent
from langgraph.graph import START, StateGraph

import holdfast_agents as hf
from holdfast_agents.langgraph import durable

pytestmark = [pytest.mark.usefixtures("cluster"), pytest.mark.filterwarnings("ignore:the graph has no")]


@pytest.fixture
def config(name: str) -> dict[str, Any]:
    # With one thread, LangGraph hands a task's writes to the saver before the checkpoint, whatever the load.
    return {"configurable": {"thread_id": name}, "max_concurrency": 1}


def writing(name: str) -> tuple[str, Callable[[Any], Any]]:
    return name, lambda _: {"log": [name]}


def test_an_exchange_with_a_call_writes_its_thread_six_times(scripted: Any, config: Any, monkeypatch: Any) -> None:
    def find() -> str:
        """Finds."""
        return "found"

    scripted(lambda messages: {"calls": [{"tool": "find"}]} if messages[-1].role == "user" else {"say": "Found."})
    graph = durable(create_agent("openai:scripted", [find]), {"find": "idempotent"})
    graph.invoke({"messages": ["Find."]}, config)
    writes, write = [], hf.Map.write
    monkeypatch.setattr(hf.Map, "write", lambda entries, **changes: writes.append(1) or write(entries, **changes))
    graph.invoke({"messages": ["Again."]}, config)
    # The fence, the input, each of three nodes, and the end.
    assert len(writes) == 6
    assert all(saved.pending_writes for saved in list(graph.checkpointer.list(config))[1:5])


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("first", ["node", "edge"])
def test_the_users_code_finds_all_before_it_in_the_store(config: Any, name: str, first: str, is_async: bool) -> None:
    seen: list[Any] = []

    def look(state: Log) -> None:
        saved = graph.checkpointer.get_tuple(config)
        (current,) = graph.checkpointer.thread_map(name).read(["invocation/current"])
        values = saved.checkpoint["channel_values"]
        seen.append((values.get(START, values)["log"], name in current))

    builder = StateGraph(Log).add_sequence([("first", look), writing("a"), ("last", look)])
    if first == "edge":
        builder.add_conditional_edges(START, lambda state: look(state) or "a")
    else:
        builder.add_edge(START, "first")
    graph, input = durable(builder.compile()), {"log": ["input"]}
    asyncio.run(graph.ainvoke(input, config, id=name)) if is_async else graph.invoke(input, config, id=name)
    assert seen == [(["input"], True), (["input", "a"], True)]


@pytest.mark.parametrize("is_async", [False, True])
def test_an_update_is_kept_if_its_checkpoint_fails(config: Any, monkeypatch: Any, is_async: bool) -> None:
    graph = durable(chain(writing("a"), writing("b")))
    put = graph.checkpointer.put

    def failing(address: Any, checkpoint: Any, *more: Any) -> Any:
        if checkpoint["channel_values"].get("log") == ["a"]:
            raise ValueError("no checkpoint")
        return put(address, checkpoint, *more)

    monkeypatch.setattr(graph.checkpointer, "put", failing)
    with pytest.raises(ValueError, match="no checkpoint"):
        asyncio.run(graph.ainvoke({"log": []}, config)) if is_async else graph.invoke({"log": []}, config)
    assert ("log", ["a"]) in [write[1:] for write in graph.checkpointer.get_tuple(config).pending_writes]


def test_an_update_that_a_stream_shows_does_not_wait_for_its_checkpoint(config: Any, monkeypatch: Any) -> None:
    graph = durable(chain(writing("a")))
    put, seen = graph.checkpointer.put, []

    def looking(address: Any, checkpoint: Any, *more: Any) -> Any:
        if checkpoint["channel_values"].get("log") == ["a"]:
            seen.extend(write[1:] for write in graph.checkpointer.get_tuple(address).pending_writes)
        return put(address, checkpoint, *more)

    monkeypatch.setattr(graph.checkpointer, "put", looking)
    assert list(graph.stream({"log": []}, config, stream_mode="updates")) == [{"a": {"log": ["a"]}}]
    assert seen == [("log", ["a"])]
