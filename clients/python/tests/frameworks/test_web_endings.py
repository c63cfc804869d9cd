"""Each way in which an answer ends closes its calls and questions, for the page and for the model."""

import asyncio
import copy
import itertools
import json
import threading
from typing import Annotated

import pytest
from fastapi import Depends, FastAPI, Request
from support import PATIENCE, eventually
from web_pages import PAGES, new_id
from web_shop import FRAMEWORKS, decide, refund, shops

import holdfast_agents as hf
from holdfast_agents import web
from holdfast_agents._adapters.call_states import FAILED, NOT_MADE
from holdfast_agents._adapters.turn_taking import NOTICE
from holdfast_agents.web._answer import STAFF_NOTICE

SHOPS = [*FRAMEWORKS, *(f"asking_{framework}" for framework in FRAMEWORKS)]
each_pair = pytest.mark.parametrize(("shop", "protocol"), list(itertools.product(SHOPS, PAGES)))
each_shop = pytest.mark.parametrize(("shop", "protocol"), list(zip(SHOPS, itertools.cycle(PAGES))))
each_framework = pytest.mark.parametrize("framework", FRAMEWORKS)


def results(messages):
    return [message.text for message in messages if message.role == "tool"]


def question_about(client, reference):
    (question,) = (each for each in client.questions() if reference in json.dumps(each.arguments))
    return question


@each_pair
def test_an_approval_after_another_message_or_after_stop_counts_for_nothing(site, effects, shop, protocol):
    page = site.page(shop, protocol)
    for ending in (lambda: site.probe(page), page.stop):
        late = decide(copy.deepcopy(page.write("refund 1").send()), True)
        assert ending()
        assert ("refund", NOT_MADE) in late.send().shown() and late.is_at_rest() and "refund" in late.failed_calls()
    assert not page.stop() and not effects.lines()
    first, second = results(site.probe(page))
    assert first == second and (NOT_MADE in first or "had no effect" in first)
    # The AI SDK cannot change a message before the last one.
    assert ("refund", NOT_MADE) in (page if protocol == "ag_ui" else page.load()).turns()[0][1]


@each_pair
def test_a_denied_call_is_no_success(site, effects, shop, protocol):
    page = decide(site.page(shop, protocol).write("refund 1").send(), False).send()
    assert page.failed_calls() == ["refund"] == page.load().failed_calls() and not effects.lines()


@each_framework
def test_only_the_owner_stops_an_answer_and_the_model_knows_how_far_it_came(site, framework):
    word = new_id()
    over = threading.Event()
    site.gates[word] = lambda: over.wait(PATIENCE)
    page = site.page(framework, "ag_ui").write(word)

    def stop():
        if page.shown() == ["You said"] and page.kinds()[-1] == "TEXT_MESSAGE_CONTENT":
            assert not site.page(framework, "ag_ui", user="bob", thread=page.thread).stop()
            assert page.stop()

    try:
        assert page.send(until=stop).events[-1]["outcome"] == {"type": "cancelled"}
    finally:
        over.set()
    assert page.shown() == ["You said"] == page.load().shown()
    assert [message.text for message in site.probe(page)] == [word, "You said"]


@each_framework
def test_a_call_that_stop_does_not_cut_off_is_known_as_made(site, effects, framework):
    page = site.page(framework, "vercel_ai").write("pay held")
    assert page.send(until=page.own_events).stop()
    effects.add("release held")
    assert "pay done" in site.probe(page)[-1].text
    assert page.load().turns()[0][1][1][1] in ("pay done", "The call was made and succeeded.")


def test_neither_stop_nor_regenerate_takes_a_question_from_the_operator(site, client, name):
    def wire(reference: str):
        """Loses its connection."""
        raise ConnectionError("db.internal")

    site.known[name] = shops(name, [wire], {})["pydantic_ai"]
    page = site.page(name, "vercel_ai").write(f"wire {name}").send()
    assert not page.stop() and page.regenerate().send().shown()[-1] == NOTICE
    client.deny(question_about(client, name), "db.internal is down")
    assert page.send().failed_calls() == ["wire"] and "db.internal" not in json.dumps(page.messages)


