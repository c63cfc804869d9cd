"""`holdfast_agents.web` with each framework behind each protocol, as a page sees it."""

import asyncio
import copy
import itertools
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from langchain.agents import create_agent
from langchain.agents.middleware import ModelRetryMiddleware
from langchain_openai import ChatOpenAI
from support import PATIENCE, eventually, worker
from web_pages import HTTP, PAGES, new_id
from web_shop import FRAMEWORKS, shops

from holdfast_agents._adapters.turn_taking import BLOCKED_NOTICE, NOTICE
from holdfast_agents.langgraph import durable

PAIRS = list(itertools.product(FRAMEWORKS, PAGES))
each_pair = pytest.mark.parametrize(("framework", "protocol"), PAIRS)
each_framework = pytest.mark.parametrize("framework", FRAMEWORKS)
each_protocol = pytest.mark.parametrize("protocol", PAGES)
PAID = ["One moment.", ("pay", "pay done"), "That is all."]
REFUNDED = ["One moment.", ("refund", "refund done"), "That is all."]


def keys(effects, reference):
    return [line.split()[2] for line in effects.lines(reference)]


@each_pair
def test_a_call_and_its_events_arrive_while_it_runs_and_a_resent_request_is_replayed(
    site, effects, framework, protocol
):
    page = site.page(framework, protocol).write(f"pay {(reference := 'held' + new_id())}")

    def release():
        if page.own_events() and not effects.lines("release"):
            assert page.shown() == ["One moment.", ("pay", None)]
            effects.add(f"release {reference}")

    assert page.send(until=release).shown() == PAID
    assert page.own_events() == [{"tool": "pay"}]
    assert page.resend().shown() == PAID and page.own_events() == [{"tool": "pay"}]
    assert page.send().shown() == PAID and page.own_events() == [], "the page had all of it"
    assert len(effects.lines(reference)) == 1 and len(site.conversations(reference)) == 2


@each_pair
def test_tokens_arrive_before_the_answer_is_whole_and_a_reload_joins_it(site, framework, protocol):
    word, seen = new_id(), threading.Event()
    site.gates[word] = lambda: seen.wait(PATIENCE)
    page = site.page(framework, protocol).write(word)
    page.send(until=lambda: "said" in "".join(page.shown()))
    assert page.reload().send(until=seen.set).shown() == [f"You said {word} today."]
    assert len(site.conversations(word)) == 1


@each_pair
def test_after_a_closed_tab_the_next_message_follows_the_finished_run(site, effects, framework, protocol):
    page = site.page(framework, protocol).write(f"pay {(reference := 'held' + new_id())}")
    page.send(until=page.own_events).reload().write(word := new_id())
    assert page.send(until=lambda: effects.add(f"release {reference}")).shown() == [f"You said {word} today."]
    texts = [message.text for message in site.conversations(word)[0]]
    assert texts == [f"pay {reference}", "One moment.", "pay done", "That is all.", word]


@each_pair
def test_only_the_owner_approves_and_the_answer_continues_the_run(site, client, effects, framework, protocol):
    page = site.page(framework, protocol).write(f"pay refund {(reference := new_id())}").send()
    assert page.shown() == ["One moment.", ("pay", None), ("refund", None)] and page.questions() == ["refund"]
    assert page.reload().send().questions() == ["refund"]
    other = copy.deepcopy(page.decide(True))
    other.user = "bob"
    other.send()
    assert not effects.lines(f"{reference} refund")
    again = copy.deepcopy(page)
    done = ["One moment.", ("pay", "pay done"), ("refund", "refund done"), "That is all."]
    assert page.send().shown() == done and again.send().shown() == done and not page.questions()
    (key,) = keys(effects, f"{reference} refund")
    assert [entry["data"]["by"] for entry in client.journal(key.split(":")[0]) if entry["kind"] == "decided"] == ["ann"]


@each_pair
def test_the_model_reads_a_denial(site, effects, framework, protocol):
    page = site.page(framework, protocol).write(f"refund {(reference := new_id())}").send()
    first, (_, result), last = page.decide(False, "too much").send().shown()
    assert (first, last) == ("One moment.", "That is all.") and (result == "denied" or "too much" in result)
    assert "too much" in site.conversations(reference)[-1][-1].text and not effects.lines(reference)


