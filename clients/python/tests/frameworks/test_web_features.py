"""What each framework and each server adds to the answer for a page."""

import asyncio
import json
import re
import types
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated

import agents
import django
import pydantic_ai
import pytest
from ag_ui.core import StateSnapshotEvent
from django.conf import settings
from django.core.handlers.asgi import ASGIHandler
from django.test import Client, override_settings
from django.urls import path
from fastapi import Header
from graphs import chain
from langchain_core.messages import AIMessage
from langgraph.config import get_stream_writer
from langgraph.graph import MessagesState
from langgraph.types import interrupt
from pydantic import BaseModel
from pydantic_ai import DeferredToolRequests, RunContext, Tool, ToolReturn
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.models.test import TestModel
from pydantic_ai.ui import StateDeps
from pydantic_ai.ui.ag_ui import AGUIAdapter
from pydantic_ai.ui.vercel_ai.response_types import DataChunk
from starlette.responses import StreamingResponse
from web_pages import HTTP, PAGES, new_id
from web_shop import FRAMEWORKS, listening, pay

import holdfast_agents as hf
from holdfast_agents import web
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability

each_protocol = pytest.mark.parametrize("protocol", PAGES)
pytestmark = pytest.mark.filterwarnings("ignore:the graph has no ToolNode")


@pytest.fixture
def offer(site, name):
    """Serves a new agent of Pydantic AI with these tools."""

    def add(*tools, options=None, **settings):
        capabilities = [HoldfastDurability()]
        agent = pydantic_ai.Agent(OpenAIChatModel("m"), name=name, tools=tools, capabilities=capabilities, **settings)
        site.known[name] = agent, options or {}

    return add


class Meal(BaseModel):
    dish: str = ""


def cook(context: RunContext[StateDeps[Meal]], reference: str) -> StateSnapshotEvent:
    return StateSnapshotEvent(snapshot=Meal(dish=f"{context.deps.state.dish} {reference}"))


def test_a_tool_reads_the_state_of_its_page_and_returns_the_next(site, offer, name):
    offer(cook, options={"deps": StateDeps(Meal())})
    page = site.page(name, "ag_ui").write("cook soup")
    page.state = {"dish": "hot"}
    assert page.send().state == {"dish": "hot soup"}


def test_an_event_that_a_tool_returns_reaches_the_adapter_of_pydantic_ai_inside_a_workflow(cluster, name):
    agent = pydantic_ai.Agent(TestModel(), name=name, tools=[cook], capabilities=[HoldfastDurability()])
    body = json.dumps(PAGES["ag_ui"]("").write("Cook.").body())

    async def code(run):
        events = AGUIAdapter(agent, AGUIAdapter.build_run_input(body.encode())).run_stream(deps=StateDeps(Meal()))
        return [event.snapshot async for event in events if event.type == "STATE_SNAPSHOT"]

    assert asyncio.run(hf.run_async(name, code, id=name)) == [{"dish": " a"}]


def test_a_run_that_returns_a_streamed_response_names_the_way_that_works(cluster, name):
    with pytest.raises(hf.NotStorable, match="holdfast_agents.web"):
        hf.run_sync(name, lambda run: StreamingResponse(iter(())), id=name)


@dataclass(kw_only=True)
class Stirred(pydantic_ai.CustomEvent):
    times: int


def test_the_own_events_of_a_tool_arrive_once_and_its_other_metadata_never(site, offer, name):
    async def stir(context: RunContext, reference: str):
        await context.emit(Stirred(times=2))
        return ToolReturn("stirred", metadata=[DataChunk(type="data-pot", data="hot"), {"type": "private"}])

    offer(stir)
    page = site.page(name, "vercel_ai").write("stir 1").send()
    assert page.own_events() == [{"times": 2}, "hot"] and "data-pot" in page.kinds()


@pytest.mark.parametrize(
    ("visibility", "shown"), [("private", []), ("redacted", [("pay", "The result is not shown.")])]
)
def test_a_tool_that_pydantic_ai_hides_stays_hidden(site, offer, name, effects, visibility, shown):
    offer(Tool(pay, ui_visibility=visibility))
    assert site.page(name, "ag_ui").write("pay 1").send().shown() == ["One moment.", *shown, "That is all."]


