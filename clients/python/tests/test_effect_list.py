"""An operator lists effects, and undoes them."""

import json
import re
import subprocess
import uuid
from datetime import datetime, timezone

import pytest
from support import PATIENCE, eventually, holdfast, store, until_waiting, worker

import holdfast_agents as hf


@pytest.fixture
def shelf(controls, name):
    """Has the tools `put`, whose data Holdfast can check, and `mail`, whose data it cannot."""

    class Shelf(dict):
        undone = []

    shelf = Shelf()

    def restore(item: str, value: int):
        shelf[item] = hf.call().result
        shelf.undone.append((item, value, hf.call().context.get("customer")))

    @hf.tool(name=f"{name}-put", writes=f"{name}/{{item}}", undo=restore)
    def put(item: str, value: int) -> int:
        old, shelf[item] = shelf.get(item, 0), value
        return old

    @hf.tool(name=f"{name}-mail", undo=lambda text: shelf.undone.append(text))
    def mail(text: str):
        pass

    shelf.put, shelf.mail = put, mail
    return shelf


def act(agent, *calls, customer="ann"):
    hf.run_sync(agent, lambda run: [tool(*args) for tool, *args in calls], context={"customer": customer})


def undo(controls, shelf, **selection):
    with worker(shelf.put):
        return controls.undo(controls.plan_undo(**selection)).result(PATIENCE)


def test_pages_have_each_effect_once_and_filters_select(controls, name, shelf):
    act(name, *[(shelf.put, "a", value) for value in range(5)])
    between = datetime.now(timezone.utc)
    act(name, (shelf.mail, "hello"), (hf.tool(name="look", effect="pure")(lambda: 1),), customer=name)
    found, before = [], None
    while before is not None or not found:
        page = controls.list(agent=name, limit=2, before=before)
        found, before = found + page.effects, page.next
    assert [effect.arguments.get("value", "mail") for effect in found] == ["mail", 4, 3, 2, 1, 0]
    assert (found[1].result, found[1].state, found[1].context) == (3, "done", {"customer": "ann"})
    for selection in ({"tool": shelf.mail.name}, {"context": {"customer": name}}, {"agent": name, "since": between}):
        assert controls.list(**selection).effects == found[:1]
    assert controls.list(agent=name, until=between).effects == found[1:]


def test_an_effect_shows_the_runs_that_it_has_started(controls, client, name):
    hf.run_sync(name, lambda run: run.step(lambda: str(client.start(f"{name}-later", id=f"{name}-1")), name="starts"))
    assert [effect.started_runs for effect in controls.list(agent=name).effects] == [[f"{name}-1"]]
    client.cancel(f"{name}-1")


def write_three_times(controls, shelf):
    """Return the writing agent, or None if a lock node was late. Then nothing may prove that no write came between."""
    agent = f"test-{uuid.uuid4().hex}"
    shelf.clear()
    for value, customer in [(1, "ann"), (2, "bob"), (3, "ann")]:
        act(agent, (shelf.put, "a", value), customer=customer)
    journals = [store("XRANGE", f"rq:hf:journal:{one.run}", "-", "+") for one in controls.list(agent=agent).effects]
    versions = re.findall(r'"after":"([^"]*)"', str(journals))
    assert len(versions) >= 3
    return agent if all(all(version.split(",")) for version in versions) else None


def test_effects_are_undone_once_from_the_newest_while_their_agent_is_held(controls, shelf):
    agent = eventually(lambda: write_three_times(controls, shelf))
    controls.switch("hold")
    plan = controls.plan_undo(agent=agent)
    assert ([item.action for item in plan.items], shelf.undone) == (["undo"] * 3, [])
    other = controls.plan_undo([item.effect for item in plan.items[:2]])
    handles = [controls.undo(one) for one in (plan, other, plan)]
    with worker(shelf.put):
        assert [len(handle.result(PATIENCE)["undone"]) for handle in handles] == [3, 2, 3]
    assert (shelf, shelf.undone) == ({"a": 0}, [("a", 3, "ann"), ("a", 2, "bob"), ("a", 1, "ann")])
    assert {item.reason for item in controls.plan_undo(agent=agent).items} == {"it was undone already"}


def test_an_undo_skips_and_names_what_it_must_not_touch(controls, name, shelf):
    plain = hf.tool(name="plain")(lambda: None)
    act(name, (shelf.put, "changed", 1), (shelf.put, "same", 1), (plain,), (shelf.mail, "sorry"))
    act(f"{name}-other", (shelf.put, "changed", 9))
    assert [(item.action, item.reason) for item in controls.plan_undo(agent=name).items][:2] == [
        ("undo_unchecked", "cannot tell whether its data has changed"),
        ("skip", "its tool has no undo"),
    ]
    skipped = undo(controls, shelf, agent=name)["skipped"]
    assert [one["reason"] for one in skipped] == ["its tool has no undo", "its data has changed since"]
    assert (shelf, shelf.undone) == ({"changed": 9, "same": 0}, ["sorry", ("same", 1, "ann")])


def test_a_plan_covers_no_effect_that_came_after_its_dry_run(controls, name, shelf):
    act(name, (shelf.mail, "first"))
    plan = controls.plan_undo(agent=name)
    act(name, (shelf.mail, "second"))
    with pytest.raises(hf.WrongState, match="new dry run"):
        controls.undo(plan)


def test_a_failed_undo_can_be_tried_again(controls, name):
    answers = [hf.Refused("the bank is closed"), None]

    def pay_back():
        if error := answers.pop(0):
            raise error

    act(name, (pay := hf.tool(name=name, undo=pay_back)(lambda: None),))
    with worker(pay):
        reports = [controls.undo(controls.plan_undo(agent=name)).result(PATIENCE) for _ in range(2)]
    assert "the bank is closed" in reports[0]["skipped"][0]["reason"]
    assert (len(reports[1]["undone"]), answers) == (1, [])


