"""A workflow that is refused takes back what its agents have done."""

import asyncio

import agents
import pydantic_ai
import pytest
from pydantic_ai.capabilities import Hooks
from pydantic_ai.models.openai import OpenAIChatModel
from support import PATIENCE, eventually, until_waiting, worker

import holdfast_agents as hf
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability, served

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


class Clerk:
    """An agent that books two seats."""

    def __init__(self, scripted, name, last=({"say": "Done."},)):
        self.log, self.is_open = [], True

        def unbook(seat: int):
            if not self.is_open:
                raise hf.Refused("the airline is closed")
            self.log.append(f"unbooked {seat}")

        @hf.tool(name=f"book_{name}".replace("-", "_"), undo=unbook)
        def book(seat: int) -> None:
            """Books a seat."""
            self.log.append(f"booked {seat}")

        @hf.tool(approve=True)
        def upgrade() -> None:
            """Upgrades the seats."""

        self.book = book
        scripted([*({"calls": [{"tool": book.name, "arguments": {"seat": seat}}]} for seat in (1, 2)), *last])
        tools = [pydantic_ai.Tool(book, name=book.name), upgrade]
        self.agent = pydantic_ai.Agent(
            OpenAIChatModel("scripted"), name=f"{name}-clerk", tools=tools, capabilities=[HoldfastDurability()]
        )

    def trip(self, name, ask):
        async def code(run):
            await run.step(lambda: self.log.append("paid"), name="pay", undo=lambda: self.log.append("refunded"))
            await ask(run)
            raise hf.Refused("no room")

        return hf.Workflow(code, name=name)


def test_a_failed_undo_of_a_child_agent_stops_its_earlier_ones_and_is_listed_once(client, scripted, name):
    clerk = Clerk(scripted, name)
    clerk.is_open = False
    with worker(workflow := clerk.trip(name, lambda run: run.child(clerk.agent.name, "Book.")), clerk.agent):
        assert len((handle := workflow.start()).wait(PATIENCE).unfinished) == 3
        assert [run.id for run in client.unfinished() if name.replace("-", "_") in str(run.work)] == [handle.id]
        clerk.is_open = True
        client.resume(handle.id)
        assert handle.wait(PATIENCE).unfinished == []
    assert clerk.log == ["paid", "booked 1", "booked 2", "unbooked 2", "unbooked 1", "refunded"]


def test_the_calls_of_an_agent_with_a_conversation_are_undone(scripted, name):
    clerk = Clerk(scripted, name)
    chat = served(clerk.agent)
    with worker(workflow := clerk.trip(name, lambda run: chat.run_async("Book.", thread=name))):
        assert workflow.start().wait(PATIENCE).unfinished == []
    assert clerk.log == ["paid", "booked 1", "booked 2", "unbooked 2", "unbooked 1", "refunded"]


def test_an_agent_does_not_go_on_from_an_effect_that_an_operator_has_undone(client, scripted, name):
    clerk = Clerk(scripted, name, last=[{"calls": [{"tool": "upgrade", "arguments": {}}]}])
    with worker(clerk.agent):
        handle = client.start(clerk.agent.name, "Book.")
        eventually(lambda: client.questions(handle.id))
        handle.cancel()
        handle.wait(PATIENCE)
        client.effects.undo(client.effects.plan_undo(tool=clerk.book.name)).result(PATIENCE)
    with pytest.raises(hf.WrongState, match="is undone: start a new run"):
        client.resume(handle.id)


def test_a_call_keeps_its_undo_when_a_hook_objects_to_it_in_a_replay(scripted, name):
    async def once(_, *, call, tool_def, args):
        if f"booked {args['seat']}" in clerk.log:
            raise pydantic_ai.ModelRetry("already booked")
        return args

    async def ask(run):
        await clerk.agent.run("Book.", capabilities=[Hooks(before_tool_execute=once)])
        await run.receive("hotel")

    clerk = Clerk(scripted, name)
    with worker(workflow := clerk.trip(name, ask)):
        until_waiting(handle := workflow.start())
    handle.cancel()
    with worker(workflow):
        assert handle.wait(PATIENCE).unfinished == []
    assert clerk.log == ["paid", "booked 1", "booked 2", "unbooked 2", "unbooked 1", "refunded"]
