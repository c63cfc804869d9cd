"""Streams an answer, and hangs in the middle of it the first time."""

import sys
import time

from support import Ledger

import holdfast_agents as hf


def answer():
    if Ledger().first_time("answer"):
        hf.emit_text("It was a dark")
        time.sleep(600)
    hf.emit_text("Once upon a time.")


def tell(run):
    hf.emit_text("Listen. ")
    run.step(hf.emit_text, "A story: ", effect="pure")
    run.step(answer, effect="idempotent")


if __name__ == "__main__":
    hf.run_sync("tell", tell, id=sys.argv[1])
