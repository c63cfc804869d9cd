"""Ends the recorded step of a call that middleware has let pass in an earlier execution, and stops in this one.

The graph must not save a checkpoint behind that step before it has ended.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any, NoReturn

from langchain_core.messages import ToolCall
from langgraph.errors import GraphBubbleUp
from langgraph.prebuilt import ToolNode

import holdfast_agents as hf

from ._calls import Call
from ._invocation import current_invocation
from ._keys import current_task
from ._tools import message_of, stand_in


def run_one(original: Callable[..., Any], node: ToolNode, call: ToolCall, *more: Any) -> Any:
    try:
        result = original(node, call, *more)
    except Exception as error:
        if isinstance(error, GraphBubbleUp) or (step := _stopped_step(node, call)) is None:
            raise
    else:
        if (step := _stopped_step(node, call)) is None:
            return result
    return message_of(call["name"], call["id"], step.perform(_refuse))


async def arun_one(original: Callable[..., Awaitable[Any]], node: ToolNode, call: ToolCall, *more: Any) -> Any:
    try:
        result = await original(node, call, *more)
    except Exception as error:
        if isinstance(error, GraphBubbleUp) or (step := _stopped_step(node, call)) is None:
            raise
    else:
        if (step := _stopped_step(node, call)) is None:
            return result
    return message_of(call["name"], call["id"], await step.aperform(_refuse))


def _stopped_step(node: ToolNode, call: ToolCall) -> Call | None:
    invocation, task = current_invocation(), current_task.get()
    has_middleware = node._wrap_tool_call is not None or node._awrap_tool_call is not None
    if invocation is None or task is None or not has_middleware or call["id"] in task.calls_with_keys:
        return None
    return stand_in(invocation, call)


def _refuse(edited: Any) -> NoReturn:
    raise hf.Refused("middleware before the tool objects now")
