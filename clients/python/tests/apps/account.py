"""A worker for a workflow that lives for ever. The ledger gets each pass of its loop, and each booking."""

import os
import sys

from support import LEASE, Ledger, eventually

import holdfast_agents as hf

NAME, WORKER = sys.argv[1:3]


def book(amount: int) -> None:
    Ledger().add(f"booked {amount} {hf.call().key}")


def hold() -> None:
    Ledger().add("blocked")
    eventually(lambda: Ledger().lines("unblock"))


@hf.workflow(name=NAME)
async def account(run, total: int, span: int) -> int:
    for _ in range(span):
        amount = await run.receive("deposit")
        if amount is None:
            return total
        Ledger().add(f"pass {WORKER} {amount}")
        await run.step(book, amount, effect="idempotent", name=os.environ.get("STEP", "book"))
        total += amount
    return run.continue_as_new(total, span)


@hf.workflow(name=f"{NAME}-{WORKER}")
async def block(run) -> None:
    """Occupies the worker's only slot until the ledger says otherwise."""
    await run.step(hold)


hf.serve(account, block, concurrency=1, lease=LEASE, keep_in_memory=3600)