@each_protocol
def test_the_approvals_of_pydantic_ai_are_asked_and_only_the_first_answer_counts(site, offer, name, effects, protocol):
    offer(Tool(pay, requires_approval=True), output_type=[str, DeferredToolRequests])
    page = site.page(name, protocol).write("pay 1").send()
    assert page.questions() == ["pay"] and not effects.lines()
    done = ["One moment.", ("pay", "pay done"), "That is all."]
    assert page.decide(True).send().shown() == done and page.resend().shown() == done
    page.write("pay 2").send().write(word := new_id())
    assert page.send().shown() == [f"You said {word} today."] and len(effects.lines()) == 1


@pytest.mark.parametrize("follows_up", [True, False])
def test_a_page_executes_its_own_tool(site, offer, name, follows_up):
    offer(system_prompt="Be brief.")
    page = site.page(name, "ag_ui").write(f"paint {(word := new_id())}")
    page.tools = [{"name": "paint", "description": "Paints.", "parameters": {"type": "object"}}]
    assert page.send().shown() == ["One moment.", ("paint", None)] and not page.asked
    page.messages.append({"id": "r", "role": "tool", "toolCallId": next(iter(page.calls())), "content": "painted"})
    if follows_up:
        assert page.send().shown() == ["One moment.", ("paint", "painted"), "That is all."]
    page.write("thanks").send()
    texts = [message.text for message in site.conversations(word)[-1]]
    assert texts == ["Be brief.", f"paint {word}", "One moment.", "painted", *["That is all."] * follows_up, "thanks"]


def test_a_page_of_the_ai_sdk_gives_the_result_of_its_tool_with_its_next_message(site, offer, name):
    def paint(reference: str):
        raise pydantic_ai.CallDeferred

    offer(paint, output_type=[str, DeferredToolRequests])
    assert site.probe(site.page(name, "vercel_ai").write("paint 1").send().reply("painted"))[-1].text == "painted"


class Order(MessagesState):
    size: str
    price: int


@each_protocol
def test_an_interrupt_of_a_graph_is_asked_and_only_shared_keys_pass(site, name, protocol):
    def ask(state):
        get_stream_writer()({"stage": "asking"})
        answer = f"{interrupt('Which colour?')}, {state.get('size')}, {state.get('price')}"
        return {"messages": [AIMessage(answer)], "size": "large", "price": 9}

    site.known[name] = durable(chain(("ask", ask), state=Order)), {"shared": ["size"]}
    page = site.page(name, protocol).write("A shirt.")
    page.state = {"size": "small", "price": 0}
    assert {"stage": "asking"} in page.send().own_events() and "Which colour?" in json.dumps(page.events)
    assert page.reply("red").send().shown()[-1] == f"red, {'small' if protocol == 'ag_ui' else None}, None"
    assert {"size": "large"} in [page.state, *page.own_events()]


@each_protocol
def test_a_failure_shows_no_details_and_the_same_request_continues_the_run(site, name, protocol):
    tries = iter([lambda: 1 / 0, lambda: {"messages": [AIMessage("Done.")]}])
    site.known[name] = durable(chain(("work", lambda state: next(tries)()), state=MessagesState)), {}
    page = site.page(name, protocol).write("Work.").send()
    assert page.error and "zero" not in json.dumps(page.events)
    assert page.reload().send().shown() == ["Done."] and page.error is None


