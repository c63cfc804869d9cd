"""A worker: it executes the code of the runs that the engine takes, and logs what becomes of them."""

from __future__ import annotations

import asyncio
import contextlib
import fcntl
import logging
import os
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable, Sequence
from typing import BinaryIO

from .._adapters.served import workflow_of
from .._blocking import finish
from .._bridge import tracing
from .._bridge.connection import Message, Request, result
from .._durations import Seconds, in_seconds
from .._process import close_old_async_connections, worker_signals
from ..client import Client, default_client
from ..durable import execute, finish_leaving
from ..errors import Error, Invalid
from ..postgres._databases import BaseDatabase
from ..postgres._relay import relay
from ..runs import Run
from ..tools import Tool, effect_names
from . import hanging, slots
from .execution import Execution
from .threads import in_thread
from .undos import undo_workflows

log: logging.Logger = logging.getLogger("holdfast_agents")

_LEVELS: dict[str, int] = {"failed": logging.ERROR, "stopped": logging.WARNING, "cancelled": logging.WARNING}
# While the store is away, the engine reports the same trouble several times a second.
_TROUBLE_PAUSE: float = 10.0
_liveness_files: list[BinaryIO] = []
_RESTART_PAUSE: float = 1.0


class Worker:
    def __init__(
        self,
        things: Sequence[object],
        concurrency: int,
        lease: Seconds,
        grace: Seconds,
        client: Client | None,
        metrics_host: str,
        metrics_port: int | None,
        keep_in_memory: Seconds | None,
        only_unfit: bool,
    ) -> None:
        self._databases = [thing for thing in things if isinstance(thing, BaseDatabase)]
        things = [thing for thing in things if not isinstance(thing, BaseDatabase) and not _has_undo(thing)]
        things = [*things, *undo_workflows()]
        self._workflows = {workflow.name: workflow for workflow in map(workflow_of, things)}
        if not things or len(self._workflows) < len(things):
            raise Invalid("serve needs at least one workflow, and their names must differ")
        self._client = client
        self._fields: Message = {
            "workflows": list(self._workflows),
            "tools": sorted(effect_names),
            "checkpoints": [name for name, one in self._workflows.items() if one.checkpoints],
            "kinds": {name: one._definition.kind() for name, one in self._workflows.items()},
            "limits": {name: one.limits._fields() for name, one in self._workflows.items() if one.limits},
            "concurrency": concurrency,
            "keeps": in_seconds(keep_in_memory) != 0,
            "keep_in_memory": keep_in_memory,
            "only_unfit": only_unfit,
            "lease": lease,
            "grace": in_seconds(grace),
            "metrics_host": metrics_host,
            "metrics_port": metrics_port,
        }
        self._troubles: dict[str, float] = {}

    async def run(self, stop: asyncio.Event, started: Callable[[], None] = lambda: None) -> None:
        client = self._client or default_client()
        has_started: asyncio.Event = asyncio.Event()

        def note_start() -> None:
            has_started.set()
            started()

        async def end_of_grace() -> float:
            await stop.wait()
            return float(time.monotonic() + self._fields["grace"])

        grace_end: asyncio.Task[float] = asyncio.create_task(end_of_grace())
        try:
            with worker_signals(signal.SIGINT, signal.SIGTERM):
                while not stop.is_set():
                    try:
                        await self._run_once(client, stop, note_start)
                    except Error as error:
                        if not has_started.is_set():
                            raise
                        log.error("the worker has failed, and starts again: %s", error)
                        await asyncio.sleep(_RESTART_PAUSE)
            # The steps of cancelled callers share the worker's grace, because a second one would outlast a supervisor.
            await finish_leaving(max(0.0, await grace_end - time.monotonic()))
        finally:
            grace_end.cancel()
        log.info("the worker has stopped")

    async def _run_once(self, client: Client, stop: asyncio.Event, started: Callable[[], None]) -> None:
        request = client._child.connection().request(
            "serve", independent=True, reports=True, locks_liveness=True, **self._fields
        )
        reply = await self._serve(request, client, stop, started)
        if reply.get("error", {}).get("code") == "lease_lost":
            log.warning("this process was paused for longer than its lease, and has lost its runs")
        else:
            result(reply)

    async def _serve(
        self, request: Request, client: Client, stop: asyncio.Event, started: Callable[[], None]
    ) -> Message:
        tasks: set[asyncio.Task[None]] = set()
        threads = hanging.WorkerThreads()

        def begin_grace(_: object) -> None:
            threads.grace_end = time.monotonic() + self._fields["grace"]
            request.stop()

        stopping = asyncio.ensure_future(stop.wait())
        stopping.add_done_callback(begin_grace)
        home: int = threading.get_ident()
        request.listen(0, lambda _: _log_frozen(home))
        try:
            while "event" in (message := await request.receive(False)):
                if message["event"] == "execute":
                    tasks.add(task := asyncio.create_task(self._execute(request, client, message, threads)))
                    task.add_done_callback(tasks.discard)
                elif message["event"] == "ping":
                    request.connection.send({"op": "pong", "id": request.id, **threads.counts()})
                elif message["event"] == "ended":
                    _log_end(message)
                elif message["event"] == "trouble":
                    self._log_trouble(message["message"])
                elif message["event"] == "metrics":
                    log.info("the worker's metrics are at %s", message["url"])
                elif message["event"] == "serving":
                    _hold_liveness_lock(message["liveness"])
                    log.info("the worker %s serves %s", message["worker"], ", ".join(self._workflows))
                    for database in self._databases:
                        tasks.add(asyncio.create_task(relay(database._driver, client._child.connection)))
                    started()
            return message
        finally:
            request.cancel()
            stopping.cancel()
            for task in tasks:
                task.cancel()
            await asyncio.gather(stopping, *tasks, return_exceptions=True)

    async def _execute(self, request: Request, client: Client, event: Message, threads: hanging.WorkerThreads) -> None:
        workflow = self._workflows[event["name"]]
        run = Run(Execution(request, event, False, workflow.width), client, workflow.checkpoints)
        log.info("run %r of %r: executing", run.id, workflow.name, extra=_extra(event))
        slots.current.set((request.connection, event["execution"]))
        hanging.current.set(threads)
        with tracing.continued(event.get("trace")):
            if workflow._blocks:
                await in_thread(lambda: finish(execute(run, workflow._code, blocks=True)))
            else:
                await close_old_async_connections()
                await execute(run, workflow._code, blocks=False)

    def _log_trouble(self, message: str) -> None:
        now = time.monotonic()
        self._troubles = {text: at for text, at in self._troubles.items() if at > now - _TROUBLE_PAUSE}
        if message not in self._troubles:
            self._troubles[message] = now
            log.warning("%s", _indented(message))


