"""One function for each rule about the calls of one answer, and about stopping."""

import threading
import time

from support import PATIENCE, eventually

# A workflow has no model here, and its own branches are independent.
ABOUT_MODELS = ["order", "barrier", "denial", "approvals", "stop_during_a_request"]
ROWS = [*ABOUT_MODELS, "stop_during_an_effect"]


def together(cell, *amounts):
    return cell.kind.start("Do " + "+".join(f"act:{cell.order}:{cents}" for cents in amounts))


def amounts(cell):
    return [call["cents"] for call in cell.paid]


def order(cell):
    ended = []
    cell.world.behaviours[cell.order] = lambda call: (time.sleep(0.3 / call["cents"] ** 2), ended.append(call)) and "ok"
    assert cell.end(together(cell, 1, 2, 3)) == "completed"
    assert [call["cents"] for call in ended] == [1, 2, 3]


def barrier(cell):
    run = together(cell, 1, 1000, 2)
    (question,) = cell.client.wait(run, timeout=PATIENCE).questions
    assert amounts(cell) == []
    cell.client.approve(question)
    assert (cell.end(run), amounts(cell)) == ("completed", [1, 1000, 2])


def denial(cell):
    run = together(cell, 1, 1000, 2)
    cell.client.deny(*cell.client.wait(run, timeout=PATIENCE).questions)
    assert (cell.end(run), amounts(cell)) == ("completed", [])
    read = [message.text for message in cell.world.model.requests[-1] if message.role == "tool"]
    assert ["was not permitted" in text for text in read] == [True, False, True]


def approvals(cell):
    run = together(cell, 1000, 2000)
    first, second = sorted(cell.client.wait(run, timeout=PATIENCE).questions, key=lambda one: one.arguments["cents"])
    cell.client.approve(second)
    assert len(cell.client.wait(run, timeout=PATIENCE).questions) == 1 and amounts(cell) == []
    cell.client.deny(first)
    assert (cell.end(run), amounts(cell)) == ("completed", [2000])


def stop_during_an_effect(cell):
    gate = threading.Event()
    cell.world.behaviours[cell.order] = lambda call: gate.wait(PATIENCE) and "the receipt"
    run = cell.start(1, 2)
    eventually(lambda: cell.paid)
    run.cancel()
    time.sleep(0.3)  # The worker learns of it.
    assert run.status() == "running"
    gate.set()
    assert (cell.end(run), amounts(cell)) == ("cancelled", [1]) and "the receipt" in str(cell.client.journal(run))


def stop_during_a_request(cell):
    asked, gate = threading.Event(), threading.Event()
    cell.world.silences[cell.text(5)] = lambda: (asked.set(), gate.wait(2 * PATIENCE))
    run = cell.start()
    try:
        assert asked.wait(PATIENCE) and run.cancel()
        assert (cell.end(run), cell.paid) == ("cancelled", [])
    finally:
        gate.set()
