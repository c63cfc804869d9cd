import asyncio
import subprocess
import sys
import uuid
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from enum import Enum

import pytest
from graphs import calling, chain
from langgraph.checkpoint.base import BaseCheckpointSaver
from langgraph.checkpoint.conformance import checkpointer_test, validate
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import MessagesState
from langgraph.types import Command, interrupt
from support import PATIENCE, holdfast

import holdfast_agents as hf
from holdfast_agents.langgraph import HoldfastSaver, durable
from holdfast_agents.langgraph._invocation import Invocation
from holdfast_agents.testing import crash_at

pytestmark = [pytest.mark.usefixtures("cluster"), pytest.mark.filterwarnings("ignore:the graph has no ToolNode")]


class Crash(BaseException):
    pass


@pytest.fixture
def config(name):
    return {"configurable": {"thread_id": name}}


def test_the_saver_passes_the_conformance_suite():
    @checkpointer_test(name="HoldfastSaver")
    async def saver():
        yield HoldfastSaver(name=uuid.uuid4().hex)

    results = asyncio.run(validate(saver)).results.values()
    assert [failure for result in results for failure in result.failures] == []
    assert sum(result.tests_passed for result in results) == 58


def test_none_continues_the_crashed_run_of_a_thread_and_asks_about_its_node(client, config):
    payments = []
    pay = ("pay", lambda state: payments.append(1) or {"log": ["paid"]})
    graph = durable(chain(pay, ("end", lambda state: {"log": ["end"]})), nodes={"pay": "unprotected"})
    with crash_at("pay"):
        graph.invoke({"log": ["input"]}, config)
    with pytest.raises(hf.RunWaiting) as waiting:
        graph.invoke(None, config)
    client.settle(waiting.value.questions[0], {"log": ["settled"]})
    assert graph.invoke(None, config) == graph.invoke(None, config) == {"log": ["input", "settled", "end"]}
    assert payments == [1]


def test_a_former_owner_cannot_write_a_checkpoint(config, name):
    def overtaken(state):
        graph.checkpointer.thread_map(name).write(token=hf.current_run().token + 1)
        return {"log": ["late"]}

    graph = durable(chain(("node", overtaken)))
    with pytest.raises((hf.StaleToken, hf.LeaseLost)):
        graph.invoke({"log": []}, config)
    assert graph.get_state(config).values == {"log": []}


def test_handle_tool_errors_does_not_see_an_unknown_outcome_in_a_subgraph(config):
    def pay():
        """Pays."""
        raise TimeoutError

    graph = durable(chain(("inner", calling(pay, handle_tool_errors=True)), state=MessagesState))
    with pytest.raises(hf.RunWaiting):
        graph.invoke({"messages": []}, config)


def test_a_graph_that_a_tool_delegates_to_records_its_own_steps(client, config):
    payments = []

    def pay():
        """Pays."""
        payments.append(1)
        return "paid"

    clerk = durable(calling(pay), {"pay": {"approve": True}})

    def ask_clerk():
        """Delegates."""
        return clerk.invoke({"messages": []})["messages"][-1].content

    graph = durable(calling(ask_clerk), {"ask_clerk": "delegate"})
    with pytest.raises(hf.RunWaiting) as waiting:
        graph.invoke({"messages": []}, config)
    assert payments == []
    client.approve(*waiting.value.questions)
    assert graph.invoke(None, config)["messages"][-1].content == "paid" and payments == [1]


@pytest.mark.parametrize("is_async", [False, True])
def test_an_interrupt_in_a_tool_does_not_repeat_the_other_calls_of_its_node(config, is_async):
    payments = []

    def pay():
        """Pays."""
        payments.append(1)
        return "paid"

    def confirm():
        """Asks."""
        return interrupt("Sure?")

    graph = durable(calling(pay, confirm))
    invoke = (lambda *call: asyncio.run(graph.ainvoke(*call))) if is_async else graph.invoke
    assert invoke({"messages": []}, config)["__interrupt__"][0].value == "Sure?"
    assert [message.content for message in invoke(Command(resume="yes"), config)["messages"][1:]] == ["paid", "yes"]
    assert payments == [1]


@pytest.mark.parametrize("method", ["begin", "end"])
def test_a_command_is_applied_once_and_answers_one_interrupt_despite_a_crash(config, name, monkeypatch, method):
    graph = durable(chain(("ask", lambda state: {"log": [interrupt("first?"), interrupt("second?")]})))
    graph.invoke({"log": []}, config)
    command = Command(resume="yes", update={"log": ["update"]})

    def crash(*arguments):
        raise Crash

    with monkeypatch.context() as patches, pytest.raises(Crash):
        patches.setattr(Invocation, method, crash)
        graph.invoke(command, config, id=name)
    for _ in range(2):
        assert graph.invoke(command, config, id=name)["__interrupt__"][0].value == "second?"
    assert graph.invoke(Command(resume="no"), config) == {"log": ["update", "yes", "no"]}


@dataclass
class Refund:
    amount: Decimal


class Verdict(Enum):
    APPROVE = 1
    DENY = 2


