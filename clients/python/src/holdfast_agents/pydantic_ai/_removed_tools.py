"""Stands in for a tool that a deployment has removed, so that the recorded calls of that tool can end."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from pydantic_ai import ModelResponse, RunContext, ToolCallPart, ToolDefinition, ToolsetTool
from pydantic_ai.durable_exec import JSON_CODEC, CallToolResult
from pydantic_core import SchemaValidator, core_schema

import holdfast_agents as hf

from .._adapters.callbacks import recorded_steps
from .._adapters.tool_steps import digest, next_numbered
from .._execution.recording import setting
from .._rules import NO_RULES
from ._calls import Result, call_as_step
from ._private import unwrap_tool_call_result
from ._scope import asked_call, scope

_REMOVED: str = "holdfast_removed"
_RESULT: Any = CallToolResult


async def add_stand_ins(run: hf.Run, context: RunContext[Any], answer: ModelResponse) -> None:
    """They last for this answer. A tool that the model has invented has no step, and is left to Pydantic AI."""
    if (manager := context.tool_manager) is None or manager.tools is None:
        return
    if not (missing := [call for call in answer.tool_calls if call.tool_name not in manager.tools]):
        return
    for call in missing:
        if await has_step(run, call):
            manager.tools[call.tool_name] = ToolsetTool(
                toolset=manager.toolset,
                tool_def=ToolDefinition(name=call.tool_name, metadata={_REMOVED: True}),
                max_retries=manager.default_max_retries,
                args_validator=SchemaValidator(core_schema.any_schema()),
            )


async def has_step(run: hf.Run, call: ToolCallPart) -> bool:
    """Whether an earlier execution has asked for the step of this call."""
    stem = digest([scope().name, call.tool_call_id, call.tool_name, call.args_as_dict()])
    return next_numbered(run, stem) in await recorded_steps(run)


def is_stand_in(definition: ToolDefinition) -> bool:
    return _REMOVED in (definition.metadata or {})


async def call_stand_in(run: hf.Run, context: RunContext[Any], call: ToolCallPart, reason: str) -> Any:
    """Returns the recorded outcome of the call's step. A call that has not been made yet is refused."""

    async def refuse(arguments: dict[str, Any]) -> Result:
        raise hf.Refused(reason)

    # A workflow may still have to undo the recorded call of a tool that it has.
    rules = replace(NO_RULES, _tool=scope().steps.get(call.tool_name, NO_RULES)._tool)
    with setting(asked_call, call):
        result = await call_as_step(run, call.tool_name, call.args_as_dict(), context, None, rules, refuse)
    return unwrap_tool_call_result(JSON_CODEC.load(_RESULT, result))
