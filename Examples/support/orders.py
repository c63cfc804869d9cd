"""An order is paid, waits for the warehouse, and is shipped. If it is cancelled first, its payment is undone."""

import asyncio

import bank
import holdfast_agents as hf
from sqlalchemy.orm import Session
from tables import Entry, Order, shop


@hf.tool(effect="idempotent")
def charge(order: str, cents: int) -> None:
    bank.transfer(f"payment/{order}", cents)


@hf.tool(effect="idempotent")
def pay_back(order: str, cents: int) -> None:
    bank.transfer(f"cancellation/{order}", -cents)


@shop.write
def book_payment(session: Session, order: str, cents: int) -> None:
    session.get_one(Order, order).status = "paid"
    session.add(Entry(reference=f"payment/{order}", cents=cents))


@shop.write
def book_cancellation(session: Session, order: str, cents: int) -> None:
    session.get_one(Order, order).status = "cancelled"
    session.add(Entry(reference=f"cancellation/{order}", cents=-cents))


@shop.write
def mark_shipped(session: Session, order: str) -> None:
    session.get_one(Order, order).status = "shipped"


@hf.tool(effect="idempotent")
def print_label(parcel: str, tracking: str) -> str:
    """Stands in for a carrier's API."""
    return f"{parcel}: {tracking}"


@hf.workflow
async def ship(run: hf.Run, parcels: list[str]) -> list[str]:
    async def label(parcel: str) -> str:
        return str(await run.step(print_label, parcel, str(await run.uuid())))

    return [await printed for printed in asyncio.as_completed(map(label, parcels))]


@hf.workflow
def fulfil(run: hf.SyncRun, order: str, cents: int) -> None:
    run.step(charge, order, cents, undo=pay_back)
    run.step(book_payment, order, cents, undo=book_cancellation)
    run.publish("paid", cents)
    request = run.next_event("dispatch", returns=list[str])
    labels = run.child(ship, request.data)
    mark_shipped(order)
    run.reply(request, labels)
