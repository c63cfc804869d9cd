"""Twelve jobs that are right as long as nothing fails. repairs.py has a function of the same name for each."""

import uuid

from rq import get_current_job
from shop import PRICE, RECIPIENTS, db, mail, parcels, payments, queue


def no_key(order: str) -> None:
    """The repetition charges again."""
    payments.send(order, PRICE)


def random_key(order: str) -> None:
    """The repetition draws another idempotency key."""
    payments.send(order, PRICE, idempotency_key=uuid.uuid4().hex)


def mark_before(order: str) -> None:
    """After a crash behind the mark, the repetition takes the order for charged."""
    if db.sadd("charged", order):
        payments.send(order, PRICE)


def mark_after(order: str) -> None:
    """After a crash before the mark, the repetition charges again."""
    if not db.sismember("charged", order):
        payments.send(order, PRICE)
        db.sadd("charged", order)


def check_then_act(order: str) -> None:
    """This survives each crash. But a worker that stands still after the look-up charges after its repetition has."""
    if not payments.done_for(order):
        payments.send(order, PRICE)


def expiring_lock(order: str) -> None:
    """The lock does not close the gap of check_then_act, because it expires while its holder stands still."""
    with db.lock(f"lock:{order}", timeout=2):
        if not payments.done_for(order):
            payments.send(order, PRICE)


def counter(order: str) -> None:
    """The repetition adds the bonus points again."""
    db.incrby(f"points:{order}", PRICE)


def two_writes(order: str) -> None:
    """The debit is safe to repeat, but a crash after it loses the credit."""
    if db.set(f"debit:{order}", PRICE, nx=True):
        db.incrby(f"credit:{order}", PRICE)


def early_return(order: str) -> None:
    """The repetition learns that the charge is not new, and leaves out the rest too."""
    if not payments.send(order, PRICE, idempotency_key=order):
        return
    parcels.send(order, "parcel", idempotency_key=order)


def follow_up(order: str) -> None:
    """Each of the two jobs is safe to repeat, but the repetition enqueues a second follow-up job with another id."""
    payments.send(order, PRICE, idempotency_key=order)
    queue.enqueue(ship, order)


def ship(order: str) -> None:
    parcels.send(order, "parcel", idempotency_key=get_current_job().id)


def batch(order: str) -> None:
    """After a crash in the loop, the repetition begins with the first recipient again."""
    if db.sismember("announced", order):
        return
    for recipient in RECIPIENTS:
        mail.send(order, recipient)
    db.sadd("announced", order)


def new_number(order: str) -> None:
    """The invoice is sent once, but the repetition draws another number and writes that into the books."""
    number = db.incr("last-invoice")
    mail.send(order, number, idempotency_key=order)
    db.set(f"invoice:{order}", number)
