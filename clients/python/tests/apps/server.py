"""A server whose request executes a run, and dies in it. Without a second argument it only serves."""

import asyncio
import os
import signal
import sys

from support import LEASE, Ledger

import holdfast_agents as hf


@hf.workflow(name=sys.argv[1], limits=hf.Limits(runs=1))
async def order(run, victims: str) -> str:
    if victims == "every process":
        os.kill(os.getpid(), signal.SIGKILL)
    await run.step(Ledger().add, "paid")
    await run.step(die, victims, effect="idempotent")
    return "sent"


def die(victims):
    if Ledger().first_time("died"):
        if victims == "machine":
            os.kill(hf.default_client()._child.connection().pid, signal.SIGKILL)
        os.kill(os.getpid(), signal.SIGKILL)


if sys.argv[2:]:
    asyncio.run(order.run_async(sys.argv[2], id=sys.argv[1]))
else:
    hf.serve(order, lease=LEASE)
