"""Agents of every framework that share state."""

import contextlib
import datetime
import os
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextvars import Context
from typing import TypedDict

import agents
import pydantic_ai
import pytest
from framework_agents import BUILDERS
from langchain.agents import create_agent
from langchain_core.messages import AIMessage
from langchain_core.tools import StructuredTool, ToolException
from langchain_openai import ChatOpenAI
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.types import Send
from pydantic_ai import ModelRetry
from pydantic_ai.models.openai import OpenAIChatModel
from support import PATIENCE

import holdfast_agents as hf
from holdfast_agents.langgraph import durable
from holdfast_agents.testing import crash_at

READ = {"tool": "get_balance"}
REFUSAL = "changed after you read it. Read it again with get_balance, then decide again."


def write(cents):
    return {"tool": "set_balance", "arguments": {"cents": cents}}


class Account:
    def __init__(self, name):
        self.name, self.cents = name, 0
        self.read_errors, self.write_errors = [], []
        self.table = {
            "get_balance": {"effect": "pure", "reads": name},
            "set_balance": {"effect": "idempotent", "writes": name},
        }

        def get_balance() -> str:
            """Tells the balance."""
            if self.read_errors:
                raise self.read_errors.pop()
            return str(self.cents)

        def set_balance(cents: int) -> str:
            """Sets the balance."""
            if self.write_errors:
                raise self.write_errors.pop()
            self.cents = cents
            return "set"

        self.tools = [get_balance, set_balance]

    def write_in_another_run(self, cents):
        with ThreadPoolExecutor() as thread:
            step = hf.Step(self.tools[1], cents).options(writes=self.name)
            thread.submit(Context().run, hf.run_sync, "other", lambda run: run.perform(step)).result(PATIENCE)

    def script(self, *turns):
        """A model that gives these answers. Another run writes 5 before it gives the second one."""

        def answer(messages):
            number = sum(message.role == "assistant" for message in messages)
            if number == 1:
                self.write_in_another_run(5)
            return {"calls": turns[number]} if number < len(turns) else {"say": messages[-1].text}

        return answer


@pytest.fixture(params=BUILDERS)
def build(request):
    return BUILDERS[request.param]


@pytest.fixture
def account(cluster, name):
    return Account(name)


def results(model):
    return [message.text for message in model.requests[-1] if message.call_id]


@pytest.mark.parametrize("declares", [True, False])
def test_two_agents_at_once_lose_no_update(build, scripted, account, name, declares):
    have_read = threading.Barrier(2)

    def add(messages):
        amount = next(int(message.text) for message in messages if message.role == "user")
        seen = [message.text for message in messages if message.call_id]
        if len(seen) == 1:
            have_read.wait(PATIENCE)
        if not seen or REFUSAL in seen[-1]:
            return {"calls": [READ]}
        return {"say": "Added."} if seen[-1] == "set" else {"calls": [write(int(seen[-1]) + amount)]}

    model = scripted(add)
    # Without the declarations, the lock is all that an agent can do.
    table = account.table if declares else {"get_balance": "pure", "set_balance": {"lock": name}}
    agents = {amount: build(account.tools, table) for amount in (30, 50)}
    with ThreadPoolExecutor() as threads:
        answers = threads.map(lambda amount: agents[amount](str(amount), f"{name}-{amount}"), agents, timeout=PATIENCE)
        assert list(answers) == ["Added."] * 2
    assert (account.cents, len(model.requests)) in ([(80, 8)] if declares else [(30, 6), (50, 6)])


def test_a_read_in_the_same_answer_does_not_count(build, scripted, account, name):
    model = scripted(account.script([READ], [READ, write(1)]))
    build(account.tools, account.table)("Add 1.", name)
    assert REFUSAL in results(model)[-1] and account.cents == 5


def test_a_refusal_survives_a_crash_and_a_new_read_counts(build, scripted, account, name):
    model = scripted(account.script([READ], [write(1)], [READ], [write(6)]))
    ask = build(account.tools, account.table)
    with crash_at("get_balance", occurrence=2):
        ask("Add 1.", name)
    assert ask("Add 1.", name) == "set" and account.cents == 6
    assert REFUSAL in results(model)[1]


def test_an_approval_that_has_gone_stale_makes_no_call(build, scripted, account, client, name):
    scripted([{"calls": [READ]}, {"calls": [write(1)]}, {"expect": REFUSAL, "say": "It has changed."}])
    account.table["set_balance"]["approve"] = True
    ask = build(account.tools, account.table)
    with pytest.raises(hf.RunWaiting) as waiting:
        ask("Add 1.", name)
    account.write_in_another_run(5)
    client.approve(*waiting.value.questions)
    assert ask("Add 1.", name) == "It has changed." and account.cents == 5


