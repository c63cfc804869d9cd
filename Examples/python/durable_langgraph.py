"""An agent of LangGraph that survives crashes. Repeat the command to continue it.

Install holdfast-agents as docs/python.md says, and then:

    pip install langchain langchain-openai
    BANK_URL=https://bank.example python durable_langgraph.py ticket-17 "Refund 5 euros for order 7."
"""

import json
import os
import sys
import urllib.request

import holdfast_agents as hf
from holdfast_agents.langgraph import durable
from langchain.agents import create_agent


def refund(order: str, cents: int) -> str:
    """Pays money back for an order."""
    body = json.dumps({"order": order, "cents": cents}).encode()
    headers = {"Content-Type": "application/json", "Idempotency-Key": hf.call().key}
    request = urllib.request.Request(os.environ["BANK_URL"] + "/refunds", body, headers)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return str(answer.read().decode())


# The bank recognises keys. If yours does not, leave the effect out: then a person is asked after a crash.
graph = durable(create_agent("openai:gpt-6.1-terra", [refund], name="support"), {"refund": "idempotent"})
ticket, prompt = sys.argv[1:]
try:
    state = graph.invoke({"messages": [prompt]}, {"configurable": {"thread_id": ticket}}, id=ticket)
    print(state["messages"][-1].text)
except hf.RunWaiting as waiting:
    sys.exit(str(waiting))
