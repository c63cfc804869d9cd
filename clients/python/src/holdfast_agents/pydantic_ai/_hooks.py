"""Replaces two functions of Pydantic AI, for which it has no public hook.

The runs of all agents pass `Agent.iter`. There an agent that lacks the capability gets it, if a delegating tool runs
that agent. All calls of an answer pass `_call_tool_stamped`, outside of the hooks of other capabilities.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from contextlib import nullcontext
from contextvars import ContextVar
from typing import Any

from pydantic_ai import Agent
from pydantic_ai.capabilities import AbstractCapability

from .._adapters.answers import Dispatch
from .._adapters.tool_steps import recording_run
from ._private import _ToolCallProcessor

Supplier = Callable[[Agent[Any, Any]], list[AbstractCapability[Any]]]
supplier: ContextVar[Supplier | None] = ContextVar("holdfast_pydantic_ai_supplier", default=None)
"""Gives the capabilities to add to a run. It is set only while a tool delegates."""

_iter: Callable[..., Any] = Agent.iter


@functools.wraps(_iter)
def _recorded_iter(agent: Agent[Any, Any], *arguments: Any, **options: Any) -> Any:
    if (supply := supplier.get()) is not None and recording_run() is not None:
        options["capabilities"] = [*(options.get("capabilities") or ()), *supply(agent)]
    return _iter(agent, *arguments, **options)


Agent.iter = _recorded_iter  # type: ignore[method-assign, assignment]
_call_tool: Callable[..., Any] = _ToolCallProcessor._call_tool_stamped


@functools.wraps(_call_tool)
async def _followed_call(processor: Any, call: Any, **options: Any) -> Any:
    id: str = getattr(call, "call", call).tool_call_id
    with nullcontext() if recording_run() is None else Dispatch.of(processor).making(id):
        return await _call_tool(processor, call, **options)


_ToolCallProcessor._call_tool_stamped = _followed_call  # type: ignore[method-assign, assignment]
