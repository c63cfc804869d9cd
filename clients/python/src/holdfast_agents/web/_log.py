"""Keeps a page's turns in the map of their thread, so that they are erased and expire with the framework's messages.

page/turn/NUMBER   the `Entry` of a turn
page/start/RUN     the `Start` of the turn that began with this run
page/end/RUN       the `Start` of the turns that follow it
page/shown/RUN     its answer, once that cannot go on; for the root, the texts of the earlier messages
page/read/RUN      the first request that has got the whole answer
"""

from __future__ import annotations

import asyncio
import json
from dataclasses import asdict
from typing import Any

import holdfast_agents as hf

from .._adapters.conversation import own_map, own_thread
from .._adapters.masks import masked
from .._adapters.pages import Memory, Start
from ._chat import ROOT, Chat, Entry

_TURNS: str = "page/turn/"


class ChatLog:
    def __init__(self, memory: Memory) -> None:
        self.memory: Memory = memory
        self._entries: hf.AsyncMap = own_map(memory.client, f"{memory.namespace}/thread/{memory.thread}")

    async def chat(self) -> Chat:
        return Chat([Entry.read(json.loads(text)) for _, text in await self._entries.range(_TURNS)])

    async def start(self, run: str) -> Start | None:
        return None if (fields := await self._read(f"page/start/{run}")) is None else Start.read(fields)

    async def end(self, run: str) -> Start | None:
        return None if (fields := await self._read(f"page/end/{run}")) is None else Start.read(fields)

    async def shown(self, run: str) -> Any:
        return await self._read(f"page/shown/{run}")

    async def reader(self, run: str) -> str | None:
        return (await self._entries.read([f"page/read/{run}"]))[0]

    async def add_reader(self, run: str, request: str) -> None:
        # No run owns this write, so it must not bring the map of an erased conversation back.
        if await self.start(run) is not None:
            await self._entries.write(add={f"page/read/{run}": request})

    async def take(self, run: hf.Run) -> None:
        """Fences the thread's former owner off, and keeps the map for as long as this run."""
        await asyncio.to_thread(own_thread, run, self.memory.namespace, self.memory.thread)
        await self._write(run, {})

    async def add_root(self, run: hf.Run, end: Start, texts: list[dict[str, str]]) -> None:
        await self._write(run, {f"page/end/{ROOT}": end, f"page/shown/{ROOT}": texts})

    async def add_turn(self, run: hf.Run, number: int, entry: Entry, start: Start) -> None:
        await self._write(run, {f"{_TURNS}{number:010}": entry, f"page/start/{entry.run}": start})

    async def end_turn(self, run: hf.Run, number: int, entry: Entry, end: Start, shown: Any) -> None:
        values: dict[str, Any] = {f"page/end/{entry.run}": end, f"page/shown/{entry.run}": shown}
        await self._write(run, values | {f"{_TURNS}{number:010}": entry})

    async def _read(self, key: str) -> Any:
        (text,) = await self._entries.read([key])
        return None if text is None else json.loads(text)

    async def _write(self, run: hf.Run, values: dict[str, Any]) -> None:
        texts = {key: json.dumps(value, default=asdict, separators=(",", ":")) for key, value in values.items()}
        await self._entries.write(put={key: masked(run, text) for key, text in texts.items()}, token=run.token)
