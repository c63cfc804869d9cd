"""A LangGraph agent that pays invoices. Only the last statement and the payment's key are about Holdfast."""

import os

import bank
import holdfast_agents as hf
from holdfast_agents.langgraph import DurableGraph, durable
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI

INVOICES: dict[int, dict[str, str | int]] = {
    17: {"invoice": 17, "payee": "Harbour Print", "euros": 240},
    18: {"invoice": 18, "payee": "North Coffee", "euros": 65},
}


def open_invoices() -> list[dict[str, str | int]]:
    """Lists the invoices that are not paid yet."""
    paid: set[int] = {payment["invoice"] for payment in bank.payments()}
    return [invoice for number, invoice in INVOICES.items() if number not in paid]


def pay(invoice: int, payee: str, euros: int) -> dict[str, int]:
    """Pays an invoice, and returns the number of the receipt."""
    # The key is the same in every attempt, so the bank recognises a call that is repeated after a crash.
    return {"receipt": bank.transfer(hf.call().key, invoice, payee, euros)}


model: ChatOpenAI = ChatOpenAI(model=os.environ["CHAT_MODEL"], stream_usage=True)

graph: DurableGraph = durable(
    create_agent(model, [open_invoices, pay], name="invoices"),
    {"open_invoices": "pure", "pay": {"effect": "idempotent", "approve": True}},
    on_busy="queue",
)
