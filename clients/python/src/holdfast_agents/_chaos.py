"""The places in a user's code at which `holdfast chaos run` stops a worker.

The run leaves an order as a file that is named after the worker and the point. The first thread that removes the file
stops its process, and the run then kills or pauses all processes of the worker.
"""

from __future__ import annotations

import contextlib
import functools
import importlib
import inspect
import os
import signal
import sys
import threading
import time
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager
from contextvars import ContextVar
from pathlib import Path
from types import FrameType
from typing import Any

from . import _frames, calls

_RUN: str | None = os.environ.get("HOLDFAST_CHAOS_RUN")
_PROCESS: str = os.environ.get("HOLDFAST_CHAOS_PROCESS", "")
IS_ON: bool = bool(_RUN and _PROCESS)

_INSIDE: str = "step.inside"
# After so many seconds, any section takes an order that was meant for a rare one.
_PATIENCE: float = 3
# After a pause, a section waits so many seconds before each of its next calls. Other workers have its lock by then, so
# they come between a read and a write even if the pause itself fell before both.
_DELAYS: tuple[float, ...] = (0.3,) * 10

_current: ContextVar[Section | None] = ContextVar("holdfast_chaos_section", default=None)
# By the name of a section: whether it holds a lock, and how many calls it made the last time.
_known: dict[str, tuple[bool, int]] = {}


def _load_probe() -> Any:
    """The module that finds the places between effects. A run gives it to its workers, and to no other process."""
    folder = os.environ.get("HOLDFAST_CHAOS_PROBE")
    if not IS_ON or not folder:
        return None
    sys.path.append(folder)
    return importlib.import_module("holdfast_probe")


probe: Any = _load_probe()


def chaos_point(name: str) -> None:
    """Name a point at which `holdfast chaos run` can kill or pause this worker. It does nothing at other times.

    Args:
        name: Letters, digits, `-`, `_` and `.`. A scenario strikes here with `points: [app.NAME]`.
    """
    if IS_ON:
        _obey(f"app.{name}")


def _file(point: str) -> Path:
    return Path(f"{_RUN}/orders/{_PROCESS}@{point}")


def _obey(point: str) -> bool:
    try:
        _file(point).unlink()
    except OSError:
        return False
    signal.raise_signal(signal.SIGSTOP)
    return True


class Section:
    """One execution of a step's function, or of a block that holds a lock. It counts the calls of the user's code."""

    def __init__(self, name: str, module: str, is_locked: bool) -> None:
        self._name, self._is_locked = name, is_locked
        # An application that pip has installed looks like a library, except that the section is in it.
        self._package: str = "" if module.startswith(__package__ or "") else module.partition(".")[0]
        self._outer: Section | None = _current.get()
        self._calls: int = 0
        self._stop_at: int | None = self._ordered_call()
        self._delays: list[float] = []

    def __enter__(self) -> None:
        _current.set(self)
        sys.setprofile(_profile)

    def __exit__(self, *_: object) -> None:
        _current.set(self._outer)
        self._stop_at, self._delays = None, []
        if self._calls:
            _known[self._name] = (self._is_locked, self._calls)

    def _ordered_call(self) -> int | None:
        """The number of the call before which an order wants this section to stop."""
        try:
            _, turn, share = _file(_INSIDE).read_text().split()
            age = time.time() - _file(_INSIDE).stat().st_mtime
        except OSError:
            return None
        known = dict(_known)
        if self._name not in known:
            return None
        # Three of four faults go to sections with a lock, where a pause can do the most harm.
        locked = [name for name, (is_locked, _) in known.items() if is_locked and int(turn) % 4 != 3]
        names = sorted(locked or known)
        if names[int(turn) % len(names)] != self._name and age < _PATIENCE:
            return None
        return int(float(share) * known[self._name][1])

    def before_call(self, caller: FrameType) -> None:
        if probe is not None and caller.f_globals is vars(probe):
            return
        is_in_package = self._package and caller.f_globals.get("__name__", "").partition(".")[0] == self._package
        file = caller.f_code.co_filename
        # Libraries generate code without a file, such as the constructors of named tuples.
        if not is_in_package and (file.startswith("<") or not _frames.is_own(file)):
            return
        self._calls += 1
        if self._delays:
            time.sleep(self._delays.pop())
        elif self._calls - 1 == self._stop_at and _file(_INSIDE).exists():
            with contextlib.suppress(OSError):
                _file("place").write_text(_frames.describe(caller))
            if _obey(_INSIDE):
                self._delays = list(_DELAYS)


def _profile(frame: FrameType, event: str, argument: object) -> None:
    # A thread has only one profile function.
    if probe is not None:
        probe.profile(frame, event, argument)
    section = _current.get()
    if section is not None and (caller := frame.f_back if event == "call" else frame if event == "c_call" else None):
        section.before_call(caller)


def block_section(frame: FrameType) -> Section:
    """The section of the block that a frame is about to execute under a lock."""
    return Section(_frames.describe(frame), frame.f_globals.get("__name__", ""), is_locked=True)


def step_section(function: Callable[..., Any], name: str, is_locked: bool) -> Callable[..., Any]:
    """The function of a step, executed as a section."""
    module = getattr(function, "__module__", None) or ""
    section = functools.partial(Section, name, module, is_locked)
    call = calls.current.get()

    def trace() -> AbstractContextManager[object]:
        return contextlib.nullcontext() if probe is None or call is None else probe.Trace(call.key, module)

    async def awaiting(result: Awaitable[Any]) -> Any:
        with section(), trace():
            return await result

    def blocking(*args: Any, **kwargs: Any) -> Any:
        with section(), trace():
            result = function(*args, **kwargs)
        # A lambda or a decorator may return the coroutine that does the work.
        return awaiting(result) if inspect.iscoroutine(result) else result

    async def asynchronous(*args: Any, **kwargs: Any) -> Any:
        return await awaiting(function(*args, **kwargs))

    return asynchronous if inspect.iscoroutinefunction(function) else blocking


def job_function(function: Callable[..., Any], id: str, name: str, resolve: Callable[[Any], Any]) -> Callable[..., Any]:
    """The function of a job, executed under the probe. `resolve` waits for a coroutine."""

    def probed(*args: Any, **kwargs: Any) -> Any:
        with probe.job(id, name, getattr(function, "__module__", None) or "", args, kwargs):
            return resolve(function(*args, **kwargs))

    return probed


if IS_ON:
    # Frameworks call blocking tools in threads of their own.
    threading.setprofile(_profile)
    with contextlib.suppress(OSError):
        Path(f"{_RUN}/orders/python").touch()
