"""The response for Starlette and FastAPI. Only their requests lead to an import of this module."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator

import anyio
from starlette.responses import StreamingResponse
from starlette.types import Receive, Scope, Send

from ._exchange import Exchange


class RunResponse(StreamingResponse):
    """Lasts until the run has ended or waits, because FastAPI closes a request's dependencies after its response."""

    def __init__(
        self, body: AsyncGenerator[str, None], exchange: Exchange, media_type: str, headers: dict[str, str]
    ) -> None:
        super().__init__(body, media_type=media_type, headers=headers)
        self._body: AsyncGenerator[str, None] = body
        self._exchange: Exchange = exchange

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        # A background task may close what the run uses, too.
        background = self.background
        self.background = None
        try:
            await super().__call__(scope, receive, send)
        finally:
            # Some servers and some middleware cancel a request whose connection has ended.
            with anyio.CancelScope(shield=True):
                await self._body.aclose()
                await _outlast(self._exchange.task)
        if background is not None:
            await background()


async def _outlast(task: asyncio.Task[None] | None) -> None:
    """Puts a cancellation off until the task is done. An event loop that shuts down cancels that task too."""
    cancellation: asyncio.CancelledError | None = None
    while task is not None and not task.done():
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError as error:
            cancellation = error
    if cancellation is not None:
        raise cancellation
