"""Keeps the checkpoints of each thread in one fenced map.

Keys of a map, whose parts are percent-encoded:

    checkpoint/NAMESPACE/ID              the checkpoint without its values, its metadata, and its parent's id
    value/NAMESPACE/CHANNEL/VERSION      the value of a channel; checkpoints share the values that did not change
    write/NAMESPACE/ID/TASK/INDEX        a pending write
    part/DIGEST                          a part of values and writes, such as a message; see _parts.py
    invocation/…                         see _invocation.py
"""

from __future__ import annotations

import asyncio
import base64
import builtins
import json
import secrets
import zlib
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass
from itertools import islice
from typing import Any
from urllib.parse import quote, unquote

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import (
    WRITES_IDX_MAP,
    BaseCheckpointSaver,
    ChannelVersions,
    Checkpoint,
    CheckpointMetadata,
    CheckpointTuple,
    get_checkpoint_id,
    get_checkpoint_metadata,
    writes_sort_key,
)
from langgraph.checkpoint.serde.base import SerializerProtocol

import holdfast_agents as hf

from .._adapters.conversation import own_map
from ._batches import Batch, Changes
from ._masking import masked_value
from ._parts import COMPRESSED, PartReader, PartWriter, compressed


@dataclass(frozen=True)
class Writer:
    """The invocation on whose behalf the saver writes."""

    thread: str
    batch: Batch
    with_checkpoint: dict[str, str]
    with_writes: dict[str, str]
    """These entries are stored atomically with each checkpoint, and with each task's writes."""
    mask: Callable[[str], str] = str
    """Replaces the run's secrets in a text. All values, writes and metadata pass through it before they are packed."""
    claim: Callable[[str, str], None] | None = None
    """Gets the saver's name and each other thread that an inner graph writes, so that an erasure finds it."""


current_writer: ContextVar[Writer | None] = ContextVar("holdfast_langgraph_writer", default=None)


