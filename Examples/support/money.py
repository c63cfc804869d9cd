"""Payments, payouts and wallets.

The bank's idempotency keys name the business, such as "payment/17". So they also hold for a run that is started again
after a restore.
"""

from collections import Counter
from dataclasses import dataclass

import bank
import holdfast_agents as hf
from sqlalchemy import select
from sqlalchemy.orm import Session
from tables import Entry, sessions, shop

DEPOSITS_PER_RUN = 3


@dataclass
class Deposit:
    id: str
    cents: int


@dataclass
class Balance:
    cents: int


@hf.tool(effect="idempotent")
def transfer(reference: str, cents: int) -> None:
    bank.transfer(reference, cents)


@shop.write
def book(session: Session, reference: str, cents: int) -> None:
    session.add(Entry(reference=reference, cents=cents))


@hf.workflow
def payout(run: hf.SyncRun, order: str, cents: int) -> None:
    transfer(f"refund/{order}", -cents)


@hf.workflow
def wallet(run: hf.SyncRun, customer: str, cents: int = 0) -> None:
    """Lives for ever. It continues as a new run now and then, so that its journal stays short."""
    for _ in range(DEPOSITS_PER_RUN):
        request = run.next_event("deposit", returns=Deposit)
        reference = f"deposit/{customer}/{request.data.id}"
        transfer(reference, request.data.cents)
        book(reference, request.data.cents)
        cents += request.data.cents
        run.reply(request, Balance(cents))
    run.continue_as_new(customer, cents)


def differences() -> dict[str, int]:
    """The cents that the bank has beyond the ledger, by reference. A payment under way shows here for a moment."""
    open_cents = Counter(bank.statement())
    with sessions() as session:
        for entry in session.scalars(select(Entry)):
            open_cents[entry.reference] -= entry.cents
    return {reference: cents for reference, cents in open_cents.items() if cents}


@hf.workflow
def reconcile(run: hf.SyncRun) -> None:
    run.publish("differences", run.step(differences, effect="pure", retry=hf.Retry(total_time=3600)))
