"""Writes to a run's stream what its page shows beside the model's text."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from .._execution.emitter import Emitter
from .._values.encoding import to_json
from ..emitting import Part
from .call_states import FAILED
from .masks import masked
from .pages import ITEM, PAGE
from .tool_steps import as_text, beginning

# JSON inside JSON is at most twice as long, and an event has 64 KiB.
_LONGEST_PIECE: int = 30_000
_LONGEST_RESULT: int = 512 << 10
_failures: WeakKeyDictionary[hf.Run, dict[str, dict[str, Any]]] = WeakKeyDictionary()


def mark_failed(run: hf.Run, id: str, text: str = FAILED, is_denied: bool = False) -> None:
    """The page gets this text as the call's error, whatever result the framework makes of the failure."""
    _failures.setdefault(run, {})[id] = {"output": text, "is_error": True, "is_denied": is_denied}


def unmark_failed(run: hf.Run, id: str) -> None:
    _failures.get(run, {}).pop(id, None)


class Items:
    """A reader takes each key once, so a replay may write it again."""

    def __init__(self, run: hf.Run, emitter: Emitter) -> None:
        self._run: hf.Run = run
        self._emitter: Emitter = emitter

    def call(self, key: str, id: str, name: str, arguments: Any) -> None:
        self._write({"kind": "call", "key": key, "id": id, "name": name, "arguments": arguments})

    def result(self, key: str | None, id: str, output: Any, is_error: bool = False) -> None:
        """The output of an error is only for the model, because it may have an exception's text."""
        output = FAILED if is_error else to_json(output, "the result", lenient=True)
        if len(text := as_text(output)) > _LONGEST_RESULT:
            output = beginning(text)
        failure: dict[str, Any] = _failures.get(self._run, {}).get(id, {})
        self._write({"kind": "result", "key": key, "id": id, "output": output, "is_error": is_error} | failure)

    def event(self, key: str | None, name: str, data: Any) -> None:
        self._write({"kind": "event", "key": key, "name": name, "data": data})

    def state(self, data: Any) -> None:
        self._write({"kind": "state", "key": None, "data": data})

    def draft(self) -> None:
        """Says that the text of this part lasts only if it becomes a message."""
        self._write({"kind": "draft", "key": None})

    def message(self, id: str, text: str, former: str) -> None:
        """Sets the text of a graph's message. The page may have it under another id, with its `former` text."""
        self._write({"kind": "message", "key": None, "id": id, "text": text, "former": former})

    def step(self, step: str, id: str | None, is_pure: bool, is_guarded: bool) -> None:
        """Says what the journal does not: which call of the model a step makes, and whether it can have an effect."""
        self._write({"kind": "step", "key": None, "step": step, "id": id, "is_pure": is_pure, "is_guarded": is_guarded})

    def _write(self, item: dict[str, Any]) -> None:
        # The engine would not find a secret that lies in two pieces.
        text: str = masked(self._run, json.dumps(to_json(item, "the item", lenient=True), separators=(",", ":")))
        for start in range(0, len(text), _LONGEST_PIECE):
            end: int = start + _LONGEST_PIECE
            self._emitter.emit(ITEM, [start, text[start:end], end >= len(text)])


class _LastingPart(Part):
    def void(self) -> None:
        """What earlier executions have written rests on recorded steps, and stays true."""


@asynccontextmanager
async def replayed_items(run: hf.Run) -> AsyncIterator[Items]:
    """For code that a replay executes again. Leaving waits until the store has the items, so they keep their order."""
    async with _LastingPart(run, PAGE) as part:
        yield Items(run, part)


def unordered_items(run: hf.Run) -> Items:
    """For short items whose place in the stream does not matter. Writing them waits for nothing."""
    execution = run._execution
    return Items(run, Emitter(execution.owner.connection.send, execution=execution.number, part=f"{PAGE}-steps"))
