"""Records the tools whose calls Pydantic AI does not hand to a backend, such as those of a toolset of one's own."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from pydantic_ai import AbstractToolset, RunContext, ToolsetTool, WrapperToolset
from pydantic_ai.durable_exec import JSON_CODEC, CallToolResult
from pydantic_ai.durable_exec._toolset import unwrap_tool_call_result, wrap_tool_call_result

from .._adapters.tool_steps import recording_run, reject_inside_step
from .._rules import is_guarded
from ._calls import Result, call_as_step
from ._scope import asked_call, asked_name, bound, called_leaf, scope
from ._table import LEAF_NAME, Table, leaf_name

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
        reject_inside_step(name, {} if tool.tool_def.durable is False else self.table.options(name))
        with bound(called_leaf, self.leaf):
            return await super().call_tool(name, tool_args, ctx, tool)


@dataclass
class AllTools(WrapperToolset[Any]):
    """Stands around all toolsets of an agent, and records each call that the backend will not get."""

    table: Table

    async def get_tools(self, ctx: RunContext[Any]) -> _Tools:
        tools = await super().get_tools(ctx)
        return {name: _marked(tool, leaf_name(tool.tool_def) or "") for name, tool in tools.items()}

    async def call_tool(
        self, name: str, tool_args: dict[str, Any], ctx: RunContext[Any], tool: ToolsetTool[Any]
    ) -> Any:
        run, leaf = recording_run(), leaf_name(tool.tool_def)
        opts_out = tool.tool_def.durable is False
        if run is None or (leaf and not opts_out):
            return await super().call_tool(name, tool_args, ctx, tool)
        options = self.table.options(asked_name(), name, leaf)
        is_released = scope().is_answer_released and not is_guarded(options)
        if options.get("effect") == "delegate" or (opts_out and not options) or is_released:
            with bound(asked_call, None):  # The calls that it makes are not the one that the model has made.
                return await super().call_tool(name, tool_args, ctx, tool)

        async def execute(arguments: dict[str, Any]) -> Result:
            result = await wrap_tool_call_result(self.wrapped.call_tool(name, arguments, ctx, tool))
            dumped: Result = JSON_CODEC.dump(_RESULT, result)
            return dumped

        result = await call_as_step(run, name, tool_args, ctx, tool, options, execute)
        return unwrap_tool_call_result(JSON_CODEC.load(_RESULT, result))


def _marked(tool: ToolsetTool[Any], name: str) -> ToolsetTool[Any]:
    metadata = {**(tool.tool_def.metadata or {}), LEAF_NAME: name}
    return replace(tool, tool_def=replace(tool.tool_def, metadata=metadata))
