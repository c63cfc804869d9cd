"""After a run has ended in the middle of its calls, the next one's model reads what the journal knows of each."""

import agents
import pydantic_ai
import pytest
from langchain.agents import create_agent
from langchain_core.messages import ToolMessage
from langchain_core.tools import tool
from langchain_openai import ChatOpenAI
from langgraph.graph import START, MessagesState, StateGraph
from support import PATIENCE, eventually, worker

from holdfast_agents._adapters.call_states import NOT_MADE, UNKNOWN
from holdfast_agents.langgraph import durable
from holdfast_agents.openai_agents import DurableRunner
from holdfast_agents.pydantic_ai import HoldfastDurability


def with_pydantic(name, pay, rules):
    return pydantic_ai.Agent("openai:scripted", name=name, tools=[pay], capabilities=[HoldfastDurability(rules)])


def with_openai(name, pay, rules):
    return DurableRunner(rules).served(agents.Agent(name, tools=[agents.function_tool(pay)]))


def with_langgraph(name, pay, rules):
    return durable(create_agent(ChatOpenAI(model="scripted"), [pay], name=name), rules)


def own_nodes(pay):
    """Its node passes on only the arguments of each call."""
    model = ChatOpenAI(model="scripted").bind_tools([paying := tool(pay)])

    def act(state):
        calls = state["messages"][-1].tool_calls
        return {"messages": [ToolMessage(paying.invoke(one["args"]), tool_call_id=one["id"]) for one in calls]}

    graph = StateGraph(MessagesState)
    graph.add_node("think", lambda state: {"messages": [model.invoke(state["messages"])]})
    graph.add_node("act", act)
    graph.add_edge(START, "think")
    graph.add_conditional_edges("think", lambda state: "act" if state["messages"][-1].tool_calls else "__end__")
    graph.add_edge("act", "think")
    return graph.compile()


def with_own_nodes(name, pay, rules):
    return durable(own_nodes(pay), rules, name=name)


def with_subgraph(name, pay, rules):
    graph = StateGraph(MessagesState).add_node("clerk", own_nodes(pay)).add_edge(START, "clerk")
    return durable(graph.compile(), rules, name=name)


@pytest.mark.parametrize("build", [with_pydantic, with_openai, with_langgraph, with_own_nodes, with_subgraph])
@pytest.mark.parametrize("ending", ["unanswered", "denied", "lost"])
def test_a_model_reads_the_recorded_state_of_each_open_call(client, scripted, name, build, ending):
    told = []

    def pay(cents: int) -> str:
        """Pays."""
        if cents == 3:
            raise ConnectionError
        return "paid"

    def turn(messages):
        told[:] = [message.text for message in messages if message.role == "tool"]
        if messages[-1].text.strip('"') == "And now?":
            return {"say": "Done."}
        return {"calls": [{"tool": "pay", "arguments": {"cents": cents}} for cents in ([2, 3] if told else [1])]}

    scripted(turn)
    agent = build(name, pay, {"pay": {} if ending == "lost" else {"approve": {"cents": {"minimum": 3}}}})

    def start(prompt):
        if build in (with_pydantic, with_openai):
            return client.start(name, prompt, thread=name)
        return agent.start({"messages": [prompt]}, {"configurable": {"thread_id": name}})

    with worker(agent):
        first = start("Pay.")
        (question,) = eventually(lambda: first.status() == "waiting" and client.questions(first.id))
    if ending == "denied":
        client.deny(question, "too much")
    first.cancel()
    with worker(agent):
        first.wait(PATIENCE)
        start("And now?").result(PATIENCE)
    if (build, ending) == (with_openai, "unanswered"):
        assert told == ["paid"], "the SDK keeps no answer of whose calls nothing has become"
        return
    assert UNKNOWN not in told[1]
    if ending == "denied":
        assert "not allowed" in told[2] or "too much" in told[2]
    else:
        assert (UNKNOWN if ending == "lost" else NOT_MADE) in told[2]
