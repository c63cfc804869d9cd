"""Follows the calls that LangGraph makes side by side: those of one ToolNode, or one in each of several tasks."""

from __future__ import annotations

import os
import threading
import weakref
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager, nullcontext
from contextvars import ContextVar
from typing import Any

from langchain_core.messages import ToolCall
from langgraph.prebuilt import ToolNode
from langgraph.types import PregelExecutableTask

from .._adapters import answers
from .._adapters.answers import Dispatch
from . import _middleware
from ._invocation import current_invocation
from ._private import CONFIG_KEY_CALL, PUSH
from ._tasks import arun_task as _arun_task
from ._tasks import loop_of
from ._tasks import run_task as _run_task

_of_node: ContextVar[Dispatch | None] = ContextVar("holdfast_langgraph_dispatch", default=None)
# For each graph, the checkpoint at which its tasks have begun, and their dispatch.
_of_tasks: weakref.WeakKeyDictionary[Any, tuple[str, Dispatch]] = weakref.WeakKeyDictionary()
_lock: threading.Lock = threading.Lock()


def parse_input(original: Callable[..., Any], node: ToolNode, input: Any) -> Any:
    """The node then gives each of these calls a thread or a task, with the caller's context variables."""
    parsed: tuple[list[ToolCall], str] = original(node, input)
    if current_invocation() is not None:
        ids: list[str | None] = [call["id"] for call in parsed[0]]
        outer: Dispatch | None = answers.current.get()
        is_sent: bool = len(ids) == 1 and outer is not None and ids[0] in (outer.queue or ())
        _of_node.set(None if is_sent else Dispatch(ids))
    return parsed


def run_one(original: Callable[..., Any], node: ToolNode, call: ToolCall, input_type: str, runtime: Any) -> Any:
    if current_invocation() is None or (dispatch := _of_node.get()) is None:
        return _middleware.run_one(original, node, call, input_type, runtime)
    dispatch.width = runtime.config.get("max_concurrency") or _usual_threads()
    with dispatch.making(call["id"]):
        return _middleware.run_one(original, node, call, input_type, runtime)


async def arun_one(original: Callable[..., Awaitable[Any]], node: ToolNode, call: ToolCall, *more: Any) -> Any:
    dispatch: Dispatch | None = None if current_invocation() is None else _of_node.get()
    with nullcontext() if dispatch is None else dispatch.making(call["id"]):
        return await _middleware.arun_one(original, node, call, *more)


def run_task(original: Callable[..., Any], task: PregelExecutableTask, policy: Any, configurable: Any = None) -> Any:
    with _making(task, configurable, _usual_threads()):
        return _run_task(original, task, policy, configurable)


async def arun_task(
    original: Callable[..., Awaitable[Any]],
    task: PregelExecutableTask,
    policy: Any,
    stream: bool = False,
    configurable: Any = None,
) -> Any:
    with _making(task, configurable, None):
        return await _arun_task(original, task, policy, stream, configurable)


def _making(task: PregelExecutableTask, configurable: Any, usual_width: int | None) -> AbstractContextManager[None]:
    if current_invocation() is None or (id := _sent_call(task)) is None:
        return nullcontext()
    loop = loop_of(configurable[CONFIG_KEY_CALL])
    with _lock:
        if loop not in _of_tasks or _of_tasks[loop][0] != loop.checkpoint["id"]:
            width: int | None = loop.config.get("max_concurrency") or usual_width
            _of_tasks[loop] = (loop.checkpoint["id"], _dispatch(list(loop.tasks.values()), width))
        return _of_tasks[loop][1].making(id)


def _dispatch(tasks: list[PregelExecutableTask], width: int | None) -> Dispatch:
    sent: list[PregelExecutableTask] = [task for task in tasks if _sent_call(task) is not None]
    # The other tasks have places in the same pool, and so has the reader of a stream.
    dispatch = Dispatch(list(map(_sent_call, sent)), width and max(1, width - 1 - (len(tasks) - len(sent))))
    for task in sent:
        if task.writes:
            dispatch.skip(_sent_call(task))
    return dispatch


def _sent_call(task: PregelExecutableTask) -> str | None:
    """The id of the one call for which `Send` has made this task."""
    call: Any = task.input if task.path[0] == PUSH else None
    if isinstance(call, list) and len(call) == 1:
        call = call[0]
    elif isinstance(call, dict):
        call = call.get("tool_call", call)
    return call.get("id") if isinstance(call, dict) and call.get("type") == "tool_call" else None


def _usual_threads() -> int:
    """The size of a `ThreadPoolExecutor` without `max_workers`."""
    return min(32, (getattr(os, "process_cpu_count", os.cpu_count)() or 1) + 4)
