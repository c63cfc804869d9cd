"""Records the jobs that a Python worker executes in a chaos run, and stops the worker where the run aims a fault.

The run writes this file into its own directory. It uses only the standard library, because the environment of an RQ or
Celery worker need not have Holdfast's package. AimOrders.swift describes the files, and HistoryFunction the records.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import sys
import time
from collections.abc import Iterator
from contextvars import ContextVar
from pathlib import Path
from types import FrameType
from typing import Any

WORKER: str = os.environ["HOLDFAST_CHAOS_PROCESS"]
ORDERS: Path = Path(os.environ["HOLDFAST_CHAOS_RUN"], "orders")
_STANDARD_LIBRARY: str = os.path.dirname(os.__file__) + os.sep

# The functions in C by which a program reads or changes something outside itself.
_C_EFFECTS: frozenset[str] = frozenset(
    {"send", "sendall", "sendto", "sendmsg", "write", "writelines", "flush", "close", "__exit__", "stat", "access"}
    | {"listdir", "rename", "replace", "link", "symlink", "unlink", "remove", "mkdir", "rmdir", "system", "fork_exec"}
    | {"posix_spawn", "execute", "executemany", "executescript", "commit"}
)
# Database drivers may do their I/O in code that a profile function cannot see.
_DRIVER_EFFECTS: frozenset[str] = frozenset({"execute", "executemany", "commit"})
# The frames of these packages have called the job or the step, so the user's part of a stack ends there.
_CALLERS: frozenset[str] = frozenset({__name__, "sitecustomize", "holdfast_agents", "asyncio", "threading"})

_current: ContextVar[Trace | None] = ContextVar("holdfast_probe_trace", default=None)


def record(function: str, *value: object, history: str = WORKER) -> None:
    now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    event = {"time": now, "process": "witness", "type": "info", "f": function, "value": value, "client": WORKER}
    # One write, so that a killed process leaves no half of a line.
    with open(ORDERS.parent / "history" / f"{history}.jsonl", "ab", buffering=0) as file:
        file.write(json.dumps(event, ensure_ascii=False).encode(errors="replace") + b"\n")


def _entries(file: Path) -> list[str]:
    try:
        return file.read_bytes().decode().split("\0")
    except OSError:
        return []


def _package(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__", "")).partition(".")[0]


def _line(frame: FrameType) -> str:
    """Names the file as it is imported, which is the same on each machine that replays the run."""
    file = frame.f_code.co_filename
    # Celery has the current directory on the path only while it imports.
    roots = [os.path.join(os.path.abspath(root), "") for root in [*sys.path, "."] if isinstance(root, str)]
    short = min((file[len(root) :] for root in roots if file.startswith(root)), key=len, default=file)
    return f"{short}:{frame.f_lineno} in {frame.f_code.co_name}"


class Trace:
    """Follows one execution. Its places are the calls of the user's code that come next after an effect."""

    def __init__(self, id: str, module: str) -> None:
        self._id = id
        # An application that pip has installed looks like a library, except that the job is in it.
        self._package = module.partition(".")[0]
        self._places: dict[str, None] = {}
        self._is_after_effect = False
        self._has_stopped = False
        self._last_line = ""
        self._is_over = False

    def __enter__(self) -> Trace:
        self._outer = _current.get()
        _current.set(self)
        if sys.getprofile() is None:
            sys.setprofile(profile)
        return self

    def __exit__(self, *_: object) -> None:
        # A task that the execution has left behind still has this trace in its context.
        self._is_over = True
        _current.set(self._outer)
        if self._places:
            record("passed", self._id, list(self._places))

    def reach_end(self, function: str) -> None:
        place = f"the end of {function}"
        self._obey(place, f"{place} ({self._last_line})" if self._last_line else place)

    def observe(self, frame: FrameType, event: str, callee: Any) -> None:
        if self._is_over:
            return
        if event == "return":
            if self._is_own(frame):
                self._last_line = _line(frame)
        elif event == "call":
            name = frame.f_code.co_name
            self._before_call(frame.f_back, name)
            self._is_after_effect |= name in _DRIVER_EFFECTS and not self._is_own(frame)
        elif event == "c_call":
            name = getattr(callee, "__name__", "")
            self._before_call(frame, name)
            self._is_after_effect |= name in _C_EFFECTS and _acts_outside(callee)

    def _is_own(self, frame: FrameType) -> bool:
        package, file = _package(frame), frame.f_code.co_filename
        if package in _CALLERS or file.startswith("<"):
            return False
        is_installed = "site-packages" in file or "dist-packages" in file or file.startswith(_STANDARD_LIBRARY)
        return package == self._package or not is_installed

    def _before_call(self, caller: FrameType | None, callee: str) -> None:
        # Fetching the rows belongs to their query.
        if not self._is_after_effect or caller is None or callee.startswith("fetch") or not self._is_own(caller):
            return
        self._is_after_effect = False
        lines: list[str] = []
        while caller is not None and _package(caller) not in _CALLERS:
            if caller.f_code.co_name == "<module>":
                # A module is imported only once, so no later execution comes to this place.
                return
            if self._is_own(caller):
                lines.append(_line(caller))
            caller = caller.f_back
        place = " > ".join(reversed(lines))
        if place not in self._places:
            self._places[place] = None
            self._obey(place, place)

    def _obey(self, place: str, description: str) -> None:
        if self._has_stopped:
            return
        for order in (ORDERS / "aims").iterdir():
            if place in _entries(order) and self._id not in _entries(ORDERS / "spared") and take(order):
                self._has_stopped = True
                record("reached", order.name, self._id, place, description, os.getpid())
                signal.raise_signal(signal.SIGSTOP)
                return


def _acts_outside(function: Any) -> bool:
    """Tells `os.replace` from `str.replace`, a socket from a generator, and a file from a mutex or the log."""
    owner = getattr(function, "__self__", None)
    if owner is sys.stdout or owner is sys.stderr:
        return False
    return isinstance(owner, type(sys)) or type(owner).__module__ not in ("builtins", "_thread", "collections")


def take(file: Path) -> bool:
    """Of all processes that try this, one succeeds."""
    try:
        file.unlink()
    except FileNotFoundError:
        return False
    return True


def profile(frame: FrameType, event: str, argument: object) -> None:
    if (trace := _current.get()) is not None:
        trace.observe(frame, event, argument)


def _call_text(args: Any, kwargs: Any) -> str:
    """The plain arguments. The `repr` of another object could have effects, such as a query."""
    named = [("", value) for value in args] + [(f"{name}=", value) for name, value in kwargs.items()]
    return ", ".join(name + (repr(value) if _is_plain(value) else "...") for name, value in named)[:200]


def _is_plain(value: object) -> bool:
    return value is None or isinstance(value, (str, int, float)) or type(value).__module__ in ("uuid", "decimal")


@contextlib.contextmanager
def job(id: str, function: str, module: str, args: Any, kwargs: Any, caveat: str | None = None) -> Iterator[None]:
    """Surrounds the function of a job. `caveat` says why the job will not be repeated if its worker dies."""
    if _current.get() is not None:
        # A job that another one executes inline is a part of that one.
        yield
        return
    record("working", id, function, "job", _call_text(args, kwargs), caveat)
    trace = Trace(id, module)
    try:
        with trace:
            yield
    finally:
        trace.reach_end(function)
        record("worked", id)