class HoldfastSaver(BaseCheckpointSaver[str]):
    """A checkpointer in Holdfast's store. Under `durable` it refuses the writes of a thread's former owner.

    A run's secrets are masked in its checkpoints, so a graph that goes on from one reads the masks in their place. The
    saver lacks the optional `prune`, `copy_thread` and `delete_for_runs`.

    Args:
        name: Savers with different names keep their threads apart. A run's `thread` in Holdfast is "NAME/THREAD_ID".
        client: The client of the checkpoints and of the graph's runs. The default is `hf.default_client()`.
        serde: LangGraph's serializer, for example one that encrypts.
    """

    def __init__(
        self, *, name: str = "langgraph", client: hf.Client | None = None, serde: SerializerProtocol | None = None
    ) -> None:
        super().__init__(serde=serde)
        self.name: str = name
        self._client: hf.Client | None = client

    @property
    def client(self) -> hf.Client:
        return self._client or hf.default_client()

    def thread_map(self, thread: str) -> hf.Map:
        """Return the fenced map that holds a thread's checkpoints.

        Args:
            thread: LangGraph's `thread_id`.
        """
        return hf.Map(own_map(self.client, f"{self.name}/thread/{thread}", blocks=True))

    def encode(self, value: Any) -> str:
        """Return a value as a text that the store can hold.

        Args:
            value: Anything that the saver's `serde` can write.
        """
        kind, data = self.serde.dumps_typed(value)
        return f"{kind}:{base64.b64encode(data).decode()}"

    def decode(self, text: str) -> Any:
        """Return the value of a stored text.

        Args:
            text: A text from `encode`, or its compressed form.
        """
        kind, _, data = text.rpartition(":")
        if kind.startswith(COMPRESSED):
            return self.serde.loads_typed((kind.removeprefix(COMPRESSED), zlib.decompress(base64.b64decode(data))))
        return self.serde.loads_typed((kind, base64.b64decode(data)))

    def get_tuple(self, config: RunnableConfig) -> CheckpointTuple | None:
        thread, namespace = _address(config)
        entries = self.thread_map(thread)
        if wanted := get_checkpoint_id(config):
            key = _key("checkpoint", namespace, wanted)
            found = [(key, text) for text in entries.read([key]) if text is not None]
        else:
            found = entries.range(_key("checkpoint", namespace, ""), reverse=True, limit=1)
        return self._complete(thread, namespace, self.decode(found[0][1])) if found else None

    def list(
        self,
        config: RunnableConfig | None,
        *,
        filter: dict[str, Any] | None = None,
        before: RunnableConfig | None = None,
        limit: int | None = None,
    ) -> Iterator[CheckpointTuple]:
        wanted = config.get("configurable", {}) if config else {}
        threads = [str(wanted["thread_id"])] if "thread_id" in wanted else [key for key, _ in self._threads().range()]
        namespace = wanted.get("checkpoint_ns")
        prefix = _key("checkpoint", "") if namespace is None else _key("checkpoint", namespace, "")
        last = get_checkpoint_id(before) if before else None

        def matches(head: dict[str, Any]) -> bool:
            id = head["checkpoint"]["id"]
            has_metadata = all(head["metadata"].get(name) == value for name, value in (filter or {}).items())
            return has_metadata and wanted.get("checkpoint_id") in (None, id) and (last is None or id < last)

        found = (
            (thread, unquote(key.split("/")[1]), self.decode(text))
            for thread in threads
            for key, text in self.thread_map(thread).range(prefix)
        )
        newest_first = sorted(found, key=lambda each: str(each[2]["checkpoint"]["id"]), reverse=True)
        yield from islice((self._complete(*each) for each in newest_first if matches(each[2])), limit)

    def put(
        self,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        new_versions: ChannelVersions,
    ) -> RunnableConfig:
        thread, namespace = _address(config)
        values, parent = checkpoint["channel_values"], get_checkpoint_id(config)
        parts = PartWriter(self.encode)
        entries = {
            _key("value", namespace, channel, version): parts.add(_without_secrets(values[channel]))
            for channel, version in new_versions.items()
            if channel in values
        }
        head = {
            "checkpoint": {**checkpoint, "channel_values": {}},
            "metadata": _without_secrets(get_checkpoint_metadata(config, metadata)),
            "parent": parent,
        }
        entries[_key("checkpoint", namespace, checkpoint["id"])] = compressed(self.encode(head))
        if parent is None:
            self._threads().write(put={thread: ""})
        if (writer := _writer_of(thread)) is None:
            self._write_unfenced(thread, Changes(parts, entries))
        else:
            writer.batch.write_checkpoint(Changes(parts, entries | writer.with_checkpoint))
        return _config(thread, namespace, checkpoint["id"])

    def put_writes(
        self, config: RunnableConfig, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = ""
    ) -> None:
        thread, namespace = _address(config)
        writer = _writer_of(thread)

        def encode() -> Changes:
            changes = Changes(PartWriter(self.encode), dict(writer.with_writes) if writer else {})
            for position, (channel, value) in enumerate(writes):
                # Errors, interrupts and resume values have negative indices, and replace their predecessors.
                index = WRITES_IDX_MAP.get(channel, position)
                key = _key("write", namespace, get_checkpoint_id(config), task_id, index)
                stored = [task_path, task_id, index, channel, changes.parts.add(_without_secrets(value))]
                (changes.put if index < 0 else changes.add)[key] = json.dumps(stored, separators=(",", ":"))
            return changes

        if writer is None:
            self._write_unfenced(thread, encode())
        else:
            writer.batch.write_task(task_id, encode)

    def delete_thread(self, thread_id: str) -> None:
        self.thread_map(str(thread_id)).write(clear=True)
        self._threads().write(delete=[str(thread_id)])

    def import_threads(self, source: BaseCheckpointSaver[Any]) -> int:
        """Copies all checkpoints of another checkpointer, and returns their number. Nobody may write meanwhile.

        Args:
            source: The checkpointer that has the threads now.
        """
        count = 0
        for count, saved in enumerate(source.list(None), start=1):  # noqa: B007
            parent = saved.parent_config or _config(*_address(saved.config), None)
            self.put(parent, saved.checkpoint, saved.metadata, saved.checkpoint["channel_versions"])
            tasks: dict[str, builtins.list[tuple[str, Any]]] = {}
            for task, channel, value in saved.pending_writes or ():
                tasks.setdefault(task, []).append((channel, value))
            for place, (task, writes) in enumerate(tasks.items()):
                # The source does not tell the tasks' paths, which only serve to keep this order.
                self.put_writes(saved.config, writes, task, f"{place:08}")
        return count

    def get_next_version(self, current: str | int | None, channel: None) -> str:
        # The random part keeps the values of two forks of a thread apart.
        number = 0 if current is None else int(str(current).partition(".")[0])
        return f"{number + 1:032}.{secrets.token_hex(8)}"

    async def aget_tuple(self, config: RunnableConfig) -> CheckpointTuple | None:
        return await asyncio.to_thread(self.get_tuple, config)

    async def alist(
        self,
        config: RunnableConfig | None,
        *,
        filter: dict[str, Any] | None = None,
        before: RunnableConfig | None = None,
        limit: int | None = None,
    ) -> AsyncIterator[CheckpointTuple]:
        found = self.list(config, filter=filter, before=before, limit=limit)
        while (saved := await asyncio.to_thread(next, found, None)) is not None:
            yield saved

    async def aput(
        self,
        config: RunnableConfig,
        checkpoint: Checkpoint,
        metadata: CheckpointMetadata,
        new_versions: ChannelVersions,
    ) -> RunnableConfig:
        return await asyncio.to_thread(self.put, config, checkpoint, metadata, new_versions)

    async def aput_writes(
        self, config: RunnableConfig, writes: Sequence[tuple[str, Any]], task_id: str, task_path: str = ""
    ) -> None:
        await asyncio.to_thread(self.put_writes, config, writes, task_id, task_path)

    async def adelete_thread(self, thread_id: str) -> None:
        await asyncio.to_thread(self.delete_thread, thread_id)

    def _latest_id(self, thread: str) -> str | None:
        found = self.thread_map(thread).range(_key("checkpoint", "", ""), reverse=True, limit=1)
        return unquote(found[0][0].rpartition("/")[2]) if found else None

    def _threads(self) -> hf.Map:
        return hf.Map(own_map(self.client, f"{self.name}/threads", blocks=True))

    def _write_unfenced(self, thread: str, changes: Changes) -> None:
        if (outer := current_writer.get()) is not None and outer.claim is not None:
            outer.claim(self.name, thread)
        changes.send(self.thread_map(thread), None)

    def _complete(self, thread: str, namespace: str, head: dict[str, Any]) -> CheckpointTuple:
        """Adds the values and the pending writes to a stored checkpoint."""
        entries, checkpoint = self.thread_map(thread), head["checkpoint"]
        versions = checkpoint["channel_versions"]
        texts = entries.read([_key("value", namespace, *pair) for pair in versions.items()])
        values = {channel: text for channel, text in zip(versions, texts, strict=True) if text is not None}
        writes = [self._pending(text) for _, text in entries.range(_key("write", namespace, checkpoint["id"], ""))]
        writes.sort(key=lambda write: writes_sort_key(*write[:3]))
        parts = PartReader(entries, [*values.values(), *(write[-1] for write in writes)], self.decode)
        checkpoint["channel_values"] = {channel: parts.value(text) for channel, text in values.items()}
        return CheckpointTuple(
            _config(thread, namespace, checkpoint["id"]),
            checkpoint,
            head["metadata"],
            _config(thread, namespace, head["parent"]) if head["parent"] else None,
            [(task, channel, parts.value(text)) for _, task, _, channel, text in writes],
        )

    def _pending(self, text: str) -> builtins.list[Any]:
        """Returns a write's path, task, index and channel, and the text of its value."""
        if text.startswith("["):
            return builtins.list(json.loads(text))
        # Earlier releases packed all five together.
        *address, value = self.decode(text)
        return [*address, self.encode(value)]


def _key(*parts: object) -> str:
    return "/".join(quote(str(part), safe="") for part in parts)


def _address(config: RunnableConfig) -> tuple[str, str]:
    return str(config["configurable"]["thread_id"]), config["configurable"].get("checkpoint_ns", "")


def _config(thread: str, namespace: str, checkpoint: str | None) -> RunnableConfig:
    return {"configurable": {"thread_id": thread, "checkpoint_ns": namespace, "checkpoint_id": checkpoint}}


def _writer_of(thread: str) -> Writer | None:
    writer = current_writer.get()
    return writer if writer is not None and writer.thread == thread else None


def _without_secrets(value: Any) -> Any:
    # A graph that a node calls on another thread sees the same secrets, so the writer's thread does not matter.
    writer = current_writer.get()
    return value if writer is None else masked_value(value, writer.mask)
