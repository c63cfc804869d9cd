"""Records the tools whose calls Pydantic AI does not hand to a backend, such as those of a toolset of one's own."""

from __future__ import annotations

import copy
from dataclasses import dataclass, replace
from typing import Any

from pydantic_ai import AbstractToolset, RunContext, ToolsetTool, WrapperToolset
from pydantic_ai.durable_exec import JSON_CODEC, CallToolResult

from .._adapters.tables import (
    reject_inside_step,
)
from .._adapters.tool_steps import recording_run
from .._execution.recording import setting
from .._rules import NO_RULES
from .._values.encoding import hints
from ..tools import tool_behind
from ._calls import Result, call_as_step, with_aliases
from ._private import unwrap_tool_call_result, wrap_tool_call_result
from ._scope import asked_call, asked_name, called_leaf, scope
from ._table import LEAF_NAME, Table, is_built_in, leaf_name

_Tools = dict[str, ToolsetTool[Any]]
_RESULT: Any = CallToolResult


@dataclass
class BackendTools(WrapperToolset[Any]):
    """Marks the tools of a toolset whose calls reach the backend. The mark outlasts prefixes and other wrappers."""

    leaf: AbstractToolset[Any]
    table: Table

    async def get_tools(self, ctx: RunContext[Any]) -> _Tools:
        return {name: _marked(tool, name) for name, tool in (await super().get_tools(ctx)).items()}

    async def call_tool(
        self, name: str, tool_args: dict[str, Any], ctx: RunContext[Any], tool: ToolsetTool[Any]
    ) -> Any:
        # Another toolset's tool may call this one, and is then the step.
        reject_inside_step(name, NO_RULES if tool.tool_def.durable is False else self.table.rules(name))
        with setting(called_leaf, self.leaf):
            return await super().call_tool(name, tool_args, ctx, tool)


@dataclass
class AllTools(WrapperToolset[Any]):
    """Stands around all toolsets of an agent, and records each call that the backend will not get."""

    table: Table

    async def get_tools(self, ctx: RunContext[Any]) -> _Tools:
        tools = await super().get_tools(ctx)
        for name, tool in tools.items():
            scope().functions[name] = _function(tool)
            # A contradiction must show before the first request.
            rules = self.table.rules(name, leaf_name(tool.tool_def))
            if rules.effect != "delegate" and _is_step(tool):
                scope().steps[name] = rules
            if rules.is_read:
                scope().reading[name] = rules
        return {name: _marked(_described(tool), leaf_name(tool.tool_def) or "") for name, tool in tools.items()}

    async def call_tool(
        self, name: str, tool_args: dict[str, Any], ctx: RunContext[Any], tool: ToolsetTool[Any]
    ) -> Any:
        run, leaf = recording_run(), leaf_name(tool.tool_def)
        opts_out = tool.tool_def.durable is False
        if run is None or (leaf and not opts_out):
            return await super().call_tool(name, tool_args, ctx, tool)
        rules = self.table.rules(asked_name(), name, leaf)
        is_released = scope().is_answer_released and not rules.is_guarded
        if rules.effect == "delegate" or (opts_out and rules == NO_RULES) or is_released:
            with setting(asked_call, None):  # The calls that it makes are not the one that the model has made.
                return await super().call_tool(name, tool_args, ctx, tool)

        async def execute(arguments: dict[str, Any]) -> Result:
            result = await wrap_tool_call_result(self.wrapped.call_tool(name, arguments, ctx, tool))
            return with_aliases(result, JSON_CODEC.dump(_RESULT, result))

        result = await call_as_step(run, name, tool_args, ctx, tool, rules, execute)
        return unwrap_tool_call_result(JSON_CODEC.load(_RESULT, result))


def _is_step(tool: ToolsetTool[Any]) -> bool:
    """Pydantic AI defers the other kinds, or makes their calls after those of the functions."""
    return tool.tool_def.kind == "function" and tool.tool_def.durable is not False and not is_built_in(tool)


def _function(tool: Any) -> object:
    while hasattr(tool, "source_tool"):  # Combined toolsets wrap their tools.
        tool = tool.source_tool
    return getattr(getattr(getattr(tool, "call_func", None), "__self__", None), "function", None)


def _described(tool: ToolsetTool[Any]) -> ToolsetTool[Any]:
    """Adds the texts of `Annotated[str, "text"]` in a function with `@hf.tool`, which Pydantic AI ignores."""
    if (declared := tool_behind(_function(tool))) is None:
        return tool
    schema = copy.deepcopy(tool.tool_def.parameters_json_schema)
    for name, described in schema.get("properties", {}).items():
        notes = getattr(hints(declared.function).get(name), "__metadata__", ())
        if text := next((note for note in notes if isinstance(note, str)), None):
            described.setdefault("description", text)
    return replace(tool, tool_def=replace(tool.tool_def, parameters_json_schema=schema))


def _marked(tool: ToolsetTool[Any], name: str) -> ToolsetTool[Any]:
    metadata = {**(tool.tool_def.metadata or {}), LEAF_NAME: name}
    return replace(tool, tool_def=replace(tool.tool_def, metadata=metadata))
