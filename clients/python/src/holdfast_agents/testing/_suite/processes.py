"""Each call of a job has a new process, and a crash kills it. So no memory and no `finally` helps the repetition."""

from __future__ import annotations

import asyncio
import contextvars
import ctypes
import functools
import os
import signal
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from .._race_callers import current_part
from .._race_host import Message
from . import isolation
from .patching import wrap
from .setting import Setting

_PR_SET_PDEATHSIG: int = 1


class ProcessCallers:
    def __init__(self, setting: Setting, describe: Callable[[Future[object]], Message]) -> None:
        self._setting: Setting = setting
        self._describe: Callable[[Future[object]], Message] = describe
        self._running: dict[str, tuple[int, threading.Thread]] = {}
        self._reaping = threading.Lock()

    def start(self, part: str, answer: Callable[[Message], None]) -> None:
        if (process := os.fork()) == 0:
            try:
                self._call(part)
            finally:
                os._exit(0)
        waiter = threading.Thread(target=self._await, args=[part, process, answer])
        self._running[part] = (process, waiter)
        waiter.start()

    def crash(self, part: str) -> None:
        with self._reaping:
            if (running := self._running.get(part)) is None:
                return
            os.kill(running[0], signal.SIGKILL)
        running[1].join()

    def end_all(self) -> None:
        for part in list(self._running):
            self.crash(part)

    def _await(self, part: str, process: int, answer: Callable[[Message], None]) -> None:
        # Its id must stay taken for as long as `crash` may use it.
        os.waitid(os.P_PID, process, os.WEXITED | os.WNOWAIT)
        with self._reaping:
            status: int = os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])
            del self._running[part]
        death: Message = {"error": f"its process has ended with the status {status}", "errorType": "exit"}
        answer(self._setting.effects.shared["results"].get(process, death))

    def _call(self, part: str) -> None:
        ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)
        current_part.set(part)
        asyncio.set_event_loop(asyncio.SelectorEventLoop())
        wrap(threading.Thread, "start", _start_in_context)
        isolation.refuse_outside_calls(self._setting.directory, self._setting.refuse)
        outcome: Future[object] = Future()
        try:
            for prepare in self._setting.before_call:
                prepare()
            outcome.set_result(self._setting.calls[part].repeat())
        except BaseException as error:
            outcome.set_exception(error)
        self._setting.effects.shared.put("results", os.getpid(), self._describe(outcome))


def _start_in_context(start: Callable[..., None], thread: Any) -> None:
    """A job's threads act as its caller."""
    thread.run = functools.partial(contextvars.copy_context().run, thread.run)
    start(thread)
