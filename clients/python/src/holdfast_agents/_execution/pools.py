"""Lets work that a run's code gives to a `ThreadPoolExecutor` stay a part of that run.

A pool does not pass context variables on, as `asyncio.to_thread` does. A tool that it calls would run without its
approval, and again in each execution.
"""

from __future__ import annotations

import contextvars
import functools
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from ..tools import Tool
from . import branches, recording


@functools.cache
def follow_thread_pools() -> None:
    """Changes nothing for work that is submitted outside a run's code, or inside a step."""
    plain: Callable[..., Future[Any]] = ThreadPoolExecutor.submit

    @functools.wraps(plain)
    def submit(pool: ThreadPoolExecutor, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        if recording.active() is None:
            return plain(pool, function, *args, **kwargs)
        context: contextvars.Context = contextvars.copy_context()
        # A single tool has no code of its own, so the code that has submitted it sees the result.
        if not isinstance(function, Tool):
            context.run(branches.fork)
        return plain(pool, context.run, function, *args, **kwargs)

    ThreadPoolExecutor.submit = submit  # type: ignore[assignment]
