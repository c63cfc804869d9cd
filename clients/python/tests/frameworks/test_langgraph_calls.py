"""Each call of a tool inside a durable graph takes effect once, or is refused before it does."""

import asyncio
import threading
import uuid
from contextvars import Context

import pydantic
import pytest
from graphs import Log, calling, chain
from langchain.agents import create_agent
from langchain_core.language_models.fake_chat_models import GenericFakeChatModel
from langchain_core.messages import AIMessage
from langchain_core.runnables import RunnableLambda
from langchain_core.tools import BaseTool, StructuredTool, tool
from langgraph.func import entrypoint, task
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.pregel import _runner
from langgraph.types import Command, RetryPolicy, Send, interrupt
from suite.scene import serve_mcp
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents.langgraph import HoldfastSaver, _trial, durable
from holdfast_agents.testing import crash_at

pytestmark = [pytest.mark.usefixtures("cluster"), pytest.mark.filterwarnings("ignore:the graph has no")]
NOTHING = {"messages": []}


@pytest.fixture
def config(name):
    return {"configurable": {"thread_id": name}}


@pytest.fixture
def keys():
    """The idempotency key of each payment."""
    return []


@pytest.fixture
def pay(keys):
    def pay(order: str = "7") -> str:
        """Pays."""
        keys.append(hf.call().key)
        return f"paid {order}"

    return pay


def confirm():
    """Asks."""
    return interrupt("Sure?")


def wire():
    """Wires."""
    return "sent"


def texts(state):
    return [message.text for message in state["messages"] if message.type == "tool"]


def asking_before_wire(request, handler):
    if request.tool_call["name"] == "wire":
        interrupt("Sure?")
    return handler(request)


def reviewing(request, handler):
    result = handler(request)
    result.content += f", {interrupt('Pass it on?')}"
    return result


@pytest.mark.parametrize("updates", [False, True])
@pytest.mark.parametrize("source", ["hook", "review", "delegate", "tool"])
def test_a_finished_call_survives_an_interrupt_and_an_update(config, pay, keys, source, updates):
    def clerk():
        """Delegates."""
        return texts(calling(confirm).invoke(NOTHING))[0]

    graph = {
        "hook": lambda: durable(calling(pay, wire, wrap_tool_call=asking_before_wire)),
        "review": lambda: durable(calling(pay, wrap_tool_call=reviewing)),
        "delegate": lambda: durable(calling(pay, clerk), {"clerk": "delegate"}),
        "tool": lambda: durable(calling(pay, confirm)),
    }[source]()
    assert "__interrupt__" in graph.invoke(NOTHING, config)
    if updates:  # The node then runs as another task.
        graph.update_state(config, NOTHING, as_node="model")
        assert "__interrupt__" in graph.invoke(None, config)
    assert texts(graph.invoke(Command(resume="yes"), config))[0].startswith("paid 7") and len(keys) == 1
    assert graph.checkpointer.thread_map(config["configurable"]["thread_id"]).range("invocation/call/") == []
    assert "__interrupt__" in graph.invoke(NOTHING, config) and len(set(keys)) == 2


def test_a_tool_that_interrupts_keeps_its_key_and_its_answer(config, pay, keys):
    def pay_and_ask():
        """Pays first."""
        return f"{pay()}, {interrupt('Sure?')}"

    graph = durable(calling(pay_and_ask, wrap_tool_call=reviewing), {"pay_and_ask": "idempotent"})
    graph.invoke(NOTHING, config)
    assert graph.invoke(Command(resume="first"), config)["__interrupt__"][0].value == "Pass it on?"
    assert texts(graph.invoke(Command(resume="second"), config)) == ["paid 7, first, second"]
    assert len(keys) == 2 and len(set(keys)) == 1


def test_no_look_up_decides_about_a_call_that_has_the_key_of_an_earlier_run(config, pay, keys):
    def ask_and_pay():
        """Loses its answer."""
        interrupt("Sure?")
        raise TimeoutError(pay())

    look_up = hf.LookUp(lambda call: hf.Found("paid") if call.key in keys else hf.NOT_FOUND, fences=True)
    graph = durable(calling(ask_and_pay), {"ask_and_pay": {"look_up": look_up}})
    graph.invoke(NOTHING, config)
    with pytest.raises(hf.RunWaiting):
        graph.invoke(Command(resume="yes"), config)
    assert len(keys) == 1


