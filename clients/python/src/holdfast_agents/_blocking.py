"""Lets one coroutine serve both the asyncio interface and the blocking one.

A coroutine that is told to block waits in its thread and never suspends, so it needs no event loop.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
import time
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Concatenate, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")


def finish(coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine that never suspends."""
    try:
        coroutine.send(None)
    except StopIteration as stop:
        return stop.value  # type: ignore[no-any-return]
    raise AssertionError("a blocking call has tried to suspend")


def blocking(method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]) -> Callable[Concatenate[Any, P], T]:
    """Make the blocking form of a method, for a class that keeps the blocking twin of its object in `_twin`."""

    @functools.wraps(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return finish(method(self._twin, *args, **kwargs))

    return call


def refuse_running_loop(name: str, instead: str) -> None:
    """Guard a blocking function that starts an event loop. Jupyter, for example, already runs one."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return
    # Another thread's loop would not do: the user's sessions and locks belong to this one.
    raise RuntimeError(f"{name} cannot be called while an event loop runs, as in Jupyter: write `await {instead}(...)`")


def is_awaited(function: Callable[..., Any]) -> bool:
    """Whether the caller will await the result of this function, which may be a plain wrapper of an `async` one."""
    if inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(type(function).__call__):
        return True
    # Elsewhere the wrapper may run a loop of its own, and return the value.
    return asyncio._get_running_loop() is not None and inspect.iscoroutinefunction(inspect.unwrap(function))


async def awaited(value: Awaitable[T]) -> T:
    return await value


async def pause(seconds: float, blocks: bool) -> None:
    if blocks:
        time.sleep(seconds)
    else:
        await asyncio.sleep(seconds)


class CancelScope:
    """Cancels a part of the current task from any thread, and tells that from other cancellations."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._task: Any = asyncio.current_task()
        self._earlier: int = getattr(self._task, "cancelling", int)()  # Python 3.10 does not count them.
        self._is_open = True
        self.has_fired = False

    def cancel(self) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(self._fire)

    def close(self, error: BaseException | None) -> bool:
        """End the scope. Returns whether `error` is its own cancellation, and nobody else's."""
        self._is_open = False
        if not self.has_fired:
            return False
        others = self._task.uncancel() - self._earlier if hasattr(self._task, "uncancel") else 0
        return isinstance(error, asyncio.CancelledError) and others <= 0

    def _fire(self) -> None:
        if self._is_open and not self.has_fired:
            self.has_fired = True
            self._task.cancel()
