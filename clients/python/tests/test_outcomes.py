"""Whatever copies or ends a run respects what became of its steps."""

import json

import pytest
from support import PATIENCE, eventually, holdfast, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents.testing import crash_at


@pytest.fixture
def log():
    return []


@pytest.fixture
def sell(client, name, log):
    @hf.workflow(name=name)
    def sell(run):
        run.step(lambda: None, name="check")
        run.step(lambda: log.append("paid"), name="pay", undo=lambda: log.append("refunded"))
        if run.receive("packed") == "broken":
            raise hf.Refused("broken")

    with worker(sell):
        yield sell


@pytest.mark.parametrize("end", [lambda order: order.send("packed", "broken"), hf.RunHandle.cancel])
def test_a_fork_keeps_no_step_that_was_undone(client, sell, log, end):
    until_waiting(order := sell.start())
    end(copy := client.fork(order, at=2))
    copy.wait(PATIENCE)
    assert (log, order.status()) == (["paid", "refunded"], "cancelled"), "the copy has taken the undo over"
    for undone, advice in ((copy, "fork it before those steps"), (order, "has undone its call pay")):
        with pytest.raises(hf.WrongState, match=advice):
            client.fork(undone, at=2)
    until_waiting(client.fork(copy, at=1))
    assert log == ["paid", "refunded", "paid"]


@pytest.mark.parametrize("has_continued", [False, True])
def test_a_fork_knows_the_keys_of_the_events_that_it_has_copied_and_no_others(client, name, has_continued):
    @hf.workflow(name=name)
    def account(run, cents: int = 0):
        while (event := run.next_event("deposit", "renew")).name == "deposit":
            cents += event.data
            run.reply(event, cents)
        run.continue_as_new(cents)

    with worker(account):
        original = account.start()
        original.send("deposit", 1, key="a")
        if has_continued:
            original.send("renew")
            original = client.handle(eventually(lambda: client.info(original).successor))
        original.request("deposit", 10, key="b")
        original.send("deposit", 100, key="c")
        original.request("deposit", 1000, key="d")
        kept = 2 if has_continued else 3
        copy = client.fork(client.fork(original, at=kept), at=kept)
        assert not copy.send("deposit", 1, key="a") and copy.send("deposit", 100, key="c")
        assert copy.request("deposit", 10, key="b", timeout=PATIENCE) == 11
        assert copy.request("deposit", 1000, key="d", timeout=PATIENCE) == 1111


def test_the_undo_of_a_child_settles_its_unknown_outcome(client, name, log):
    def charge():
        raise ConnectionError("no answer")

    @hf.workflow(name=f"{name}-child")
    def payment(run):
        last = {"attempts": 1, "retry": hf.Retry(exhausted="undo")}
        run.step(charge, effect="idempotent", undo=lambda: log.append("refunded"), **last)

    def travel(run):
        run.step(lambda: None, name="book", undo=lambda: log.append("cancelled"))
        payment.run()

    with pytest.raises(hf.StepFailed):
        hf.run_sync(name, travel)
    assert log == ["refunded", "cancelled"]


def test_attempts_that_lose_their_workers_count(client, name, log):
    def code(run):
        options = {"attempts": 2, "retry": hf.Retry(exhausted="undo"), "undo": lambda: log.append("undo")}
        run.step(lambda: log.append("try"), name="charge", effect="idempotent", **options)

    for _ in range(2):
        with crash_at("charge", "after"):
            hf.run_sync(name, code, id=name)
    with pytest.raises(hf.StepFailed):
        hf.run_sync(name, code, id=name)
    assert log == ["try", "try", "undo"]


def test_an_erasure_names_what_it_cancels_and_undoes(client, name, sell, log):
    until_waiting(order := sell.start(thread=name))
    dry_run = ["agent", "erase", "--thread", name, "--dry-run"]
    assert f"would cancel {order}, which undoes pay" in holdfast(*dry_run)
    assert json.loads(holdfast(*dry_run, "--json"))["runs"] == 1 and order.status() == "waiting"
    assert client.erase(thread=name, patience=PATIENCE).cancelled == {order: ["pay"]} and log == ["paid", "refunded"]


def test_an_error_in_a_cleanup_is_kept_without_secrets(client, name, caplog):
    @hf.workflow(name=name)
    def rent(run):
        try:
            run.receive("done")
        finally:
            raise KeyError(run.context["password"])

    with worker(rent):
        until_waiting(handle := rent.start(secrets={"password": "swordfish-1234"}))
        handle.cancel()
        (unused,) = handle.wait(PATIENCE).unused
    assert "its cleanup, which has raised KeyError" in unused and "swordfish" not in unused + caplog.text


def test_a_refused_request_is_a_refusal_of_the_step_that_has_sent_it(client, name):
    account = hf.Workflow(lambda run: run.refuse(run.next_event("withdraw"), "no funds"), name=name)
    with worker(account):
        handle = account.start()
        with pytest.raises(hf.StepFailed, match="no funds") as failed:
            hf.run_sync("buy", lambda run: run.step(lambda: handle.request("withdraw")))
    assert not failed.value.may_have_taken_effect