@pytest.mark.parametrize("protocol", PAGES)
def test_an_approval_that_has_expired_is_closed(site, effects, name, protocol):
    site.known[name] = shops(name, [refund], {"refund": {"approve": True, "approve_within": 2}})["openai_agents"]
    page = site.page(name, protocol).write("refund 1").send()
    eventually(lambda: page.call("GET")["status"] != "waiting", pause=0.1)
    if page.questions():  # On a busy machine, the question expires before the page gets it.
        page.decide(True)
    assert page.send().failed_calls() == ["refund"] and page.is_at_rest() and not effects.lines()


@each_framework
def test_the_exception_of_a_tool_reaches_the_model_and_not_the_page(site, name, framework):
    def find(reference: str):
        """Fails."""
        raise ValueError("db.internal")

    site.known[name] = shops(name, [find], {"find": {"effect": "pure", "attempts": 1}})[framework]
    page = site.page(name, "ag_ui").write("find 1").send()
    assert ("find", FAILED) in page.shown() and page.failed_calls() == ["find"]
    assert "db.internal" not in json.dumps([page.events, page.load().messages])
    assert "db.internal" in results(site.probe(page))[0]


@each_shop
def test_an_approval_of_the_staff_is_not_the_customers(site, client, effects, name, shop, protocol):
    agent, options = site.known[shop]
    site.known[name] = agent, options | {"owner_approves": ["pay"]}
    page = site.page(name, protocol).write(f"refund {name}").send()
    assert page.shown()[-1] == STAFF_NOTICE == page.load().shown()[-1] and page.is_at_rest()
    question = question_about(client, name)
    for route in (name, shop):
        forged = site.page(route, "ag_ui", thread=page.thread).write(f"refund {name}")
        forged.messages[0]["id"] = page.messages[0]["id"]
        forged.asked = [{"id": question.id}]
        assert forged.decide(True).send().shown()[-1] == STAFF_NOTICE and not effects.lines()
    client.approve(question)
    assert results(site.probe(page)) == ["refund done"], "the next message does not withdraw what was approved"
    page.write(f"refund {name}").send()
    client.deny(question_about(client, name), "Likely a fraud.")
    assert page.send().failed_calls() == ["refund"] and "fraud" not in json.dumps(page.events)
    assert len(effects.lines()) == 1


def test_by_default_no_approval_is_the_customers(site, client, effects, name, monkeypatch):
    monkeypatch.setattr("web_shop.OWNER_APPROVES", {})
    page = site.page("langgraph", "ag_ui").write(f"refund {name}").send()
    page.asked = [{"id": question_about(client, name).id}]
    assert page.decide(True).send().shown()[-1] == STAFF_NOTICE and not effects.lines()


def test_the_owner_answers_the_approvals_that_the_route_names(site, effects, name):
    site.known[name] = site.known["langgraph"][0], {"owner_approves": ["refund"]}
    assert ("refund", "refund done") in site.page(name, "ag_ui").write("refund 1").send().decide(True).send().shown()


@pytest.mark.parametrize("ending", ["disconnect", "broken pipe", "cancellation"])
def test_a_dependency_outlives_a_closed_tab(site, name, ending):
    """Servers tell an application in three ways that its client has gone."""
    events = []
    is_called = asyncio.Event()

    async def note(reference: str):
        """Needs the connection."""
        is_called.set()
        for _ in range(5):
            hf.emit("progress")
            await asyncio.sleep(0.05)
        events.append("used")

    async def connection():
        try:
            yield "connection"
        finally:
            events.append("closed")

    agent, _ = shops(name, [note], {})["pydantic_ai"]
    app = FastAPI()

    @app.post("/")
    async def chat(request: Request, deps: Annotated[str, Depends(connection)]):
        return await web.vercel_ai(request, agent, owner="ann", deps=deps)

    async def incoming():
        yield {"type": "http.request", "body": json.dumps(PAGES["vercel_ai"]("").write("note 1").body()).encode()}
        await is_called.wait()
        yield {"type": "http.disconnect"}

    async def send(message):
        if ending == "broken pipe" and is_called.is_set():
            raise BrokenPipeError

    async def serve():
        scope = {"type": "http", "method": "POST", "path": "/", "query_string": b""}
        scope["headers"] = [(b"content-type", b"application/json")]
        scope["asgi"] = {"spec_version": "2.3" if ending == "disconnect" else "2.4"}
        request = asyncio.create_task(app(scope, incoming().__anext__, send))
        await asyncio.wait_for(is_called.wait(), PATIENCE)
        if ending == "cancellation":
            request.cancel()
        await asyncio.gather(request, return_exceptions=True)

    asyncio.run(serve())
    assert events == ["used", "closed"]
