"""The load and the check for the job that JOB names, such as mistakes.no_key. The check knows only the promise."""

import os
import sys
import time
import uuid
from collections.abc import Callable, Iterator

from shop import PRICE, RECIPIENTS, db, mail, parcels, payments, queue

Promise = Callable[[str], Iterator[str]]


def charged_once(order: str) -> Iterator[str]:
    if (count := len(payments.done_for(order))) != 1:
        yield f"was charged {count} times"


def charged_and_shipped_once(order: str) -> Iterator[str]:
    yield from charged_once(order)
    if (count := len(parcels.done_for(order))) != 1:
        yield f"was shipped {count} times"


def rewarded_once(order: str) -> Iterator[str]:
    if (points := int(db.get(f"points:{order}") or 0)) != PRICE:
        yield f"has earned {points} points instead of {PRICE}"


def transferred_once(order: str) -> Iterator[str]:
    debit, credit = (int(db.get(f"{side}:{order}") or 0) for side in ("debit", "credit"))
    if debit != PRICE or credit != PRICE:
        yield f"costs {PRICE}, but has a debit of {debit} and a credit of {credit}"


def announced_once(order: str) -> Iterator[str]:
    if sorted(recipients := mail.done_for(order)) != sorted(RECIPIENTS):
        yield f"was announced to {recipients}"


def invoiced_as_booked(order: str) -> Iterator[str]:
    if (sent := mail.done_for(order)) != [booked := db.get(f"invoice:{order}")]:
        yield f"has the invoice {booked} in the books, but the customer got {sent}"


PROMISES: dict[str, Promise] = {
    "no_key": charged_once,
    "random_key": charged_once,
    "mark_before": charged_once,
    "mark_after": charged_once,
    "check_then_act": charged_once,
    "expiring_lock": charged_once,
    "counter": rewarded_once,
    "two_writes": transferred_once,
    "early_return": charged_and_shipped_once,
    "follow_up": charged_and_shipped_once,
    "batch": announced_once,
    "new_number": invoiced_as_booked,
}


def load(job: str) -> None:
    while True:
        order = f"order-{uuid.uuid4().hex[:8]}"
        queue.enqueue(job, order)
        # An order is promised something only when its job is in the queue.
        db.rpush("accepted", order)
        time.sleep(0.2)


def check(job: str) -> None:
    promise = PROMISES[job.partition(".")[2]]
    orders = dict.fromkeys(db.lrange("accepted", 0, -1))
    if not orders:
        print("no order was accepted: see the output of the load")
        sys.exit(2)
    if complaints := [f"{order} {complaint}" for order in orders for complaint in promise(order)]:
        sys.exit("\n".join(complaints))
    print(f"all {len(orders)} orders are right")


if __name__ == "__main__":
    {"load": load, "check": check}[sys.argv[1]](os.environ["JOB"])
