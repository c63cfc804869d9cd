"""The child `holdfast bridge`, and the requests to it. docs/reference/bridge.md describes the protocol."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import itertools
import json
import os
import queue
import select
import subprocess
import threading
import weakref
from collections.abc import Callable
from datetime import timedelta
from typing import Any

from .._blocking import finish
from .._program import GREETING, RELEASE
from ..errors import Disconnected, NotStorable, ProgramNotFound, VersionMismatch, from_reply
from .kept_attempts import KeptAttempts
from .reader import Loop, Reader

Message = dict[str, Any]

# The child takes 64 MiB. The rest is room for the fields around a list of steps.
LONGEST_MESSAGE = (64 << 20) - 1024


class _Encoder(json.JSONEncoder):
    def default(self, value: Any) -> Any:
        """Users' values have passed `to_json`, so a `timedelta` here is an option."""
        return value.total_seconds() if isinstance(value, timedelta) else super().default(value)


# `to_json` has refused values that contain themselves.
_encoder = _Encoder(ensure_ascii=False, check_circular=False, allow_nan=False, separators=(",", ":"))
_decoder = json.JSONDecoder()


def encode(message: Message, end: bytes = b"\n") -> bytes:
    try:
        line = _encoder.encode(message).encode() + end
    except (TypeError, ValueError) as error:
        raise NotStorable(f"a value or an option cannot be written as JSON: {error}") from None
    if len(line) > LONGEST_MESSAGE:
        raise NotStorable("a value does not fit into a message of 64 MiB: store it elsewhere, and pass its name")
    return line


def result(reply: Message) -> Any:
    if "error" in reply:
        raise from_reply(reply["error"])
    return reply.get("ok")


def _minor(release: str) -> list[int]:
    return [int(part) for part in release.split(".")[:2]]


class Request:
    """Receives the events of one request, and then its reply. One task or thread at a time may receive."""

    def __init__(self, connection: Connection, id: int) -> None:
        self.connection, self.id = connection, id
        self._messages: queue.SimpleQueue[Message] = queue.SimpleQueue()
        self._waiter: asyncio.Future[None] | None = None
        self._reply: Message | None = None
        self._aborted: set[int] = set()
        self._cancelled: set[int] = set()
        self._watchers: dict[int, Callable[[], None]] = {}
        self._listeners: dict[int, Callable[[Message], None]] = {}

    async def receive(self, blocks: bool) -> Message:
        """Return the next event, or the reply. The reply is returned again and again."""
        reader = self.connection.reader
        if blocks:
            reader.lead(self.is_waiting)
            if self.is_waiting():
                with reader.following():
                    return self._messages.get()
        while self.is_waiting():
            loop = asyncio.get_running_loop()
            reader.attend(loop)
            self._waiter = loop.create_future()
            if self._messages.empty():
                await self._waiter
        if self._reply is not None and self._messages.empty():
            return self._reply
        return self._messages.get()

    async def reply(self, blocks: bool) -> Message:
        while "event" in (message := await self.receive(blocks)):
            pass
        return message

    def has_aborted(self, number: int) -> bool:
        """Whether the child has told a call or an execution of this request to stop."""
        return number in self._aborted

    def has_lost(self, execution: int) -> bool:
        """Whether an execution was aborted although its run goes on."""
        return execution in self._aborted - self._cancelled

    def is_aborted(self, number: int) -> bool:
        """Whether a call or an execution of this request must stop, for whatever reason. A lock has the number 0."""
        return self._reply is not None or number in self._aborted

    def watch(self, number: int, callback: Callable[[], None]) -> None:
        """Have `callback` called, at least once and in any thread, as soon as `is_aborted(number)`."""
        self._watchers[number] = callback
        if self.is_aborted(number):
            callback()

    def unwatch(self, number: int) -> None:
        self._watchers.pop(number, None)

    def listen(self, execution: int, callback: Callable[[Message], None] | None) -> None:
        """Have `callback` called, in any thread, with the events about an execution, or for 0 about the worker."""
        if callback is None:
            self._listeners.pop(execution, None)
        else:
            self._listeners[execution] = callback

    def stop(self) -> None:
        self.connection.write(b'{"op":"stop","id":%d}\n' % self.id)

    def cancel(self) -> None:
        self.connection.write(b'{"op":"cancel","id":%d}\n' % self.id)

    def deliver(self, message: Message, loop: Loop | None) -> None:
        """`loop` is the one whose callback this is."""
        event = message.get("event")
        if event in ("timer", "stalled", "frozen"):
            if (listener := self._listeners.get(message.get("execution", 0))) is not None:
                listener(message)
            return
        if event is None:
            self._reply = message
        elif event in ("abort", "lost"):
            if message.get("cancelled"):
                self._cancelled.add(message["execution"])
            self._aborted.add(message.get("call") or message.get("execution") or 0)
        if event != "abort":
            self._messages.put(message)
        if self._watchers:
            for number, callback in self._watchers.copy().items():
                if self.is_aborted(number):
                    callback()
        waiter = self._waiter
        if waiter is not None and waiter.get_loop() is loop:
            _wake(waiter)
        elif waiter is not None and not waiter.done():
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                waiter.get_loop().call_soon_threadsafe(_wake, waiter)

    def is_waiting(self) -> bool:
        return self._reply is None and self._messages.empty()


def _wake(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)


