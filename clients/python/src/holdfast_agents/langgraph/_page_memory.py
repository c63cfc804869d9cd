"""Lets a page move in the checkpoints of its thread. A position is a checkpoint's id, or None before the first one."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import empty_checkpoint
from langgraph.errors import GraphInterrupt
from langgraph.pregel import Pregel

import holdfast_agents as hf

from .._adapters.call_states import CallState
from .._adapters.pages import Start
from .._execution.recording import setting
from ._batches import Batch
from ._endings import messages_in
from ._saver import HoldfastSaver, Writer, current_writer

_ROLES: dict[str, str] = {"human": "user", "ai": "assistant"}


class GraphMemory:
    call_states: Mapping[str, CallState] = {GraphInterrupt.__name__: "asking"}

    def __init__(self, graph: Pregel[Any], saver: HoldfastSaver, thread: str) -> None:
        self.client: hf.Client = saver.client
        self.namespace: str = saver.name
        self.thread: str = thread
        self._graph: Pregel[Any] = graph
        self._saver: HoldfastSaver = saver

    async def texts(self) -> list[dict[str, str]]:
        said = (each for each in messages_in(await self.messages(None)) if each.type in _ROLES and each.text)
        return [{"role": _ROLES[each.type], "content": str(each.text)} for each in said]

    async def messages(self, checkpoint: str | None) -> Any:
        """The messages of a checkpoint, without the writes that a new input discards. None means the live state."""
        return (await self._graph.aget_state(self._address(checkpoint))).values.get("messages")

    async def position(self, run: hf.Run) -> str | None:
        return await asyncio.to_thread(self._saver._latest_id, self.thread)

    async def move(self, run: hf.Run, start: Start) -> None:
        if start.position == await self.position(run):
            return
        batch = Batch(self._saver.thread_map(self.thread), run.token)
        with setting(current_writer, Writer(self.thread, batch, {}, {})):
            if start.position is None:
                await self._saver.aput(self._address(None), empty_checkpoint(), {"source": "fork", "step": -1}, {})
            else:
                await self._graph.aupdate_state(self._address(start.position), None, as_node="__copy__")

    def _address(self, checkpoint: str | None) -> RunnableConfig:
        named: dict[str, str] = {} if checkpoint is None else {"checkpoint_id": checkpoint}
        return {"configurable": {"thread_id": self.thread, "checkpoint_ns": ""} | named}
