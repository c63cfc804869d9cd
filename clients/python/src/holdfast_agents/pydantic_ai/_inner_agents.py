"""Gives the capability to an agent that lacks it, when a delegating tool runs that agent.

Pydantic AI has no hook for the runs of other agents, so this wraps `Agent.iter`, through which they all pass.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from pydantic_ai import Agent
from pydantic_ai.capabilities import AbstractCapability

from .._adapters.tool_steps import recording_run

Supplier = Callable[[Agent[Any, Any]], list[AbstractCapability[Any]]]
supplier: ContextVar[Supplier | None] = ContextVar("holdfast_pydantic_ai_supplier", default=None)
"""Gives the capabilities to add to a run. It is set only while a tool delegates."""

_iter: Callable[..., Any] = Agent.iter
if "capabilities" not in inspect.signature(_iter).parameters:
    raise ImportError("its Agent.iter takes no capabilities, so inner agents would run unrecorded")


@functools.wraps(_iter)
def _recorded_iter(agent: Agent[Any, Any], *arguments: Any, **options: Any) -> Any:
    if (supply := supplier.get()) is not None and recording_run() is not None:
        options["capabilities"] = [*(options.get("capabilities") or ()), *supply(agent)]
    return _iter(agent, *arguments, **options)


Agent.iter = _recorded_iter  # type: ignore[method-assign, assignment]
