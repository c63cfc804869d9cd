"""DBOS on PostgreSQL: the loop is a workflow, each request a step. The ids of workflow and step are the key."""

import json
import os
import sys
from typing import Any

from dbos import DBOS, SetWorkflowID
from payments import ATTEMPTS, BANK_KNOWS_KEYS, RUN, TASK, WAITS_FOR_PERSON, ask_model, pay

# A process recovers the workflows of its executor id and version. Runs side by side must not recover each other's.
DBOS(
    config={
        "name": "payer",
        "system_database_url": os.environ["DATABASE_URL"],
        "executor_id": RUN,
        "application_version": RUN,
    }
)


@DBOS.step(retries_allowed=True)
def think(messages: list[dict[str, Any]]) -> dict[str, Any]:
    return ask_model(messages)


@DBOS.step(retries_allowed=BANK_KNOWS_KEYS, max_attempts=ATTEMPTS)
def transfer(to: str, amount: int) -> str:
    return pay(to, amount, f"{DBOS.workflow_id}:{DBOS.step_id}")


@DBOS.workflow()
def agent(task: str) -> int:
    messages: list[dict[str, Any]] = [{"role": "user", "content": task}]
    while True:
        messages.append(message := think(messages))
        if not message.get("tool_calls"):
            return 0
        for call in message["tool_calls"]:
            try:
                result = transfer(**json.loads(call["function"]["arguments"]))
            except Exception:
                return WAITS_FOR_PERSON
            messages.append({"role": "tool", "tool_call_id": call["id"], "content": result})


DBOS.launch()
with SetWorkflowID(RUN):
    status = DBOS.start_workflow(agent, TASK).get_result()
DBOS.destroy()
sys.exit(status)
