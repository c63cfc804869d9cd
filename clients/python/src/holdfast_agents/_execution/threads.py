"""Threads for blocking steps and workflows.

A function never waits for a thread, because its time limit would run meanwhile. The engine bounds their number by the
steps that it starts. `ThreadPoolExecutor` does not fit: in Python 3.11, a process that one of its threads has
forked ends with an error.
"""

from __future__ import annotations

import asyncio
import contextvars
import functools
import os
import queue
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, NoReturn, TypeVar

from .._process import close_connections, close_old_connections
from . import hanging

T = TypeVar("T")
_Work = tuple[Callable[[], Any], Future[Any], hanging.WorkerThreads]

_LONGEST_IDLE: float = 30.0


class _Pool:
    """Python's exit waits for the threads that are busy, so that no function is cut off, but not for parked ones.

    Nor does it wait for those of a worker beyond that worker's grace.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._idle: list[queue.SimpleQueue[_Work | None]] = []
        self._threads: set[threading.Thread] = set()
        self._owners: dict[threading.Thread, hanging.WorkerThreads] = {}
        self._has_ended = threading.Condition(self._lock)
        self._is_watching = False
        self._is_exiting = False

    def start(self, work: _Work) -> None:
        with self._lock:
            if self._idle:
                self._idle.pop().put(work)
                return
            if not self._is_watching:
                _start_outside_run(threading.Thread(target=self._end_with_program, name="holdfast", daemon=False))
                self._is_watching = True
            inbox: queue.SimpleQueue[_Work | None] = queue.SimpleQueue()
            inbox.put(work)
            thread = threading.Thread(target=self._serve, args=(inbox,), name="holdfast-step", daemon=True)
            self._threads.add(thread)
        try:
            _start_outside_run(thread)
        except RuntimeError:  # The system has no more threads.
            self.forget(thread)
            raise

    def forget(self, thread: threading.Thread) -> None:
        with self._lock:
            self._threads.discard(thread)
            self._has_ended.notify()

    def _serve(self, inbox: queue.SimpleQueue[_Work | None]) -> None:
        # The threads that a function starts inherit this flag, and must not be cut off either.
        vars(threading.current_thread())["_daemonic"] = False
        try:
            self._work(inbox)
        finally:
            self.forget(threading.current_thread())

    def _work(self, inbox: queue.SimpleQueue[_Work | None]) -> None:
        thread = threading.current_thread()
        while (work := self._next(inbox)) is not None:
            self._owners[thread] = work[2]
            report = _call(*work[:2])
            del self._owners[thread]
            # The caller's next step should find this thread, with its connections.
            with self._lock:
                if self._is_exiting:
                    inbox.put(None)
                else:
                    self._idle.append(inbox)
            report()
            del work, report
        close_connections()

    def _next(self, inbox: queue.SimpleQueue[_Work | None]) -> _Work | None:
        try:
            return inbox.get(timeout=_LONGEST_IDLE)
        except queue.Empty:
            with self._lock:
                if inbox in self._idle:
                    self._idle.remove(inbox)
                    return None
            return inbox.get()

    def _end_with_program(self) -> None:
        threading.main_thread().join()
        with self._lock:
            self._is_exiting = True
            while self._idle:
                self._idle.pop().put(None)
            while not all(map(self._is_overdue, self._threads)):
                self._has_ended.wait(0.1)
            self._is_watching = False

    def _is_overdue(self, thread: threading.Thread) -> bool:
        return (owner := self._owners.get(thread)) is not None and owner.grace_end <= time.monotonic()


def _start_outside_run(thread: threading.Thread) -> None:
    """The thread serves other runs too, so it must not count as one of the caller's code."""
    contextvars.Context().run(thread.start)


def _call(function: Callable[[], T], future: Future[T]) -> Callable[[], None]:
    """Returns the function that passes the outcome to the future."""
    if not future.set_running_or_notify_cancel():
        return lambda: None
    try:
        close_old_connections()
        try:
            value = function()
        finally:
            close_old_connections()
    except StopIteration as error:
        # A future of asyncio refuses this class, and would never end.
        failure = RuntimeError("the function raised StopIteration")
        failure.__cause__ = error
        return functools.partial(future.set_exception, failure)
    except BaseException as error:
        return functools.partial(future.set_exception, error)
    return functools.partial(future.set_result, value)


_pool: _Pool = _Pool()


def start(function: Callable[[], T]) -> Future[T]:
    """Call the function at once in another thread, with the caller's context variables."""
    future: Future[T] = Future()
    _pool.start((functools.partial(contextvars.copy_context().run, function), future, hanging.current.get()))
    return future


async def in_thread(function: Callable[[], T]) -> T:
    return await asyncio.wrap_future(start(function))


def park() -> NoReturn:
    """Let the calling thread wait for ever."""
    _pool.forget(threading.current_thread())
    while True:
        threading.Event().wait()


def _forget_threads() -> None:
    global _pool
    _pool = _Pool()


os.register_at_fork(after_in_child=_forget_threads)
