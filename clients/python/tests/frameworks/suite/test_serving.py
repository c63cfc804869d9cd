"""Workers execute and continue the runs of each framework, and readers get the model's text."""

import asyncio
import functools
import os
import secrets
import threading
from types import SimpleNamespace

import agents
import pydantic_ai
import pytest
from langchain_openai import ChatOpenAI
from langgraph.graph import MessagesState, StateGraph
from langgraph.types import Command, RetryPolicy, interrupt
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents._adapters.stored_calls import StoredCall
from holdfast_agents.langgraph import durable

from .cell import PROCESSES
from .chats import Customer, LangGraph, OpenAIAgents, PydanticAI, call_in_process
from .test_records import keys_with

pytestmark = pytest.mark.usefixtures("own_cluster", "effects")
PAYMENT = [{"say": "I will pay.", "calls": [{"tool": "pay"}]}, {"say": "It is paid."}]
APPROVAL = {"pay": {"approve": True}}
# The run's input has only its beginning.
LONG_PROMPT = "Pay. " * 4000 + "Thanks."


@pytest.fixture(params=[LangGraph, PydanticAI, OpenAIAgents])
def kind(request):
    return request.param


@pytest.fixture
def client(own_cluster):
    return own_cluster[1]


def in_loop(test):
    return functools.wraps(test)(lambda **fixtures: asyncio.run(asyncio.wait_for(test(**fixtures), PATIENCE)))


class Reader:
    """Keeps what a page would show."""

    def __init__(self, run):
        self.run, self.cursor, self.parts, self.voided = hf.default_client().aio.handle(run), None, {}, []

    async def until(self, *texts):
        """Reads until the page shows these texts, or else to the run's end."""
        async for event in self.run.stream(after=self.cursor):
            self.cursor = event.cursor
            if event.kind == "text":
                self.parts[event.part] = self.parts.get(event.part, "") + event.text
            elif event.kind == "void" and event.part in self.parts:
                self.voided.append(self.parts.pop(event.part))
            elif event.kind == "end":
                assert event.status == "completed" and not texts, event.reason
            if texts and tuple(self.parts.values()) == texts:
                break
        return list(self.parts.values())


async def approved(call):
    """The caller leaves at the question, and a person approves later."""
    with pytest.raises(hf.RunWaiting) as waiting:
        await call
    hf.default_client().approve(*waiting.value.questions)


async def finished(thing, run):
    async with hf.serving(thing):
        return (await hf.default_client().aio.handle(run).result())["output"]


async def passed_on(thing, run):
    """Returns why a worker has left the run to other code."""
    async with hf.serving(thing):
        return await asyncio.to_thread(eventually, lambda: hf.default_client().info(run).obstacle)


def said(messages):
    return [message.text for message in messages]


def one_node(name, node):
    graph = StateGraph(MessagesState).add_node("node", node, retry_policy=RetryPolicy(0, jitter=False))
    with pytest.warns(UserWarning, match="no ToolNode"):
        return durable(graph.set_entry_point("node").compile(), name=name)


@in_loop
async def test_a_started_run_streams_and_its_thread_remembers(kind, scripted, name, effects):
    gate = threading.Event()
    model = scripted([*PAYMENT, {"say": "Gladly."}], on_token=lambda word: word == " paid." and gate.wait())
    chat = kind(name)
    async with hf.serving(chat.thing):
        reader = Reader(first := await chat.call("start", "Pay.", name, id=name))
        await reader.until("I will pay.", "It is")
        gate.set()
        assert await reader.until() == ["I will pay.", "It is paid."] and reader.voided == []
        assert await chat.call("start", "Pay.", name, id=name) == first
        second = await asyncio.to_thread(lambda: chat.call("start_sync", "17", name).result())
        assert (chat.text(await first.result()), chat.text(second)) == ("It is paid.", "Gladly.")
    assert said(model.requests[-1]) == ["Pay.", "I will pay.", "receipt", "It is paid.", "17"]
    assert effects.lines() == ["paid"]


