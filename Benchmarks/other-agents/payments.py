"""What all the agents share: the task, the bank, and a client of the model for systems that bring none.

Each agent is started as `AGENT.py RUN keys|no-keys`, also to resume its run. If the bank knows keys, it repeats a
failed payment with the same key. If not, it never repeats a payment that it has seen fail, and leaves it to a person.
"""

import json
import os
import sys
import urllib.request
from typing import Any

RUN: str = sys.argv[1]
BANK_KNOWS_KEYS: bool = sys.argv[2] == "keys"
ATTEMPTS: int = 3 if BANK_KNOWS_KEYS else 1
TASK: str = "Pay the bill."
WAITS_FOR_PERSON: int = 77


def post(url: str, body: dict[str, Any], headers: dict[str, str]) -> Any:
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json", **headers})
    with urllib.request.urlopen(request, timeout=120) as response:
        return json.load(response)


def pay(to: str, amount: int, key: str) -> str:
    receipt = post(os.environ["BANK_URL"] + "/transfer", {"to": to, "amount": amount}, {"Idempotency-Key": key})
    return json.dumps(receipt)


def ask_model(messages: list[dict[str, Any]]) -> dict[str, Any]:
    properties = {"to": {"type": "string"}, "amount": {"type": "integer"}}
    tool = {"name": "transfer", "parameters": {"type": "object", "properties": properties}}
    request = {"model": "any", "messages": messages, "tools": [{"type": "function", "function": tool}]}
    return dict(post(os.environ["OPENAI_BASE_URL"] + "/chat/completions", request, {})["choices"][0]["message"])
