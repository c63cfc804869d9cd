"""A durable graph where applications and LangGraph's own server expect a compiled one."""

import asyncio
import importlib.util
import json
import os
import socket
import subprocess
import sys
from pathlib import Path

import httpx
import pytest
from graphs import chain
from langgraph.checkpoint.base import BaseCheckpointSaver
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.config import get_store
from langgraph.graph.state import CompiledStateGraph
from langgraph.pregel import Pregel
from langgraph.store.memory import InMemoryStore
from langgraph.types import Command
from support import eventually
from web_pages import HTTP, new_id
from web_shop import asking_shops, script, shops

import holdfast_agents as hf
from holdfast_agents._adapters.turn_taking import NOTICE
from holdfast_agents.langgraph import HoldfastSaver, durable
from holdfast_agents.testing import crash_at

pytestmark = [pytest.mark.usefixtures("cluster"), pytest.mark.filterwarnings("ignore:the graph has no ToolNode")]


def test_it_has_each_public_attribute_of_a_compiled_graph():
    plain = chain(("work", lambda state: {}))
    graph = durable(plain)
    assert isinstance(graph, CompiledStateGraph) and isinstance(graph, Pregel)
    builders = {"attach_node", "attach_edge", "attach_branch"}
    assert {name for name in dir(plain) if not name.startswith("_") and not hasattr(graph, name)} == builders
    with pytest.raises(AttributeError, match="no 'attach_node': call it on the graph before"):
        graph.attach_node("more", None)
    assert graph.validate() is graph and graph.stream_channels_list == ["log"]


def test_it_is_a_node_of_another_durable_graph(name):
    inner = durable(chain(("work", lambda state: {"log": ["inner"]})))
    assert durable(chain(("inner", inner))).invoke({"log": []}, {"configurable": {"thread_id": name}}) == {
        "log": ["inner"]
    }


def test_an_application_sets_its_store_and_its_checkpointer_later(name):
    graph = durable(chain(("work", lambda state: {"log": [get_store().get(("a",), "b").value["c"]]})))
    graph.store = InMemoryStore()
    graph.store.put(("a",), "b", {"c": "stored"})
    graph.checkpointer = InMemorySaver()
    assert isinstance(graph.checkpointer, HoldfastSaver)
    copied = graph.copy({"checkpointer": HoldfastSaver(name="other"), "name": name})
    config = {"configurable": {"thread_id": name}}
    assert copied.invoke({"log": []}, config, id=name) == {"log": ["stored"]} and not graph.get_state(config).values
    assert hf.default_client().info(name).thread == f"other/{name}" and graph.name == "LangGraph"
    with pytest.raises(ValueError, match="cannot refuse a thread's former owner"):
        graph.checkpointer = BaseCheckpointSaver()


def test_the_next_message_takes_the_thread_of_a_reader_that_has_left_and_learns_what_was_done(scripted, effects, name):
    model = scripted(script)
    graph, config = shops(name)["langgraph"][0], {"configurable": {"thread_id": name}}

    async def main():
        chunks = graph.astream({"messages": ["pay 1"]}, config, stream_mode="updates")
        async for chunk in chunks:
            if "tools" in chunk:
                break
        await chunks.aclose()
        return await graph.ainvoke({"messages": ["hello"]}, config)

    assert asyncio.run(main())["messages"][-1].text == "You said hello today."
    assert [message.text for message in model.requests[-1]] == ["pay 1", "One moment.", "pay done", "hello"]


class InProcess:
    """Calls a graph as the server does, which only `make test-frameworks` installs."""

    def __init__(self, graph):
        self.graph, self.thread, self.loop = graph, new_id(), asyncio.new_event_loop()

    def call(self, work):
        async def main():
            saver = InMemorySaver()
            config = {"configurable": {"thread_id": self.thread, "run_id": new_id(), "__pregel_checkpointer": saver}}
            return await work(self.graph(config).copy(update={"checkpointer": saver, "store": None}), config)

        return self.loop.run_until_complete(main())

    def run(self, input=None, resume=None):
        async def stream(graph, config):
            given = input if resume is None else Command(resume=resume)
            chunks = graph.astream(given, config, stream_mode=["debug", "updates"], durability="async")
            return [data async for mode, data in chunks if mode == "debug" and data["type"] == "checkpoint"]

        checkpoint, state = self.call(stream)[-1]["payload"], self.call(lambda graph, config: graph.aget_state(config))
        interrupts = [each for task in checkpoint["tasks"] for each in task["interrupts"]]
        assert [each["id"] for each in interrupts] == [each.id for each in state.interrupts]
        return checkpoint["values"]["messages"][-1].text, interrupts