def test_a_workflow_uses_the_undo_of_its_tool_and_nobody_undoes_it_twice(controls, name, shelf):
    flow = hf.Workflow(lambda run: [shelf.put("a", 1), run.receive("never")], name=name)
    with worker(flow):
        until_waiting(handle := flow.start())
        assert "cancel that run" in controls.plan_undo(agent=name).items[0].reason
        handle.cancel()
        assert handle.wait(PATIENCE).status == "cancelled"
    assert undo(controls, shelf, tool=shelf.put.name)["skipped"][0]["reason"] == "it was undone already"
    assert shelf.undone == [("a", 1, None)]


def test_the_commands_show_a_dry_run_and_carry_it_out(controls, name, shelf):
    act(name, (shelf.put, "a", 1), (hf.tool(name="plain")(lambda: None),))
    assert f'{shelf.put.name} {{"item":"a","value":1}}' in holdfast("effects", "list", "--agent", name)
    dry_run = holdfast("effects", "undo", "--agent", name, "--since", "1h")
    assert "This plan undoes 1 of 2 effects." in dry_run
    with worker(shelf.put), pytest.raises(subprocess.CalledProcessError) as exit:
        holdfast("effects", "undo", "--agent", name, "--since", "1h", "--confirm", dry_run.split()[-1], "--json")
    assert (exit.value.returncode, len(json.loads(exit.value.stdout)["undone"]), shelf) == (1, 1, {"a": 0})


def test_only_holdfast_starts_an_undo(controls, client, name, shelf):
    act(name, (shelf.mail, "sorry"))
    with worker(shelf.mail):
        (plan := controls.undo(controls.plan_undo(agent=name))).result(PATIENCE)
    forged = hf.Workflow(lambda run: None, name=f"holdfast.undo/{shelf.mail.name}")
    for start in (forged.start, forged.run, lambda: client.start("holdfast.undo"), lambda: client.fork(plan.id, at=0)):
        with pytest.raises(hf.Error, match="only Holdfast starts"):
            start()
    assert shelf.undone == ["sorry"]


def test_another_run_with_the_id_of_an_undo_does_not_count_as_that_undo(controls, client, name, shelf):
    act(name, (shelf.mail, "sorry"))
    # Learn the id, and let Holdfast forget that the undo has happened.
    undo(controls, shelf, agent=name)
    id = controls.list(tool=f"undo {shelf.mail.name}").effects[0].run
    client.delete(id)
    store("HDEL", f"rq:hf:run:{controls.list(tool=shelf.mail.name).effects[0].run}", "undos")
    hf.run_sync("other", lambda run: None, id=id)
    assert controls.list(agent=name, tool=shelf.mail.name).effects[0].state == "done"
    assert f"delete {id}" in undo(controls, shelf, tool=shelf.mail.name)["skipped"][0]["reason"]


def test_the_run_of_an_effect_knows_of_its_undo(controls, client, name, shelf):
    act(name, (shelf.mail, "sorry"))
    undo(controls, shelf, agent=name)
    client.delete(controls.list(tool=f"undo {shelf.mail.name}").effects[0].run)
    (item,) = controls.plan_undo(agent=name).items
    assert item.reason == "it was undone already"
    with pytest.raises(hf.WrongState, match="an operator has undone"):
        client.fork(item.effect.run, at=1)
    client.fork(item.effect.run, at=0).cancel()


@pytest.mark.parametrize("how", ["delete", "erase"])
def test_the_run_of_an_undo_goes_with_the_run_of_its_effect(controls, client, name, shelf, how):
    hf.run_sync(name, lambda run: shelf.mail("private"), id=name, thread=name)
    undo(controls, shelf, agent=name)
    id = controls.list(tool=f"undo {shelf.mail.name}").effects[0].run
    client.delete(name) if how == "delete" else holdfast("agent", "erase", "--thread", name)
    assert client.info(id) is None


def test_an_undo_with_names_of_its_own_is_still_checked(controls, name):
    restore = hf.tool(writes=f"{name}/log")(lambda: pytest.fail("the undo has overwritten a later write"))
    put = hf.tool(name=name, writes=f"{name}/a", undo=restore)(lambda: None)
    act(name, (put,))
    act(f"{name}-other", (put,))
    with worker(put):
        report = controls.undo(controls.plan_undo(agent=name)).result(PATIENCE)
    assert [one["reason"] for one in report["skipped"]] == ["its data has changed since"]


def test_a_plan_promises_no_check_of_a_commutative_undo(controls, name):
    subtract = hf.tool(writes=name, commutative=True)(lambda: None)
    act(name, (hf.tool(name=name, writes=name, undo=subtract)(lambda: None),))
    assert controls.plan_undo(agent=name).items[0].reason.startswith("without a check")


def test_an_undo_that_no_call_fits_is_refused_when_it_is_declared(controls, name):
    with pytest.raises(hf.Invalid, match="needs the argument result"):
        hf.tool(name=name, undo=lambda order, result: None)(lambda order: None)


def test_an_undo_gets_defaults_and_may_name_its_parameters_differently(controls, name):
    got = []
    pay = hf.tool(name=name, undo=lambda number, amount: got.append((number, amount)))(lambda order, cents=49: None)
    act(name, (pay, 7))
    with worker(pay):
        controls.undo(controls.plan_undo(agent=name)).result(PATIENCE)
    with pytest.raises(ZeroDivisionError):
        hf.Workflow(lambda run: [pay(order=8), 1 / 0], name=name, refusals=ZeroDivisionError).run()
    assert got == [(7, 49), (8, 49)]