def test_the_reads_of_a_threads_earlier_runs_count(build, scripted, account, name):
    def answer(messages):
        last = messages[-1]
        return {"say": last.text} if last.call_id else {"calls": [READ if last.text == "Look." else write(1)]}

    scripted(answer)
    ask = build(account.tools, account.table)
    assert ask("Look.", f"{name}-1", thread=name) == "0"
    account.write_in_another_run(5)
    assert REFUSAL in ask("Add 1.", f"{name}-2", thread=name) and account.cents == 5


def test_a_tool_reports_the_conflict_of_its_service(build, scripted, account, name):
    scripted([{"calls": [write(1)]}, {"expect": "changed after you read it", "say": "It has changed."}])
    account.write_errors.append(hf.Conflict())
    assert build(account.tools, account.table)("Add 1.", name) == "It has changed."


@pytest.mark.parametrize("framework", ["pydantic_ai", "langgraph"])
def test_an_error_that_the_framework_shows_to_the_model_is_no_read(framework, scripted, account, name):
    script = account.script([READ], [READ], [write(1)])

    def answer(messages):
        if sum(message.role == "assistant" for message in messages) == 1:
            account.read_errors.append(ModelRetry("busy") if framework == "pydantic_ai" else ToolException("busy"))
        return script(messages)

    model, tools = scripted(answer), list(account.tools)
    if framework == "langgraph":
        tools[0] = StructuredTool.from_function(tools[0], handle_tool_error=True)
    assert REFUSAL in BUILDERS[framework](tools, account.table)("Add 1.", name)
    assert "busy" in results(model)[1] and account.cents == 5


def test_a_graph_may_give_the_calls_of_one_answer_to_one_node_after_another(account, name):
    def ask(*calls):
        calls = [{"name": call["tool"], "args": call.get("arguments", {}), "id": call["tool"]} for call in calls]
        return {"messages": [AIMessage("", tool_calls=calls)]}

    def think(state):
        account.write_in_another_run(5)
        return ask(READ, write(1))

    graph = StateGraph(MessagesState).add_sequence([("look", ToolNode(account.tools)), ("think", think)])
    graph.add_node("reads", ToolNode(account.tools)).add_node("writes", ToolNode(account.tools))
    graph.add_edge(START, "look")
    graph.add_conditional_edges("think", lambda state: Send("reads", state["messages"][-1].tool_calls[:1]))
    graph.add_conditional_edges("reads", lambda state: Send("writes", state["messages"][-2].tool_calls[1:]))
    state = durable(graph.compile(), account.table).invoke(ask(READ), {"configurable": {"thread_id": name}})
    assert [message.text for message in state["messages"][-2:]] == ["5", f'Not done: "{name}" {REFUSAL}']


def test_a_node_gets_a_conflict_as_an_error(account, name):
    class State(TypedDict):
        cents: int

    nodes = [
        ("get_balance", lambda state: {"cents": account.cents}),
        ("think", lambda state: account.write_in_another_run(5)),
        ("set_balance", lambda state: setattr(account, "cents", state["cents"] + 1)),
    ]
    graph = StateGraph(State).add_sequence(nodes).add_edge(START, "get_balance").compile()
    with pytest.raises(hf.Conflict) as conflict:
        durable(graph, nodes=account.table).invoke({"cents": 0}, {"configurable": {"thread_id": name}})
    assert (conflict.value.names, conflict.value.readers, account.cents) == ([name], ["get_balance"], 5)


def test_recheck_finds_an_edit_by_hand_during_an_approval(build, scripted, account, client, name):
    scripted([{"calls": [READ]}, {"calls": [write(1)]}, {"expect": REFUSAL, "say": "It has changed."}])
    account.table["get_balance"]["recheck"] = account.table["set_balance"]["approve"] = True
    ask = build(account.tools, account.table)
    with pytest.raises(hf.RunWaiting) as waiting:
        ask("Add 1.", name)
    account.cents = 5
    client.approve(*waiting.value.questions)
    assert ask("Add 1.", name) == "It has changed." and account.cents == 5


