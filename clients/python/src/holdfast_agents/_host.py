"""A warm process: `holdfast` starts it with the names of modules, and sends it one tool call or job after the other."""

from __future__ import annotations

import asyncio
import importlib
import importlib.util
import inspect
import json
import os
import signal
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

from . import _emitter, calls
from ._blocking import awaited
from ._connection import Message, encode, result
from ._process import close_old_connections, worker_signals
from ._program import GREETING
from ._values import to_json
from .errors import Invalid, NotStorable, Refused, describe, to_answer
from .look_ups import look_up_answer
from .retries import failure_answer
from .tools import Tool


class Interrupted(BaseException):
    """The worker has cancelled the call. The process ends when the function has cleaned up."""


class Host:
    def __init__(self, modules: list[str]) -> None:
        self.modules = modules
        self.interruption: Callable[[], BaseException] = Interrupted
        # The application must not read or print into the protocol.
        self._input, self._output = os.fdopen(os.dup(0), "rb"), os.dup(1)
        with open(os.devnull) as nothing:
            os.dup2(nothing.fileno(), 0)
        os.dup2(2, 1)
        sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
        self._asking = threading.RLock()
        self._call: calls.Call | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._tools: dict[str, Tool[..., Any]] = {}
        self._run_job: Callable[[Message], Message] | None = None
        os.register_at_fork(after_in_child=self._after_fork)

    def serve(self) -> None:
        try:
            greeting = self._load()
        except Exception as error:
            reason = str(error) if isinstance(error, Invalid) else describe(error)
            message = f"Python cannot load {', '.join(self.modules)}: {reason}"
            self._send(encode({"op": "host", **GREETING, "error": {"message": message}}))
            return
        signal.signal(signal.SIGTERM, self._interrupt)
        self._send(encode({"op": "host", **GREETING, **greeting}))
        while line := self._input.readline():
            self._send(self._answer(json.loads(line)))

    def request(self, op: str, **fields: Any) -> Any:
        """Ask the worker, during a call."""
        with self._asking:
            self._send(encode({"op": op, **fields}))
            if not (line := self._input.readline()):
                raise Interrupted
            return result(json.loads(line))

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

    def _load(self) -> Message:
        if os.environ.get("DJANGO_SETTINGS_MODULE"):
            importlib.import_module("django").setup()
        modules = [importlib.import_module(name) for name in self.modules]
        if (store := os.environ.pop("HOLDFAST_JOB_STORE", None)) is not None:
            if importlib.util.find_spec("rq") is None:
                return {"jobs": False}
            from ._jobs import Jobs

            self._run_job = Jobs(self, store).run
            return {"jobs": True}
        for found in (value for module in modules for value in vars(module).values() if isinstance(value, Tool)):
            if self._tools.setdefault(found.name, found) is not found:
                raise Invalid(f"there are two tools named {found.name}")
        return {"tools": [found._describe() for found in self._tools.values()]}

    def _answer(self, event: Message) -> bytes:
        close_old_connections()
        answer = self._run_job(event) if self._run_job else self._call_tool(event)
        close_old_connections()
        try:
            return encode({"op": "answer", **answer})
        except NotStorable as error:
            return encode({"op": "answer", "error": to_answer(error)})

    def _call_tool(self, event: Message) -> Message:
        if event["tool"] not in self._tools:
            return {"error": to_answer(Refused(f"the tool {event['tool']} no longer exists"))}
        tool, arguments = self._tools[event["tool"]], event["arguments"]
        context = event.get("context") or {}
        call = calls.Call(
            tool.name, event["key"], event["attempt"], event["run"], event["token"], arguments, None, context
        )
        calls.current.set(call)
        self._call = call
        _emitter.current.set((call, _emitter.Emitter(lambda message: self._emit(call, message))))

        def record(value: Any) -> Message:
            return {"ok": to_json(value, f"the result of {tool.name}")}

        try:
            if not event.get("look_up"):
                return record(self.resolved(tool(**tool._keywords(arguments))))
            if tool.look_up is None:
                raise Invalid(f"the tool {tool.name} no longer has a look-up")
            return look_up_answer(self.resolved(tool.look_up.function(call)), record)
        except Exception as error:
            return {"error": failure_answer(error, tool.retry)}
        finally:
            with self._asking:
                self._call = None

    def _emit(self, call: calls.Call, message: Message) -> None:
        with self._asking:
            # A thread may outlive its call, and the next call may belong to another run.
            if self._call is call:
                self.request(**message)

    def _send(self, line: bytes) -> None:
        rest = memoryview(line)
        while rest:
            rest = rest[os.write(self._output, rest) :]

    def _interrupt(self, number: int, frame: FrameType | None) -> None:
        raise self.interruption()

    def _after_fork(self) -> None:
        # The worker learns of this process's end when the pipe closes, so no child may keep it open.
        if self._output >= 0:
            os.close(self._output)
            self._output = -1


def main() -> None:
    try:
        with worker_signals(signal.SIGTERM):
            Host(sys.argv[1:]).serve()
    except (Interrupted, BrokenPipeError):
        sys.exit(128 + signal.SIGTERM)


if __name__ == "__main__":
    main()
