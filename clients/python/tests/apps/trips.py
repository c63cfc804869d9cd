"""Workflows for tests that kill and pause their process. SIGNAL is such as "SIGKILL after pay"."""

import os
import signal
import sys

from support import LEASE, Ledger

import holdfast_agents as hf

ledger = Ledger()


def effect(name, kind="unprotected"):
    def act(trip):
        ledger.add(f"{name} {hf.call().key}")
        return name

    return hf.tool(name=name, effect=kind)(act)


@hf.workflow(refusals=ValueError)
async def book(run, trip: str, fails: bool):
    ledger.add(f"token {run.token}")
    await run.step(effect("flight", "idempotent"), trip, undo=effect("no-flight", "idempotent"))
    await run.step(effect("pay"), trip, undo=effect("refund"))
    await run.step(effect("mail", "idempotent"), trip)
    if fails:
        raise ValueError("no hotel")
    return "booked"


@hf.workflow
def approve_trip(run, trip: str):
    run.step(effect("flight"), trip, undo=effect("no-flight"))
    return run.ask("go", {"trip": trip}).approved


@hf.workflow
async def double(run, number: int):
    return await run.step(lambda: 2 * number, effect="pure")


def hook(point, call):
    kind, _, place = os.environ.get("SIGNAL", "").partition(" ")
    if place == f"{point} {call.name}" and ledger.first_time("signal"):
        os.kill(os.getpid(), signal.Signals[kind])


if __name__ == "__main__":
    hf.add_step_hook(hook)
    if sys.argv[1] == "serve":
        hf.serve(book, approve_trip, double, lease=float(os.environ.get("LEASE", LEASE)))
    else:
        try:
            print(book.run("Rome", sys.argv[2] == "fails", id=sys.argv[1], patience=120))
        except Exception as error:
            print(type(error).__name__)
