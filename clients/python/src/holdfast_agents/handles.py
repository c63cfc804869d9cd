"""Handles of runs."""

from __future__ import annotations

import asyncio
import inspect
import uuid
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from typing import Any, Generic, TypeVar, cast

from . import streams
from ._blocking import awaited, blocking, finish, refuse_running_loop
from ._client.requests import _Handle
from ._durations import Seconds, in_seconds
from ._execution.origins import traced
from ._values.encoding import Mismatch, from_json, to_json
from ._variables import T
from .errors import Invalid, RequestRefused, ResultTimeout, RunFailed
from .reports import RunInfo, RunStatus
from .streams import StreamEvent

U = TypeVar("U")


class AsyncRunHandle(_Handle, Generic[T]):
    """A `RunHandle` whose methods are coroutines. Cancelling one of them does not cancel the run."""

    async def result(self, timeout: Seconds | None = None) -> T:
        """Wait for the end of the run, also while it waits for a person, and return its result.

        Args:
            timeout: The longest wait in seconds, or None for no limit. The run goes on after it.

        Raises:
            RunFailed: The run has failed, was cancelled, or has reached a limit.
            ResultTimeout: The run has not ended in time.
            NotFound: There is no such run.
        """
        value = self._read(await self._completed(timeout))
        return cast(T, await value if inspect.isawaitable(value) else value)

    async def status(self) -> RunStatus:
        """Return the run's status now. Raises `NotFound` if there is no such run."""
        return (await self.info()).status

    async def info(self) -> RunInfo:
        """Return the run's state now, with its open questions. Raises `NotFound` if there is no such run."""
        return await self.wait(timeout=0)

    async def wait(self, timeout: Seconds | None = None) -> RunInfo:
        """Wait until the run is over or needs a person, and return its state.

        Args:
            timeout: After so many seconds, return the state as it is.
        """
        return RunInfo._read(await self._requests._call("run.wait", run=self, timeout=timeout))

    def stream(self, after: str | None = None) -> AsyncGenerator[StreamEvent, None]:
        """Yield the run's text and events as they arrive, up to its end. Leaving the loop does not stop the run.

        A child run has a stream of its own. Exports and forks do not include the stream.

        Args:
            after: The `cursor` of the last event that you have, such as a browser's `Last-Event-ID`. Without one, the
                stream begins at its start.
        """
        return streams.read_async(self._requests._connect, self.id, after)

    async def send(self, name: str, data: Any = None, *, key: str | None = None, transaction: Any = None) -> bool:
        """Send an event, which is kept until the run receives it. Returns False if its key was sent before.

        Args:
            name: The name under which `run.receive` gets it.
            data: Its content, up to 1 MiB in JSON.
            key: An idempotency key. The run gets only the first event with this key. Repeating that event is no error,
                even after the run's end.
            transaction: A connection or session of PostgreSQL with an open transaction. The event is sent if that
                commits, and the result is always True.

        Raises:
            WrongState: The run is over.
        """
        fields = {"run": self, "name": name, "data": to_json(data, "the event"), "key": key}
        if transaction is None:
            return bool(await self._requests._call("run.send", **fields))
        await self._requests._call_after(transaction, "run.send", **fields | {"key": key or uuid.uuid4().hex})
        return True

    async def request(
        self,
        name: str,
        data: Any = None,
        *,
        key: str | None = None,
        timeout: Seconds | None = None,
        returns: Any = None,
    ) -> Any:
        """Send a request, and return the run's reply. The run gets it with `run.next_event`.

        If the run takes it with `run.receive`, the reply is None. A run that continues as a new one passes on the
        requests that it has not received.

        Args:
            name: The name under which the run gets it.
            data: Its content, which must have a form in JSON.
            key: An idempotency key. A repeated call with this name and key sends nothing, and gets the same reply.
            timeout: The longest wait in seconds, or None for no limit.
            returns: The type to build from the reply.

        Raises:
            RequestRefused: The run has refused the request.
            ResultTimeout: The run has not replied in time. It keeps the request, and may still act on it.
            WrongState: The run has ended without a reply.
        """
        fields = {"run": self, "name": name, "data": to_json(data, "the request"), "key": key, "timeout": timeout}
        if (reply := await self._requests._call("run.request", **fields)) is None:
            raise traced(ResultTimeout(f"the run {self} has not replied to {name!r} within {in_seconds(timeout)} s"))
        if "refusal" in reply:
            raise RequestRefused(reply["refusal"])
        return _built(returns, reply["answer"], f"the reply to {name}")

    async def published(self) -> dict[str, Any]:
        """Return the newest value of each name that the run has published, also after its end. It needs no worker."""
        return dict(await self._requests._call("run.published", run=self))

    async def value(self, name: str, *, timeout: Seconds | None = None, returns: Any = None) -> Any:
        """Return the newest value that the run has published under a name. Waits if there is none yet.

        Args:
            name: The name that the run gives to `run.publish`.
            timeout: The longest wait in seconds, or None for no limit.
            returns: The type to build from the value.

        Raises:
            ResultTimeout: The run has not published the name in time.
            WrongState: The run has ended without publishing it.
        """
        if (reply := await self._requests._call("run.value", run=self, name=name, timeout=timeout)) is None:
            raise traced(ResultTimeout(f"the run {self} has not published {name!r} within {in_seconds(timeout)} s"))
        return _built(returns, reply["value"], f"the value {name}")

    async def cancel(self, reason: str = "") -> bool:
        """Ask the run to end. A running step finishes first. Returns False if the run had ended already.

        Args:
            reason: A text for the journal.
        """
        return bool(await self._requests._call("run.cancel", run=self, reason=reason))

    async def _completed(self, timeout: Seconds | None) -> RunInfo:
        report = await self._requests._call("run.result", run=self, timeout=timeout)
        info = RunInfo._read(report)
        if info.reason is None:
            seconds = in_seconds(timeout)
            raise traced(ResultTimeout(f"the run {self} has no result after {seconds} s: {_obstacle(info)}"))
        if info.status != "completed":
            failure = traced(RunFailed(info.id, info.status, info.reason))
            failure._is_decided = report.get("decided", False)
            failure._is_final = report.get("undone", False)
            failure._error_types = report.get("error_types", ())
            raise failure
        return info

    def _reading(self, read: Callable[[RunInfo], Awaitable[U] | U]) -> AsyncRunHandle[U]:
        return AsyncRunHandle._of(self, self._requests, read)