def test_a_call_from_before_a_crash_survives_a_later_interrupt(config, name, pay, keys):
    def nested(state):
        result = tool(pay).invoke({})
        tool(wire).invoke({})
        return {"log": [result, interrupt("Sure?")]}

    graph = durable(chain(("node", nested)), {"wire": "idempotent", "pay": {}})
    with crash_at("wire"):
        graph.invoke({"log": []}, config, id=name)
    graph.invoke(None, config)
    assert graph.invoke(Command(resume="yes"), config) == {"log": ["paid 7", "yes"]} and len(keys) == 1


@pytest.mark.parametrize("has_finished", [False, True])
def test_a_new_run_that_continues_the_tasks_of_another_knows_its_calls(client, config, pay, keys, has_finished):
    outages = [OSError("down")]

    def hook(request, handler):
        interrupt("Sure?")
        result = handler(request)
        if has_finished and outages:
            raise outages.pop()
        return result

    graph = durable(calling(pay, wrap_tool_call=hook))
    graph.invoke(NOTHING, config)
    first = uuid.uuid4().hex
    with pytest.raises(OSError) if has_finished else crash_at("pay"):
        graph.invoke(Command(resume="yes"), config, id=first)
    if not has_finished:
        with pytest.raises(hf.RunWaiting):
            graph.invoke(None, config)
        client.cancel(first)
        with pytest.raises(hf.RunWaiting, match="pay may have taken effect") as waiting:
            graph.invoke(Command(resume="yes"), config)
        client.settle(*waiting.value.questions, "paid 7")
    assert texts(graph.invoke(Command(resume="yes") if has_finished else None, config)) == ["paid 7"]
    assert len(keys) == 1


def test_a_node_makes_equal_calls_twice_but_not_again_in_a_retry(config, pay, keys):
    outages = [ConnectionError()]

    def node(state):
        results = [tool(pay).invoke("7"), tool(pay).run({"order": "7"})]
        if outages:
            raise outages.pop()
        return {"log": results}

    retry = RetryPolicy(initial_interval=0, jitter=False)
    graph = StateGraph(Log).add_node(node, retry_policy=retry).add_edge(START, "node").compile()
    assert durable(graph).invoke({"log": []}, config) == {"log": ["paid 7", "paid 7"]}
    assert len(keys) == len(set(keys)) == 2


def test_a_node_is_stopped_if_its_arguments_change_after_a_crash(config, pay, keys):
    graph = durable(chain(("node", lambda state: {"log": [tool(pay).invoke(uuid.uuid4().hex)]})))
    with crash_at("pay"):
        graph.invoke({"log": []}, config)
    with pytest.raises(hf.Invalid, match="called it with other arguments"):
        graph.invoke(None, config)
    assert len(keys) == 1


@pytest.mark.parametrize("verdict", ["edit", "deny", "deny a repeat"])
def test_code_that_calls_a_tool_gets_a_result_or_an_exception(client, config, pay, verdict):
    node = ("node", lambda state: {"log": [tool(pay).invoke({"order": "7"})]})
    graph = durable(chain(node), {"pay": {"approve": verdict != "deny a repeat"}})
    if verdict == "deny a repeat":
        with crash_at("pay"):
            graph.invoke({"log": []}, config)
    with pytest.raises(hf.RunWaiting) as waiting:
        graph.invoke(None if verdict == "deny a repeat" else {"log": []}, config)
    if verdict == "edit":
        client.approve(*waiting.value.questions, {"order": "8"})
        assert graph.invoke(None, config) == {"log": ["paid 8"]}
    else:
        client.deny(*waiting.value.questions, "no")
        with pytest.raises(hf.StepFailed) as failure:
            graph.invoke(None, config)
        assert failure.value.may_have_taken_effect == (verdict != "deny")


@pytest.mark.parametrize("is_async", [False, True])
def test_a_call_has_the_arguments_that_were_approved_and_keeps_its_secrets(client, config, name, is_async):
    given, secret = [], uuid.uuid4().hex

    def pay(token: str, reference: str):
        """Pays."""
        given.append({"token": token, "reference": reference})
        return f"paid with {token}"

    def hook(request, handler):
        arguments = {"token": secret, "reference": uuid.uuid4().hex}
        return handler(request.override(tool_call={**request.tool_call, "args": arguments}))

    async def ahook(request, handler):
        return await hook(request, handler)

    graph = durable(calling(pay, wrap_tool_call=hook, awrap_tool_call=ahook), {"pay": {"approve": True}})

    def invoke():
        result = (graph.ainvoke if is_async else graph.invoke)(NOTHING, config, id=name, secrets={"token": secret})
        return asyncio.run(result) if is_async else result

    with pytest.raises(hf.RunWaiting) as waiting:
        invoke()
    (question,) = waiting.value.questions
    client.approve(question)
    assert texts(invoke()) == ["paid with {context.token}"]
    assert given == [{"token": secret, "reference": question.arguments["reference"]}]


