"""FastAPI and Starlette: the requests that reach an application, whichever client a test uses."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from .._race_host import Message
from .patching import installed, wrap
from .recorder import Recorder


def attach(recorder: Recorder) -> None:
    if (applications := installed("starlette.applications")) is None:
        return

    async def request(handle: Callable[..., Any], application: Any, scope: Message, receive: Any, send: Any) -> None:
        if scope["type"] != "http" or not recorder.records("request"):
            await handle(application, scope, receive, send)
            return
        received: list[Message] = [await receive()]
        while received[-1].get("more_body"):
            received.append(await receive())

        # The router adds to the scope.
        given: Message = dict(scope)

        async def call(scope: Message, wait: Callable[[], Any], send: Callable[[Message], Any]) -> int:
            """Return the status. `wait` gives the messages after the body."""
            unread: list[Message] = list(received)
            statuses: list[int] = []

            async def receive_again() -> Any:
                return unread.pop(0) if unread else await wait()

            async def note_status(message: Message) -> None:
                if message["type"] == "http.response.start":
                    statuses.append(message["status"])
                await send(message)

            await handle(application, scope, receive_again, note_status)
            return statuses[0] if statuses else 500

        async def repeat() -> SimpleNamespace:
            answered: Any = installed("anyio").Event()

            async def disconnect() -> Message:
                await answered.wait()
                return {"type": "http.disconnect"}

            async def drop(message: Message) -> None:
                if message["type"] == "http.response.body" and not message.get("more_body"):
                    answered.set()

            own: Message = given | {"state": dict(given.get("state", {})), "headers": list(given["headers"])}
            return SimpleNamespace(status_code=await call(own, disconnect, drop), headers={})

        with recorder.operation("request", None, repeat) as recording:
            status: int = await call(scope, receive, send)
            if (endpoint := scope.get("endpoint")) is not None:
                name: str = getattr(endpoint, "__qualname__", type(endpoint).__qualname__)
                recording.name = f"{scope['method']} {endpoint.__module__}.{name}"
                recording.has_failed = status >= 500
                recording.answer = str(status)
                parts: list[Any] = [given["path"], given["query_string"], *map(tuple, given["headers"])]
                recording.input = hash((*parts, *(message.get("body") for message in received)))

    wrap(applications.Starlette, "__call__", request)
