"""The support agent. A script answers, unless SHOP_MODEL names a model as Pydantic AI does."""

import os

import holdfast_agents as hf
import script
from holdfast_agents.pydantic_ai import HoldfastDurability, served
from money import payout
from pydantic_ai import Agent
from sqlalchemy.orm import Session
from tables import Entry, Order, shop


def own_order(session: Session, order: str) -> Order:
    """The customer comes from the run's context, and never from the model."""
    found = session.get(Order, order)
    if found is None or found.customer != hf.call().context["customer"]:
        raise hf.Refused(f"You have no order {order}.")
    return found


@shop.read(browsing=True)
def my_orders(session: Session) -> dict[str, str]:
    """Lists the customer's orders, each with its status."""
    own = session.query(Order).filter_by(customer=hf.call().context["customer"])
    return {order.id: order.status for order in own.order_by(Order.id)}


@shop.read
def order_status(session: Session, order: str) -> str:
    """Tells whether an order is placed, paid, shipped, cancelled or refunded."""
    return str(own_order(session, order).status)


@shop.write
def withhold_refund(session: Session, order: str) -> None:
    """Holdfast first cancels the payout. If the bank has already paid, it does not call this."""
    found = own_order(session, order)
    found.status = "disputed"
    session.add(Entry(reference=f"refund/{order}", cents=found.cents))


@shop.write(approve=True, undo=withhold_refund)
def refund(session: Session, order: str) -> str:
    """Refunds an order that was shipped."""
    found = own_order(session, order)
    if found.status != "shipped":
        raise hf.Refused(f"The order is {found.status}.")
    found.status = "refunded"
    session.add(Entry(reference=f"refund/{order}", cents=-found.cents))
    # The bank pays if, and only if, this transaction commits.
    payout.start(order, found.cents, id=f"payout-{order}", transaction=session)
    return "refunded"


@shop.read
def order_credit(session: Session, order: str) -> int:
    """Tells how many cents of credit an order has."""
    return int(own_order(session, order).credit)


@shop.write
def take_credit_back(session: Session, order: str, cents: int) -> None:
    own_order(session, order).credit -= cents


@shop.write(undo=take_credit_back)
def grant_credit(session: Session, order: str, cents: int) -> str:
    """Gives the customer credit, to make up for trouble with an order."""
    own_order(session, order).credit += cents
    return "credited"


agent = Agent(
    os.environ.get("SHOP_MODEL") or script.model,
    name="support",
    instructions="You help the customers of a shop. Look an order up before you refund it, or grant credit.",
    tools=[my_orders, order_status, refund, order_credit, grant_credit],
    capabilities=[HoldfastDurability()],
)
support = served(agent)