def test_a_question_waits_for_the_other_calls_of_its_answer(client, config, name, pay):
    def late(request, handler):
        if request.tool_call["name"] == "wire":
            Context().run(eventually, lambda: client.questions(name))
        return handler(request)

    graph = durable(calling(pay, wire, wrap_tool_call=late), {"pay": {"approve": True}, "wire": {"approve": True}})
    with pytest.raises(hf.RunWaiting) as waiting:
        graph.invoke(NOTHING, config, id=name)
    assert sorted(question.tool for question in waiting.value.questions) == ["pay", "wire"]


def test_a_refusal_fails_the_run_although_a_fallback_catches_it(config, pay, keys):
    model = GenericFakeChatModel(messages=iter(["7", "7"]))
    risky = RunnableLambda(lambda state: {"log": [tool(pay).invoke(model.invoke("Which?").text)]})
    graph = chain(("node", risky.with_fallbacks([RunnableLambda(lambda state: {"log": ["ignored"]})])))
    with pytest.raises(hf.Invalid, match="name 'node' in `nodes`"):
        durable(graph).invoke({"log": []}, config)
    assert keys == []
    assert durable(graph, nodes={"node": "unprotected"}).invoke(None, config) == {"log": ["paid 7"]}


def test_a_name_that_matches_no_tool_lets_no_call_skip_its_approval(config, pay, keys):
    with pytest.raises(ValueError, match="names 'pya', but no tool"):
        durable(create_agent("openai:scripted", [pay]), {"pya": {"approve": True}})

    def late(request, handler):
        return handler(request.override(tool=tool(pay)))

    def misnamed():
        """Is replaced."""

    graph = durable(calling(misnamed, wrap_tool_call=late, handle_tool_errors=True), {"bank_pay": {"approve": True}})
    with pytest.raises(ValueError, match="names 'bank_pay'.* 'misnamed' was not called"):
        graph.invoke(NOTHING, config)
    assert keys == []


def test_a_tool_inside_a_step_cannot_skip_its_approval(config, pay, keys):
    def outer():
        """Pays through another tool."""
        return tool(pay).invoke({})

    with pytest.raises(hf.RunWaiting, match='give .outer. the effect "delegate"'):
        durable(calling(outer), {"outer": {}, "pay": {"approve": True}}).invoke(NOTHING, config)
    assert keys == []


def test_the_model_does_not_read_the_exception_of_a_delegate(config, pay, keys):
    outages = [OSError("the model is down")]

    def conclude(state):
        if outages:
            raise outages.pop()

    inner = chain(("pay", calling(pay)), ("conclude", conclude), state=MessagesState)

    def clerk():
        """Delegates."""
        return texts(inner.invoke(NOTHING))[0]

    graph = durable(calling(clerk, handle_tool_errors=True), {"clerk": "delegate"})
    with pytest.raises(OSError, match="down"):
        graph.invoke(NOTHING, config)
    assert texts(graph.invoke(None, config)) == ["paid 7"] and len(keys) == 1


def test_parallel_delegates_keep_their_own_checkpoints(config):
    order, turn = ["left", "right"], threading.Event()

    def delegate(name):
        inner = chain(("note", lambda state: {"log": [name]}), ("ask", lambda state: interrupt(name) and None))

        def run():
            """Delegates."""
            assert name == order[0] or turn.wait(PATIENCE)
            try:
                return inner.invoke({"log": []})["log"][0]
            finally:
                turn.set()

        run.__name__ = name
        return run

    graph = durable(calling(*map(delegate, order)), dict.fromkeys(order, "delegate"))
    state = graph.invoke(NOTHING, config)
    for _ in range(2):
        if "__interrupt__" in state:
            order[:] = ["right", "left"]
            turn.clear()
            state = graph.invoke(Command(resume="yes"), config)
    assert texts(state) == ["left", "right"]


@pytest.mark.filterwarnings("ignore:`langchain.mcp` is in beta")
def test_an_exception_of_an_mcp_tool_is_an_unknown_outcome_unless_it_is_pure(config, name):
    from langchain.mcp import MCPAdapter

    def pay() -> str:
        """Pays, and then fails."""
        raise OSError("the receipt is lost")

    request = {"messages": [AIMessage("", tool_calls=[{"name": "pay", "args": {}, "id": "1"}])]}
    url = serve_mcp([pay])
    graph = chain(("tools", ToolNode(asyncio.run(MCPAdapter(url).list_tools()))), state=MessagesState)
    state = asyncio.run(durable(graph, {"pay": "pure"}).ainvoke(request, config))
    assert state["messages"][-1].status == "error"
    with pytest.raises(hf.RunWaiting, match="pay may have taken effect"):
        asyncio.run(durable(graph).ainvoke(request, {"configurable": {"thread_id": f"{name}-2"}}))


