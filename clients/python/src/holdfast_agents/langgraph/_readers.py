"""Validates the arguments that names need, and repeats the reads of a graph's tools."""

from __future__ import annotations

import asyncio
import contextlib
import copy
from collections.abc import Callable
from contextvars import Context, copy_context
from typing import Any

from langchain_core.messages import ToolCall, ToolMessage
from langchain_core.runnables.config import var_child_runnable_config
from langchain_core.tools import BaseTool
from langgraph.prebuilt import ToolNode
from langgraph.prebuilt.tool_node import ToolCallRequest
from pydantic import BaseModel

import holdfast_agents as hf

from .._adapters.authors import Reader
from ._descriptions import readable
from ._table import known_tools, tool_rules


def validated_arguments(tool: BaseTool, arguments: dict[str, Any]) -> dict[str, Any]:
    """Wrong arguments stay as they are: their call is refused."""
    schema: Any = tool.tool_call_schema
    if isinstance(schema, dict):
        properties = schema.get("properties", {}).items()
        return {name: each["default"] for name, each in properties if "default" in each} | arguments
    # The tool's own schema has its validators, but also requires the arguments that LangGraph injects.
    for model in (tool.args_schema, schema):
        if isinstance(model, type) and issubclass(model, BaseModel):
            with contextlib.suppress(ValueError):
                return arguments | dict(model.model_validate(arguments))
    return arguments


def readers(node: ToolNode | None, request: ToolCallRequest | None) -> dict[str, Reader]:
    """A graph may keep its reading tools in another node than those that write."""
    tools: dict[str, BaseTool] = known_tools() | (node.tools_by_name if node is not None else {})
    rules = {name: tool_rules(name, tool, None, has_defaults=False) for name, tool in tools.items()}
    return {name: Reader(rules[name], _reading(tools[name], request)) for name in tools if rules[name].is_read}


def _reading(tool: BaseTool, request: ToolCallRequest | None) -> Callable[[Any], Any]:
    def call(arguments: Any) -> ToolCall:
        made: ToolCall = {"name": tool.name, "args": copy.deepcopy(arguments), "id": "repeat", "type": "tool_call"}
        return made if request is None else ToolNode([tool])._inject_tool_args(made, request.runtime, tool)

    # Without the graph's callbacks, the repeated call does not show in its stream.
    def read(arguments: Any) -> Any:
        return _compared(_outside_graph().run(tool.invoke, call(arguments)))

    async def aread(arguments: Any) -> Any:
        return _compared(await _outside_graph().run(asyncio.ensure_future, tool.ainvoke(call(arguments))))

    return aread if getattr(tool, "coroutine", None) or not hasattr(tool, "func") else read


def _outside_graph() -> Context:
    context: Context = copy_context()
    config: Any = var_child_runnable_config.get()
    quiet: Any = config and {**config, "callbacks": None}
    context.run(var_child_runnable_config.set, quiet)
    return context


def _compared(result: Any) -> Any:
    if isinstance(result, ToolMessage) and result.status == "error":
        raise hf.Refused(result.text)
    return readable(result)
