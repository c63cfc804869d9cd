"""Temporal: the loop is a workflow, each request an activity. The ids of run and activity are the key.

The process starts the workflow unless it exists, and is its worker until it ends.
"""

import asyncio
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from datetime import timedelta
from typing import Any

from payments import ATTEMPTS, BANK_KNOWS_KEYS, RUN, TASK, WAITS_FOR_PERSON, ask_model, pay
from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.common import RetryPolicy, WorkflowIDReusePolicy
from temporalio.exceptions import ActivityError, WorkflowAlreadyStartedError
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

# As long as the lease of a Holdfast run.
LIMIT: timedelta = timedelta(seconds=5)


@activity.defn
def think(messages: list[dict[str, Any]]) -> dict[str, Any]:
    return ask_model(messages)


@activity.defn
def transfer(arguments: dict[str, Any]) -> str:
    info = activity.info()
    return pay(arguments["to"], arguments["amount"], f"{info.workflow_run_id}:{info.activity_id}")


@workflow.defn
class Payer:
    @workflow.run
    async def run(self, task: str) -> int:
        messages: list[dict[str, Any]] = [{"role": "user", "content": task}]
        # 0 is the default: without a limit. With 1, an activity runs at most once.
        retries = RetryPolicy(maximum_attempts=0 if BANK_KNOWS_KEYS else ATTEMPTS)
        while True:
            messages.append(message := await workflow.execute_activity(think, messages, start_to_close_timeout=LIMIT))
            if not message.get("tool_calls"):
                return 0
            for call in message["tool_calls"]:
                arguments = json.loads(call["function"]["arguments"])
                try:
                    result = await workflow.execute_activity(
                        transfer, arguments, start_to_close_timeout=LIMIT, retry_policy=retries
                    )
                except ActivityError:
                    return WAITS_FOR_PERSON
                messages.append({"role": "tool", "tool_call_id": call["id"], "content": result})


async def main() -> int:
    client = await Client.connect(os.environ["TEMPORAL_ADDRESS"])
    with suppress(WorkflowAlreadyStartedError):
        once = WorkflowIDReusePolicy.REJECT_DUPLICATE
        await client.start_workflow(Payer.run, TASK, id=RUN, task_queue=RUN, id_reuse_policy=once)
    async with Worker(
        client,
        task_queue=RUN,
        workflows=[Payer],
        activities=[think, transfer],
        activity_executor=ThreadPoolExecutor(4),
        max_concurrent_activities=4,
        # The sandbox would import this script again. It checks determinism, and changes no guarantee.
        workflow_runner=UnsandboxedWorkflowRunner(),
    ):
        return int(await client.get_workflow_handle(RUN).result())


sys.exit(asyncio.run(main()))
