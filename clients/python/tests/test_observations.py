"""The write of a workflow rests on its reads: sources, lists, branches, errors and undos."""

import asyncio
import contextlib
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pytest
from shared_orders import Orders, forget_versions
from support import PATIENCE

import holdfast_agents as hf


@pytest.fixture
def orders(cluster, name):
    return Orders(name)


def conflicts(client, run):
    return [entry["data"] for entry in client.journal(run) if entry["kind"] == "conflicted"]


def test_without_a_competitor_only_a_read_that_an_own_write_has_overtaken_is_repeated(orders):
    def code(run):
        for order, cents in enumerate(orders.list()):
            orders.put(order, cents + 1)
        orders.put(0, orders.get(0) + 1)

    hf.run_sync("alone", code)
    assert (orders.cents, orders.reads) == ([2, 1, 1], 3)


def test_a_second_source_does_not_hide_the_first(orders):
    def code(run):
        cents = orders.get(0)
        orders.meanwhile(0, 5)
        orders.address(0)
        with pytest.raises(hf.Conflict) as conflict:
            orders.put(0, cents + 1)
        assert (conflict.value.cause, conflict.value.readers) == ("changed", ["get"])
        orders.put(0, orders.get(0) + 1)

    hf.run_sync("sources", code)
    assert orders.cents[0] == 6


def test_code_that_never_repeats_its_read_fails(orders):
    def code(run):
        cents = orders.get(0)
        orders.meanwhile(0, 5)
        while True:
            with contextlib.suppress(hf.Conflict):
                return orders.put(0, cents + orders.address(0).count("?"))

    with pytest.raises(hf.StepFailed, match="has not read that name again with get"):
        hf.run_sync("loop", code)


@pytest.mark.parametrize("is_plain", [False, True])
@pytest.mark.parametrize("written", [0, 1])
def test_a_list_covers_its_names_and_only_their_writes_void_an_approval(orders, client, name, written, is_plain):
    def code(run):
        run.step(orders.put, 0, orders.list()[0] + 1, approve=True)

    with pytest.raises(hf.RunWaiting) as waiting:
        hf.run_sync("list", code, id=name)
    orders.write_elsewhere(written, 5, is_plain)
    client.approve(*waiting.value.questions)
    with pytest.raises(hf.Conflict) if written == 0 else contextlib.nullcontext():
        hf.run_sync("list", code, id=name)
    assert orders.cents[0] == (5 if written == 0 else 1)


def test_a_list_notices_a_plain_holder_of_a_name_without_a_version(orders):
    def code(run):
        cents = orders.list()[0]
        run.step(orders.write_elsewhere, 0, 5, True, effect="pure")
        orders.put(0, cents + 1)

    with pytest.raises(hf.Conflict):
        hf.run_sync("plain", code)


@pytest.mark.parametrize("is_repeatable", [True, False])
def test_a_lost_version_is_not_called_a_change(orders, cluster, client, name, is_repeatable):
    def code(run):
        cents = orders.get(0) if is_repeatable else orders.list()[0]
        orders.put(0, cents)
        run.step(forget_versions, cluster.directory, name, effect="pure")
        orders.put(0, cents + 1)

    with contextlib.suppress(hf.Conflict):
        hf.run_sync("lost", code, id=name)
    assert orders.cents[0] == is_repeatable
    assert len(conflicts(client, name)) == (not is_repeatable)


@pytest.mark.parametrize("form", ["gather", "wait_for", "threads"])
def test_branches_lose_no_update(orders, form):
    async def add(run, cents):
        while True:
            with contextlib.suppress(hf.Conflict):
                if form == "gather":
                    return await run.step(orders.put, 0, await run.step(orders.get, 0) + cents)
                seen = await asyncio.wait_for(run.step(orders.get, 0), PATIENCE)
                return await asyncio.wait_for(run.step(orders.put, 0, seen + cents), PATIENCE)

    async def code(run):
        await asyncio.gather(*(add(run, cents) for cents in (1, 2, 4)))

    def threaded(run):
        with ThreadPoolExecutor(3) as threads:
            list(threads.map(lambda cents: add_blocking(run, cents), (1, 2, 4)))

    def add_blocking(run, cents):
        while True:
            with contextlib.suppress(hf.Conflict):
                return run.step(orders.put, 0, run.step(orders.get, 0) + cents)

    hf.run_sync("branches", threaded) if form == "threads" else asyncio.run(hf.run_async("branches", code))
    assert orders.cents[0] == 7


