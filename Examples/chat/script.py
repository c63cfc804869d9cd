"""Answers in place of a model, so that the example needs no key."""

import json
import random
import re
from typing import Any

from holdfast_agents.testing import Message, Turn

# Like a real model, this one may choose other words when it is asked again.
OPENINGS: list[str] = ["I have looked through your invoices.", "Here is what I found.", "I checked the books for you."]


def answer(messages: list[Message]) -> Turn:
    if messages[-1].role == "user":
        return {"calls": [{"tool": "open_invoices"}]}
    (call,) = messages[-2].calls
    if call["tool"] == "pay":
        return {"say": _report(call["arguments"], messages[-1].text)}
    wish: str = next(message.text for message in reversed(messages) if message.role == "user")
    return _offer(wish, json.loads(messages[-1].text or "[]"))


def _offer(wish: str, invoices: list[dict[str, Any]]) -> Turn:
    opening: str = random.choice(OPENINGS)
    for invoice in invoices:
        if re.search(rf"\bpay\b.*\b{invoice['invoice']}\b", wish, re.IGNORECASE):
            text: str = f"{opening} {_described(invoice)} The transfer is ready, and it goes out once you approve it."
            return {"say": text, "calls": [{"tool": "pay", "arguments": invoice}]}
    if not invoices:
        return {"say": f"{opening} All invoices are paid."}
    example: str = f"Pay invoice {invoices[0]['invoice']}"
    return {"say": f"{opening} {' '.join(map(_described, invoices))} To pay one, write “{example}”."}


def _described(invoice: dict[str, Any]) -> str:
    return f"Invoice {invoice['invoice']} from {invoice['payee']} is open, for €{invoice['euros']}."


def _report(invoice: dict[str, Any], result: str) -> str:
    try:
        receipt: int = json.loads(result)["receipt"]
    except (KeyError, TypeError, ValueError):
        return f"I have no receipt for invoice {invoice['invoice']}. {result}"
    return f"Done. I sent €{invoice['euros']} to {invoice['payee']}, and the bank confirmed it with receipt {receipt}."
