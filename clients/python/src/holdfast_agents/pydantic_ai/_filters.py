"""Offers a replay the tools that the first execution has offered: through `prepare`, `prepare_tools` and `filtered`."""

from __future__ import annotations

import copy
import functools
import inspect
from collections.abc import Callable
from typing import Any

from pydantic_ai import FilteredToolset, PreparedToolset, RunContext, Tool, ToolDefinition
from pydantic_ai.capabilities import AbstractCapability, Hooks, PrepareTools

import holdfast_agents as hf

from .._adapters.callbacks import answer_of, record_answer, recorded_answer
from .._adapters.tool_steps import digest, numbered
from ._scope import replayable_run, scope

_prepare_tool: Callable[..., Any] = Tool.prepare_tool_def
_prepared_tools: Callable[..., Any] = PreparedToolset.get_tools
_filtered_tools: Callable[..., Any] = FilteredToolset.get_tools


@functools.wraps(_prepare_tool)
async def _recorded_tool(tool: Any, ctx: RunContext[Any]) -> ToolDefinition | None:
    if tool.prepare is None or (run := replayable_run()) is None:
        prepared: ToolDefinition | None = await _prepare_tool(tool, ctx)
        return prepared
    answer = await answer_of(run, _key(run, tool.name), lambda: _prepare_tool(tool, ctx), bool)
    if answer.form and not answer.today:
        scope().hidden_tools.add((ctx.run_step, tool.name))
    return (answer.today or tool.tool_def) if answer.form else None


@functools.wraps(_prepared_tools)
async def _recorded_preparation(toolset: Any, ctx: RunContext[Any]) -> Any:
    if (run := replayable_run()) is None or not _may_choose(toolset.prepare_func, ctx):
        return await _prepared_tools(toolset, ctx)

    async def prepare(context: RunContext[Any], given: list[ToolDefinition]) -> list[ToolDefinition]:
        names = [definition.name for definition in given]

        def hidden(prepared: list[ToolDefinition] | None) -> list[str]:
            return sorted(set(names) - {definition.name for definition in prepared or ()})

        ask = functools.partial(_called, toolset.prepare_func, context, list(given))
        answer = await answer_of(run, _key(run, "prepare_tools", *sorted(names)), ask, hidden)
        if answer.is_todays:
            return answer.today  # type: ignore[return-value]
        todays = {definition.name: definition for definition in answer.today or ()}
        scope().hidden_tools.update((ctx.run_step, name) for name in names if name not in todays)
        return [todays.get(each.name, each) for each in given if each.name not in answer.form]

    own = copy.copy(toolset)
    own.prepare_func = prepare
    return await _prepared_tools(own, ctx)


@functools.wraps(_filtered_tools)
async def _recorded_filter(toolset: Any, ctx: RunContext[Any]) -> Any:
    if (run := replayable_run()) is None:
        return await _filtered_tools(toolset, ctx)
    key = _key(run, "filtered", getattr(toolset.filter_func, "__qualname__", ""), toolset.wrapped.label)
    known: list[str] | None = recorded_answer(run, key)
    hidden: list[str] = []

    async def is_offered(context: RunContext[Any], definition: ToolDefinition) -> bool:
        try:
            is_offered_today = bool(await _called(toolset.filter_func, context, definition))
        except Exception:
            if known is None:
                raise
            is_offered_today = False
        if not is_offered_today:
            hidden.append(definition.name)
        return is_offered_today if known is None else definition.name not in known

    own = copy.copy(toolset)
    own.filter_func = is_offered
    tools = await _filtered_tools(own, ctx)
    if known is None:
        record_answer(run, key, hidden)
    scope().hidden_tools.update((ctx.run_step, name) for name in hidden if name in tools)
    return tools


def _key(run: hf.Run, *filter: str) -> str:
    return numbered(run, digest([scope().name, "offered", *filter]))


async def _called(function: Callable[..., Any], *arguments: Any) -> Any:
    return await result if inspect.isawaitable(result := function(*arguments)) else result


def _may_choose(function: object, context: RunContext[Any]) -> bool:
    """Pydantic AI prepares the tools of every agent for its capabilities, of which most leave them as they are."""
    if not _is_of_framework(function):
        return True
    leaves: list[AbstractCapability[Any]] = []
    if context.root_capability is not None:
        context.root_capability.apply(leaves.append)
    return any(map(_prepares_tools, leaves))


def _prepares_tools(capability: AbstractCapability[Any]) -> bool:
    if isinstance(capability, Hooks):
        return bool(capability._get("prepare_tools"))
    return isinstance(capability, PrepareTools) or not _is_of_framework(type(capability).prepare_tools)


def _is_of_framework(function: object) -> bool:
    return str(getattr(function, "__module__", "")).partition(".")[0] == "pydantic_ai"


Tool.prepare_tool_def = _recorded_tool  # type: ignore[method-assign, assignment]
PreparedToolset.get_tools = _recorded_preparation  # type: ignore[method-assign, assignment]
FilteredToolset.get_tools = _recorded_filter  # type: ignore[method-assign, assignment]
