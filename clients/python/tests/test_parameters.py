"""Releases of a workflow that differ in their parameters, or in the fields of a reply, work side by side."""

import asyncio
import dataclasses
import threading

import pytest
from support import PATIENCE, eventually, until_waiting, worker

import holdfast_agents as hf


def one(run, order: str):
    return [order]


def renamed(run, number: str):
    return [number]


def two(run, order: str, express: bool = False):
    return [order, express]


def three(run, order: str, express: bool = False, boxes: int = 1):
    return [order, express, boxes]


def numbered(run, order: int):
    return [order]


@pytest.mark.parametrize(
    ("starter", "served", "rest"), [(one, two, [False]), (two, one, []), (one, renamed, []), (None, two, [False])]
)
def test_another_release_gets_the_same_argument(client, name, starter, served, rest):
    order = '{"order": "a"}'
    handle = hf.Workflow(starter, name=name).start(order) if starter else client.start(name, order)
    with worker(hf.Workflow(served, name=name)):
        assert handle.result(PATIENCE) == [order, *rest]


@pytest.mark.parametrize(
    ("new", "old", "given"), [(two, one, ["a", True]), (three, two, ["a", True, 2]), (one, numbered, ["a"])]
)
def test_an_input_that_does_not_bind_waits_for_code_that_fits(client, name, new, old, given):
    handle = hf.Workflow(new, name=name).start(*given)
    with worker(hf.Workflow(old, name=name)):
        assert "does not fit the input" in eventually(lambda: (info := handle.info()).obstacle or info.reason)
        with worker(hf.Workflow(new, name=name)):
            assert handle.result(PATIENCE) == given


def test_a_successor_has_the_parameters_of_the_code_that_has_continued(client, name):
    def counting(run, order: dict, count: int = 0):
        return [order, count] if count else run.continue_as_new(order, 1)

    handle = hf.Workflow(lambda run, order: None, name=name).start({"count": 7})
    with worker(hf.Workflow(counting, name=name)):
        assert handle.result(PATIENCE) == [{"count": 7}, 1]


@pytest.mark.parametrize("is_direct", [False, True])
def test_a_parent_fits_when_its_child_has_gained_a_parameter(client, name, is_direct):
    def release(function):
        def parent(run):
            return [child.run("a") if is_direct else run.child(child, "a"), run.receive("go")]

        child = hf.Workflow(function, name=f"{name}-child")
        return hf.Workflow(parent, name=name), child

    with worker(*release(one)):
        handle = client.start(name)
        eventually(lambda: client.runs(parent=handle, status="completed"))
    with worker(*release(two)):
        handle.send("go")
        assert handle.result(PATIENCE) == [["a"], None]


def test_a_parent_that_was_stopped_inside_its_child_fits_when_that_has_gained_a_parameter(client, name):
    has_begun = threading.Event()

    async def pack():
        if not has_begun.is_set():
            has_begun.set()
            await asyncio.Event().wait()

    async def old(run, order: str):
        await run.perform(hf.Step(pack).options(effect="idempotent"))

    async def new(run, order: str, express: bool = False):
        await old(run, order)
        return [order, express]

    def release(function):
        async def parent(run):
            return await child.run_async("a")

        child = hf.Workflow(function, name=f"{name}-child")
        return hf.Workflow(parent, name=name), child

    with worker(*release(old), grace=0):
        handle = client.start(name)
        assert has_begun.wait(PATIENCE)
    with worker(*release(new)):
        assert handle.result(PATIENCE) == ["a", False]


def test_a_reply_may_gain_a_field_with_a_default(client, name):
    def release(*fields):
        def account(run):
            run.reply(run.next_event("ask"), dataclasses.make_dataclass("Balance", ["cents", *fields])(5))
            run.receive("go")

        return hf.Workflow(account, name=name)

    with worker(release()):
        assert (handle := client.start(name)).request("ask") == {"cents": 5}
        until_waiting(handle)
    with worker(release(("bonus", int, 0))):
        handle.send("go")
        handle.result(PATIENCE)
