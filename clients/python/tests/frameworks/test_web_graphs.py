"""The page of a graph shows the graph's messages and state, and nothing that the graph hides."""

import json
import operator
import threading
from typing import Annotated, TypedDict

import pytest
from deepagents import create_deep_agent
from graphs import chain
from langchain.agents import create_agent
from langchain.agents.middleware import ModelRetryMiddleware
from langchain_core.messages import AIMessage, RemoveMessage
from langchain_openai import ChatOpenAI
from langgraph.graph import MessagesState
from langgraph.types import Command, interrupt
from support import PATIENCE, worker
from web_pages import PAGES
from web_shop import pay

import holdfast_agents as hf
from holdfast_agents.langgraph import durable

each_protocol = pytest.mark.parametrize("protocol", PAGES)
pytestmark = pytest.mark.filterwarnings("ignore:the graph has no ToolNode")


class Desk(MessagesState):
    stage: str
    tools: list


class Plain(TypedDict):
    messages: Annotated[list, operator.add]


@pytest.fixture
def page_of(site, name):
    """Serves a graph that runs these nodes in turn."""

    def serve(*code, protocol="ag_ui", state=Desk, nodes=None, **options):
        graph = chain(*((f"node{number}", node) for number, node in enumerate(code)), state=state)
        site.known[name] = durable(graph, nodes=nodes), options
        return site.page(name, protocol)

    return serve


def reply(state):
    return {"messages": [ChatOpenAI(model="m").invoke(state["messages"])]}


def notify(state):
    return {"messages": [{"role": "assistant", "content": "No advice."}]}


@pytest.mark.parametrize("is_streamed", [False, True])
@pytest.mark.parametrize(
    "mark",
    [{"tags": ["nostream"]}, {"metadata": {"emit-messages": False}}, {"metadata": {"copilotkit:emit-messages": False}}],
)
def test_no_word_of_a_hidden_model_reaches_the_page(page_of, mark, is_streamed):
    def rate(state):
        model = ChatOpenAI(model="m").with_config(**mark)
        first, *rest = model.stream("fraud") if is_streamed else [model.invoke("fraud")]
        return {"messages": [sum(rest, first)]}

    page = page_of(chain(("rate", rate), state=Desk), notify, reply).write("hello").send()
    assert page.shown() == ["No advice.", "You said hello today."]
    assert "fraud" not in json.dumps([page.events, page.load().messages])


def test_an_exception_that_middleware_has_made_a_message_is_masked(page_of):
    retry = ModelRetryMiddleware(max_retries=0, retry_on=(Exception,), on_failure="continue")
    page = page_of(create_agent(ChatOpenAI(model="m"), middleware=[retry])).write("forbidden").send()
    assert page.shown() == ["The model has not answered."] and "rejects" not in json.dumps(page.events)


def test_the_calls_of_a_model_can_be_hidden(site, page_of, effects):
    agent = create_agent(ChatOpenAI(model="m", metadata={"emit-tool-calls": False}), [pay])
    assert page_of(agent).write("pay 1").send().shown() == ["One moment.", "That is all."] and effects.lines()


@each_protocol
def test_messages_and_state_arrive_after_each_node(page_of, protocol):
    seen = threading.Event()

    def finish(state):
        assert seen.wait(PATIENCE)
        return {"stage": "done"}

    def look():
        if page.shown() == ["No advice."] and '"checking"' in json.dumps(page.events):
            seen.set()

    page = page_of(notify, lambda state: {"stage": "checking"}, finish, reply, protocol=protocol, shared=["stage"])
    assert page.write("hello").send(until=look).shown() == ["No advice.", "You said hello today."]
    assert '{"stage": "done"}' in json.dumps(page.call("GET"))


@pytest.mark.parametrize("state", [Desk, Plain])
def test_each_message_of_an_inner_graph_is_shown_once(page_of, state):
    page = page_of(chain(("notify", notify), ("reply", reply), state=state), state=state)
    for word in ("one", "two"):
        assert page.write(word).send().shown() == ["No advice.", f"You said {word} today."]


def test_the_page_ends_without_drafts_and_without_replaced_messages(page_of):
    def draft(state):
        ChatOpenAI(model="m").invoke("draft")

    def review(state):
        *_, notice, answer = state["messages"]
        return {"messages": [RemoveMessage(notice.id), AIMessage("Reviewed.", id=answer.id)]}

    assert page_of(draft, notify, reply, review).write("hello").send().shown() == ["Reviewed."]


@pytest.mark.parametrize("follows_up", [True, False])
def test_a_graph_gets_the_tools_of_its_page_and_their_results(site, page_of, follows_up):
    offered = []
    page = page_of(lambda state: offered.append(state["tools"]), reply).write("paint 1")
    page.tools = [{"name": "paint", "description": "Paints.", "parameters": {"type": "object"}}]
    assert page.send().shown() == ["One moment.", ("paint", None)] and offered == [page.tools]
    page.messages.append({"id": "r", "role": "tool", "toolCallId": next(iter(page.calls())), "content": "painted"})
    if follows_up:
        assert page.send().shown() == ["One moment.", ("paint", "painted"), "That is all."]
    assert site.probe(page)[2].text == "painted"
    assert page.turns() == page.load().turns()
    page.tools = []
    site.probe(page)
    assert offered[-1] == []


@each_protocol
def test_a_dismissed_interrupt_is_no_yes(page_of, protocol):
    answers = []
    page = page_of(lambda state: answers.append(interrupt("Delete all?")), protocol=protocol).write("one").send()
    assert page.dismiss().send().is_at_rest() and page.load().status == "cancelled" and not answers
    page.write("two").send().reply("yes").send()
    assert answers == ["yes"]


@each_protocol
def test_a_resent_answer_does_not_count_for_the_next_interrupt(page_of, protocol):
    answers = []
    page = page_of(lambda state: answers.extend([interrupt("Save?"), interrupt("Delete?")]), protocol=protocol)
    page.write("one").send().reply("yes").send().resend().reply("no").send()
    assert answers == ["yes", "no"]


def test_regenerate_does_not_repeat_the_effect_of_a_node(page_of, effects):
    page = page_of(lambda state: effects.add("charged"), reply, nodes={"node0": "unprotected"}).write("one").send()
    assert page.regenerate().send().shown() == ["You said one today."] and effects.lines() == ["charged"]


def test_a_deep_agent_branches_although_it_stores_its_messages_as_changes(site, name):
    site.known[name] = durable(create_deep_agent(ChatOpenAI(model="m"))), {}
    page = site.page(name, "ag_ui").write("zero").send().edit("one").send().write("two").send().edit("other").send()
    assert [message.text for message in site.probe(page) if message.role == "user"] == ["one", "other"]


def test_a_graph_without_a_checkpointer_needs_no_thread(cluster, name, effects):
    graph = durable(chain(("work", lambda state: effects.add("worked") or {"log": ["done"]})), name=name)
    for id in (None, None, name, name):
        assert graph.invoke({"log": []}, id=id) == {"log": ["done"]}
    assert len(effects.lines()) == 3
    with worker(graph):
        assert graph.start({"log": ["started"]}).result(PATIENCE) == {"log": ["started", "done"]}
    twice = hf.run_sync(f"{name}-outer", lambda run: [graph.invoke({"log": []}) for _ in range(2)], checkpoints=True)
    assert twice == [{"log": ["done"]}] * 2
    with pytest.raises(ValueError, match="thread_id"):
        graph.invoke(Command(resume="yes"))
