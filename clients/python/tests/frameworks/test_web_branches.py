"""A conversation follows its page: Edit, Regenerate, failed turns, second tabs and the history."""

import asyncio
import base64
import copy
import itertools
import json
import random
import threading

import agents
import pytest
from support import PATIENCE, eventually, worker
from web_pages import PAGES, new_id
from web_shop import FRAMEWORKS, shops

import holdfast_agents as hf
from holdfast_agents.replay import check_replay
from holdfast_agents.web._chat import NOTE

each_pair = pytest.mark.parametrize(("framework", "protocol"), list(itertools.product(FRAMEWORKS, PAGES)))
each_framework = pytest.mark.parametrize("framework", FRAMEWORKS)
each_protocol = pytest.mark.parametrize("protocol", PAGES)


def said(messages):
    return [message.text for message in messages if message.role == "user"]


@each_pair
def test_an_edit_leaves_a_branch_and_the_model_is_told_once_of_its_effects(site, effects, framework, protocol):
    page = site.page(framework, protocol).write("one").send().write("pay look 17").send().write("three").send()
    assert page.edit("two", turn=1).send().shown() == ["You said two today."]
    first, note, second = said(site.probe(page))
    assert (first, second) == ("one", "two")
    told = {"tool": "pay", "arguments": '{"reference": "17"}', "result": "pay done"}
    assert note == f"{NOTE}\n{json.dumps(told)}"
    assert page.turns() == page.load().turns()


@each_pair
def test_regenerate_asks_the_model_again_and_repeats_no_call(site, effects, framework, protocol):
    page = site.page(framework, protocol).write(f"pay {(reference := new_id())}").send()
    for _ in range(2):
        _, (_, result), _ = page.regenerate().send().shown()
        assert "not repeated" in result and "pay done" in result
    assert len(site.conversations(reference)) == 6 and len(effects.lines()) == 1
    page.write(f"pay {reference}").send()
    assert len(effects.lines()) == 2, "another message may ask for an equal call"


@each_framework
def test_a_message_that_the_provider_rejects_is_dropped(site, framework):
    page = site.page(framework, "vercel_ai").write("forbidden").send()
    assert page.error and page.load().status == "failed"
    assert page.write("one").send().write("forbidden").send().error
    assert said(site.probe(page)) == ["one"]
    assert [text for text, _ in page.load().turns()[:-1]] == ["one"]


@each_framework
def test_a_failed_turn_with_an_effect_is_told_to_the_model(site, effects, framework):
    page = site.page(framework, "vercel_ai").write("pay doomed").send()
    assert page.error and page.regenerate().send().error and len(effects.lines()) == 1
    asked, note = site.probe(page)
    assert asked.text == "pay doomed" and "pay done" in note.text
    assert page.load().turns()[0] == ("pay doomed", ["One moment.", ("pay", "pay done")])


@each_framework
def test_each_of_two_tabs_goes_on_from_what_it_shows(site, framework):
    page = site.page(framework, "ag_ui").write("one").send().write("two").send()
    other = copy.deepcopy(page).edit("other").send()
    assert said(site.probe(page)) == ["one", "two"]
    assert said(site.probe(other)) == ["one", "other"]


@each_protocol
def test_a_page_that_sends_only_its_last_message_goes_on_at_the_end(site, protocol):
    page = site.page("pydantic_ai", protocol).write("one").send()
    page.messages = []
    page.write("two").send().edit("three").send().edit("two").send()
    page.messages = []
    assert said(site.probe(page)) == ["one", "two"]


@each_protocol
def test_the_history_has_what_happened_while_the_tab_was_closed(site, client, effects, protocol):
    page = site.page("langgraph", protocol).write("pay held")
    assert page.send(until=page.own_events).load().status == "running"
    effects.add("release held")
    eventually(lambda: page.load().status == "completed", pause=0.05)
    assert page.shown() == ["One moment.", ("pay", "pay done"), "That is all."]
    assert page.write("pay refund 2").send().load().status == "waiting"
    assert ("refund", "refund done") in page.decide(True).send().shown()
    assert site.page("langgraph", protocol, user="bob", thread=page.thread).load().messages == []
    client.erase(thread=f"ann/{page.thread}")
    assert page.load().messages == []


def test_a_page_of_ag_ui_that_has_missed_its_answer_gets_that_one_first(site, client, effects):
    page = site.page("openai_agents", "ag_ui").write(f"pay {(reference := 'held' + new_id())}")
    page.send(until=page.own_events)
    assert page.call("GET")["status"] == "running"
    effects.add(f"release {reference}")
    eventually(lambda: client.runs(thread=f"ann/{page.thread}", status="completed"))
    assert ("pay", "pay done") in page.reload().send().shown() and len(site.conversations(reference)) == 2
    page.regenerate().send()
    assert len(site.conversations(reference)) == 4


def test_the_check_of_a_replay_passes_a_run_that_waits_on_a_branch(site, effects, name):
    agent, options = site.known[name] = shops(name)["openai_agents"]
    page = site.page(name, "ag_ui").write("pay 1").send().edit("refund 1").send()
    assert not check_replay(options["runner"].served(agent))
    assert ("refund", "refund done") in page.decide(True).send().shown()


def test_a_failed_run_cannot_be_resumed_into_a_conversation_that_has_gone_on(site, client, name):
    agent, _ = site.known[name] = shops(name)["pydantic_ai"]
    page = site.page(name, "vercel_ai").write("forbidden").send()
    failed = page.messages[-1]["id"]
    site.probe(page)
    with worker(agent), pytest.raises(hf.RunFailed, match="has gone on"):
        client.reopen(failed)
        client.handle(failed).result(PATIENCE)


def test_an_edit_stops_the_answer_that_it_replaces(site):
    over = threading.Event()
    site.gates[word := new_id()] = lambda: over.wait(2 * PATIENCE)
    page = site.page("pydantic_ai", "vercel_ai").write(word)
    try:
        assert page.send(until=page.shown).edit("two").send().shown() == ["You said two today."]
    finally:
        over.set()


def test_a_session_of_the_user_keeps_its_items_and_shows_its_earlier_ones(site, name, tmp_path):
    session = agents.SQLiteSession(name, tmp_path / "session")
    asyncio.run(session.add_items([{"role": "user", "content": "old"}]))
    agent, options = site.known["openai_agents"]
    site.known[name] = agent, options | {"session": session}
    page = site.page(name, "vercel_ai").load().write("one").send().edit("two").send()
    assert [text for text, _ in page.load().turns()] == ["old", "two"] == said(site.probe(page))
    assert "You said one today." in json.dumps(asyncio.run(session.get_items()))
    session.close()


@pytest.mark.parametrize(("framework", "protocol"), list(zip(FRAMEWORKS, itertools.cycle(PAGES))))
def test_the_photo_of_a_phone_reaches_the_model_and_the_history(site, monkeypatch, framework, protocol):
    bodies = []
    monkeypatch.setattr("holdfast_agents.testing._wire._text", lambda content: bodies.append(content) or "photo")
    photo = base64.b64encode(random.Random(1).randbytes(3_300_000)).decode()
    page = site.page(framework, protocol).write("Look.").attach("image/jpeg", photo).send()
    assert page.shown() == ["You said photo today."]
    has_arrived = photo in json.dumps(bodies)
    is_kept = page.messages[0] == page.load().messages[0]
    assert has_arrived and is_kept