def test_plain_steps_in_tasks_belong_to_their_parent(orders, client, name):
    async def code(run):
        for cents in (5, 9):
            await run.step(orders.write_elsewhere, 0, cents, effect="pure")
            seen, _ = await asyncio.gather(run.step(orders.get, 0), run.step(orders.address, 0))
            await asyncio.gather(run.step(orders.put, 0, seen + 1), run.step(orders.put, 0, seen + 1))

    asyncio.run(hf.run_async("plain", code, id=name))
    assert orders.cents[0] == 10 and not conflicts(client, name)


@pytest.mark.parametrize("through", ["branch", "child"])
def test_what_a_child_reads_replaces_nothing(orders, name, through):
    async def add(run):
        await run.step(orders.put, 0, await run.step(orders.get, 0) + 50)

    async def code(run):
        cents = await run.step(orders.get, 0)
        await (asyncio.ensure_future(add(run)) if through == "branch" else hf.run_async(f"{name}-add", add))
        await run.step(orders.put, 0, cents + 30)

    with pytest.raises(hf.Conflict):
        asyncio.run(hf.run_async("parent", code))
    assert orders.cents[0] == 50


@pytest.mark.parametrize("error", [KeyError, ConnectionError])
def test_an_error_is_a_read_and_an_outage_is_none(orders, name, error):
    def find():
        if orders.cents[0] == 0:
            raise error("no such order")

    def code(run):
        with contextlib.suppress(hf.StepFailed):
            run.step(find, effect="pure", reads=f"{name}/0", attempts=1)
        orders.meanwhile(0, 5)
        orders.put(0, 1)

    with contextlib.suppress(hf.Conflict):
        hf.run_sync("create", code)
    assert orders.cents[0] == (5 if error is KeyError else 1)


def test_a_commutative_write_is_compared_with_nothing(orders):
    def code(run):
        orders.get(0)
        orders.meanwhile(0, 5)
        run.step(orders.put, 0, 6, commutative=True)

    hf.run_sync("add", code)
    assert orders.cents[0] == 6


@dataclass
class Line:
    sku: str


def test_the_forms_of_names(cluster, name):
    def ship(lines: list[Line], email: str) -> list[str]:
        return sorted(hf.call().locks)

    def code(run):
        names = [name + "/{lines.sku}", lambda email: f"{name}/{email.lower()}"]
        return [run.step(ship, lines, "{Ann}*", writes=names) for lines in ([Line("a"), Line("b")], [])]

    own = f"{name}/{{ann}}*"
    assert hf.run_sync("forms", code) == [[f"{name}/a", f"{name}/b", own], [own]]


@pytest.mark.parametrize("rules", [{"writes": "order/*"}, {"effect": "pure", "reads": "*/7"}])
def test_a_star_elsewhere_is_refused(cluster, rules):
    with pytest.raises(hf.Invalid, match="a star belongs only at the end"):
        hf.run_sync("star", lambda run: run.step(int, **rules))


@pytest.mark.parametrize("is_overtaken", [False, True])
def test_an_undo_after_another_write(orders, client, name, is_overtaken):
    def restore(order, cents):
        orders.cents[order] = 0

    def code(run):
        run.step(orders.put, 0, orders.get(0) + 1, undo=restore)
        orders.put(0, 2)
        if is_overtaken:
            orders.meanwhile(0, 5)
        raise hf.Refused("no")

    if is_overtaken:
        with pytest.raises(hf.RunWaiting) as waiting:
            hf.run_sync("undo", code, id=name)
        assert orders.cents[0] == 5
        client.approve(*waiting.value.questions)
    with pytest.raises(hf.Refused, match="no"):
        hf.run_sync("undo", code, id=name)
    assert orders.cents[0] == 0
