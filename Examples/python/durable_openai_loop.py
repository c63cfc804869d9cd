"""A loop on the `openai` package that survives crashes. Repeat the command to continue it.

Install holdfast-agents as docs/tutorial/1-first-run.md says, and then:

    pip install openai
    python durable_openai_loop.py ticket-17 "Refund 5 euros for order 7."
"""

import json
import sys
from typing import Any

import holdfast_agents as hf  # new
from openai import OpenAI
from openai.types.chat import ChatCompletionMessage

PARAMETERS: Any = {"type": "object", "properties": {"order": {"type": "string"}, "cents": {"type": "integer"}}}
TOOLS: list[Any] = [{"type": "function", "function": {"name": "refund", "parameters": PARAMETERS}}]


@hf.tool  # new
def refund(order: str, cents: int) -> str:
    with open("refunds.txt", "a") as ledger:
        ledger.write(f"{order} {cents}\n")
    return "refunded"


@hf.tool(effect="pure")  # new
def ask(messages: list[Any]) -> ChatCompletionMessage:
    with OpenAI().chat.completions.stream(model="gpt-6.1-terra", messages=messages, tools=TOOLS) as stream:
        for event in stream:
            if event.type == "content.delta":
                print(event.delta, end="", file=sys.stderr, flush=True)
                hf.emit_text(event.delta)  # new
        return stream.get_final_completion().choices[0].message


@hf.workflow  # new
def support(run: hf.SyncRun, prompt: str) -> str:  # changed
    messages: list[Any] = [{"role": "user", "content": prompt}]
    while (answer := ask(messages)).tool_calls:
        messages.append(answer)
        for call in answer.tool_calls:
            assert call.type == "function"
            result = refund(**json.loads(call.function.arguments))
            messages.append({"role": "tool", "tool_call_id": call.id, "content": result})
    return answer.content or ""


print(support.run(sys.argv[2], id=sys.argv[1]))  # changed