def _hold_liveness_lock(path: str | None) -> None:
    """Other workers take this one's runs at once if nobody holds the lock. A step may outlive the child process."""
    for removed in [file for file in _liveness_files if os.fstat(file.fileno()).st_nlink == 0]:
        _liveness_files.remove(removed)
        removed.close()
    if path is not None:
        # The worker may have stopped already.
        with contextlib.suppress(FileNotFoundError):
            _liveness_files.append(open(path, "rb"))  # noqa: SIM115
            fcntl.flock(_liveness_files[-1], fcntl.LOCK_SH)


def _has_undo(thing: object) -> bool:
    return isinstance(thing, Tool) and thing.undo is not None


def _log_frozen(thread: int) -> None:
    """The thread that reads the child's messages calls this."""
    frame = sys._current_frames().get(thread)
    stack: str = "".join(traceback.format_stack(frame)) if frame is not None else ""
    log.error(
        "the event loop is blocked, so this worker takes no runs for now. Call blocking code through run.step or "
        "asyncio.to_thread. The loop stands here:%s",
        _indented("\n" + stack),
    )


def _log_end(event: Message) -> None:
    """The reason has the traceback of a failure. Unlike the exception itself, it has no secrets."""
    status = event["status"]
    reason = "" if event["reason"] == status else _indented("\n" + event["reason"])
    level = _LEVELS.get(status, logging.INFO)
    log.log(level, "run %r of %r: %s%s", event["run"], event["name"], status, reason, extra=_extra(event))
    if event["unused"]:
        log.warning("run %r has not used %r", event["run"], event["unused"], extra=_extra(event))


def _indented(text: str) -> str:
    """A user's text in an error must not look like a line of the log."""
    return "\n    ".join(text.splitlines())


def _extra(event: Message) -> dict[str, str]:
    return {"run_id": event["run"], "workflow": event["name"]}
