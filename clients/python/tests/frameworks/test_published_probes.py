"""The properties of two published studies, for LangGraph under Holdfast. See docs/evidence/systems-compared.md.

grid/stopping.py has the cells about one answer of a model, for all kinds of runs.
"""

import asyncio
import contextlib
import operator
import threading
from typing import Annotated, TypedDict

import pytest
from langgraph.func import entrypoint, task
from langgraph.graph import START, StateGraph
from langgraph.types import Command, interrupt
from pydantic import BaseModel
from support import PATIENCE, eventually

import holdfast_agents as hf
from holdfast_agents.langgraph import durable


class State(TypedDict, total=False):
    log: Annotated[list[str], operator.add]


def graph_of(*nodes, **options):
    builder = StateGraph(State).add_sequence(nodes).add_edge(START, nodes[0].__name__)
    return durable(builder.compile(), **{"nodes": {nodes[0].__name__: "unprotected"}} | options)


@pytest.fixture
def config(client, name):
    return {"configurable": {"thread_id": name}}


@pytest.fixture
def asking(effects, config):
    """A graph that has paid and waits for an answer, and the address of that checkpoint."""

    def pay(state):
        effects.add("paid")

    def review(state):
        effects.add(answer := interrupt("Book it?"))
        return {"log": [answer]}

    graph = graph_of(pay, review)
    graph.invoke({"log": []}, config)
    return graph, graph.get_state(config).config


def test_an_answer_continues_behind_what_is_done(asking, effects):
    graph, checkpoint = asking
    assert graph.invoke(Command(resume="yes"), checkpoint) == {"log": ["yes"]}
    assert effects.lines() == ["paid", "yes"]


def test_an_answer_is_used_once(asking, config, effects):
    graph, _ = asking
    for answer in ("yes", "again"):
        assert graph.invoke(Command(resume=answer), config) == {"log": ["yes"]}
    assert effects.lines() == ["paid", "yes"]


def test_another_answer_at_an_answered_checkpoint_is_refused(asking, effects):
    graph, checkpoint = asking
    graph.invoke(Command(resume="yes"), checkpoint)
    with pytest.raises(hf.WrongState, match="has its answer"):
        graph.invoke(Command(resume="no"), checkpoint)
    assert effects.lines() == ["paid", "yes"]


def test_a_finished_task_is_not_executed_again(config, effects):
    @task
    def pay():
        effects.add("paid")

    @entrypoint()
    def book(order):
        pay().result()
        return interrupt("Book it?")

    graph = durable(book, nodes={"pay": "unprotected"})
    graph.invoke(7, config)
    assert (graph.invoke(Command(resume="yes"), config), effects.lines()) == ("yes", ["paid"])


def test_a_state_that_breaks_its_schema_is_stored_as_langgraph_has_made_it(config):
    class Basket(BaseModel):
        items: list[str]

    def spoil(state):
        return {"items": [None]}

    builder = StateGraph(Basket).add_node(spoil).add_edge(START, "spoil")
    graph = durable(builder.compile(), nodes={"spoil": "pure"})
    graph.invoke(Basket(items=[]), config)
    assert graph.get_state(config).values == {"items": [None]}


@pytest.mark.parametrize("is_declared", [False, True])
def test_a_node_repeats_nothing_before_its_interrupt_unless_that_is_declared(client, config, effects, is_declared):
    def book(state):
        effects.add("before")
        return {"log": [interrupt("Book it?")]}

    graph = graph_of(book, interrupt_first=["book"] if is_declared else [])
    graph.invoke({"log": []}, config)
    if not is_declared:
        with pytest.raises(hf.RunWaiting) as waiting:
            graph.invoke(Command(resume="yes"), config, id=config["configurable"]["thread_id"])
        assert effects.lines() == ["before"] and "interrupt_first" in waiting.value.questions[0].message
        client.approve(*waiting.value.questions)
    assert graph.invoke(Command(resume="yes"), config, id=config["configurable"]["thread_id"]) == {"log": ["yes"]}


def test_a_parallel_node_acts_while_another_one_asks(config, effects):
    def mail(state):
        effects.add("mail")

    def review(state):
        interrupt("Refund it?")

    builder = StateGraph(State).add_node(mail).add_node(review).add_edge(START, "mail").add_edge(START, "review")
    durable(builder.compile(), nodes={"mail": "unprotected"}).invoke({"log": []}, config)
    assert effects.lines() == ["mail"]


@pytest.mark.parametrize("is_deadline", [False, True])
def test_async_work_without_an_effect_ends_with_its_run(client, name, config, effects, is_deadline):
    async def think(state):
        try:
            if not is_deadline:
                await client.aio.cancel(name)
            await asyncio.Event().wait()
        finally:
            effects.add("dropped")

    def pay(state):
        effects.add("paid")

    graph = graph_of(think, pay, nodes={"pay": "unprotected"}, limits=hf.Limits(deadline=2 if is_deadline else None))
    with pytest.raises(hf.RunFailed, match="cancelled"):
        asyncio.run(graph.ainvoke({"log": []}, config, id=name))
    assert "paid" not in effects.lines() and (is_deadline or effects.lines() == ["dropped"])


def test_a_blocking_effect_lands_after_the_request_to_stop_and_before_the_end(client, name, config, effects):
    began, gate = threading.Event(), threading.Event()

    def pay(state):
        began.set()
        gate.wait(PATIENCE)
        effects.add(client.info(name).status)

    def mail(state):
        effects.add("mail")

    def call():
        with contextlib.suppress(hf.RunFailed):
            graph_of(pay, mail).invoke({"log": []}, config, id=name)

    (caller := threading.Thread(target=call)).start()
    assert began.wait(PATIENCE) and client.cancel(name)
    gate.set()
    caller.join()
    eventually(lambda: client.info(name).status == "cancelled")
    assert effects.lines() == ["running"]
