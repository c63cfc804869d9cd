"""Records the jobs that a Python worker executes in a chaos run, and stops the worker where the run aims a fault.

The run writes this file into its own directory. It uses only the standard library, because the environment of an RQ or
Celery worker need not have Holdfast's package. AimOrders.swift describes the files, and HistoryFunction the records.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import signal
import stat
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from pathlib import Path
from types import FrameType
from typing import Any, NamedTuple

WORKER: str = os.environ["HOLDFAST_CHAOS_PROCESS"]
ORDERS: Path = Path(os.environ["HOLDFAST_CHAOS_RUN"], "orders")
_STANDARD_LIBRARY: str = os.path.dirname(os.__file__) + os.sep

# The functions in C by which a program changes something outside itself, and the kind of each effect.
_C_EFFECTS: dict[str, str] = {
    **dict.fromkeys(["send", "sendall", "sendto", "sendmsg"], "a request"),
    **dict.fromkeys(["write", "writelines"], "a write"),
    **dict.fromkeys(
        ["rename", "replace", "link", "symlink", "unlink", "remove", "mkdir", "rmdir"], "a change of files"
    ),
    **dict.fromkeys(["system", "fork_exec", "posix_spawn"], "a program"),
    **dict.fromkeys(["execute", "executemany", "executescript"], "a query"),
    "commit": "a commit",
}
# A place follows these only in the user's own code. Libraries also call them to load their own files.
_C_FILE_USES: frozenset[str] = frozenset({"flush", "close", "__exit__", "stat", "access", "listdir"})
# Database drivers may do their I/O in code that a profile function cannot see.
_DRIVER_EFFECTS: frozenset[str] = frozenset({"execute", "executemany", "commit"})
_INSIDE_PROGRAM: str = ", while its program runs"
# These modules call the job or the step, and these packages begin a task or a thread. The user's stack ends there.
_ENTRANCES: frozenset[str] = frozenset({__name__, "sitecustomize", "holdfast_agents._chaos"})
_SCHEDULERS: frozenset[str] = frozenset({"asyncio", "threading"})
# These packages only carry out the effects of others.
_TRANSPORTS: frozenset[str] = frozenset(
    {
        "socket",
        "ssl",
        "http",
        "urllib3",
        "httpcore",
        "anyio",
        "asyncio",
        "gevent",
        "eventlet",
        "os",
        "pathlib",
        "codecs",
    }
)
# What these packages write is not the application's effect.
_INCIDENTAL: frozenset[str] = frozenset({"holdfast_agents", "logging", "importlib", "_frozen_importlib_external"})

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


class _Effect(NamedTuple):
    kind: str
    library: str
    # The same for the pieces of one effect, such as the handshake, the head and the body of a request.
    whole: object

    def __str__(self) -> str:
        return f"{self.kind} of {self.library}" if self.library else self.kind


class Trace:
    """Follows one execution.

    A place follows each effect. It lies before the next call of the user's code, or before the next effect if a library
    makes that first.
    """

    def __init__(self, id: str, module: str) -> None:
        self._id = id
        # An application that pip has installed looks like a library, except that the job is in it.
        self._package = module.partition(".")[0]
        self._places: dict[str, None] = {}
        self._is_after_effect = False
        # The last effect, until a place has followed it.
        self._effect: _Effect | None = None
        self._has_stopped = False
        self._last_line = ""
        self._is_over = False
        self._program_watch: threading.Thread | None = None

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
        self._effect = None
        record("passed", self._id, list(self._places), os.getpid())

    def reach_end(self, function: str) -> None:
        place = f"the end of {function}"
        self._obey(place, f"{place} ({self._last_line})" if self._last_line else place)

    def observe(self, frame: FrameType, event: str, callee: Any) -> None:
        if self._is_over:
            return
        name = getattr(callee, "__name__", "") if event == "c_call" else frame.f_code.co_name
        if event == "return":
            if self._is_own(frame):
                self._last_line = _line(frame)
            elif name in _DRIVER_EFFECTS:
                # Such functions call each other, so the effect lies between the first call and the first return.
                self._is_after_effect = True
                self._effect = self._effect or _Effect(_C_EFFECTS[name], "", object())
        elif event == "call":
            self._before_call(frame.f_back, name)
            if name in _DRIVER_EFFECTS and not self._is_own(frame):
                self._before_effect(frame, _Effect(_C_EFFECTS[name], "", object()))
        elif event == "c_call":
            self._before_call(frame, name)
            if (name in _C_EFFECTS or name in _C_FILE_USES) and _acts_outside(callee):
                self._is_after_effect = True
                if name in _C_EFFECTS and (effect := self._effect_of(callee, frame)) is not None:
                    self._before_effect(frame, effect)
                    self._effect = effect
                    if effect.kind == "a program":
                        self._pass(frame, _INSIDE_PROGRAM)

    def _is_own(self, frame: FrameType) -> bool:
        package, file = _package(frame), frame.f_code.co_filename
        if package in _ENTRANCES or package == "holdfast_agents" or file.startswith("<"):
            return False
        is_installed = "site-packages" in file or "dist-packages" in file or file.startswith(_STANDARD_LIBRARY)
        return package == self._package or not is_installed

    def _effect_of(self, function: Any, caller: FrameType) -> _Effect | None:
        """Returns None for what is no effect of the application."""
        entry = _outside_transports(caller)
        library = _package(entry)
        if library in _INCIDENTAL:
            return None
        kind, owner = _C_EFFECTS[function.__name__], getattr(function, "__self__", None)
        # A TLS connection has the functions of a file.
        if kind == "a request" or type(owner).__module__ == "_ssl":
            while entry.f_back is not None and _package(entry.f_back) == library:
                entry = entry.f_back
            return _Effect("a request", "" if self._is_own(entry) else library, entry)
        return _Effect(kind, "", owner if kind == "a write" else object())

    def _before_effect(self, frame: FrameType, effect: _Effect) -> None:
        if (last := self._effect) is not None and last.whole is not effect.whole:
            self._effect = None
            self._pass(_outside_transports(frame), f", between {last} and {effect}")

    def _before_call(self, caller: FrameType | None, callee: str) -> None:
        # Fetching the rows belongs to their query.
        if self._is_after_effect and caller is not None and not callee.startswith("fetch") and self._is_own(caller):
            self._is_after_effect, self._effect = False, None
            self._pass(caller, "")

    def _pass(self, caller: FrameType | None, detail: str) -> None:
        lines: list[str] = []
        while caller is not None and caller.f_globals.get("__name__") not in _ENTRANCES:
            if caller.f_code.co_name == "<module>":
                # A module is imported only once, so no later execution comes to this place.
                return
            if self._is_own(caller):
                lines.append(_line(caller))
            elif _package(caller) in _SCHEDULERS:
                break
            caller = caller.f_back
        # A decorator may commit after the function has returned. A recursion counts once, as a loop does.
        where = " > ".join(dict.fromkeys(reversed(lines))) or f"a library's code around {self._package}"
        if (place := where + detail) not in self._places:
            self._places[place] = None
            self._obey(place, place)

    def _obey(self, place: str, description: str) -> None:
        if self._program_watch is not None:
            self._program_watch.join()
        if self._has_stopped:
            return
        for order in (ORDERS / "aims").iterdir():
            if place in _entries(order) and self._id not in _entries(ORDERS / "spared") and take(order):
                self._has_stopped = True
                self._stop(order.name, place, description)
                return

    def _stop(self, order: str, place: str, description: str) -> None:
        def stop(others: set[Path] | None = None) -> None:
            if others is not None:
                _await_write(others)
            record("reached", order, self._id, place, description, os.getpid())
            signal.raise_signal(signal.SIGSTOP)

        if place.endswith(_INSIDE_PROGRAM):
            self._program_watch = threading.Thread(target=stop, args=[_descendants(Path("/proc/self"))])
            self._program_watch.start()
        else:
            stop()


def _descendants(process: Path) -> set[Path]:
    found: set[Path] = set()
    with contextlib.suppress(OSError):
        for listing in process.glob("task/*/children"):
            for pid in listing.read_text().split():
                found |= {Path("/proc", pid), *_descendants(Path("/proc", pid))}
    return found


def _await_write(others: set[Path]) -> None:
    """Returns when a new process has begun to write a file, when all such have ended, or after ten seconds."""
    log = os.fstat(2)
    has_begun = False
    began = time.monotonic()
    while (waited := time.monotonic() - began) < 10:
        programs = _descendants(Path("/proc/self")) - others
        if not programs and (has_begun or waited > 0.5):
            return
        has_begun = bool(programs)
        with contextlib.suppress(OSError):
            for link in (link for program in programs for link in (program / "fd").iterdir()):
                is_written = link.lstat().st_mode & stat.S_IWUSR and link.is_file() and link.stat().st_size > 0
                if is_written and not os.path.samestat(link.stat(), log):
                    return
        time.sleep(0.002)


def _outside_transports(frame: FrameType) -> FrameType:
    while _package(frame) in _TRANSPORTS and frame.f_back is not None:
        frame = frame.f_back
    return frame


def _acts_outside(function: Any) -> bool:
    """Tells `os.replace` from `str.replace`, a socket from a generator, and a file from a buffer or the log."""
    owner = getattr(function, "__self__", None)
    if owner is sys.stdout or owner is sys.stderr or isinstance(owner, (io.BytesIO, io.StringIO)):
        return False
    if isinstance(owner, type(sys)):
        return True
    # The methods of `datetime`, `Decimal` and so on have such names too.
    is_value = function.__name__ in ("replace", "remove")
    return not is_value and type(owner).__module__ not in ("builtins", "_thread", "collections")


def join_census() -> None:
    """Tells the run that this process answers for its broker."""
    (ORDERS / "census" / str(os.getpid())).touch()


def answer_census(count: Callable[[], tuple[int, dict[str, float]]]) -> None:
    """If the run asks, tells it the number of the open jobs, and the times of the scheduled ones by their ids."""
    if not (ORDERS / "census-wanted").exists():
        return
    began = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    open_jobs, scheduled = count()
    answer = {"time": began, "open": open_jobs, "scheduled": [{"id": id, "due": due} for id, due in scheduled.items()]}
    draft = ORDERS / "census" / f"{os.getpid()}.draft"
    draft.write_text(json.dumps(answer))
    draft.rename(draft.with_suffix(""))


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
