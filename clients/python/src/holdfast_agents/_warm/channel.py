"""The pipes between a warm process and its worker, and the worker's way to interrupt a call."""

from __future__ import annotations

import asyncio
import inspect
import json
import os
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

from .._blocking import awaited
from .._bridge.connection import Message, encode, result


class Interrupted(BaseException):
    """The worker has cancelled the call. The process ends when the function has cleaned up."""


class Channel:
    def __init__(self) -> None:
        self.interruption: Callable[[], BaseException] = Interrupted
        # After an interruption the worker answers no request.
        self.is_interrupted = False
        # The application must not read or print into the protocol.
        self._input, self._output = os.fdopen(os.dup(0), "rb"), os.dup(1)
        with open(os.devnull) as nothing:
            os.dup2(nothing.fileno(), 0)
        os.dup2(2, 1)
        sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
        self.asking = threading.RLock()
        self._loop: asyncio.AbstractEventLoop | None = None
        os.register_at_fork(after_in_child=self._after_fork)

    def receive(self) -> Message | None:
        """Return the worker's next message, or None when it has closed the pipe."""
        return json.loads(line) if (line := self._input.readline()) else None

    def request(self, op: str, **fields: Any) -> Any:
        """Ask the worker, during a call."""
        with self.asking:
            self.send(encode({"op": op, **fields}))
            if (reply := self.receive()) is None:
                raise Interrupted
            return result(reply)

    def resolved(self, value: Any) -> Any:
        """Await the value if it needs that. All calls share a loop, so that clients can keep their connections."""
        if not inspect.isawaitable(value):
            return value
        self._loop = self._loop or asyncio.new_event_loop()
        task = self._loop.create_task(awaited(value))
        try:
            return self._loop.run_until_complete(task)
        finally:
            # A signal has interrupted the loop, and the function must get to its `finally` blocks.
            if task.cancel():
                self._loop.run_until_complete(asyncio.wait([task]))

    def send(self, line: bytes) -> None:
        rest = memoryview(line)
        while rest:
            rest = rest[os.write(self._output, rest) :]

    def interrupt(self, number: int, frame: FrameType | None) -> None:
        self.is_interrupted = True
        raise self.interruption()

    def _after_fork(self) -> None:
        # The worker learns of this process's end when the pipe closes, so no child may keep it open.
        if self._output >= 0:
            os.close(self._output)
            self._output = -1