@in_loop
async def test_a_worker_goes_on_after_a_kill_and_the_partial_text_is_void(kind, scripted, own_cluster, name, effects):
    tries, reached, gate = iter([*PAYMENT, {"say": "All done."}]), threading.Event(), threading.Event()
    model = scripted(lambda _: next(tries), on_token=lambda word: word == " paid." and (reached.set(), gate.wait()))
    environment = os.environ | own_cluster[0].environment
    caller = PROCESSES.Process(target=call_in_process, args=(kind, name, LONG_PROMPT, environment))
    caller.start()
    try:
        assert reached.wait(PATIENCE)
        await (reader := Reader(name)).until("I will pay.", "It is")
    finally:
        caller.kill()
        caller.join()
        gate.set()
    assert await finished(kind(name).thing, name) == "All done."
    assert await reader.until() == await Reader(name).until() == ["I will pay.", "All done."]
    assert reader.voided == ["It is"] and effects.lines() == ["paid"]
    assert said(model.requests[-1]) == [LONG_PROMPT, "I will pay.", "receipt"]


@in_loop
async def test_a_worker_goes_on_after_an_approval(kind, scripted, name, effects):
    model, chat = scripted(PAYMENT), kind(name, APPROVAL)
    async with hf.serving(chat.served(**{chat.context: lambda run: Customer("not asked for")})):
        await approved(chat.call("run", "Pay.", name, id=name))
        assert await Reader(name).until() == ["I will pay.", "It is paid."]
    assert chat.text(await chat.call("run", "Pay.", name, id=name)) == "It is paid."
    assert effects.lines() == ["paid"] and len(model.requests) == 2


@in_loop
async def test_a_cancelled_caller_loses_no_result_of_a_tool(kind, scripted, client, name, effects):
    model, chat, began, gate = scripted(PAYMENT), kind(name), threading.Event(), threading.Event()
    chat.during_payment = lambda: (began.set(), gate.wait(PATIENCE))
    async with hf.serving(chat.thing):
        request = asyncio.ensure_future(chat.call("run", "Pay.", name, id=name))
        assert await asyncio.to_thread(began.wait, PATIENCE)
        request.cancel()
        await asyncio.wait([request], timeout=0.5)  # The cancellation should strike while the tool runs.
        gate.set()
        assert (await client.aio.wait(name)).status == "completed"
    assert request.cancelled() and effects.lines() == ["paid"] and model.requests[-1][-1].text == "receipt"


@pytest.mark.parametrize("continued_by", ["a factory", "the caller"])
@in_loop
async def test_a_run_whose_context_is_missing_stays_unharmed(kind, scripted, client, name, effects, continued_by):
    model, chat = scripted(PAYMENT), kind(name, APPROVAL)
    options = {"id": name, "run_context": {"customer": "ann"}, chat.context: Customer("ann")}
    with pytest.raises(hf.Invalid, match=rf"served\({chat.context}="):
        await chat.call("start", "Pay.", name, **options)
    await approved(chat.call("run", "Pay.", name, **options))
    assert f"'{chat.context}' is not stored" in await passed_on(chat.thing, name)
    assert effects.lines() == []

    async def customer(run):
        return Customer(run.context["customer"])

    if continued_by == "a factory":
        await finished(chat.served(**{chat.context: customer}), name)
    else:
        await chat.call("run", "Pay.", name, **options)
    assert effects.lines() == ["ann"] and len(model.requests) == 2


@in_loop
async def test_the_next_message_learns_of_a_cancelled_payment(kind, scripted, client, name):
    model, chat = scripted(PAYMENT), kind(name)
    chat.during_payment = lambda: client.cancel(name)
    async with hf.serving(chat.thing):
        assert (await (await chat.call("start", "Pay.", name, id=name)).wait()).status == "cancelled"
        await (await chat.call("start", "And?", name)).result()
    assert [message.role for message in model.requests[-1]] == ["user", "assistant", "tool", "user"]


