"""A worker that hangs in the first attempt of its step: mortal.py WORKFLOW LEASE."""

import sys
import time

from support import PATIENCE, Ledger, store

import holdfast_agents as hf

ledger = Ledger()


def hang_once():
    if ledger.first_time("attempt"):
        print(hf.default_client()._child.connection().pid, flush=True)
        time.sleep(PATIENCE)


def note_time(*_):
    ledger.add("at {}.{:0>6}".format(*store("TIME")))
    return hf.Found(None)


def undo(*_):
    note_time()


@hf.workflow(name=sys.argv[1], refusals=ValueError)
def mortal(run, then: str):
    if then == "looks up":
        run.step(hang_once, look_up=hf.LookUp(note_time, lands_within=0.1))
    else:
        run.step(hang_once, effect="idempotent", undo=undo)
    if then == "undoes":
        raise ValueError("no")


hf.serve(mortal, lease=float(sys.argv[2]))
