"""Lets a page move in the messages of its thread. A position is the key of an entry."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from pydantic_ai import ModelMessage, ModelRequest, ModelResponse, TextPart, ToolReturnPart, UserPromptPart

import holdfast_agents as hf

from .._adapters.call_states import UNKNOWN, CallState
from .._adapters.pages import Start
from ._history import CALL_STATES, NAMESPACE, branch, last_turn, turns_up_to
from ._pages import open_calls


class ThreadMemory:
    namespace: str = NAMESPACE
    call_states: Mapping[str, CallState] = CALL_STATES

    def __init__(self, client: hf.Client, thread: str) -> None:
        self.client: hf.Client = client
        self.thread: str = thread

    async def texts(self) -> list[dict[str, str]]:
        messages = await turns_up_to(self.client, self.thread, await last_turn(self.client, self.thread))
        parts = (part for message in messages for part in message.parts if isinstance(part, UserPromptPart | TextPart))
        return [
            {"role": "assistant" if isinstance(part, TextPart) else "user", "content": _text(part.content)}
            for part in parts
        ]

    async def position(self, run: hf.Run) -> str:
        return await last_turn(self.client, self.thread)

    async def move(self, run: hf.Run, start: Start) -> None:
        if not start.results and not start.messages and start.position == await self.position(run):
            return
        results: list[ToolReturnPart] = []
        for id, call in open_calls(await turns_up_to(self.client, self.thread, start.position)).items():
            text, is_error = start.results.get(id, (UNKNOWN, False))
            results.append(ToolReturnPart(call.tool_name, text, id, outcome="failed" if is_error else "success"))
        messages: list[ModelMessage] = [ModelRequest(results)] if results else []
        await branch(run, self.thread, start.position, messages + [_message(**each) for each in start.messages])


def _message(role: str, content: str) -> ModelMessage:
    return ModelRequest([UserPromptPart(content)]) if role == "user" else ModelResponse([TextPart(content)])


def _text(content: Any) -> str:
    return content if isinstance(content, str) else "\n".join(part for part in content if isinstance(part, str))