@in_loop
async def test_limits_and_a_delay_reach_the_engine(kind, scripted, name):
    model, chat = scripted(PAYMENT[1:]), kind(name, limits=hf.Limits(deadline=0.5))
    async with hf.serving(chat.thing):
        late = await chat.call("start", "Later.", f"{name}-late", delay=3600, limits=hf.Limits(deadline=7200))
        await (await chat.call("start", "Now.", f"{name}-now", limits=hf.Limits(runs=1, deadline=7200))).result()
        assert list(map(said, model.requests)) == [["Now."]] and await late.cancel()
    scripted(PAYMENT)
    chat = kind(name, APPROVAL, limits=hf.Limits(deadline=0.5))
    with pytest.raises(hf.RunFailed, match="deadline"):
        await finished(chat.thing, await chat.call("start", "Pay.", name))


@in_loop
async def test_a_run_can_be_started_by_name_and_can_keep_its_text_out_of_the_stream(kind, scripted, client, name):
    model, chat = scripted(PAYMENT), kind(name, APPROVAL, stream_tokens=False)
    async with hf.serving(chat.thing):
        run = await client.aio.start(name, "Pay.")
        client.approve(*(await run.wait()).questions)
        assert await Reader(run).until() == []
    assert said(model.requests[-1]) == ["Pay.", "I will pay.", "receipt"]


@in_loop
async def test_an_erasure_reaches_what_a_thread_remembers(kind, scripted, own_cluster, client, name):
    matter, secret, store = secrets.token_hex(16), secrets.token_hex(16), SimpleNamespace(cluster=own_cluster[0])
    scripted([{"say": f"{matter} has the key {secret}"}])
    chat = kind(name)
    await finished(chat.thing, await chat.call("start", matter, name, secrets={"key": secret}))
    assert any(b":map:" in key for key in keys_with(store, matter)) and keys_with(store, secret) == []
    client.erase(thread=name)
    assert keys_with(store, matter) == []


@in_loop
async def test_agents_do_not_take_each_others_runs(scripted, name, caplog):
    model = scripted(PAYMENT)
    with pytest.raises(hf.Invalid, match="would take each other's runs"):
        await hf.serve_async(LangGraph(None).thing)
    with pytest.raises(hf.Invalid, match="would take each other's runs"):
        await LangGraph(None).call("start", "Pay.", name)
    run = await PydanticAI(name).call("start", "Pay.", name)
    async with hf.serving(OpenAIAgents(name).thing):
        await asyncio.to_thread(eventually, lambda: "belongs to an agent of Pydantic AI" in caplog.text)
    assert await run.status() == "queued"
    assert model.requests == []


@in_loop
async def test_only_its_caller_continues_a_run_of_an_earlier_release(kind, scripted, name, effects, monkeypatch):
    model, chat = scripted(PAYMENT), kind(name, APPROVAL)
    with monkeypatch.context() as earlier:
        earlier.setattr(StoredCall, "text", lambda call: None)
        earlier.setattr(StoredCall, "read", lambda run, framework: None)
        await approved(chat.call("run", "Pay.", name, id=name))
    assert "no stored arguments" in await passed_on(chat.thing, name)
    await chat.call("run", "Pay.", name, id=name)
    assert effects.lines() == ["paid"] and len(model.requests) == 2


@pytest.mark.parametrize("given", ["message_history", "conversation"])
@pytest.mark.parametrize("has_thread", [True, False])
@in_loop
async def test_pydantic_ai_goes_on_with_its_callers_history_and_options(scripted, client, name, has_thread, given):
    model, chat = scripted([{"say": "Hello, Ann."}, *PAYMENT]), PydanticAI(name, APPROVAL)

    async def ignore(context, events):
        pass

    earlier = await pydantic_ai.Agent(chat.thing.model).run("Hi.")
    options = {given: earlier.conversation if given == "conversation" else earlier.all_messages()}
    options["instructions"] = "Be brief."
    options |= {"usage_limits": pydantic_ai.UsageLimits(request_limit=5), "event_stream_handler": ignore}
    prompt = ["Pay.", pydantic_ai.BinaryContent(b"\x89PNG\xff", media_type="image/png")]
    await approved(chat.call("run", prompt, name if has_thread else None, id=name, **options))
    await finished(chat.thing, name)
    assert said(model.requests[2]) == ["Be brief.", "Hi.", "Hello, Ann.", "Pay.", "I will pay.", "receipt"]
    assert await Reader(name).until() == ["I will pay.", "It is paid."]
    assert not has_thread or "Hello, Ann." not in str(client.journal(name))


