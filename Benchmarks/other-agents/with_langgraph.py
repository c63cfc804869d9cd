"""LangGraph with its PostgreSQL saver and synchronous checkpoints. The id of the call, which they hold, is the key."""

import os
import sys

from langchain.agents import create_agent
from langchain.agents.middleware import ToolRetryMiddleware
from langchain.tools import ToolRuntime, tool
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.postgres import PostgresSaver
from payments import ATTEMPTS, RUN, TASK, WAITS_FOR_PERSON, pay


@tool
def transfer(to: str, amount: int, runtime: ToolRuntime) -> str:
    """Pays money."""
    return pay(to, amount, f"{RUN}:{runtime.tool_call_id}")


with PostgresSaver.from_conn_string(os.environ["DATABASE_URL"]) as saver:
    saver.setup()
    # The model must not see a failure: it would call the tool again, with a new id.
    retries = ToolRetryMiddleware(max_retries=ATTEMPTS - 1, on_failure="error")
    agent = create_agent(ChatOpenAI(model="any"), [transfer], middleware=[retries], checkpointer=saver)
    config = {"configurable": {"thread_id": RUN}}
    state = agent.get_state(config)
    if any(task.name == "tools" and task.error for task in state.tasks):
        sys.exit(WAITS_FOR_PERSON)
    agent.invoke(None if state.created_at else {"messages": [TASK]}, config, durability="sync")
