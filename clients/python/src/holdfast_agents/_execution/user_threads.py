"""Follows the work that a run's code gives to other threads, which get none of its context variables.

A tool that they call would run without its approval, and again in each execution. So work in a `ThreadPoolExecutor`
stays a part of the run. A bare thread cannot: when the run waits, nothing would pass `Suspended` on to the code that
waits for the thread. Its calls are refused or warned of instead.
"""

from __future__ import annotations

import contextvars
import functools
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from .. import runs
from ..tools import Tool
from . import branches, recording


@functools.cache
def follow_threads() -> None:
    _follow_pools()
    _mark_bare_threads()


def _follow_pools() -> None:
    plain: Callable[..., Future[Any]] = ThreadPoolExecutor.submit

    @functools.wraps(plain)
    def submit(pool: ThreadPoolExecutor, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        if recording.active() is None:
            return plain(pool, function, *args, **kwargs)
        context: contextvars.Context = contextvars.copy_context()
        # A single tool has no code of its own, so the code that has submitted it sees the result.
        if not isinstance(function, Tool):
            context.run(branches.fork)
        # The threads that the pool starts for this also get the work of others.
        with recording.setting(recording.current, None):
            return plain(pool, context.run, function, *args, **kwargs)

    ThreadPoolExecutor.submit = submit  # type: ignore[assignment]


def _mark_bare_threads() -> None:
    plain: Callable[[threading.Thread], None] = threading.Thread.start

    @functools.wraps(plain)
    def start(thread: threading.Thread) -> None:
        if recording.active() is not None and (run := runs.current.get()) is not None:
            work: Callable[[], None] = thread.run
            stop: Callable[[str], object] = run._execution.diverge

            def marked() -> None:
                with recording.setting(recording.in_bare_thread, stop):
                    work()

            thread.run = marked  # type: ignore[method-assign]
        plain(thread)

    threading.Thread.start = start  # type: ignore[method-assign, assignment]
