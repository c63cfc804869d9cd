"""A worker that its runs kill: a deadly one always, and a long one once in each step."""

import asyncio
import os
import signal
import sys

from support import Ledger

import holdfast_agents as hf

NAME, VICTIMS = sys.argv[1:]


def die():
    Ledger().add("died")
    if VICTIMS == "machine":
        os.kill(hf.default_client()._child.connection().pid, signal.SIGKILL)
    os.kill(os.getpid(), signal.SIGKILL)


def read_page(number):
    if Ledger().first_time(f"page {number}"):
        die()


@hf.workflow(name=NAME)
async def work(run, kind: str) -> str:
    if kind == "long":
        for number in range(9):
            await run.step(read_page, number, effect="idempotent")
    elif kind == "deadly":
        await run.step(die, effect="idempotent")
    else:
        await run.step(asyncio.sleep, 1, effect="idempotent")
    return "done"


hf.serve(work, lease=1, concurrency=8)
