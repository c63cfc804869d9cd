"""Steps of a Temporal workflow: one activity is a model that answers at once, another a tool that does nothing."""

# Only the peers' environment has the types of these decorators.
# mypy: allow-untyped-decorators

import argparse
import asyncio
import json
import time
import uuid
from datetime import timedelta

from langgraph_steps import summary
from temporalio import activity, workflow
from temporalio.client import Client
from temporalio.worker import UnsandboxedWorkflowRunner, Worker

LIMIT: timedelta = timedelta(seconds=30)
answers: list[float] = []


@activity.defn
async def model(steps_left: int) -> str:
    answers.append(time.perf_counter())
    return "call" if steps_left else "done"


@activity.defn
async def tool() -> None:
    """Do nothing."""


@workflow.defn
class Agent:
    @workflow.run
    async def run(self, steps_left: int) -> None:
        while await workflow.execute_activity(model, steps_left, start_to_close_timeout=LIMIT) == "call":
            await workflow.execute_activity(tool, start_to_close_timeout=LIMIT)
            steps_left -= 1


async def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--steps", type=int, default=100)
    parser.add_argument("--address", required=True)
    arguments = parser.parse_args()
    client, name = await Client.connect(arguments.address), uuid.uuid4().hex
    # The sandbox only checks determinism, and would import this script again.
    runner = UnsandboxedWorkflowRunner()
    async with Worker(client, task_queue=name, workflows=[Agent], activities=[model, tool], workflow_runner=runner):
        await client.execute_workflow(Agent.run, arguments.steps, id=name, task_queue=name)
    print(json.dumps(summary(answers)))


if __name__ == "__main__":
    asyncio.run(main())