@pytest.mark.parametrize(
    "answer", [Verdict, lambda n: Refund(Decimal(n)), lambda n: {"on": [date(2027, 1, n)]}, lambda n: uuid.UUID(int=n)]
)
def test_another_answer_to_an_interrupt_does_not_get_the_first_result(config, name, answer):
    graph = durable(chain(("ask", lambda state: {"log": [str(interrupt("Which?"))]})))
    graph.invoke({"log": []}, config)
    for _ in range(2):
        assert graph.invoke(Command(resume=answer(1)), config, id=name) == {"log": [str(answer(1))]}
    with pytest.raises(hf.OtherRequest):
        graph.invoke(Command(resume=answer(2)), config, id=name)


def test_a_stream_that_is_left_continues(config, name):
    graph = durable(chain(*((node, lambda state, node=node: {"log": [node]}) for node in "abc")))
    chunks = graph.stream({"log": []}, config, id=name)
    assert next(chunks) == {"a": {"log": ["a"]}} and hf.current_run() is None
    chunks.close()

    async def rest():
        return [chunk async for chunk in graph.astream({"log": []}, config, id=name)]

    assert asyncio.run(rest())[-1] == {"c": {"log": ["c"]}}
    assert graph.get_state(config).values == {"log": ["a", "b", "c"]}


def test_a_graph_that_an_earlier_release_began_in_a_workflow_goes_on(config, name):
    executed = []

    def last(state):
        executed.append(1)
        if len(executed) == 1:
            raise Crash
        return {"log": ["last"]}

    graph = durable(chain(("first", lambda state: {"log": ["first"]}), ("last", last)))

    def code(run):
        return graph.invoke({"log": []}, config)["log"]

    with pytest.raises(Crash):
        hf.run_sync("old", code, id=name, checkpoints=True)
    entries, invocation = graph.checkpointer.thread_map(name), f"invocation/{name}/{name}#1"
    marker = {f"{invocation}/begun": graph.checkpointer.encode(None)}
    entries.write(put=marker, delete=["invocation/current", f"{invocation}/started"])
    assert hf.run_sync("old", code, id=name, checkpoints=True) == ["first", "last"]


def test_an_erasure_reaches_the_own_thread_of_an_inner_graph(config, name):
    inner = durable(chain(("remember", lambda state: {"log": ["private"]})))
    address = {"configurable": {"thread_id": f"{name}-inner"}}
    graph = durable(chain(("ask", lambda state: inner.invoke({"log": []}, address))))
    graph.invoke({"log": []}, config, run_context={"customer": name})
    assert inner.get_state(address).values == {"log": ["private"]}
    holdfast("agent", "erase", "--context", f"customer={name}")
    assert inner.get_state(address).values == {}


def test_a_program_ends_although_it_holds_an_unfinished_stream():
    program = """
from holdfast_agents.langgraph._streams import pull
stream = pull(lambda emit: [emit(number) for number in range(3)])
print(next(stream))
"""
    assert subprocess.check_output([sys.executable, "-c", program], timeout=PATIENCE) == b"0\n"


def test_a_workflow_invokes_a_graph_twice(config, name):
    executed = []
    graph = durable(chain(("count", lambda state: executed.append(1) or {"log": [len(state["log"])]})))

    def twice(run):
        results = [graph.invoke({"log": ["input"]}, config)["log"] for _ in range(2)]
        run.step(lambda: None, name="end", key="end", effect="idempotent")
        return results

    with crash_at("end"):
        hf.run_sync("twice", twice, id=name, checkpoints=True)
    assert hf.run_sync("twice", twice, id=name, checkpoints=True) == [["input", 1], ["input", 1, "input", 3]]
    assert executed == [1, 1]
    with pytest.raises(ValueError, match="checkpoints=True"):
        hf.run_sync("twice", twice)


def test_threads_are_imported_and_forked(config, name):
    ask, old, new = ("ask", lambda state: {"log": [interrupt("Sure?")]}), InMemorySaver(), HoldfastSaver(name=name)
    chain(ask, checkpointer=old).invoke({"log": ["old"]}, config)
    assert new.import_threads(old) == 2
    graph = durable(chain(ask, checkpointer=new))
    waiting = graph.get_state(config)
    assert graph.invoke(Command(resume="yes"), config) == {"log": ["old", "yes"]}
    first = graph.get_state(config).config
    fork = graph.update_state(waiting.config, {"log": ["forked"]}, as_node="ask")
    assert graph.invoke(None, fork) == {"log": ["old", "forked"]}
    assert graph.get_state(first).values == {"log": ["old", "yes"]}


def test_mistakes_name_the_next_step(config):
    node = ("node", lambda state: None)
    with pytest.raises(ValueError, match="import_threads"):
        durable(chain(node, checkpointer=BaseCheckpointSaver()))
    with pytest.raises(ValueError, match="no node 'pay'"):
        durable(chain(node), nodes={"pay": "idempotent"})
    with pytest.warns(UserWarning, match="tool 'pay'"):
        durable(chain(node), {"pay": "idempotent"})
    with pytest.raises(ValueError, match="thread_id"):
        durable(chain(node, checkpointer=HoldfastSaver())).invoke({"log": []})
    with pytest.raises(ValueError, match="durability"):
        durable(chain(node)).invoke({"log": []}, config, durability="exit")
    with pytest.raises(TypeError, match="no option 'thread'"):
        durable(chain(node)).stream({"log": []}, config, thread="1")
    with pytest.raises(ValueError, match="make the outer graph durable"):
        chain(("inner", durable(chain(node)))).invoke({"log": []}, config)
