"""The OpenAI Agents SDK alone. Its session keeps the conversation, and the id of the call is the key."""

import sys

from agents import Agent, Runner, SQLiteSession, function_tool
from agents.tool_context import ToolContext
from payments import ATTEMPTS, RUN, TASK, WAITS_FOR_PERSON, pay


# The model must not see a failure: it would call the tool again, with a new id.
@function_tool(failure_error_function=None)
def transfer(context: ToolContext, to: str, amount: int) -> str:
    """Pays money."""
    for _ in range(ATTEMPTS):
        try:
            return pay(to, amount, f"{RUN}:{context.tool_call_id}")
        except OSError as error:
            failures.append(error)
    raise failures[-1]


failures: list[OSError] = []
session = SQLiteSession(RUN, sys.argv[3] + "/session.db")
try:
    Runner.run_sync(Agent(name="payer", tools=[transfer]), TASK, session=session)
except Exception:
    if not failures:
        raise
    sys.exit(WAITS_FOR_PERSON)
