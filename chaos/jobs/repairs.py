"""The jobs of mistakes.py, repaired. Each may stop anywhere, run again, and run beside its own repetition."""

import contextlib
import uuid

from redis.exceptions import LockNotOwnedError
from shop import PRICE, RECIPIENTS, db, mail, parcels, payments, queue

# KEYS: the orders that have got their points, and the counter. ARGV: the order, and its points. Returns nothing.
ADD_ONCE: str = "if redis.call('SADD', KEYS[1], ARGV[1]) == 1 then redis.call('INCRBY', KEYS[2], ARGV[2]) end"
# KEYS: the debit and the credit. ARGV: the amount. Returns nothing.
TRANSFER: str = "if redis.call('SET', KEYS[1], ARGV[1], 'NX') then redis.call('INCRBY', KEYS[2], ARGV[1]) end"


def no_key(order: str) -> None:
    """The order is the idempotency key."""
    payments.send(order, PRICE, idempotency_key=order)


def random_key(order: str) -> None:
    """A random idempotency key is stored before its use, and all executions use the first one."""
    db.set(f"payment-key:{order}", uuid.uuid4().hex, nx=True)
    payments.send(order, PRICE, idempotency_key=db.get(f"payment-key:{order}"))


def mark_before(order: str) -> None:
    """The mark says only that the charge has begun, so it stops no repetition."""
    db.sadd("charging", order)
    payments.send(order, PRICE, idempotency_key=order)


def mark_after(order: str) -> None:
    """The mark only saves a request. The idempotency key protects the charge."""
    if not db.sismember("charged", order):
        payments.send(order, PRICE, idempotency_key=order)
        db.sadd("charged", order)


def check_then_act(order: str) -> None:
    """The provider decides, in one step with the charge."""
    if not payments.done_for(order):
        payments.send(order, PRICE, idempotency_key=order)


def expiring_lock(order: str) -> None:
    """The charge no longer depends on the lock, so it is no error if the lock has expired."""
    with contextlib.suppress(LockNotOwnedError), db.lock(f"lock:{order}", timeout=2):
        if not payments.done_for(order):
            payments.send(order, PRICE, idempotency_key=order)


def counter(order: str) -> None:
    """One script notes the order and adds its points."""
    db.eval(ADD_ONCE, 2, "rewarded", f"points:{order}", order, PRICE)


def two_writes(order: str) -> None:
    """One script makes both writes."""
    db.eval(TRANSFER, 2, f"debit:{order}", f"credit:{order}", PRICE)


def early_return(order: str) -> None:
    """Each execution makes all requests, and each provider drops those that it knows."""
    payments.send(order, PRICE, idempotency_key=order)
    parcels.send(order, "parcel", idempotency_key=order)


def follow_up(order: str) -> None:
    """There may be several follow-up jobs, but they share their idempotency key."""
    payments.send(order, PRICE, idempotency_key=order)
    queue.enqueue(ship, order)


def ship(order: str) -> None:
    parcels.send(order, "parcel", idempotency_key=order)


def batch(order: str) -> None:
    """Each mail has an idempotency key of its own."""
    for recipient in RECIPIENTS:
        mail.send(order, recipient, idempotency_key=f"{order}:{recipient}")


def new_number(order: str) -> None:
    """The first number that reaches the books is the invoice's. A repetition may leave a gap in the numbers."""
    db.set(f"invoice:{order}", db.incr("last-invoice"), nx=True)
    mail.send(order, db.get(f"invoice:{order}"), idempotency_key=order)