class Connection:
    """One child. Any thread may send."""

    def __init__(self, program: str, environment: dict[str, str], options: list[str]) -> None:
        self._ids = itertools.count(1)
        self._requests: dict[int, Request] = {}
        self._writing = threading.RLock()
        self._ending: str | None = None
        self.attempts: KeptAttempts = KeptAttempts(lambda number: self.request("call.release", call=number))
        (its_input, self._output), (input, its_output) = os.pipe(), os.pipe()
        # Guards of event loops, such as that of `langgraph dev`, reject any write to a blocking descriptor.
        os.set_blocking(self._output, False)
        try:
            # In a session of its own, control-C and control-Z reach only this process.
            self._process = subprocess.Popen(
                [program, "bridge", *options],
                stdin=its_input,
                stdout=its_output,
                env=environment,
                start_new_session=True,
            )
        except OSError as error:
            os.close(self._output)
            os.close(input)
            raise ProgramNotFound(f"{program} cannot be started: {error}") from None
        finally:
            os.close(its_input)
            os.close(its_output)
        self.reader = Reader(input, self._receive, lambda: self._close_output("a message from holdfast was lost"))
        _connections.add(self)
        self._thread = threading.Thread(target=self._read, name="holdfast", daemon=True)
        # If a run's code is the first to use a client, the thread must not count as one of that run.
        contextvars.Context().run(self._thread.start)
        self._greet(program)

    @property
    def is_open(self) -> bool:
        return self._ending is None

    @property
    def pid(self) -> int:
        return self._process.pid

    def open(self) -> Request:
        """Make a request whose message the caller sends."""
        request = Request(self, next(self._ids))
        self._requests[request.id] = request
        if self._ending is not None:
            self._fail_requests()
        return request

    def request(self, op: str, **fields: Any) -> Request:
        request = self.open()
        try:
            self.send({"op": op, "id": request.id, **fields})
        except BaseException:
            self.discard(request)
            raise
        return request

    def discard(self, request: Request) -> None:
        """Forget a request whose message was not sent."""
        self._requests.pop(request.id, None)

    async def call(self, blocks: bool, op: str, /, **fields: Any) -> Any:
        return result(await self.exchange(blocks, op, fields))

    async def exchange(self, blocks: bool, op: str, fields: Message) -> Message:
        """Send a request, and return its reply."""
        request = self.request(op, **fields)
        try:
            return await request.reply(blocks)
        except BaseException:
            request.cancel()
            raise

    def send(self, message: Message) -> None:
        self.write(encode(message))

    def write(self, line: bytes | memoryview) -> None:
        """Send an encoded message. If the child has ended, the open requests learn that from the reader."""
        with self._writing:
            try:
                while self._output >= 0 and (written := _write(self._output, line)) < len(line):
                    line = memoryview(line)[written:]
            except BrokenPipeError:
                pass
            except BaseException:
                # Half of a message may have been sent, and nothing can follow that.
                self._close_output("a message to holdfast was interrupted")
                raise

    def release(self) -> None:
        """Tell the child to give up its locks and runs, and to end."""
        self._close_output("the client was closed")

    def close(self) -> None:
        """Release the child, and wait for its end."""
        self.release()
        self._thread.join(30)

    def _greet(self, program: str) -> None:
        try:
            greeting = finish(self.call(True, "hello", **GREETING, keeps_locks=True, inspected=True, repetitions=True))
            release = greeting["release"]
            if _minor(release) < _minor(RELEASE):
                # It would ignore the fields that it does not know, and with them rules.
                raise VersionMismatch(f"{program} is {release}, and this package {RELEASE}: upgrade the program")
            self.repetitions: Message = greeting["repetitions"]
        except Disconnected:
            status = self._process.wait()
            if status == 2:
                raise VersionMismatch(
                    f"{program} is older than this package: install the same release of both"
                ) from None
            advice = ". It needs a system library that the message above names" if status == 127 else ""
            raise ProgramNotFound(f"{program} ended at its start with status {status}{advice}") from None
        except BaseException:
            self.close()
            raise

    def _read(self) -> None:
        try:
            self.reader.run()
        finally:
            self._close_output("holdfast, the child of this process, has ended")
            self._process.wait()
            self._fail_requests()

    def _receive(self, line: bytes, loop: Loop | None) -> None:
        self._deliver(_decoder.raw_decode(line.decode())[0], loop)

    def _deliver(self, message: Message, loop: Loop | None = None) -> None:
        id = message["id"]
        request = self._requests.get(id) if "event" in message else self._requests.pop(id, None)
        if request is not None:
            request.deliver(message, loop)
        if message.get("event") == "abort" and "call" in message:
            self.attempts.abandon(message["call"])

    def _close_output(self, reason: str) -> None:
        with self._writing:
            self._ending = self._ending or reason
            descriptor, self._output = self._output, -1
            if descriptor >= 0:
                os.close(descriptor)

    def _fail_requests(self) -> None:
        for id in self._requests.copy():
            self._deliver({"id": id, "error": {"code": "disconnected", "message": self._ending}})

    def _disown(self) -> None:
        """Leave the child and its leases to the parent, after a fork."""
        self._writing = threading.RLock()
        self._close_output("the lease belongs to the process that this one was forked from")
        self.reader.disown()
        self._process.returncode = 0
        # The event loops that wait for these are the parent's, and must not be woken from here.
        for request in self._requests.values():
            request._waiter, request._watchers, request._listeners = None, {}, {}
        self._fail_requests()


_connections: weakref.WeakSet[Connection] = weakref.WeakSet()


def _after_fork() -> None:
    for connection in list(_connections):
        connection._disown()


os.register_at_fork(after_in_child=_after_fork)


def _write(descriptor: int, data: bytes | memoryview) -> int:
    """Waits only while the pipe is full."""
    try:
        return os.write(descriptor, data)
    except BlockingIOError:
        poller = select.poll()
        poller.register(descriptor, select.POLLOUT)
        poller.poll()
        return 0