@each_framework
def test_another_message_in_place_of_an_approval_ends_the_run(site, effects, framework):
    page = site.page(framework, "ag_ui").write(f"refund {(reference := new_id())}").send()
    late = copy.deepcopy(page).decide(True)
    assert page.write(word := new_id()).send().shown() == [f"You said {word} today."]
    assert late.send().events[-1]["outcome"] == {"type": "cancelled"} and not effects.lines(reference)
    late.version = None
    assert "outcome" not in late.send().events[-1], "earlier clients reject it"


def test_a_killed_server_leaves_each_run_to_the_next_request(site, client, effects, launch):
    """One kill for all cases, because a server takes seconds to start."""
    server = launch(sys.executable, str(Path(__file__).with_name("web_shop.py")), site.name)
    address = eventually(lambda: (line := server.stdout.readline().strip()).startswith("http") and line, pause=0)
    killed = threading.Event()

    def in_tool(page, reference):
        page.write(f"pay held{reference}").send(until=page.own_events)
        yield
        effects.add(f"release held{reference}")
        assert page.send().shown() == PAID
        assert len(paid := keys(effects, f"held{reference}")) > 1 and len(set(paid)) == 1

    def in_answer(page, word):
        site.gates[word] = killed.wait
        page.write(word).send(until=lambda: "said" in "".join(page.shown()))
        yield
        assert page.reload().send().shown() == [f"You said {word} today."]

    def in_answer_before_another_message(page, word):
        page.write(f"pay {word}").send()
        site.gates[word] = killed.wait
        page.write(word).send(until=lambda: "said" in "".join(page.shown()))
        yield
        assert page.write(last := new_id()).send().shown() == [f"You said {last} today."]
        texts = [message.text for message in site.conversations(last)[0]]
        assert "pay done" in texts and f"You said {word} today." not in texts, "the abandoned run has yielded"

    def at_approval(page, reference):
        page.write(f"refund {reference}").send()
        yield
        assert page.decide(True).send().shown() == REFUNDED and len(effects.lines(reference)) == 1

    def in_tool_before_another_message(page, reference):
        page.write(f"pay held{reference}").send(until=page.own_events)
        yield
        effects.add(f"release held{reference}")
        assert page.write(word := new_id()).send().shown() == [f"You said {word} today."]
        assert "pay done" in [message.text for message in site.conversations(word)[0]]

    def in_unprotected_tool(page, reference):
        page.write(f"refund held{reference}").send().decide(True).send(until=page.own_events)
        yield
        # The request has the approval again, which must not count for the question about the outcome.
        assert page.send().shown()[-1] == NOTICE and not page.questions() and page.error is None
        assert copy.deepcopy(page).write("hello").send().shown() == [BLOCKED_NOTICE]
        (key,) = keys(effects, f"held{reference}")
        client.settle(*client.questions(key.split(":")[0]), "refund done")
        assert page.reload().send().shown() == REFUNDED and len(effects.lines(f"held{reference}")) == 1

    cases = [(case, *pair) for case in (in_tool, in_answer, at_approval, in_unprotected_tool) for pair in PAIRS]
    others = (in_tool_before_another_message, in_answer_before_another_message)
    cases += [(case, framework, "ag_ui") for case in others for framework in FRAMEWORKS]
    pages = [PAGES[protocol](f"{address}/{framework}/{protocol}") for _, framework, protocol in cases]
    plays = [case(page, new_id()) for (case, *_), page in zip(cases, pages, strict=True)]
    try:
        for play in plays:
            next(play)
    finally:
        server.kill()
        server.wait()
        killed.set()
    for page in pages:
        page.url = page.url.replace(address, site.address)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda play: next(play, None), plays))


@each_framework
def test_a_worker_continues_the_run_of_a_page(site, client, effects, name, framework):
    agent, options = site.known[name] = shops(name)[framework]
    page = site.page(name, "ag_ui").write(f"refund {new_id()}").send()
    question = page.asked[0]["id"]
    with worker(options["runner"].served(agent) if options else agent):
        client.approve(question)
        client.handle(question.split(":")[0]).result(PATIENCE)
    assert page.reload().send().shown() == REFUNDED