class RealServer:
    def __init__(self, url):
        self.url = f"{url}/threads/{HTTP.post(f'{url}/threads', json={}).json()['thread_id']}"

    def run(self, input=None, resume=None):
        body = {"assistant_id": "shop", "input": input, "command": resume and {"resume": resume}}
        result = HTTP.post(f"{self.url}/runs/wait", json=body).json()
        thread, state = HTTP.get(self.url).json(), HTTP.get(f"{self.url}/state").json()
        assert "__error__" not in result
        assert [each["id"] for each in result.get("__interrupt__", [])] == [each["id"] for each in state["interrupts"]]
        assert thread["status"] == ("interrupted" if state["interrupts"] else "idle")
        return thread["values"]["messages"][-1]["content"], state["interrupts"]


@pytest.fixture(params=["in process", "real"])
def server(request, scripted, effects, name, tmp_path):
    scripted(script)
    if request.param == "in process":
        yield (caller := InProcess(shops(name)["langgraph"][0]))
        caller.loop.close()
        return
    if importlib.util.find_spec("langgraph_api") is None:
        pytest.skip("only `make test-frameworks` installs LangGraph's server, which takes long")
    (tmp_path / "shop.py").write_text(f"from web_shop import shops\ngraph = shops({name!r})['langgraph'][0]\n")
    (tmp_path / "langgraph.json").write_text(json.dumps({"dependencies": ["."], "graphs": {"shop": "./shop.py:graph"}}))
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    here = Path(__file__).parent
    paths = os.pathsep.join(map(str, [here, here.parent, here.parents[1] / "src"]))
    quiet = {"LANGGRAPH_CLI_NO_ANALYTICS": "1", "LANGGRAPH_NO_VERSION_CHECK": "true", "PYTHONPATH": paths}
    command = [sys.executable, "-m", "langgraph_cli", "dev", "--no-browser", "--no-reload", "--port", str(port)]

    def is_ready():
        assert process.poll() is None
        try:
            return HTTP.get(f"http://127.0.0.1:{port}/ok").is_success
        except httpx.TransportError:
            return False

    with subprocess.Popen(command, cwd=tmp_path, env=os.environ | quiet) as process:
        try:
            eventually(is_ready, pause=0.2)
            yield RealServer(f"http://127.0.0.1:{port}")
        finally:
            process.kill()


def said(text, id=None):
    return {"messages": [{"type": "human", "content": text, "id": id or new_id()}]}


def test_the_server_shows_an_approval_as_an_interrupt_and_replays_a_resent_message(server, effects):
    message = said("pay 1")
    assert server.run(message) == server.run(message) == ("That is all.", []) and len(effects.lines()) == 1
    _, (first,) = server.run(said("refund 2"))
    assert [(each["name"], each["args"]) for each in first["value"]["action_requests"]] == [
        ("refund", {"reference": "2"})
    ]
    yes = {"decisions": [{"type": "approve"}]}
    assert server.run(resume={first["id"]: yes}) == ("That is all.", []) and len(effects.lines("2")) == 1
    _, (second,) = server.run(said("refund 3"))
    assert server.run(resume={first["id"]: yes})[1] == [second], "an old answer counts for no later question"
    assert server.run(resume={"decisions": [{"type": "reject"}]}) == ("That is all.", [])
    server.run(said("refund 4"))
    assert server.run(said("hello")) == ("You said hello today.", []) and len(effects.lines()) == 2


@pytest.mark.parametrize("server", ["in process"], indirect=True)
def test_no_answer_through_the_server_repeats_a_call_with_an_unknown_outcome(server, effects):
    server.run(said("refund 1"))
    with crash_at("refund", "after"):
        server.run(resume=True)
    for request in ({"resume": True}, {"resume": True}, {"input": said("refund 1")}):
        assert [each["value"] for each in server.run(**request)[1]] == [NOTICE] and len(effects.lines()) == 1


def test_a_message_in_place_of_an_answer_to_the_middleware_closes_its_call(scripted, effects, name):
    model = scripted(script)
    server = InProcess(asking_shops(name)["langgraph"][0])
    assert server.run({"messages": ["refund 1"]})[1]
    assert server.run({"messages": ["hello"]}) == ("You said hello today.", [])
    assert model.requests[-1][-2].text.startswith("Not done") and not effects.lines()
    server.loop.close()
