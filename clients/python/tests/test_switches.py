"""An operator's switch stops effects at once, also those of runs that have begun."""

import os
import subprocess
import threading

import pytest
from support import PATIENCE, eventually, until_asked, until_waiting, worker

import holdfast_agents as hf


@pytest.fixture
def paid():
    return []


@pytest.fixture
def pay(name, paid):
    return hf.tool(name=f"{name}-pay", effect="idempotent")(lambda what: paid.append(what))


@pytest.fixture
def payer(name, pay):
    return hf.Workflow(lambda run, what: pay(what), name=name)


def until_held(handle):
    eventually(lambda: "an operator holds" in (handle.info().obstacle or ""))
    until_waiting(handle)


@pytest.mark.parametrize("by", ["tool", "agent", "context", "everything"])
def test_a_hold_stops_only_its_scope_and_needs_no_worker(controls, name, pay, payer, paid, by):
    scope = {"tool": pay.name, "agent": name, "context": {"customer": name}}
    scope = {by: scope[by]} if by in scope else {}
    other = hf.Workflow(lambda run: run.step(paid.append, "other", name="other"), name=f"{name}-other")
    with worker(payer, other):
        payer.start("before", context={"customer": name}).result(PATIENCE)
        change = controls.switch("hold", **scope)
        # Other tests leave calls with an unknown outcome in this store.
        assert (change.warnings, [effect for effect in change.in_flight if effect.agent == name]) == ([], [])
        until_held(held := payer.start("held", context={"customer": name}))
        if scope:
            other.start().result(PATIENCE)
    assert (controls.status().held_runs, paid) == (1, ["before", "other"] if scope else ["before"])
    controls.switch("allow", **scope)
    with worker(payer):
        held.result(PATIENCE)
    assert (controls.status().held_runs, paid.count("held")) == (0, 1)


def test_a_running_run_ends_its_effect_in_flight_and_begins_no_other(controls, name, pay, paid):
    begun, may_end = threading.Event(), threading.Event()

    def slow(order):
        begun.set()
        assert may_end.wait(PATIENCE)

    flow = hf.Workflow(lambda run: [run.step(slow, 7), pay("next")], name=name)
    with worker(flow):
        handle = flow.start()
        assert begun.wait(PATIENCE)
        [in_flight] = controls.switch("hold", agent=name).in_flight
        may_end.set()
        assert (in_flight.tool, in_flight.arguments, in_flight.state) == ("slow", {"order": 7}, "in_flight")
        until_held(handle)
        assert paid == []
        controls.switch("allow", agent=name)
        handle.result(PATIENCE)
    assert paid == ["next"]


def test_the_reads_of_a_held_run_are_checked_when_it_goes_on(controls, name):
    stock = {"chairs": 1}
    look = hf.tool(name="look", effect="pure", reads=name)(lambda: stock["chairs"])
    put = hf.tool(name="put", writes=name)(lambda count: stock.update(chairs=count))
    seller = hf.Workflow(lambda run: put(look() - 1), name=name, refusals=hf.Conflict)
    with worker(seller):
        controls.switch("hold", agent=name)
        until_held(handle := seller.start())
        # The held run keeps neither the lock nor its claim.
        hf.run_sync(f"{name}-other", lambda run: put(5))
        controls.switch("allow", agent=name)
        with pytest.raises(hf.RunFailed, match="Conflict"):
            handle.result(PATIENCE)
    assert stock == {"chairs": 5}


@pytest.mark.parametrize("how", ["child", "direct", "start", "start in a step", "run in a step"])
def test_a_hold_reaches_the_runs_that_an_agent_has_started(controls, client, name, pay, paid, how):
    begun, may_go_on = threading.Event(), threading.Event()

    def wait():
        begun.set()
        assert may_go_on.wait(PATIENCE)

    below = hf.Workflow(lambda run: [run.step(wait, effect="pure"), pay(how)], name=f"{name}-below")
    ways = {
        "child": lambda run: run.child(below),
        "direct": lambda run: below.run(),
        "start": lambda run: str(below.start()),
        "start in a step": lambda run: run.step(lambda: str(below.start()), name="starts"),
        "run in a step": lambda run: run.step(lambda: below.run(id=f"{name}-inner"), name="runs"),
    }
    above = hf.Workflow(ways[how], name=name)
    with worker(above, below):
        handle = above.start()
        assert begun.wait(PATIENCE)
        controls.switch("hold", agent=name)
        may_go_on.set()
        until_held(inner := client.handle(client.runs(name=below.name)[0].id))
        assert paid == []
        controls.switch("allow", agent=name)
        inner.result(PATIENCE)
        handle.result(PATIENCE)
    assert paid == [how]


def test_a_refusal_fails_the_call_and_the_strictest_switch_counts(controls, name, pay, paid):
    controls.switch("ask", agent=name)
    controls.switch("refuse", tool=pay.name)

    def code(run):
        try:
            pay("never")
        except hf.StepFailed as failure:
            return [failure.message, failure.may_have_taken_effect]

    assert hf.run_sync(name, code) == ["The call was not made, because an operator has switched it off.", False]
    assert (paid, controls.list(agent=name).effects) == ([], [])


def test_a_call_that_may_have_acted_is_held_and_not_refused(controls, name):
    attempts = []

    def charge():
        attempts.append(hf.call().attempt)
        if len(attempts) == 1:
            controls.switch("refuse", agent=name)
            raise TimeoutError

    flow = hf.Workflow(lambda run: run.step(charge, effect="idempotent"), name=name)
    with worker(flow):
        until_held(handle := flow.start())
        assert [effect.state for effect in controls.switch("refuse", agent=name).in_flight] == ["unknown"]
        controls.switch("allow", agent=name)
        handle.result(PATIENCE)
    assert attempts == [1, 2]


def test_the_approval_of_a_tool_does_not_answer_for_the_operator(controls, client, name, paid):
    def code(run):
        run.step(paid.append, "asked", name="pay", approve=True)

    controls.switch("ask", agent=name)
    client.approve(until_asked(name, code), by="customer")
    question = until_asked(name, code)
    assert (question.is_for_operator, paid) == (True, [])
    client.approve(question, by="operator")
    hf.run_sync(name, code, id=name)
    assert [effect.approvers for effect in controls.list(agent=name).effects] == [["customer", "operator"]]


def test_a_held_run_can_be_cancelled(controls, name, payer, paid):
    controls.switch("hold", agent=name)
    with worker(payer):
        until_held(handle := payer.start("never"))
        handle.cancel()
        eventually(lambda: handle.status() == "cancelled")
    assert (controls.status().held_runs, paid) == (0, [])


def test_a_name_that_matches_nothing_is_said_so(controls, name, payer):
    warnings = controls.switch("hold", tool="refnud", agent="suport", context={"customer": "nobody"}).warnings
    assert [warning.split()[-1] for warning in warnings] == ["refnud", "suport", "customer=nobody"]
    assert controls.switch("allow", agent=name).warnings == [f"there was no switch for the agent {name}"]
    assert "still set to hold" in controls.switch("allow", agent="suport").warnings[1]
    payer.run("known")
    pause = [os.environ["HOLDFAST_PROGRAM"], "queue", "pause", name, "--for", "1s"]
    said = subprocess.run(pause, check=True, capture_output=True, text=True, timeout=PATIENCE).stderr
    assert f"holdfast effects hold --agent {name}" in said
