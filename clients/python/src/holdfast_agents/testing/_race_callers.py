"""Runs the functions of a race, each on a thread of its own or as a task."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import ctypes
import inspect
import linecache
import queue
import re
import sys
import sysconfig
import threading
import traceback
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from concurrent.futures import TimeoutError as FutureTimeout
from pathlib import Path
from types import FrameType
from typing import Any

from .._process import close_connections

# The part of a race that the present code belongs to: "a", "b" or "setup".
current_part: contextvars.ContextVar[str] = contextvars.ContextVar("holdfast_race_part", default="setup")

LIBRARIES: tuple[str, ...] = ("<", sysconfig.get_path("stdlib"), str(Path(__file__).parent.parent))
# Installed packages that only carry a command. Another one may be the application itself.
CARRIERS: re.Pattern[str] = re.compile(
    r"(aio)?redis|valkey|(aio)?redlock|redis_lock|pottery|psycopg\w*|asyncpg|sqlalchemy|sqlmodel|peewee|django(_redis)?"
    r"|asgiref|anyio|async_timeout|starlette|httpx\d?|httpcore\d?|requests|urllib3|sentry_sdk|opentelemetry|wrapt"
)


class Stopped(BaseException):
    """It ends a caller that has crashed or was given up. No handler of the application takes it for a failure."""


class Caller:
    """It keeps its thread from run to run, and with it the connections that belong to a thread, as Django's do."""

    def __init__(self, part: str, loop: asyncio.AbstractEventLoop) -> None:
        self._loop: asyncio.AbstractEventLoop = loop
        self._calls: queue.SimpleQueue[tuple[Callable[[], object], Future[object]] | None] = queue.SimpleQueue()
        self._task: asyncio.Task[Any] | None = None
        self._is_calling: bool = False
        self._was_stopped: bool = False
        context: contextvars.Context = contextvars.copy_context()
        context.run(current_part.set, part)
        self._thread = threading.Thread(target=context.run, args=[self._work], name=f"race {part}", daemon=True)
        self._thread.start()

    def call(self, function: Callable[[], object], then: Callable[[Future[object]], None]) -> None:
        outcome: Future[object] = Future()
        outcome.add_done_callback(then)
        self._calls.put((function, outcome))

    def source(self) -> str | None:
        """Return the innermost line of the user's own code at which the caller waits.

        If the test itself calls an installed application, that application's line says more.
        """
        own: list[FrameType] = []
        installed: list[FrameType] = []
        for frame in self._frames():
            path = Path(frame.f_code.co_filename)
            package: str = str(frame.f_globals.get("__name__")).partition(".")[0]
            if not {"site-packages", "dist-packages"} & set(path.parts):
                if not str(path).startswith(LIBRARIES):
                    own.append(frame)
            elif not own and package != "holdfast_agents" and not CARRIERS.fullmatch(package):
                installed.append(frame)
        if not (frames := own if len(own) > 1 else installed + own):
            return None
        file: str = frames[0].f_code.co_filename
        line: int = frames[0].f_lineno or 0
        return f"{Path(file).name}:{line}  {linecache.getline(file, line).strip()}"

    def close(self) -> None:
        """End the thread. A function that still runs would otherwise send its commands into the next test."""
        self._calls.put(None)
        self.stop()
        self._thread.join(5)

    def stop(self) -> None:
        """End the function that is running."""
        self._was_stopped = True
        if (task := self._task) is not None:
            self._loop.call_soon_threadsafe(task.cancel)
        elif self._is_calling:
            thread = ctypes.c_ulong(self._thread.ident or 0)
            ctypes.pythonapi.PyThreadState_SetAsyncExc(thread, ctypes.py_object(Stopped))

    def _work(self) -> None:
        with contextlib.suppress(Stopped):
            while (call := self._calls.get()) is not None:
                function, outcome = call
                try:
                    if self._was_stopped:
                        # The crash has cut them, and Django replaces a connection only between two requests.
                        self._was_stopped = False
                        close_connections()
                    outcome.set_result(self._execute(function))
                except BaseException as error:  # `pytest.fail` raises no Exception.
                    # A traceback would keep the connections of the failed call open.
                    traceback.clear_frames(error.__traceback__)
                    outcome.set_exception(error)
        close_connections()

    def _execute(self, function: Callable[[], object]) -> object:
        self._is_calling = True
        try:
            result: object = function()
        finally:
            self._is_calling = False
        if inspect.isawaitable(result):
            return asyncio.run_coroutine_threadsafe(self._await(result), self._loop).result()
        return result

    async def _await(self, result: Awaitable[object]) -> object:
        self._task = asyncio.current_task()
        try:
            return await result
        finally:
            self._task = None

    def _frames(self) -> list[FrameType]:
        if self._task is None:
            innermost: FrameType = sys._current_frames()[self._thread.ident or 0]
            return [frame for frame, _ in traceback.walk_stack(innermost)]
        try:
            return asyncio.run_coroutine_threadsafe(self._task_frames(), self._loop).result(1)
        except FutureTimeout:  # A blocking call holds the loop.
            return []

    async def _task_frames(self) -> list[FrameType]:
        frames: list[FrameType] = []
        awaited: Any = self._task and self._task.get_coro()
        while (frame := getattr(awaited, "cr_frame", None)) is not None:
            frames.insert(0, frame)
            awaited = awaited.cr_await
        return frames
