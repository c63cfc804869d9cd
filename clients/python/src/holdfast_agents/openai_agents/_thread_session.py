"""The session of a thread whose runs were started for the workers, and have none of their own."""

from __future__ import annotations

import json
from typing import Any

from agents import SessionSettings, TResponseInputItem

import holdfast_agents as hf

from .._adapters.conversation import thread_map
from .._adapters.masks import masked
from ._open_calls import _NAMESPACE, session_map

_ITEMS: str = "item/"
_LATEST_STEP: str = "added"


async def thread_items(client: hf.Client, thread: str) -> list[Any]:
    return [json.loads(text) for _, text in await thread_map(client, _NAMESPACE, thread).range(_ITEMS)]


class ThreadSession:
    """Keeps the items behind the thread's fence. `RecordedSession` calls it in steps, and lets an erasure find it."""

    def __init__(self, run: hf.Run, thread: str) -> None:
        self.session_id: str = thread
        self.session_settings: SessionSettings | None = None
        self._run: hf.Run = run
        self._entries: hf.AsyncMap = session_map(run, thread)

    async def get_items(self, limit: int | None = None) -> list[TResponseInputItem]:
        return [json.loads(text) for _, text in reversed(await self._latest(limit))]

    async def add_items(self, items: list[TResponseInputItem]) -> None:
        call: hf.Call = hf.call()
        # Masked items differ from the given ones, so only the key tells that an earlier attempt has added them.
        if call.attempt > 1 and await self._entries.read([_LATEST_STEP]) == [call.key]:
            return
        await self.append(items, call.key)

    async def append(self, items: list[TResponseInputItem], step: str = "") -> None:
        first: int = sum(int(key.removeprefix(_ITEMS)) + 1 for key, _ in await self._latest(1))
        texts: list[str] = [masked(self._run, json.dumps(item)) for item in items]
        put: dict[str, str] = {f"{_ITEMS}{number:010}": text for number, text in enumerate(texts, first)}
        await self._entries.write(put=put | {_LATEST_STEP: step}, token=self._run.token)

    async def pop_item(self) -> TResponseInputItem | None:
        return next(iter(await self._remove(1)), None)

    async def clear_session(self) -> None:
        await self._remove(None)

    async def _remove(self, limit: int | None) -> list[Any]:
        entries: dict[str, str] = dict(await self._latest(limit))
        await self._entries.write(delete=entries, token=self._run.token)
        return [json.loads(text) for text in entries.values()]

    async def _latest(self, limit: int | None) -> list[tuple[str, str]]:
        return [] if limit == 0 else await self._entries.range(_ITEMS, reverse=True, limit=limit)
