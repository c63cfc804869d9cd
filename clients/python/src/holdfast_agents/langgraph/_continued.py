"""Keeps the traces of a crash out of the chunks of a stream that continues from a checkpoint."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.constants import END
from langgraph.pregel import Pregel


class ContinuedChunks:
    def __init__(self, graph: Pregel[Any], config: RunnableConfig, options: Mapping[str, Any]) -> None:
        self._modes: Any = options.get("stream_mode") or graph.stream_mode
        self._is_v2: bool = options.get("version") == "v2"
        self._has_tuples: bool = not isinstance(self._modes, str) or bool(options.get("subgraphs"))
        self._has_cache: bool = graph.cache is not None
        # LangGraph begins with the current values. Those of an unfinished entrypoint are its previous answer.
        state = graph.get_state(config) if graph.stream_channels_asis == END else None
        self._has_old_answer: bool = state is not None and bool(state.tasks) and _has_answer(graph, state.config)

    def cleaned(self, chunk: Any) -> Iterator[Any]:
        """Yields the chunk, or nothing."""
        if self._is_v2:
            mode, data = chunk["type"], chunk["data"]
        else:
            mode = self._modes if isinstance(self._modes, str) else chunk[-2]
            data = chunk[-1] if self._has_tuples else chunk
        if mode == "values" and self._has_old_answer:
            self._has_old_answer = False
            return
        # LangGraph takes the stored update of a finished task for one from its cache.
        if mode == "updates" and isinstance(data, dict) and not self._has_cache:
            data.pop("__metadata__", None)
        yield chunk


def _has_answer(graph: Pregel[Any], config: RunnableConfig) -> bool:
    saver: Any = graph.checkpointer
    return END in saver.get(config)["channel_values"]
