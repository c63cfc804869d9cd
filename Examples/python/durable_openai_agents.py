"""An agent of the OpenAI Agents SDK that survives crashes. Repeat the command to continue it.

Install holdfast-agents as docs/tutorial/1-first-run.md says, and then:

    pip install openai-agents
    BANK_URL=https://bank.example python durable_openai_agents.py ticket-17 "Refund 5 euros for order 7."
"""

import json
import os
import sys
import urllib.parse
import urllib.request

import holdfast_agents as hf
from agents import Agent, function_tool
from holdfast_agents.openai_agents import DurableRunner


@function_tool
def find_order(order: str) -> str:
    """Looks an order up."""
    url = f"{os.environ['BANK_URL']}/orders/{urllib.parse.quote(order, safe='')}"
    with urllib.request.urlopen(url, timeout=30) as answer:
        return str(answer.read().decode())


@function_tool
def refund(order: str, cents: int) -> str:
    """Pays money back for an order."""
    body = json.dumps({"order": order, "cents": cents}).encode()
    headers = {"Content-Type": "application/json", "Idempotency-Key": hf.call().key}
    request = urllib.request.Request(os.environ["BANK_URL"] + "/refunds", body, headers)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return str(answer.read().decode())


# The bank recognises keys. If yours does not, leave the effect out: then a person is asked after a crash.
# A refund is not made if another run has written the order since this one read it.
runner = DurableRunner(
    {
        "find_order": {"effect": "pure", "reads": "order/{order}"},
        "refund": {"effect": "idempotent", "writes": "order/{order}"},
    }
)
agent = Agent("support", model="gpt-6.1-terra", tools=[find_order, refund])
ticket, prompt = sys.argv[1:]
try:
    print(runner.run_sync(agent, prompt, id=ticket).final_output)
except hf.RunWaiting as waiting:
    sys.exit(str(waiting))
