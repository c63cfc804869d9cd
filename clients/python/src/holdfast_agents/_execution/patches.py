"""All that the package replaces in Python's standard library. Outside a run's code, each wrapper only passes calls on.

`ThreadPoolExecutor.submit`
    A pool's threads get no context variables. A tool that they call would run without its approval, and again in each
    execution. So the work gets the context of the run's code.
`Thread.start`
    A bare thread cannot be a part of the run: when the run waits, nothing would pass `Suspended` on to the code that
    waits for the thread. It is marked, so that its calls are refused or warned of.
`create_task` of a run's event loop
    A task does not know which task has made it, and the loop's task factory belongs to the application.
`call_at` and `call_later` of a run's event loop
    asyncio has no hook for timers, and the engine must keep the time limits of a run's code.

Monitoring libraries wrap the same functions, before or after this. So each wrapper calls what it has found, and leaves
behind what others expect there. Each adapter has what it replaces in its framework in a file `_hooks.py`.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import threading
import types
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from .. import calls, runs
from ..errors import Suspended
from ..tools import Tool
from . import branch_arguments, branches, cleanup, receptions, recording, timers
from .execution import Execution


def install(loop: asyncio.AbstractEventLoop | None) -> None:
    _wrap_threads()
    if loop is not None and not hasattr(loop, "_is_holdfast"):
        with contextlib.suppress(AttributeError):  # A loop that takes no attributes has one branch, and its own timers.
            _wrap_loop(loop)


def _calling_execution() -> Execution | None:
    """None outside a run's code, and inside a step."""
    run: runs.Run | None = runs.current.get()
    return run._execution if run is not None and calls.current.get() is None else None


def _branching_off(execution: Execution) -> bool:
    """Call this when the code starts a task or a thread. Returns whether that is a part of a cleanup."""
    execution.refusals.count_round()
    return cleanup.is_cleaning_up(execution)


def _describe_branch(execution: Execution, *work: Any) -> None:
    if not execution.event.get("framework"):
        branch_arguments.enter(work)


def _for_thread(execution: Execution, function: Callable[..., Any]) -> Callable[..., Any]:
    return functools.partial(cleanup.as_cleanup, execution, function) if _branching_off(execution) else function


@functools.cache
def _wrap_threads() -> None:
    plain_submit: Callable[..., Future[Any]] = ThreadPoolExecutor.submit
    plain_start: Callable[..., None] = threading.Thread.start

    @functools.wraps(plain_submit)
    def submit(pool: ThreadPoolExecutor, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        if (execution := _calling_execution()) is None:
            return plain_submit(pool, function, *args, **kwargs)
        branch = None
        if recording.active() is not None:
            work: Callable[..., Any] = _for_thread(execution, function)
            context: contextvars.Context = contextvars.copy_context()
            context.run(_describe_branch, execution, function, *args, *kwargs.values())
            # A single tool has no code of its own, so the code that has submitted it sees the result.
            if not isinstance(function, Tool):
                branch = context.run(branches.fork)
            function = functools.partial(context.run, work)
        # The threads that the pool starts for this also get the work of others.
        with recording.setting(runs.current, None):
            future: Future[Any] = plain_submit(pool, function, *args, **kwargs)
        branches.attach(branch, future)
        execution.activity.add_thread(future)
        future.add_done_callback(execution.activity.remove_thread)
        return future

    @functools.wraps(plain_start)
    def start(thread: threading.Thread, /, *args: Any, **kwargs: Any) -> None:
        if (execution := _calling_execution()) is not None:
            _mark(thread, execution)
        plain_start(thread, *args, **kwargs)

    ThreadPoolExecutor.submit = submit  # type: ignore[assignment]
    threading.Thread.start = start  # type: ignore[method-assign, assignment]


def _mark(thread: threading.Thread, execution: Execution) -> None:
    work: Callable[[], None] = _for_thread(execution, thread.run)
    stop: Callable[[str], object] | None = None if recording.active() is None else execution.diverge

    def run(*_: threading.Thread) -> None:
        try:
            with recording.setting(recording.in_bare_thread, stop):
                work()
        finally:
            execution.activity.remove_thread(thread)

    execution.activity.add_thread(thread)
    # Other wrappers take `run` for a method, and call its function with the thread or without.
    thread.run = types.MethodType(run, thread)  # type: ignore[method-assign]


def _wrap_loop(loop: Any) -> None:
    plain_create: Callable[..., asyncio.Task[Any]] = loop.create_task

    def create_task(work: Any, **options: Any) -> asyncio.Task[Any]:
        if (execution := _calling_execution()) is None or _is_attempt(work):
            return plain_create(work, **options)
        step: types.FrameType | None = _only_step(work)
        is_cleanup: bool = _branching_off(execution)
        context: contextvars.Context = options.get("context") or contextvars.copy_context()
        branch = None
        with contextlib.suppress(RuntimeError):  # Another task is running in that context.
            if step is None:
                branch = context.run(branches.fork)
            if is_cleanup:
                context.run(cleanup.inherited.set, execution)
            if step is None:
                context.run(_describe_branch, execution, work)
        create: Callable[..., asyncio.Task[Any]] = plain_create
        if (
            step is not None
            and step.f_code in (runs.Run.receive.__code__, runs.Run.next_event.__code__)
            and not receptions.current.get()
        ):
            create = functools.partial(execution.receptions.create_task, loop)
        task = create(work, **options) if options.get("context") else context.run(create, work, **options)
        branches.attach(branch, task)
        execution.activity.tasks.add(task)
        # A task that receives an event would take a call of its own method for the code's interest in that event.
        asyncio.Task.add_done_callback(task, _retrieve_suspension)
        return task

    def timed(plain: Callable[..., Any], is_absolute: bool) -> Callable[..., Any]:
        def call(time: float, callback: Callable[..., object], *args: Any, context: Any = None) -> Any:
            if (durable := timers.current.get()) is not None and durable.loop is loop:
                delay: float = time - loop.time() if is_absolute else time
                if durable.takes(delay, callback):
                    bound = functools.partial((context or contextvars.copy_context()).run, callback, *args)
                    return durable.start(max(0.0, delay), bound)
            return plain(time, callback, *args, context=context)

        return call

    loop._is_holdfast = True
    loop.create_task = create_task
    loop.call_at = timed(loop.call_at, is_absolute=True)
    loop.call_later = timed(loop.call_later, is_absolute=False)


def _retrieve_suspension(task: asyncio.Task[Any]) -> None:
    """Code that unwinds awaits only one of its tasks, and asyncio would log the others as if they had failed."""
    # The public way to look at the exception would keep a real error out of the log too.
    if isinstance(getattr(task, "_exception", None), Suspended):
        task.exception()


def _is_attempt(work: Any) -> bool:
    """Whether this is the package's own task for a step's function, which is no branch of the run's code."""
    frame: types.FrameType | None = getattr(work, "cr_frame", None)
    return frame is not None and frame.f_globals.get("__name__") == "holdfast_agents._execution.step_request"


def _only_step(work: Any) -> types.FrameType | None:
    """The frame of the step, if a task only awaits one. The code that has made such a task sees the result."""
    frame: types.FrameType | None = getattr(work, "cr_frame", None)
    if frame is None:
        return None
    if (module := frame.f_globals.get("__name__")) == "asyncio.tasks":
        return _only_step(frame.f_locals.get("fut"))
    return frame if module == "holdfast_agents.runs" else None
