"""Stands in for a tool that a deployment has removed, so that the recorded calls of that tool can end."""

from __future__ import annotations

from typing import Any

from agents import FunctionTool, ModelResponse, Tool, tool_namespace
from agents.tool_context import ToolContext

import holdfast_agents as hf

from .._adapters.callbacks import recorded_steps
from .._adapters.tool_steps import digest, next_numbered
from ._scope import Scope, parsed_arguments


async def add_stand_ins(scope: Scope, tools: list[Tool], handoffs: list[Any], answer: ModelResponse) -> None:
    """The SDK looks this answer's calls up in `tools`. A tool that the model has invented gets no stand-in."""
    known: set[str] = {tool.name for tool in tools} | {handoff.tool_name for handoff in handoffs}
    if not (missing := [item for item in answer.output if item.type == "function_call" and item.name not in known]):
        return
    keys = await recorded_steps(scope.run)
    added: dict[str, FunctionTool] = {}
    for call in missing:
        tool = FunctionTool(call.name, "", {"type": "object"}, _refuse, strict_json_schema=False)
        if call.namespace and call.namespace != call.name:
            (tool,) = tool_namespace(name=call.namespace, description="Removed.", tools=[tool])
        stem: str = digest([scope.name, tool.qualified_name, call.call_id, parsed_arguments(call.arguments)])
        if next_numbered(scope.run, stem) in keys:
            added[tool.qualified_name] = tool
    tools.extend(added.values())


async def _refuse(context: ToolContext[Any], arguments: str) -> None:
    raise hf.Refused(f"the tool {context.tool_name} no longer exists")
