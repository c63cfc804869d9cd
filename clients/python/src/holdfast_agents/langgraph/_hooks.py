"""Takes hold where every task and every call of a tool passes. Outside a durable graph the hooks only pass calls on.

The public hooks do not reach an agent that a node's function calls, so these replace functions of the frameworks.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable
from importlib.metadata import version
from typing import Any

from langchain_core.tools import BaseTool
from langchain_core.tracers.context import register_configure_hook
from langgraph.prebuilt import ToolNode
from langgraph.pregel import _runner
from langgraph.pregel._loop import PregelLoop

from . import _tasks, _tools
from ._tokens import current_forwarder
from ._turns import current_recorder

_HOOKS: list[tuple[Any, str, tuple[str, ...], Callable[..., Any]]] = [
    (_runner, "run_with_retry", ("task", "retry_policy", "configurable"), _tasks.run_task),
    (_runner, "arun_with_retry", ("task", "retry_policy", "stream", "configurable"), _tasks.arun_task),
    (ToolNode, "_execute_tool_sync", ("self", "request", "input_type", "config"), _tools.execute_in_node),
    (ToolNode, "_execute_tool_async", ("self", "request", "input_type", "config"), _tools.aexecute_in_node),
    (BaseTool, "run", ("self", "tool_input"), _tools.run_tool),
    (BaseTool, "arun", ("self", "tool_input"), _tools.arun_tool),
]
"""The owner of a function, its name, its first parameters, and the hook, which gets the function before them."""

_USES: list[tuple[Any, str, str]] = [
    (_runner.PregelRunner, "tick", "run_with_retry"),
    (_runner.PregelRunner, "atick", "arun_with_retry"),
    (_runner, "_call", "run_with_retry"),
    (_runner, "_call", "schedule_task"),
    (_runner, "_acall_impl", "arun_with_retry"),
    (PregelLoop, "_put_checkpoint", "_put_checkpoint_fut"),
    (ToolNode, "_run_one", "_execute_tool_sync"),
    (ToolNode, "_arun_one", "_execute_tool_async"),
    (ToolNode, "_execute_tool_sync", "_handle_tool_errors"),
    (ToolNode, "_execute_tool_async", "_handle_tool_errors"),
    (BaseTool, "invoke", "run"),
    (BaseTool, "ainvoke", "arun"),
]
"""The owner of a function, its name, and a name that it must use for the hooks to work."""


def check() -> None:
    """Raises ImportError if a call could get past the hooks."""
    for owner, name, parameters, _ in _HOOKS:
        function = getattr(owner, name, None)
        if function is None or tuple(inspect.signature(function).parameters)[: len(parameters)] != parameters:
            raise _unsupported(owner, name)
    for owner, name, used in _USES:
        code = getattr(inspect.unwrap(getattr(owner, name, check)), "__code__", check.__code__)
        if used not in (*code.co_names, *code.co_varnames):
            raise _unsupported(owner, name)


def install() -> None:
    check()
    for owner, name, _, hook in _HOOKS:
        setattr(owner, name, _hooked(getattr(owner, name), hook))
    register_configure_hook(current_recorder, inheritable=True)
    register_configure_hook(current_forwarder, inheritable=True)


def _hooked(original: Callable[..., Any], hook: Callable[..., Any]) -> Callable[..., Any]:
    def call(*args: Any, **kwargs: Any) -> Any:
        return hook(original, *args, **kwargs)

    async def acall(*args: Any, **kwargs: Any) -> Any:
        return await hook(original, *args, **kwargs)

    return functools.wraps(original)(acall if inspect.iscoroutinefunction(hook) else call)


def _unsupported(owner: Any, name: str) -> ImportError:
    versions = ", ".join(f"{each} {version(each)}" for each in ("langgraph", "langgraph-prebuilt", "langchain-core"))
    return ImportError(
        f"Holdfast cannot protect the tools of {versions}, because {owner.__name__}.{name} is not as it expects: "
        "upgrade holdfast-agents, or install an earlier version of these packages"
    )
