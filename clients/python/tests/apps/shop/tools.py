import enum
import os
import signal
import time
from dataclasses import dataclass
from typing import Annotated, Literal

from pydantic import BaseModel, Field
from support import Ledger

import holdfast_agents as hf


class Speed(enum.Enum):
    SLOW = "slow"
    FAST = "fast"


class Street(BaseModel):
    number: int = Field(gt=0)


class Address(BaseModel):
    street: Street


@dataclass
class Item:
    name: str
    count: int = 1


@hf.tool(effect="pure")
async def quote(
    to: Address, items: list[Item], speed: Speed, unit: Annotated[Literal["kg", "lb"], "Of weights"] = "kg"
):
    """Tells the price of a parcel."""
    Ledger().add(f"quote {os.getpid()}")
    hf.emit("unit", unit)
    return f"{to.street.number} {items[0].count} {speed.name} {unit}"


@hf.tool(effect="idempotent", lock="order/{order}", approve={"cents": {"minimum": 100}})
def refund(customer: str, order: str, cents: int = 500):
    """Pays money back."""
    try:
        with hf.lock(f"order/{order}", wait=0):
            return "the lock is free"
    except hf.LockBusy:
        Ledger().add(f"refund {customer} {cents} {hf.call().key} {hf.call().token > 0} {hf.call().context}")
        return "refunded"


@hf.tool(effect="idempotent", timeout=15)
def flaky():
    """Dies, then hangs, then works."""
    Ledger().add(f"flaky {hf.call().key} {os.getpid()}")
    if hf.call().attempt == 1:
        os.kill(os.getpid(), signal.SIGKILL)
    if hf.call().attempt == 2:
        time.sleep(600)
    return "works"


@hf.tool(effect="pure", reads="stock/{item}", recheck=True)
def count(item: str):
    """Counts, and somebody outside adds to the stock just after the first count."""
    Ledger().add("count")
    return min(2, len(Ledger().lines("count")))


@hf.tool(writes="stock/{item}", must_read=True)
def sell(item: str, left: int):
    """Sells one."""
    if left < 0:
        raise hf.Conflict()
    Ledger().add(f"sell {left}")
    return "sold"


@hf.tool
def mail():
    """Sends a letter, and loses the receipt."""
    Ledger().add("mail")
    raise ConnectionError("no receipt")


def find_parcel(call):
    return hf.Found(f"parcel {call.arguments['order']}") if Ledger().lines(f"shipped {call.key}") else hf.NOT_FOUND


@hf.tool(look_up=hf.LookUp(find_parcel))
def ship(order: str):
    """Ships an order, and dies."""
    Ledger().add(f"shipped {hf.call().key}")
    os.kill(os.getpid(), signal.SIGKILL)
