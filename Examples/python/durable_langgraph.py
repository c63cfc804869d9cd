"""An agent of LangGraph that survives crashes. Repeat the command to continue it.

Install holdfast-agents as docs/tutorial/1-first-run.md says, and then:

    pip install langchain langchain-openai
    BANK_URL=https://bank.example python durable_langgraph.py ticket-17 "Refund 5 euros for order 7."
"""

import json
import os
import sys
import urllib.parse
import urllib.request

import holdfast_agents as hf
from holdfast_agents.langgraph import durable
from langchain.agents import create_agent


def find_order(order: str) -> str:
    """Looks an order up."""
    url = f"{os.environ['BANK_URL']}/orders/{urllib.parse.quote(order, safe='')}"
    with urllib.request.urlopen(url, timeout=30) as answer:
        return str(answer.read().decode())


def refund(order: str, cents: int) -> str:
    """Pays money back for an order."""
    body = json.dumps({"order": order, "cents": cents}).encode()
    headers = {"Content-Type": "application/json", "Idempotency-Key": hf.call().key}
    request = urllib.request.Request(os.environ["BANK_URL"] + "/refunds", body, headers)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return str(answer.read().decode())


# The bank recognises keys. If yours does not, leave the effect out: then a person is asked after a crash.
# A refund is not made if another run has written the order since this one read it.
graph = durable(
    create_agent("openai:gpt-6.1-terra", [find_order, refund], name="support"),
    {
        "find_order": {"effect": "pure", "reads": "order/{order}"},
        "refund": {"effect": "idempotent", "writes": "order/{order}"},
    },
)
ticket, prompt = sys.argv[1:]
try:
    state = graph.invoke({"messages": [prompt]}, {"configurable": {"thread_id": ticket}}, id=ticket)
    print(state["messages"][-1].text)
except hf.RunWaiting as waiting:
    sys.exit(str(waiting))
