"""Real processes are killed and paused. A ledger outside counts their effects."""

import signal
import sys

import pytest
from support import PATIENCE, eventually, state

import holdfast_agents as hf


def book(launch, name, ending="succeeds", **variables):
    return launch(sys.executable, "trips.py", name, ending, **variables)


def output(process):
    return process.communicate(timeout=PATIENCE)[0].strip()


def counted(effects):
    """The effects in their order. The other side of an idempotent one knows its key."""
    lines = [line for line in effects.lines() if not line.startswith(("token", "signal"))]
    return [
        line.split()[0] for at, line in enumerate(lines) if line not in lines[:at] or line.startswith(("pay", "refund"))
    ]


@pytest.mark.parametrize("place", ["after flight", "before pay", "after pay", "recorded pay", "before mail"])
def test_each_effect_happens_once_after_a_kill(launch, client, effects, name, place):
    assert book(launch, name, SIGNAL=f"SIGKILL {place}").wait(PATIENCE) == -signal.SIGKILL
    if place in ("before pay", "after pay"):
        assert output(book(launch, name)) == "RunWaiting"
        (question,) = client.questions(name)
        (client.settle if effects.lines("pay") else client.approve)(question)
    assert output(book(launch, name)) == "booked"
    assert counted(effects) == ["flight", "pay", "mail"]


@pytest.mark.parametrize("place", ["after undo pay", "before undo flight", "after undo flight"])
def test_each_undo_happens_once_after_a_kill(launch, client, effects, name, place):
    assert book(launch, name, "fails", SIGNAL=f"SIGKILL {place}").wait(PATIENCE) == -signal.SIGKILL
    if place == "after undo pay":
        assert output(book(launch, name, "fails")) == "RunWaiting"
        client.settle(client.questions(name)[0])
    assert output(book(launch, name, "fails")) == "ValueError"
    assert counted(effects) == ["flight", "pay", "mail", "refund", "no-flight"]
    assert client.info(name).reason.endswith("Undone: pay, flight.")


def test_a_paused_process_loses_its_run_and_does_nothing_more(launch, effects, name):
    first = book(launch, name, SIGNAL="SIGSTOP after flight")
    eventually(lambda: state(first.pid) == "T")
    assert output(book(launch, name)) == "booked"
    first.send_signal(signal.SIGCONT)
    assert output(first) == "LeaseLost"
    assert counted(effects) == ["flight", "pay", "mail"]
    earlier, later = (int(line.split()[1]) for line in effects.lines("token"))
    assert earlier < later


@pytest.mark.parametrize("kind", ["SIGKILL", "SIGSTOP"])
def test_another_worker_continues_a_run(launch, client, effects, name, kind):
    # The test waits for the end of this lease. An earlier loss only repeats a step that may be repeated.
    first = launch(sys.executable, "trips.py", "serve", SIGNAL=f"{kind} after flight", LEASE="5")
    client.start("book", {"trip": "Rome", "fails": False}, id=name)
    eventually(lambda: state(first.pid) in "TZ")
    second = launch(sys.executable, "trips.py", "serve")
    assert client.wait(name, timeout=PATIENCE).result == "booked"
    second.terminate()
    assert second.wait(PATIENCE) == 0
    if kind == "SIGSTOP":
        first.send_signal(signal.SIGCONT)
        assert client.wait(client.start("double", 21), timeout=PATIENCE).result == 42
    assert counted(effects) == ["flight", "pay", "mail"]


def test_a_cancelled_run_is_undone_by_a_worker(launch, client, effects, name):
    launch(sys.executable, "trips.py", "serve")
    assert client.wait(client.start("approve_trip", "Rome", id=name), timeout=PATIENCE).questions
    assert client.cancel(name, reason="ill")
    assert list(client.watch(name))[-1]["kind"] == "finished"
    info = client.info(name)
    assert (info.status, info.reason) == ("cancelled", "cancelled: ill\nUndone: flight.")
    assert counted(effects) == ["flight", "no-flight"]
    assert client.questions(name) == []


def test_a_workflow_waits_for_a_child(launch):
    launch(sys.executable, "trips.py", "serve")
    assert hf.run_sync("parent", lambda run: run.child("double", 4)) == 8
