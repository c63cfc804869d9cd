"""Keeps the messages of a thread in one fenced map, each of them once.

turn/TOKEN         the new messages of a run that was started for the workers, by the run's first fencing token
turn/TOKEN+        what a page's turn adds before its run; `after` names the entry from which its branch goes on
given/DIGEST       a message of a caller's own history; see _adapters/given_history.py
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import dropwhile
from typing import Any

from pydantic_ai import (
    ModelMessage,
    ModelMessagesTypeAdapter,
    ModelRequest,
    ModelResponse,
    RetryPromptPart,
    SystemPromptPart,
    ToolCallPart,
    ToolReturnPart,
    UserPromptPart,
)

import holdfast_agents as hf

from .._adapters.call_states import UNKNOWN, CallState, endings
from .._adapters.conversation import take_thread, thread_map
from .._adapters.failures import PROBE_TEXT, REFUSED_RESULT
from .._adapters.journal_steps import journal_steps
from .._adapters.masks import masked
from .._adapters.tool_steps import digest, own_step
from .._execution import recording

HISTORY: str = "message_history"
"""The option of `agent.run`."""
NAMESPACE: str = "pydantic-ai"
_TURNS: str = "turn/"
CALL_STATES: dict[str, CallState] = {
    "approval_required": "not made",
    "call_deferred": "deferred",
    "model_retry": "failed",
    "tool_failed": "failed",
    "validation_error": "failed",
}


def dumped(messages: Sequence[ModelMessage]) -> list[Any]:
    return list(ModelMessagesTypeAdapter.dump_python(list(messages), mode="json"))


class ThreadTurn:
    """One run's part of its thread's conversation."""

    def __init__(self, run: hf.Run, thread: str, key: str, count: int) -> None:
        self.address: list[str] = [thread, key]
        self._run: hf.Run = run
        self._count: int = count
        self._writing: asyncio.Lock = asyncio.Lock()

    @classmethod
    async def begin(cls, run: hf.Run, thread: str) -> ThreadTurn:
        def place() -> str:
            return f"{_TURNS}{run.token:020}"

        if run.thread == thread:
            await take_thread(run, NAMESPACE, thread, {})
        key: str = await own_step(run, "bookkeeping", place, name="session.turn", key="session.turn", effect="pure")
        (text,) = await _map(run.client, thread).read([key])
        return cls(run, thread, key, 0 if text is None else len(json.loads(text)["messages"]))

    async def save(
        self, messages: Sequence[ModelMessage], is_complete: bool = False, answer: tuple[str, str] | None = None
    ) -> None:
        """The next run must learn of this one's calls also if it is cancelled, or the model would make them again.

        `answer` has the name of the conversation and the key of its latest request, by which that run finds the calls.
        """
        thread, key = self.address
        async with self._writing:
            # A fork has no thread. A replay must not take back what a later step has saved.
            if self._run.thread == thread and (is_complete or len(messages) > self._count):
                turn: dict[str, Any] = {"messages": dumped(messages), "complete": is_complete}
                if answer is not None:
                    turn["answer"] = [self._run.id, *answer]
                text: str = masked(self._run, json.dumps(turn))
                await _map(self._run.client, thread).write(put={key: text}, token=self._run.token)
                self._count = len(messages)

    async def note_refusal(self) -> None:
        """Later runs leave the last request out, unless a fallback or a resumed run gets further and saves that."""
        thread, key = self.address
        entries: hf.AsyncMap = _map(self._run.client, thread)
        async with self._writing:
            if self._run.thread == thread and (text := (await entries.read([key]))[0]) is not None:
                await entries.write(put={key: json.dumps(json.loads(text) | {"refused": True})}, token=self._run.token)


async def last_turn(client: hf.Client, thread: str) -> str:
    """The key of the thread's last entry. It is empty if there is none."""
    return next((key for key, _ in await _map(client, thread).range(_TURNS, reverse=True, limit=1)), "")


async def branch(run: hf.Run, thread: str, after: str, messages: Sequence[ModelMessage]) -> None:
    """Lets the thread's next run go on from an earlier entry and these messages."""
    key: str = f"{await last_turn(run.client, thread) or _TURNS}+"
    text: str = json.dumps({"messages": dumped(messages), "complete": True, "after": after})
    await _map(run.client, thread).write(put={key: masked(run, text)}, token=run.token)


async def turns_before(client: hf.Client, thread: str, key: str) -> list[ModelMessage]:
    return await _messages(client, thread, key, is_closed=False)


async def turns_up_to(client: hf.Client, thread: str, key: str) -> list[ModelMessage]:
    """The calls at the end stay open, for the caller to close."""
    return await _messages(client, thread, f"{key}+", is_closed=True) if key else []


async def _messages(client: hf.Client, thread: str, before: str, is_closed: bool) -> list[ModelMessage]:
    """`is_closed` tells whether something else gives the last calls their results."""
    messages: list[ModelMessage] = []
    after: str | None = None
    for key, text in reversed(await _map(client, thread).range(_TURNS, before=before)):
        if after is not None and key > after:
            continue
        turn: dict[str, Any] = json.loads(text)
        own: list[ModelMessage] = ModelMessagesTypeAdapter.validate_python(turn["messages"])
        is_open: bool = not (turn["complete"] or is_closed)
        if turn.get("refused") and isinstance(own[-1], ModelRequest):
            own[-1:] = _without_input(own[-1])
        elif is_open and isinstance(own[-1], ModelResponse) and (calls := own[-1].tool_calls):
            own.append(await _results(client, calls, turn.get("answer")))
        messages[:0] = own
        after = turn.get("after")
        is_closed = after is not None
    return messages


async def _results(client: hf.Client, calls: list[ToolCallPart], answer: list[str] | None) -> ModelRequest:
    """Ends the calls of a run's last answer. Without that run's journal, nothing is known of them."""
    told: list[tuple[str, bool]] = [(UNKNOWN, False)] * len(calls)
    if answer is not None:
        run, scope, key = answer
        with suppress(hf.NotFound), recording.setting(recording.current, None):
            steps = journal_steps(await client.aio.journal(run))
            if later := list(dropwhile(lambda step: step.key != key, steps)):
                stems = [digest([scope, call.tool_call_id, call.tool_name, call.args_as_dict()]) for call in calls]
                told = endings(stems, later, CALL_STATES)
    return ModelRequest(
        [
            ToolReturnPart(call.tool_name, text, call.tool_call_id, outcome="failed" if is_error else "success")
            for call, (text, is_error) in zip(calls, told, strict=True)
        ]
    )


def probe_messages(refused: list[ModelMessage]) -> list[ModelMessage]:
    """The messages of a request as a later run would have them, with a harmless next message."""
    if not isinstance(last := refused[-1], ModelRequest):
        return refused
    prompts = [part for part in last.parts if isinstance(part, SystemPromptPart)]
    return refused[:-1] + (_without_input(last) or [replace(last, parts=[*prompts, UserPromptPart(PROBE_TEXT)])])


def _without_input(refused: ModelRequest) -> list[ModelMessage]:
    """Each call still needs a result."""
    results = [part for part in refused.parts if isinstance(part, ToolReturnPart | RetryPromptPart)]
    notes = [ToolReturnPart(part.tool_name, REFUSED_RESULT, part.tool_call_id) for part in results if part.tool_name]
    return [replace(refused, parts=notes)] if notes else []


def _map(client: hf.Client, thread: str) -> hf.AsyncMap:
    return thread_map(client, NAMESPACE, thread)
