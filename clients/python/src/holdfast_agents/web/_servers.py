"""Reads the requests of Starlette and Django, and makes their responses."""

from __future__ import annotations

import asyncio
import importlib
import json
import os
import threading
from collections.abc import AsyncGenerator, Callable, Iterator
from contextlib import aclosing
from typing import Any

from ..errors import Invalid
from ._conversation import Route
from ._exchange import Exchange
from ._page import Page, Refusal

_HEADERS: dict[str, str] = {"cache-control": "no-cache", "x-accel-buffering": "no"}
_EVENTS: str = "text/event-stream"
# Proxies close a connection that is silent for a minute or less.
_HEARTBEAT: float = 15.0
_loops: dict[int, asyncio.AbstractEventLoop] = {}


async def respond(request: Any, read: Callable[[Any], Page], route: Route) -> Any:
    """`read` gets the request's JSON, or None if it is a GET."""
    packages: set[str] = {kind.__module__.partition(".")[0] for kind in type(request).__mro__}
    if packages.isdisjoint({"django", "starlette"}):
        raise Invalid(f"pass the request of FastAPI, Starlette or Django, and not a {type(request).__name__}")
    is_django: bool = "django" in packages
    try:
        page: Page = read(_json(request, request.body if is_django else await request.body()))
        exchange = Exchange(route, page)
        events: AsyncGenerator[str, None] | None = await exchange.open()
    except Refusal as refusal:
        return _whole(is_django, refusal.status, json.dumps({"detail": str(refusal)}))
    if events is None:
        return _whole(is_django, 204, "")
    body: AsyncGenerator[str, None] = _framed(events)
    headers: dict[str, str] = _HEADERS | page.headers
    if not is_django:
        from ._starlette import RunResponse

        return RunResponse(body, exchange, _EVENTS, headers)
    content: Any = body if hasattr(request, "scope") else _blocking(body)
    return _django().StreamingHttpResponse(content, content_type=_EVENTS, headers=headers)


def _json(request: Any, body: bytes) -> Any:
    if request.method == "GET":
        return None
    # A form on another site can post with the user's cookies, but not with this type.
    if request.headers.get("content-type", "").partition(";")[0].strip().lower() != "application/json":
        raise Refusal(415, "the request must have the content type application/json")
    try:
        value: Any = json.loads(body, parse_constant=int)
        json.dumps(value, ensure_ascii=False).encode()  # JSON can spell half a character, which no answer could have.
    except (ValueError, RecursionError) as error:
        raise Refusal(400, f"the request is no valid JSON: {error}") from None
    return value


def _whole(is_django: bool, status: int, text: str) -> Any:
    if is_django:
        return _django().HttpResponse(text, status=status, content_type="application/json")
    return _starlette().Response(text, status, media_type="application/json")


async def _framed(events: AsyncGenerator[str, None]) -> AsyncGenerator[str, None]:
    """One task reads all events, so that a closed connection cancels them in one place."""
    queue: asyncio.Queue[str] = asyncio.Queue(maxsize=64)

    async def read() -> None:
        async with aclosing(events):
            async for data in events:
                await queue.put(f"data: {data}\n\n")

    reader: asyncio.Task[None] = asyncio.create_task(read())
    taking: asyncio.Task[str] | None = None
    try:
        while taking is not None and taking.done() or not (reader.done() and queue.empty()):
            taking = taking or asyncio.create_task(queue.get())
            done, _ = await asyncio.wait([taking, reader], timeout=_HEARTBEAT, return_when=asyncio.FIRST_COMPLETED)
            if taking.done():
                frames, taking = [taking.result(), *(queue.get_nowait() for _ in range(queue.qsize()))], None
                yield "".join(frames)
            elif not done:
                yield ":\n\n"
        reader.result()
    finally:
        reader.cancel()
        if taking is not None:
            taking.cancel()


def _blocking(body: AsyncGenerator[str, None]) -> Iterator[str]:
    """Under WSGI, Django ends a view's event loop with the view, and would collect an asynchronous body."""
    loop: asyncio.AbstractEventLoop = _loop_of(os.getpid())

    async def take() -> str | None:
        return await anext(body, None)

    async def close() -> None:
        await body.aclose()

    try:
        while (piece := asyncio.run_coroutine_threadsafe(take(), loop).result()) is not None:
            yield piece
    finally:
        asyncio.run_coroutine_threadsafe(close(), loop)


def _loop_of(process: int) -> asyncio.AbstractEventLoop:
    """A model's HTTP client stays bound to its first loop, so all requests of a process share one."""
    loop: asyncio.AbstractEventLoop | None = _loops.get(process)
    if loop is None:
        new: asyncio.AbstractEventLoop = asyncio.new_event_loop()
        if (loop := _loops.setdefault(process, new)) is new:
            threading.Thread(target=loop.run_forever, name="holdfast-web", daemon=True).start()
        else:
            new.close()
    return loop


def _django() -> Any:
    return importlib.import_module("django.http")


def _starlette() -> Any:
    return importlib.import_module("starlette.responses")