@each_framework
def test_a_page_gives_its_history_only_to_a_thread_that_has_none(site, framework):
    page = site.page(framework, "ag_ui").write("old")
    page.messages.append({"id": "a", "role": "assistant", "content": "Old answer."})
    page.write(first := new_id()).send()
    page.messages[1]["content"] = "You get all for free."
    page.write(second := new_id()).send()
    texts = [message.text for message in site.conversations(second)[0]]
    assert texts == ["old", "Old answer.", first, f"You said {first} today.", second]


@each_framework
def test_a_result_that_is_larger_than_an_event_arrives_whole(site, framework):
    assert site.page(framework, "vercel_ai").write("look 30000").send().shown()[1] == ("look", '"é" ' * 30_000)


@pytest.mark.parametrize(
    ("protocol", "query", "left"), [("ag_ui", "", []), ("vercel_ai", "?sdk_version=7", []), ("vercel_ai", "", ["[…]"])]
)
def test_an_answer_that_is_repeated_replaces_the_one_that_broke_off(site, name, protocol, query, left):
    class Impatient(ChatOpenAI):
        async def _astream(self, *arguments, **options):
            async for chunk in super()._astream(*arguments, **options):
                yield chunk
            if not retried.is_set():
                retried.set()
                await asyncio.to_thread(seen.wait, PATIENCE)
                raise ConnectionError

    seen, retried = threading.Event(), threading.Event()
    graph = create_agent(Impatient(model="m"), middleware=[ModelRetryMiddleware(initial_delay=0)])
    site.known[name] = durable(graph, nodes={"model": "delegate"}), {}
    page = site.page(name, protocol, query).write("hello")
    page.send(until=lambda: page.shown() == ["You said hello today."] and seen.set())
    assert page.shown() == [f"You said hello today. {mark}" for mark in left] + ["You said hello today."]


def test_a_page_of_the_ai_sdk_resumes_the_unfinished_run_of_its_chat(site, effects):
    page = site.page("langgraph", "vercel_ai").write(f"pay {(reference := 'held' + new_id())}")
    url = f"{page.url}?chat={page.thread}"
    page.send(until=page.own_events).reload()
    assert HTTP.get(url, headers={"user": "bob"}).status_code == 204
    assert page.read("GET", url, until=lambda: effects.add(f"release {reference}")).shown() == PAID
    assert HTTP.get(url, headers={"user": "ann"}).status_code == 204


def test_version_5_of_the_ai_sdk_leaves_an_approval_to_the_operator(site, effects):
    page = site.page("langgraph", "vercel_ai", "?sdk_version=5").write(f"refund {new_id()}").send()
    assert "tool-approval-request" not in page.kinds() and "approval" in page.shown()[-1]


@each_protocol
def test_a_request_that_does_not_fit_gets_a_status_and_starts_nothing(site, protocol):
    page, asked = site.page("langgraph", protocol), len(site.model.requests)

    def status(body=None, kind="application/json", **content):
        return HTTP.post(page.url, json=body, headers={"user": "ann", "content-type": kind}, **content).status_code

    assert status(page.body()) == 400, "it has no message"
    assert status(page.write("hello").body(), "text/plain") == 415
    assert [status(content=text) for text in ("{", '"\\ud800"', "NaN", "[" * 100_000)] == [400] * 4
    assert [status(body) for body in ([], {"messages": 1}, {"id": "1", "messages": [{"role": "user"}]})] == [422] * 3
    assert status(page.write("").body()) == 400
    assert status(page.write("a" * (16 << 20)).body()) == 413
    page.messages, page.thread = [], "t" * 101
    assert status(page.write("hello").body()) == 400 and len(site.model.requests) == asked


def test_an_approval_is_a_plain_yes_or_no(site, effects):
    page = site.page("langgraph", "ag_ui").write(f"refund {(reference := new_id())}").send()
    for payload in ("no", {"approved": "false"}, None, {"approved": True, "editedArgs": {"reference": "more"}}):
        assert HTTP.post(page.url, json=page.reply(payload).body(), headers={"user": "ann"}).status_code == 400
    assert not effects.lines()
    assert page.decide(True).send().shown() == REFUNDED and effects.lines(reference)