def test_an_agent_with_a_guardrail_a_handoff_and_hooks_shows_its_answer_at_the_end(site, name):
    class Hooks(agents.RunHooks):
        async def on_handoff(self, context, from_agent, to_agent):
            seen.append(to_agent.name)

    @agents.input_guardrail
    def polite(context, agent, input):
        return agents.GuardrailFunctionOutput(None, "rude" in json.dumps(input[-1]))

    seen, model = [], agents.OpenAIProvider().get_model("m")
    agent = agents.Agent(name, model=model, handoffs=[agents.Agent("desk", model=model)], input_guardrails=[polite])
    site.known[name] = agent, {"runner": DurableRunner(), "hooks": Hooks()}
    page = site.page(name, "ag_ui").write("transfer_to_desk 1").send()
    assert page.shown() == [("transfer_to_desk", '{"assistant": "desk"}'), "That is all."] and seen == ["desk"]
    assert page.write("rude").send().shown() == ["A guardrail has rejected this request."]
    assert "rude" not in [message.text for message in site.probe(page)]


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_picture_reaches_the_model_and_a_secret_reaches_no_record(site, client, name, monkeypatch, framework):
    bodies = []
    monkeypatch.setattr("holdfast_agents.testing._wire._text", lambda content: bodies.append(content) or "picture")
    agent, options = site.known[framework]
    site.known[name] = agent, options | {"secrets": {"pin": "12345678"}, "labels": {"test": name}}
    picture = {"type": "image", "source": {"type": "data", "value": "AAAA", "mimeType": "image/png"}}
    page = site.page(name, "ag_ui").write([{"type": "text", "text": "It is 12345678."}, picture]).send()
    assert page.error is None and "data:image/png;base64,AAAA" in json.dumps(bodies)
    (run,) = client.runs(labels={"test": name})
    assert "12345678" not in json.dumps([client.journal(run.id), bodies])


def test_the_routes_of_the_guide_answer_both_protocols(site, effects):
    def current_user(user: Annotated[str, Header()]):
        return user

    names = {"agent": site.known["pydantic_ai"][0], "current_user": current_user}
    guide = (Path(__file__).parents[4] / "docs/python/front-ends.md").read_text()
    blocks = re.findall(r"```python\n(.*?)```", guide, re.DOTALL)
    exec("".join(blocks), names)
    with listening(names["app"]) as address:
        for page in (PAGES["ag_ui"](f"{address}/ag-ui"), PAGES["vercel_ai"](f"{address}/api/chat")):
            assert page.write("refund 1").send().decide(True).send().shown()[1] == ("refund", "refund done")
        page.write("refund 2").send()
        assert HTTP.post(f"{page.url}/{page.thread}/stop", headers={"user": "ann"}).json() is True
        assert page.load().status == "cancelled"


def test_django_streams_under_both_of_its_interfaces(site, effects):
    async def chat(request):
        return await web.vercel_ai(request, site.known["langgraph"][0], owner=request.headers["user"])

    if not settings.configured:
        # Other tests in this process need the database.
        settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql"}})
        django.setup()
    urls = types.ModuleType("urls")
    urls.urlpatterns = [path("chat", chat)]
    with override_settings(ROOT_URLCONF=urls, ALLOWED_HOSTS=["*"], MIDDLEWARE=[]), listening(ASGIHandler()) as address:
        page = PAGES["vercel_ai"](f"{address}/chat").write(f"pay {(reference := 'held' + new_id())}")
        page.send(until=page.own_events).reload()
        page.events, page.open = [], set()
        response = Client().post("/chat", page.body(), "application/json", headers={"user": "ann"})
        for piece in response.streaming_content:
            for data in piece.decode().split("\n\n"):
                if data.startswith("data: "):
                    page.apply(data.removeprefix("data: "))
            if page.own_events():
                effects.add(f"release {reference}")
    assert page.shown() == ["One moment.", ("pay", "pay done"), "That is all."] and len(effects.lines(reference)) == 1


@pytest.mark.parametrize(
    ("agent", "options", "word"),
    [
        ("langgraph", {"id": "1"}, "takes no 'id'"),
        ("langgraph", {"owner": 7}, "owner"),
        ("langgraph", {"owner_approves": "refund"}, "owner_approves"),
        ("langgraph", {}, "request of FastAPI"),
        ("pydantic_ai", {"message_history": []}, "message_history"),
        ("openai_agents", {}, "runner="),
        (None, {}, "cannot answer a page"),
    ],
)
def test_a_wrong_argument_is_refused_by_name(site, agent, options, word):
    with pytest.raises(hf.Invalid, match=word):
        asyncio.run(web.ag_ui(None, agent and site.known[agent][0], **{"owner": None} | options))