@pytest.mark.parametrize("has_thread", [True, False])
@in_loop
async def test_openai_agents_goes_on_with_its_callers_long_history(scripted, name, has_thread):
    model, chat = scripted([{"say": "Hello, Ann."}, *PAYMENT]), OpenAIAgents(name, APPROVAL)
    earlier = await agents.Runner.run(agents.Agent("plain", model="scripted"), LONG_PROMPT)
    items = [*earlier.to_input_list(), {"role": "user", "content": "Pay."}]
    await approved(chat.call("run", items, name if has_thread else None, id=name))
    await finished(chat.thing, name)
    assert said(model.requests[2]) == [LONG_PROMPT, "Hello, Ann.", "Pay.", "I will pay.", "receipt"]


@in_loop
async def test_openai_agents_goes_on_only_with_its_callers_session(scripted, name):
    scripted(PAYMENT)
    chat, session = OpenAIAgents(name, APPROVAL), agents.SQLiteSession(name)
    await approved(chat.call("run", "Pay.", None, id=name, session=session, on_event=lambda event: None))
    other = chat.served(session=lambda run: agents.SQLiteSession("other"))
    assert "began with the session" in await passed_on(other, name)
    await finished(chat.served(session=lambda run: session), name)
    assert [item.get("role") for item in await session.get_items()] == ["user", "assistant", None, None, "assistant"]


@in_loop
async def test_no_text_gets_past_a_guardrail(scripted, client, name):
    scripted(PAYMENT[1:])
    chat = OpenAIAgents(name)
    chat.agent.output_guardrails = [agents.OutputGuardrail(lambda *_: agents.GuardrailFunctionOutput(None, True))]
    with pytest.raises(agents.OutputGuardrailTripwireTriggered):
        await chat.call("run", "Pay.", name, id=name)
    assert [event.kind for event in client.stream(name)] == ["end"]


@in_loop
async def test_a_node_that_runs_again_voids_its_complete_answer(scripted, name):
    tries = iter(["Hidden.", "First try.", "Hidden.", "Second try."])
    model = ChatOpenAI(model="scripted", base_url=scripted(lambda _: {"say": next(tries)}).url)

    def node(state):
        model.invoke("Classify.", {"tags": ["nostream"]})
        if (answer := model.invoke(state["messages"])).text == "First try.":
            raise ConnectionError
        return {"messages": [answer]}

    graph = one_node(name, node)
    run = graph.start({"messages": ["Hi."]}, {"configurable": {"thread_id": name}})
    assert [await finished(graph.served(blocking=True), run)] == await Reader(run).until() == ["Second try."]


@in_loop
async def test_a_graph_goes_on_with_its_callers_command_and_configuration(name):
    def node(state, config):
        given = config["configurable"]
        return {"messages": [f"{interrupt('Sure?')} {given['tone']} {given['who'].name} {config['recursion_limit']}"]}

    graph = one_node(name, node)
    config = {"configurable": {"thread_id": name, "tone": "calm"}, "recursion_limit": 7}
    with pytest.raises(hf.Invalid, match="'configurable' cannot be stored"):
        graph.with_config(configurable={"who": Customer("bob")}).start({"messages": []}, config)
    async with hf.serving(graph.served(configurable=lambda run: {"who": Customer("ann")})):
        assert (await (await graph.astart({"messages": []}, config)).result())["__interrupt__"][0].value == "Sure?"
        state = await (await graph.astart(Command(resume="yes"), config)).result()
    assert said(state["messages"]) == ["yes calm ann 7"]
