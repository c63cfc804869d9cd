"""A workflow that is refused takes back what its agents have done."""

import asyncio

import agents
import pydantic_ai
import pytest
from pydantic_ai.models.openai import OpenAIChatModel
from support import PATIENCE, worker

import holdfast_agents as hf
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability

pytestmark = pytest.mark.usefixtures("cluster")


def with_pydantic(tool, name):
    return pydantic_ai.Agent(
        OpenAIChatModel("scripted"), name=name, tools=[tool], capabilities=[HoldfastDurability()]
    ).run


def with_openai(tool, name):
    agent = agents.Agent(name, tools=[agents.function_tool(tool)])
    return lambda prompt: DurableRunner().run(agent, prompt)


def trip(build, scripted, name, log):
    def unbook(seat: int):
        log.append(f"unbooked {seat}: {hf.call().result}")

    @hf.tool(undo=unbook)
    def book(seat: int) -> str:
        """Books a seat."""
        if seat == 13:
            raise hf.Refused("there is no such seat")
        log.append(f"booked {seat}")
        return "ticket"

    scripted([*({"calls": [{"tool": "book", "arguments": {"seat": seat}}]} for seat in (12, 13)), {"say": "Done."}])
    ask = build(book, f"{name}-clerk")

    async def code(run):
        await run.step(lambda: log.append("paid"), name="pay", undo=lambda: log.append("refunded"))
        await ask("Book.")
        raise hf.Refused("no room")

    return code


@pytest.mark.parametrize("build", [with_pydantic, with_openai])
def test_a_worker_undoes_the_calls_of_an_agent_before_the_earlier_steps(build, scripted, name):
    log = []
    with worker(workflow := hf.Workflow(trip(build, scripted, name, log), name=name)):
        end = workflow.start().wait(PATIENCE)
    assert (log, end.unfinished) == (["paid", "booked 12", "unbooked 12: ticket", "refunded"], [])


def test_a_caller_undoes_the_calls_of_an_agent_in_its_own_run(scripted, name):
    log = []
    with pytest.raises(hf.Refused, match="no room"):
        asyncio.run(hf.run_async(name, trip(with_pydantic, scripted, name, log)))
    assert log == ["paid", "booked 12", "unbooked 12: ticket", "refunded"]