class RunHandle(_Handle, Generic[T]):
    """The id of a run, with methods to follow and control the run. `start` and `handle` return one.

    It is a `str`. JSON, pickle and a step's result keep only the id, from which `handle(id)` makes a handle again.
    """

    @property
    def aio(self) -> AsyncRunHandle[T]:
        """The same handle for asyncio."""
        return self._as(AsyncRunHandle, blocks=False)

    @property
    def _twin(self) -> AsyncRunHandle[Any]:
        return self._as(AsyncRunHandle, blocks=True)

    def result(self, timeout: Seconds | None = None) -> T:
        """Wait for the end of the run, also while it waits for a person, and return its result.

        Args:
            timeout: The longest wait in seconds, or None for no limit. The run goes on after it.

        Raises:
            RunFailed: The run has failed, was cancelled, or has reached a limit.
            ResultTimeout: The run has not ended in time.
            NotFound: There is no such run.
        """
        value = self._read(finish(self._twin._completed(timeout)))
        if inspect.isawaitable(value):
            refuse_running_loop("handle.result", "handle.aio.result")
            value = asyncio.run(awaited(value))
        return cast(T, value)

    def stream(self, after: str | None = None) -> Generator[StreamEvent, None, None]:
        """Yield the run's text and events as they arrive, up to its end. Leaving the loop does not stop the run.

        Args:
            after: The `cursor` of the last event that you have, such as a browser's `Last-Event-ID`. Without one, the
                stream begins at its start.
        """
        return streams.read(self._requests._connect, self.id, after)

    send = blocking(AsyncRunHandle.send)
    request = blocking(AsyncRunHandle.request)
    published = blocking(AsyncRunHandle.published)
    value = blocking(AsyncRunHandle.value)
    status = blocking(AsyncRunHandle.status)
    info = blocking(AsyncRunHandle.info)
    wait = blocking(AsyncRunHandle.wait)
    cancel = blocking(AsyncRunHandle.cancel)

    def _reading(self, read: Callable[[RunInfo], Awaitable[U] | U]) -> RunHandle[U]:
        return RunHandle._of(self, self._requests, read)


def _built(kind: Any, data: Any, what: str) -> Any:
    try:
        return from_json(kind or Any, data, what)
    except Mismatch as error:
        raise Invalid(str(error)) from None


def _obstacle(info: RunInfo) -> str:
    if info.unserved:
        return f"no worker serves {info.name}; start one with hf.serve"
    if info.questions:
        return f"it waits for a person's answer to {info.questions[0].id}"
    return info.obstacle or f"it is {info.status}, and goes on"