@pytest.mark.parametrize("in_next_run", [False, True])
def test_an_equal_result_is_no_conflict(build, scripted, account, client, name, in_next_run):
    def answer(messages):
        last = messages[-1]
        if last.call_id:
            return {"say": last.text} if in_next_run or last.text != "0" else {"calls": [write(1)]}
        return {"calls": [READ if last.text == "Look." else write(1)]}

    scripted(answer)
    account.table["set_balance"]["approve"] = not in_next_run
    ask = build(account.tools, account.table)
    with contextlib.suppress(hf.RunWaiting):
        ask("Look.", name, thread=name)
    account.write_in_another_run(0)
    if not in_next_run:
        client.approve(*client.questions(name))
    assert (ask("Add 1.", f"{name}-2", thread=name) if in_next_run else ask("Look.", name, thread=name)) == "set"


@pytest.mark.parametrize("in_next_run", [False, True])
def test_a_second_source_does_not_hide_the_first(build, scripted, account, name, in_next_run):
    def get_owner() -> str:
        """Tells whose account it is."""
        return "Ann"

    def answer(messages):
        last = messages[-1].text
        if last == "0" and not in_next_run:
            account.write_in_another_run(5)
        calls = {"Look.": READ, "Add 1.": {"tool": "get_owner"}, "Ann": write(1)}
        calls["0"] = None if in_next_run else calls["Add 1."]
        return {"calls": [calls[last]]} if calls.get(last) else {"say": last}

    scripted(answer)
    ask = build([*account.tools, get_owner], account.table | {"get_owner": account.table["get_balance"]})
    said = ask("Look.", name, thread=name)
    if in_next_run:
        account.write_in_another_run(5)
        said = ask("Add 1.", f"{name}-2", thread=name)
    assert REFUSAL in said and account.cents == 5


def test_a_model_remembers_its_own_write_and_gets_a_warning(build, scripted, account, name):
    model = scripted(account.script([write(1)], [write(2)]))
    with pytest.warns(UserWarning, match="must_read"):
        build(account.tools, account.table)("Set it.", name)
    assert REFUSAL in results(model)[-1] and account.cents == 5


@pytest.mark.parametrize("by_function", [False, True])
def test_names_come_from_validated_arguments(build, scripted, cluster, name, by_function):
    locks = []

    def book(slot: datetime.datetime, seats: list[int], hall: str = "A") -> str:
        """Books seats."""
        locks.extend(hf.call().locks)
        return "booked"

    def names(slot, seats, hall):
        return [f"{name}/{hall}/{slot.isoformat()}/{seat}" for seat in seats]

    arguments = {"slot": "2027-01-05T10:00", "seats": ["007", 8]}
    scripted([{"calls": [{"tool": "book", "arguments": arguments}]}, {"say": "Done."}])
    build([book], {"book": {"writes": names if by_function else name + "/{hall}/{slot}/{seats}"}})("Book.", name)
    assert sorted(locks) == [f"{name}/A/2027-01-05T10:00:00/{seat}" for seat in (7, 8)]


@pytest.mark.parametrize("framework", ["pydantic_ai", "openai_agents", "langgraph_async"])
def test_two_subagents_lose_no_update(framework, scripted, account, name):
    have_read = threading.Barrier(2)

    def answer(messages):
        task = next(message.text for message in messages if message.role == "user")
        seen = [message.text for message in messages if message.call_id]
        if task == "Add both.":
            calls = [{"tool": "delegate", "arguments": {"task": amount}} for amount in ("30", "50")]
            return {"say": "Added."} if seen else {"calls": calls}
        if len(seen) == 1:
            have_read.wait(PATIENCE)
        if not seen or REFUSAL in seen[-1]:
            return {"calls": [READ]}
        return {"say": "Added."} if seen[-1] == "set" else {"calls": [write(int(seen[-1]) + int(task))]}

    async def delegate(task: str) -> str:
        """Lets a clerk do a task."""
        if framework == "pydantic_ai":
            return (
                await pydantic_ai.Agent(OpenAIChatModel("scripted"), name="a", tools=account.tools).run(task)
            ).output
        if framework == "openai_agents":
            clerk = agents.Agent("a", model="scripted", tools=[agents.function_tool(each) for each in account.tools])
            return (await agents.Runner.run(clerk, task)).final_output
        model = ChatOpenAI(model="scripted", base_url=os.environ["OPENAI_BASE_URL"])
        return (await create_agent(model, account.tools).ainvoke({"messages": [task]}))["messages"][-1].text

    scripted(answer)
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "the graph has no tool")
        ask = BUILDERS[framework]([delegate], account.table | {"delegate": "delegate"})
    assert ask("Add both.", name) == "Added." and account.cents == 80
