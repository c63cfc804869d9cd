"""The clock of a job's repetitions. It goes on without waiting, so that leases and days can end.

A late repetition has the clock of the next day, also in PostgreSQL's `now()`. PostgreSQL's `CURRENT_TIMESTAMP` and
Redis' `TIME` keep the real time.
"""

from __future__ import annotations

import asyncio
import ctypes
import datetime
import functools
import gc
import mmap
import threading
import time
from collections.abc import Callable
from typing import Any

from .._race_callers import current_part
from .patching import rebind
from .setting import Setting

_LONGEST_SLEEP: float = 0.02
# The second caller's clock is so many seconds ahead, so that no two calls see the same time.
_SKEW: float = 2
# After so many seconds of sleep, it is late. The host takes times that are closer than 15 minutes for equal.
_LONGEST_WAIT: float = 300
_SHORTEST_DELAY: float = 3900
_DAY: int = 86_400


class Clock:
    def __init__(self, setting: Setting) -> None:
        self._setting: Setting = setting
        # Both callers' processes have this memory.
        self._delay: Any = memoryview(mmap.mmap(-1, 8)).cast("d")
        self._slept: float = 0
        self._sleeps: int = 0
        now: float = time.time()
        midnights: list[float] = [-(now + offset) % _DAY for offset in (0, time.localtime().tm_gmtoff)]
        self._late: float = max(_SHORTEST_DELAY, *midnights) + 60

    @classmethod
    def install(cls, setting: Setting) -> None:
        clock = cls(setting)
        setting.pass_time = clock._pass_time
        setting.before_run.append(clock._reset)
        clock._replace_functions()

    def _reset(self) -> None:
        self._delay[0] = 0

    def _pass_time(self, is_late: bool) -> float:
        if is_late:
            self._delay[0] = self._late
        return float(self._delay[0])

    def _ahead(self) -> float:
        return float(self._delay[0] + _SKEW * (current_part.get() == "b"))

    def _shorten(self, seconds: float) -> float:
        """After a fault, the time passes that the job means to sleep. A timer in another thread lets none pass."""
        if self._setting.effects.shared["faults"] and threading.current_thread() is threading.main_thread():
            self._sleeps += 1
            # A job that polls for a lease of a day must come to its end too.
            passed: float = seconds * 1.3 ** min(max(0, self._sleeps - 10), 100)
            self._slept += passed
            self._delay[0] = self._late if self._delay[0] + passed > _LONGEST_WAIT else self._delay[0] + passed
        return min(seconds, _LONGEST_SLEEP)

    def _replace_functions(self) -> None:
        wall, monotonic, sleep, sleep_async = time.time, time.monotonic, time.sleep, asyncio.sleep
        local, strftime = time.localtime, time.strftime

        def now() -> float:
            return wall() + self._ahead()

        def of_now(convert: Callable[[float], Any]) -> Callable[..., Any]:
            return lambda seconds=None: convert(now() if seconds is None else seconds)

        async def sleep_briefly(delay: float, result: Any = None) -> Any:
            return await sleep_async(self._shorten(delay), result)

        replacements: dict[Any, Any] = {
            wall: now,
            time.time_ns: lambda: int(now() * 1e9),
            monotonic: lambda: monotonic() + self._slept,
            time.gmtime: of_now(time.gmtime),
            local: of_now(local),
            strftime: lambda format, moment=None: strftime(format, moment or local(now())),
            sleep: lambda seconds: sleep(self._shorten(seconds)),
            sleep_async: sleep_briefly,
        }
        # A class may keep such a function, which must then not become a method.
        rebind(self._setting.objects, {old: functools.partial(new) for old, new in replacements.items()})
        _set_class_method(datetime.date, "today", lambda kind: kind.fromtimestamp(now()))
        _set_class_method(datetime.datetime, "now", lambda kind, tz=None: kind.fromtimestamp(now(), tz))
        _set_class_method(datetime.datetime, "utcnow", lambda kind: kind.utcfromtimestamp(now()))


def _set_class_method(owner: type, name: str, function: Callable[..., Any]) -> None:
    """A class in C refuses `setattr`, and a subclass would not reach the modules that have imported it."""
    gc.get_referents(vars(owner))[0][name] = classmethod(function)
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(owner))