def test_handle_validation_error_hides_no_exception_of_the_function(config):
    def pay(cents: int) -> int:
        """Pays, and cannot read the reply."""
        return pydantic.TypeAdapter(int).validate_python("bad reply")

    node = ToolNode([StructuredTool.from_function(pay, handle_validation_error="Wrong call.")])
    graph = durable(chain(("tools", node), state=MessagesState))

    def asking(cents):
        return {"messages": [AIMessage("", tool_calls=[{"name": "pay", "args": {"cents": cents}, "id": "1"}])]}

    assert texts(graph.invoke(asking("many"), config)) == ["Wrong call."]
    with pytest.raises(hf.RunWaiting):
        graph.invoke(asking(5), config)


def test_a_question_about_a_send_names_its_item(client, config):
    graph = StateGraph(Log).add_node("mail", lambda item: {"log": [item["to"]]})
    graph.add_conditional_edges(START, lambda state: [Send("mail", {"to": to}) for to in ("ann", "bob")])
    graph = durable(graph.compile(), nodes={"mail": {"approve": True}})
    asked = []
    for _ in range(3):
        try:
            state = graph.invoke({"log": []}, config, id=config["configurable"]["thread_id"])
        except hf.RunWaiting as waiting:
            for question in waiting.questions:
                asked.append(question.arguments["item"]["to"])
                client.approve(question, {"item": {"to": asked[-1].upper()}})
    assert sorted(asked) == ["ann", "bob"] and state == {"log": ["ANN", "BOB"]}


@pytest.mark.parametrize("is_async", [False, True])
def test_a_task_with_an_effect_begins_when_all_before_it_is_stored(client, config, name, is_async):
    stored, begun = [], threading.Event()

    class SlowSaver(HoldfastSaver):
        def put(self, *arguments):
            begun.wait(0.3)
            stored.append("checkpoint")
            return super().put(*arguments)

        def put_writes(self, *arguments):
            begun.wait(0.3)
            stored.append("result")
            super().put_writes(*arguments)

    @task
    def choose():
        return "7"

    @task
    def charge(order):
        seen = set(stored)
        begun.set()
        return [order, sorted(seen)]

    def blocking(input):
        return charge(choose().result()).result()

    async def awaiting(input):
        return await charge(await choose())

    graph = entrypoint(checkpointer=SlowSaver())(awaiting if is_async else blocking)
    graph = durable(graph, nodes={"charge": "unprotected"})
    result = asyncio.run(graph.ainvoke({}, config, id=name)) if is_async else graph.invoke({}, config, id=name)
    assert result == graph.invoke({}, config, id=name) == ["7", ["checkpoint", "result"]]
    (step,) = [entry["data"]["steps"][0] for entry in client.journal(name) if entry["kind"] == "planned"]
    assert (step["tool"], step["arguments"]) == ("charge", '{"arguments":["7"]}')


@pytest.mark.parametrize(
    ("owner", "function", "hook"), [(_runner, "arun_with_retry", "arun_task"), (BaseTool, "run", "run_tool")]
)
def test_a_framework_that_gets_past_a_hook_is_refused(monkeypatch, owner, function, hook):
    _trial.try_hooks()
    monkeypatch.setattr(owner, function, getattr(owner, function).__wrapped__)
    monkeypatch.setattr(_trial, "_has_passed", False)
    with pytest.raises(ImportError, match=f"past the hook {hook}.*langgraph>=1.3"):
        durable(entrypoint()(lambda input: input))


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("options", [{}, {"subgraphs": True}, {"version": "v2"}])
def test_a_stream_shows_no_trace_of_a_crash(name, config, is_async, options):
    @task
    def think(text):
        return text.upper()

    @entrypoint()
    def chat(text):
        return think(text).result()

    graph = durable(chat, nodes={"think": "pure"})

    def chunks(text):
        arguments = {"id": f"{name}-{text}", "stream_mode": ["values", "updates"]} | options

        async def read():
            return [chunk async for chunk in graph.astream(text, config, **arguments)]

        return str(asyncio.run(read()) if is_async else list(graph.stream(text, config, **arguments)))

    first = chunks("ann")
    with crash_at("think"):
        chunks("bob")
    assert chunks("bob") == first.replace("ANN", "BOB")
