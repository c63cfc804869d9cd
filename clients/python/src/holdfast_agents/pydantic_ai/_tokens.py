"""Passes the text of a streamed answer on to the run's stream."""

from __future__ import annotations

from collections.abc import AsyncIterable, AsyncIterator
from typing import Any

from pydantic_ai import AgentStreamEvent, PartDeltaEvent, PartStartEvent, RunContext, TextPart, TextPartDelta
from pydantic_ai.agent import EventStreamHandler

import holdfast_agents as hf


async def ignore_events(context: RunContext[Any], events: AsyncIterable[AgentStreamEvent]) -> None:
    async for _ in events:
        pass


def emitting(handler: EventStreamHandler[Any] | None) -> EventStreamHandler[Any]:
    async def handle(context: RunContext[Any], events: AsyncIterable[AgentStreamEvent]) -> None:
        passing: AsyncIterator[AgentStreamEvent] = _emitted(events)
        if handler is not None:
            await handler(context, passing)
        await ignore_events(context, passing)  # The user's handler may stop early.

    return handle


async def _emitted(events: AsyncIterable[AgentStreamEvent]) -> AsyncIterator[AgentStreamEvent]:
    async for event in events:
        if isinstance(event, PartStartEvent) and isinstance(event.part, TextPart):
            hf.emit_text(event.part.content)
        elif isinstance(event, PartDeltaEvent) and isinstance(event.delta, TextPartDelta):
            hf.emit_text(event.delta.content_delta)
        yield event
