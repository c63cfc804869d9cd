"""Records the requests to a model of any framework that lets you give it an HTTP client.

```python
llm = OpenAI(model="gpt-5", async_http_client=recorded(httpx.AsyncClient()))
```
"""

from __future__ import annotations

import asyncio
import base64
import functools
import hashlib
import inspect
import json
import sys
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import closing, suppress
from typing import Any, TypeVar

import holdfast_agents as hf

from ._adapters.conversation import record_turn
from ._adapters.failures import note
from ._adapters.outages import request_step
from ._adapters.raw_answers import turn_in
from ._adapters.server_events import EventReader, error_in
from ._adapters.tool_steps import digest, numbered, recording_run
from ._blocking import finish

__all__ = ["recorded"]

_Client = TypeVar("_Client")
_Send = Callable[..., Any]
# Other headers describe the transfer, or have cookies and the names of accounts.
_HEADERS: tuple[str, ...] = ("content-type", "retry-after")
_LONGEST_ERROR: int = 3000


def recorded(client: _Client) -> _Client:
    """Makes each request of this client in a workflow's code a pure step, and returns the client.

    A replay gets the recorded response, so the framework must send the same request again. The text of a streamed
    answer in the formats of OpenAI and Anthropic also goes to the run's stream. Inside a step and outside a run, the
    client works as before.

    With a blocking client, your code gets a streamed answer only when it is complete. A run's budget counts the answers
    in the formats of OpenAI, Anthropic and Gemini.

    Args:
        client: A `Client` or an `AsyncClient` of `httpx` or `httpx2`. Use it only for requests that are harmless to
            repeat.
    """
    own: Any = client
    send: Any = getattr(own, "send", None)
    if not callable(send) or not hasattr(own, "build_request"):
        raise hf.Invalid(f"recorded takes a Client or an AsyncClient of httpx, and not a {type(client).__name__}")

    def blocking_send(request: Any, *, stream: bool = False, **options: Any) -> Any:
        if (run := recording_run()) is None:
            return send(request, stream=stream, **options)
        return _Exchange(request, functools.partial(send, stream=True, **options)).blocking_response(run)

    async def async_send(request: Any, *, stream: bool = False, **options: Any) -> Any:
        if (run := recording_run()) is None:
            return await send(request, stream=stream, **options)
        response: Any = await _Exchange(request, functools.partial(send, stream=True, **options)).response(run)
        if not stream:
            await response.aread()
        return response

    own.send = functools.wraps(send)(async_send if inspect.iscoroutinefunction(send) else blocking_send)
    return client


class _StatusError(Exception):
    """Fails the step, so that a run which is continued after this error asks again."""

    def __init__(self, status_code: int, headers: dict[str, str], text: str) -> None:
        super().__init__(f"the model's server has reported an error with the status {status_code}")
        self.status_code: int = status_code
        self.headers: dict[str, str] = headers
        self.text: str = text


