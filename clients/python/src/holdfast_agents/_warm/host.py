"""A warm process: `holdfast` starts it with the names of modules, and sends it one tool call or job after the other."""

from __future__ import annotations

import contextvars
import importlib
import importlib.util
import os
import signal
import sys
from collections.abc import Callable, Mapping
from typing import Any

from .. import _strict_reads, calls
from .._blocking import finish
from .._bridge.connection import Connection, Message, encode
from .._execution import emitter
from .._findings import Findings
from .._process import close_old_connections, set_up_django, worker_signals
from .._program import GREETING
from .._values.encoding import to_json
from ..client import default_client
from ..errors import Invalid, NotStorable, Refused, describe, to_answer
from ..look_ups import look_up_answer
from ..retries import failure_answer
from ..tools import Tool
from .channel import Channel, Interrupted


class Host:
    def __init__(self, modules: list[str]) -> None:
        self.modules = modules
        self._channel: Channel = Channel()
        self._call: calls.Call | None = None
        self._tools: dict[str, Tool[..., Any]] = {}
        self._run_job: Callable[[Message], Message] | None = None

    def serve(self) -> None:
        try:
            greeting = self._load()
        except Exception as error:
            reason = str(error) if isinstance(error, Invalid) else describe(error)
            message = f"Python cannot load {', '.join(self.modules)}: {reason}"
            self._channel.send(encode({"op": "host", **GREETING, "error": {"message": message}}))
            return
        signal.signal(signal.SIGTERM, self._channel.interrupt)
        self._channel.send(encode({"op": "host", **GREETING, **greeting}))
        while (event := self._channel.receive()) is not None:
            self._channel.send(self._answer(event))

    def _load(self) -> Message:
        if "HOLDFAST_JOB_STORE" in os.environ and importlib.util.find_spec("rq"):
            # It must change RQ's worker before the application's error reporting does.
            importlib.import_module(".error_reports", __package__)
        set_up_django()
        modules = [importlib.import_module(name) for name in self.modules]
        if (store := os.environ.pop("HOLDFAST_JOB_STORE", None)) is not None:
            if importlib.util.find_spec("rq") is None:
                return {"jobs": False}
            from .jobs import Jobs

            self._run_job = Jobs(self._channel, self.modules, store).run
            return {"jobs": True}
        for found in (value for module in modules for value in vars(module).values() if isinstance(value, Tool)):
            if self._tools.setdefault(found.name, found) is not found:
                raise Invalid(f"there are two tools named {found.name}")
        repeats = {"repeats": _strict_reads.can_repeat()}
        return {"tools": [found._describe() | repeats for found in self._tools.values()]}

    def _answer(self, event: Message) -> bytes:
        close_old_connections()
        # A call must not see the context variables of the one before it, such as its tenant.
        answer = contextvars.copy_context().run(self._run_job or self._call_tool, event)
        close_old_connections()
        if event.get("measure"):
            answer["memory"] = _resident_bytes()
        try:
            return encode({"op": "answer", **answer})
        except NotStorable as error:
            return encode({"op": "answer", "error": to_answer(error)})

    def _call_tool(self, event: Message) -> Message:
        if event["tool"] not in self._tools:
            return {"error": to_answer(Refused(f"the tool {event['tool']} no longer exists"))}
        tool, arguments = self._tools[event["tool"]], event.get("arguments", {})
        findings = Findings.of(event, tool.effect, tool.tags, self._check)
        findings.is_by_model = True
        call = calls.Call._of(tool.name, event, arguments, not tool._rules.is_guarded, findings, _connection)
        calls.current.set(call)
        self._call = call
        emitter.current.set((call, emitter.Emitter(lambda message: self._emit(call, message))))

        def record(value: Any) -> Message:
            return {"ok": to_json(value, f"the result of {tool.name}")}

        try:
            if "repeat" in event:
                return {"ok": finish(_strict_reads.repeat(event, self._repeat))}
            if not event.get("look_up"):
                return findings.added_to(record(self._result(tool, tool._keywords(arguments), findings)))
            if tool.look_up is None:
                raise Invalid(f"the tool {tool.name} no longer has a look-up")
            return look_up_answer(self._channel.resolved(tool.look_up.function(call)), record)
        except Exception as error:
            return findings.added_to({"error": failure_answer(error, tool.retry, tool.refusals)})
        finally:
            with self._channel.asking:
                self._call = None

    async def _check(self, blocks: bool, **found: Any) -> Any:
        return self._channel.request("call.check", **found)

    async def _repeat(self, database: _strict_reads.Repeater, tags: Mapping[str, str], explains: bool) -> Any:
        work = database.repeat(tags, explains)
        return await work if database.blocks else self._channel.resolved(work)

    def _result(self, tool: Tool[..., Any], keywords: dict[str, Any], findings: Findings) -> Any:
        failure: Exception | None = None
        try:
            return self._channel.resolved(tool(**keywords))
        except Exception as error:
            failure = error
            raise
        finally:
            if findings.endings:
                self._channel.resolved(findings.end(failure, blocks=False))

    def _emit(self, call: calls.Call, message: Message) -> None:
        with self._channel.asking:
            # A thread may outlive its call, and the next call may belong to another run.
            if self._call is call:
                self._channel.request(**message)


def _connection() -> Connection:
    return default_client()._child.connection()


def _resident_bytes() -> int:
    try:
        with open("/proc/self/statm", "rb") as pages:
            return int(pages.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")
    except OSError:
        # The jobs have used up the descriptors. The result must not be lost, and a new process helps here too.
        return sys.maxsize


def main() -> None:
    try:
        with worker_signals(signal.SIGTERM):
            Host(sys.argv[1:]).serve()
    except (Interrupted, BrokenPipeError):
        sys.exit(128 + signal.SIGTERM)
