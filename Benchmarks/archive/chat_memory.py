"""The store's memory for chats of a LangGraph agent, before and after they move to the archive."""

import os
from collections.abc import Callable
from typing import Any

from holdfast_agents.langgraph import durable
from langchain_core.messages import AIMessage
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition

CHATS: int = 100
EXCHANGES: int = 5


def text(size: int) -> str:
    return os.urandom(size // 2).hex()


def find_order(order: str) -> str:
    """Looks an order up."""
    return text(1000)


def answer(state: MessagesState) -> dict[str, Any]:
    if state["messages"][-1].type == "tool":
        return {"messages": [AIMessage(text(500))]}
    return {"messages": [AIMessage("", tool_calls=[{"name": "find_order", "args": {"order": "7"}, "id": text(24)}])]}


def chat_memory(megabytes: Callable[[], float], move: Callable[[], None]) -> list[list[str]]:
    builder = StateGraph(MessagesState).add_node(answer).add_node("tools", ToolNode([find_order]))
    builder.add_edge(START, "answer").add_conditional_edges("answer", tools_condition).add_edge("tools", "answer")
    graph = durable(builder.compile(name="support"), {"find_order": "idempotent"})

    def chat() -> None:
        config = {"configurable": {"thread_id": text(32)}}
        for _ in range(EXCHANGES):
            graph.invoke({"messages": [("user", text(200))]}, config)

    # The first chat loads the scripts.
    chat()
    move()
    empty = megabytes()
    for _ in range(CHATS):
        chat()
    live = megabytes()
    move()
    kilobytes = [(size - empty) * 1000 / CHATS for size in (live, megabytes())]
    both = "; ".join("under 1 KB" if size < 1 else f"{size:.0f} KB" for size in kilobytes)
    return [[f"the store's memory for a chat of {EXCHANGES} exchanges: live; archived", both]]
