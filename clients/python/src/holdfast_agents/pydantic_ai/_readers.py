"""Repeats the reads of an agent's tools."""

from __future__ import annotations

import functools
from dataclasses import replace
from typing import Any

from pydantic_ai import ModelRetry, RunContext, ToolFailed, ToolReturn, ToolsetTool

import holdfast_agents as hf

from .._adapters.authors import Author, Reader, as_json
from .._execution.recording import setting
from ._scope import Scope, asked_call, current_scope, scope


def author(context: RunContext[Any]) -> Author:
    own: Scope = scope()

    def readers() -> dict[str, Reader]:
        tools = (context.tool_manager and context.tool_manager.tools) or {}
        return {
            name: Reader(rules, functools.partial(_read, own, context, name, tools[name]))
            for name, rules in own.reading.items()
            if name in tools
        }

    return Author(own.author, readers)


async def _read(own: Scope, context: RunContext[Any], name: str, tool: ToolsetTool[Any], arguments: Any) -> Any:
    assert context.tool_manager is not None
    try:
        values: Any = tool.args_validator.validate_python(arguments, context=context.validation_context)
    except ValueError:
        # The model gives the fields of a tool's only parameter, and the journal has them under that parameter's name.
        (only,) = arguments.values()
        values = tool.args_validator.validate_python(only, context=context.validation_context)
    try:
        with setting(current_scope, own), setting(asked_call, None):
            result = await context.tool_manager.toolset.call_tool(name, values, replace(context, tool_name=name), tool)
    except (ModelRetry, ToolFailed) as error:
        raise hf.Refused(error.message) from error
    return as_json(result.return_value if isinstance(result, ToolReturn) else result)