class _Exchange:
    """One request. Text reaches the framework as it comes, and the rest of an answer only when it is recorded."""

    def __init__(self, request: Any, send: _Send) -> None:
        self._request: Any = request
        self._send: _Send = send
        self._httpx: Any = sys.modules[type(request).__module__.partition(".")[0]]
        self._head: tuple[int, dict[str, str]] = (200, {})
        self._pieces: asyncio.Queue[bytes | None] = asyncio.Queue()
        self._passed: int = 0
        self._body: bytearray = bytearray()
        self._events: EventReader = EventReader()

    async def response(self, run: hf.Run) -> Any:
        stem: str = self._stem(await self._request.aread())
        # A framework that has read half an answer cannot take it back, so only a caller's own run passes text on early.
        ask = functools.partial(self._ask, passes_text=run._execution.is_attached)
        step = asyncio.ensure_future(self._step(run, stem, ask, blocks=False))
        step.add_done_callback(lambda _: self._pieces.put_nowait(None))
        try:
            first: bytes | None = await self._pieces.get()
        except asyncio.CancelledError:
            step.cancel()
            raise
        return self._recorded(step.result) if first is None else self._response(*self._head, self._stream(first, step))

    def blocking_response(self, run: hf.Run) -> Any:
        """The step holds the framework's thread, so the framework gets the answer whole."""
        stem: str = self._stem(self._request.read())
        step = self._step(run, stem, self._ask_blocking, blocks=True)
        return self._recorded(lambda: finish(step))

    async def _step(self, run: hf.Run, stem: str, ask: Callable[[], Awaitable[Any]], blocks: bool) -> Any:
        key, answer = await request_step(run, lambda: numbered(run, stem), ask, blocks=blocks)
        if (turn := turn_in(answer.get("text", ""))) is not None:
            request: Any = self._request.content
            with suppress(ValueError):
                request = json.loads(request)
            record_turn(run, key, turn, request)
        return answer

    def _stem(self, body: bytes) -> str:
        return digest([self._request.method, self._request.url.path, hashlib.sha256(body).hexdigest()])

    def _recorded(self, outcome: Callable[[], Any]) -> Any:
        try:
            answer: dict[str, Any] = outcome()
        except (_StatusError, hf.StepFailed) as failure:
            error = failure if isinstance(failure, _StatusError) else failure.__cause__
            if not isinstance(error, _StatusError):
                raise self._httpx.ConnectError(str(error or failure), request=self._request) from failure
            return self._response(error.status_code, error.headers, error.text.encode())
        return self._response(answer["status"], answer["headers"], _body(answer))

    async def _ask(self, passes_text: bool) -> dict[str, Any]:
        response: Any = await self._send(self._request)
        try:
            self._begin(response)
            async for piece in response.aiter_bytes():
                self._add(piece, response, passes_text)
        finally:
            await response.aclose()
        return self._answer(response)

    async def _ask_blocking(self) -> dict[str, Any]:
        with closing(self._send(self._request)) as response:
            self._begin(response)
            for piece in response.iter_bytes():
                self._add(piece, response, passes_text=False)
        return self._answer(response)

    def _begin(self, response: Any) -> None:
        headers: dict[str, str] = {name: response.headers[name] for name in _HEADERS if name in response.headers}
        self._head = (response.status_code, headers)
        self._body = bytearray()
        self._events = EventReader()

    def _add(self, piece: bytes, response: Any, passes_text: bool) -> None:
        self._body += piece
        for text, end in self._events.texts(piece) if response.is_success else ():
            hf.emit_text(text)
            if passes_text and end is not None:
                self._pieces.put_nowait(bytes(self._body[self._passed : end]))
                self._passed = end

    def _answer(self, response: Any) -> dict[str, Any]:
        if response.is_error:
            raise self._failure(bytes(self._body), self._body.decode(errors="replace"))
        if self._events.failure is not None:
            raise self._failure(*self._events.failure)
        with suppress(ValueError):
            if error := error_in(json.loads(self._body)):
                raise self._failure(bytes(self._body), error)
        try:
            content: dict[str, str] = {"text": self._body.decode()}
        except UnicodeDecodeError:
            content = {"base64": base64.b64encode(self._body).decode()}
        return {"status": self._head[0], "headers": self._head[1]} | content

    def _failure(self, content: bytes, error: Any) -> _StatusError:
        """`content` is for the framework, which must still find the error if the status does not show it."""
        text: str = content.decode(errors="replace")
        if len(text) > _LONGEST_ERROR and self._head[0] < 400:
            text = json.dumps({"type": "error", "error": {"message": ascii(error)[: _LONGEST_ERROR // 3]}})
            text = text if self._events.failure is None else f"event: error\ndata: {text}\n\n"
        failure = _StatusError(*self._head, text[:_LONGEST_ERROR])
        note(failure, body=error)
        return failure

    async def _stream(self, first: bytes, step: asyncio.Future[Any]) -> AsyncIterator[bytes]:
        piece: bytes | None = first
        try:
            while piece is not None:
                yield piece
                piece = await self._pieces.get()
            yield _body(step.result())[self._passed :]
        except _StatusError as error:
            yield error.text.encode()
        finally:
            step.cancel()

    def _response(self, status: int, headers: dict[str, str], content: bytes | AsyncIterator[bytes]) -> Any:
        return self._httpx.Response(status, headers=headers, content=content, request=self._request)


def _body(answer: dict[str, Any]) -> bytes:
    return str(answer["text"]).encode() if "text" in answer else base64.b64decode(answer["base64"])
