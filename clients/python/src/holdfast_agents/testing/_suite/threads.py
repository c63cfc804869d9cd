"""The callers of a test's operation are threads, because its mocks and caches in memory stand for shared servers."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from .._race_callers import Caller, current_part
from .._race_host import Message
from . import isolation
from .setting import Setting


class ThreadCallers:
    def __init__(self, setting: Setting, describe: Callable[[Future[object]], Message]) -> None:
        self._setting: Setting = setting
        self._describe: Callable[[Future[object]], Message] = describe
        # Each caller has a loop of its own, so that a blocking call in a coroutine does not stop the other one.
        self._loops: dict[str, asyncio.AbstractEventLoop] = {part: asyncio.SelectorEventLoop() for part in "ab"}
        self._callers: dict[str, Caller] = {part: Caller(part, loop) for part, loop in self._loops.items()}
        self._calls: dict[str, threading.Event] = {}
        isolation.refuse_outside_calls(setting.directory, setting.refuse)

    def start(self, part: str, answer: Callable[[Message], None]) -> None:
        self._calls[part] = threading.Event()
        self._callers[part].call(self._call, then=functools.partial(self._conclude, answer, self._calls[part]))

    def crash(self, part: str) -> None:
        self._setting.effects.crashed.add(part)
        self._callers[part].stop()

    def end_all(self) -> None:
        for part, ended in self._calls.items():
            if not ended.is_set():
                self._callers[part].stop()
                ended.wait()

    def _call(self) -> object:
        for prepare in self._setting.before_call:
            prepare()
        result: object = None
        try:
            result = self._setting.calls[current_part.get()].repeat()
            if inspect.iscoroutine(result):
                return self._loops[current_part.get()].run_until_complete(self._await(result))
            return result
        finally:
            if not inspect.iscoroutine(result):
                self._clean_up()

    async def _await(self, call: Any) -> object:
        try:
            return await call
        finally:
            # A session with an asynchronous driver can be closed only within SQLAlchemy's greenlet.
            if (tools := sys.modules.get("sqlalchemy.util")) and "sqlalchemy.ext.asyncio" in sys.modules:
                await tools.greenlet_spawn(self._clean_up)
            else:
                self._clean_up()

    def _clean_up(self) -> None:
        for clean_up in self._setting.after_call:
            # A crash has closed the connections.
            with contextlib.suppress(Exception):
                clean_up()

    def _conclude(self, answer: Callable[[Message], None], ended: threading.Event, outcome: Future[object]) -> None:
        ended.set()
        answer(self._describe(outcome))
