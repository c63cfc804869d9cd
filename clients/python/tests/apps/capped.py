"""A worker whose runs pay under a cap. It dies now and then: capped.py SEED."""

import os
import random
import signal
import sys

from support import Ledger

import holdfast_agents as hf


@hf.tool(effect="idempotent", attempts=3)
def pay(cents: int, is_refused: bool) -> None:
    if is_refused:
        raise hf.Refused("the account is closed")
    Ledger().add(f"{hf.call().key} {cents}")


@hf.workflow(name="capped")
def capped(run, cents: int, is_refused: bool) -> None:
    pay(cents, is_refused)


if __name__ == "__main__":
    luck = random.Random(sys.argv[1])
    hf.add_step_hook(lambda *_: luck.random() < 0.01 and os.kill(os.getpid(), signal.SIGKILL))
    hf.serve(capped, concurrency=8, lease=2)
