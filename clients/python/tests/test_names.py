"""Names that a function gives, names that nearly match, and the tags of other stores."""

import asyncio
import warnings

import pytest
from shared_orders import Orders
from support import continued, until_asked

import holdfast_agents as hf


@pytest.fixture
def orders(client, name):
    return Orders(name)


def test_a_function_gives_its_names_once_and_its_error_is_a_refusal(client, name):
    owners, asked, locks = {"7": "ann"}, [], []

    def owner(order):
        asked.append(order)
        return f"{name}/{owners[order]}"

    def note(order: str) -> None:
        locks.append(hf.call().locks)

    @hf.tool(effect="idempotent", writes=owner)
    def cancel(order: str) -> None:
        note(order)
        del owners[order]

    def code(run):
        with pytest.raises(hf.StepFailed, match="its names are not known: KeyError") as failure:
            cancel("typo")
        assert not failure.value.may_have_taken_effect
        run.step(cancel, "7", undo=hf.tool(effect="idempotent")(note))
        run.ask("go on")
        raise hf.Refused("undo it")

    until_asked(name, code)
    with pytest.raises(hf.Refused, match="undo it"):
        continued(name, code)
    assert (asked, locks) == (["typo", "7"], [(f"{name}/ann",)] * 2)


def test_a_read_with_a_function_is_repeated_after_a_replay(orders, name):
    def code(run):
        cents = run.step(lambda order: orders.cents[order], 0, effect="pure", reads=lambda order: f"{name}/{order}")
        run.ask("go on")
        orders.put(0, cents + 1)

    until_asked(name, code)
    orders.write_elsewhere(0, 0)
    continued(name, code)
    assert orders.cents[0] == 1


def test_a_function_cannot_name_a_lock_of_its_own_code(client, name):
    def code(run):
        with hf.lock(name):
            run.step(int, writes=lambda: name)

    with pytest.raises(hf.StepFailed, match="which the code around it holds"):
        hf.run_sync("deadlock", code)


@pytest.mark.parametrize(
    ("read", "written", "warns"),
    [
        ("order/7", "orders/7", True),
        ("Companies/7", "company:7", True),
        ("order/7", "order/7/status", True),
        ("order/7", "order", True),
        ("orders/*", "order/7", True),
        ("order/7", "order/7", False),
        ("order/7", "order/8", False),
        ("order/7/status", "order/7/note", False),
        ("order/7", "refund/7", False),
    ],
)
def test_a_write_beside_a_read_that_nearly_matches_warns(client, name, read, written, warns):
    def code(run):
        run.step(int, effect="pure", reads=f"{name}/{read}")
        run.step(str, effect="idempotent", writes=f"{name}/{written}")

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        hf.run_sync("near", code)
    assert any("Give both the same name" in str(one.message) for one in caught) == warns


@pytest.mark.parametrize("other", [1, 2])
def test_after_an_own_write_an_unchanged_value_is_no_conflict(orders, other):
    def code(run):
        orders.put(0, orders.get(0) + 1)
        orders.meanwhile(0, other)
        try:
            orders.put(0, 9)
        except hf.Conflict:
            return "refused"

    assert hf.run_sync("own", code) == (None if other == 1 else "refused")


def test_branches_that_write_on_their_parents_read_lose_no_update(orders):
    async def branches(run):
        async def add(cents, more):
            try:
                await run.step(orders.put, 0, cents + more)
            except hf.Conflict:
                await run.step(orders.put, 0, await run.step(orders.get, 0) + more)

        cents = await run.step(orders.get, 0)
        await asyncio.gather(add(cents, 1), add(cents, 2))
        return await run.step(orders.get, 0) - cents

    assert asyncio.run(hf.run_async("branches", branches)) == 3


def test_a_start_after_a_read_warns(orders, name):
    with pytest.warns(UserWarning, match="is started, so it is no child"):
        started = hf.run_sync("starts", lambda run: run.client.start(name, orders.get(0)))
    hf.default_client().cancel(started)


@pytest.mark.parametrize("has_acted", [False, True])
def test_the_conflict_of_a_child_is_one_for_its_parent_unless_it_has_acted(orders, name, has_acted):
    @hf.workflow(name=name, refusals=hf.Conflict if has_acted else ())
    def child(run, cents: int) -> None:
        if has_acted:
            orders.put(1, 1)
        orders.put(0, cents)

    def code(run):
        cents = orders.get(0)
        orders.meanwhile(0, 5)
        with pytest.raises(hf.StepFailed) as failure:
            child.run(cents + 1)
        return isinstance(failure.value, hf.Conflict)

    assert hf.run_sync("parent", code) != has_acted


def test_tools_of_another_store_report_and_check_tags(client):
    revisions = {"a": 1, "b": 1}

    @hf.tool(effect="pure", tags=True)
    def search() -> list[str]:
        for document, revision in revisions.items():
            hf.call().report_tag(document, str(revision))
        return list(revisions)

    @hf.tool(effect="idempotent", tags=True)
    def save(document: str) -> None:
        if any(tag != str(revisions[document]) for tag in hf.call().tags(document)):
            raise hf.Conflict(names=[document])
        revisions[document] += 1
        hf.call().report_tag(document, str(revisions[document]))

    def code(run):
        search()
        run.step(revisions.update, {"b": 2}, effect="pure")
        save("a"), save("a")
        with pytest.raises(hf.Conflict) as conflict:
            save("b")
        search(), save("b")
        return conflict.value.names, conflict.value.readers

    assert list(hf.run_sync("tags", code)) == [["b"], ["search"]] and revisions == {"a": 3, "b": 3}
    with pytest.raises(hf.StepFailed, match="give it tags=True"):
        hf.run_sync("undeclared", lambda run: run.step(search.function, effect="pure", attempts=1))
