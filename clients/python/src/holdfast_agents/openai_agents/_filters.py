"""Offers a recorded answer the tools and handoffs that its model was offered, whatever their filters say today."""

from __future__ import annotations

from typing import Any

from agents import Agent, FunctionTool, Handoff, ModelResponse, Tool

from .._adapters.callbacks import record_answer, recorded_answer, recorded_steps
from ._scope import Scope
from ._tools import protected


async def restore_offers(
    scope: Scope, key: str, tools: list[Tool], handoffs: list[Handoff[Any, Any]], answer: ModelResponse
) -> None:
    """The SDK looks the calls of the answer with this key up in the two lists."""
    if (agent := scope.agent) is None or not has_filters(agent):
        return
    called = {item.call_id: item.name for item in answer.output if item.type == "function_call"}
    if not called:
        return
    offered = {tool.name for tool in tools} | {handoff.tool_name for handoff in handoffs}
    if (known := recorded_answer(scope.run, f"{key}/offered")) is None:
        # The SDK ends a run whose model calls an unknown tool, unless it is told otherwise.
        has_gone_on = not offered >= set(called.values()) and scope.next_answer in await recorded_steps(scope.run)
        known = sorted({name for name in called.values() if name in offered or has_gone_on})
        record_answer(scope.run, f"{key}/offered", known)
    unknown, missing = set(called.values()) - set(known), set(known) - offered
    tools[:] = [tool for tool in tools if tool.name not in unknown]
    handoffs[:] = [handoff for handoff in handoffs if handoff.tool_name not in unknown]
    if hidden := [tool for tool in agent.tools if isinstance(tool, FunctionTool) and tool.name in missing]:
        tools.extend(protected(agent, list(hidden), scope))
    handoffs.extend(each for each in agent.handoffs if isinstance(each, Handoff) and each.tool_name in missing)
    scope.objections |= {id: f"the tool {name} is no longer enabled" for id, name in called.items() if name in missing}


def has_filters(agent: Agent[Any]) -> bool:
    filters = [getattr(each, "is_enabled", None) for each in (*agent.tools, *agent.handoffs)]
    return any(map(callable, filters + [getattr(server, "tool_filter", None) for server in agent.mcp_servers]))


def unfiltered(agent: Agent[Any]) -> list[Tool]:
    """The tools that no function enables."""
    return [tool for tool in agent.tools if getattr(tool, "is_enabled", True) is True]
