"""Passes the text of each model's answer on to the run's stream."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextvars import ContextVar
from typing import Any
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.outputs import LLMResult

import holdfast_agents as hf

from .._adapters.conversation import raise_if_aborted
from .._adapters.page_items import Items
from .._execution.emitter import Emitter
from ..emitting import KeyedEmitter
from ._keys import current_task
from ._marks import HIDDEN_TEXT, marks_of, shown_run

current_forwarder: ContextVar[TextForwarder | None] = ContextVar("holdfast_langgraph_forwarder", default=None)
"""LangChain adds it to the callbacks of every model."""


class TextForwarder(BaseCallbackHandler):
    """Forwards tokens if the model streams, and otherwise the whole text."""

    run_inline: bool = True

    def __init__(self) -> None:
        self._parts: dict[UUID, Emitter] = {}
        self._streamed: dict[UUID, KeyedEmitter] = {}

    def on_chat_model_start(self, serialized: dict[str, Any], messages: Any, *, run_id: UUID, **details: Any) -> None:
        task, call = current_task.get(), hf.current_call()
        if task is None or current_forwarder.get() is not self or HIDDEN_TEXT in marks_of(details):
            return
        if call is None:
            self._parts[run_id] = task.part.child(run_id.hex[-12:])
        elif call.name == task.task.name:  # The node is a step. A model inside a tool does not speak to the user.
            self._parts[run_id] = hf.emitter()
        if run_id in self._parts and (run := hf.current_run()) is not None and run is shown_run.get():
            Items(run, self._parts[run_id]).draft()

    def on_llm_new_token(self, token: Any, *, run_id: UUID, chunk: Any = None, **details: Any) -> None:
        if hf.current_call() is None and (run := hf.current_run()) is not None:
            raise_if_aborted(run)  # Nothing else can end the request of a blocking model.
        # A step cannot take back the half answer of one of its models, so it gets only whole ones.
        if not isinstance(part := self._parts.get(run_id), KeyedEmitter):
            return
        # A token may be a list of blocks, among them the model's reasoning.
        text: Any = token if chunk is None else chunk.message.text
        if text and isinstance(text, str):
            self._streamed[run_id] = part
            part.emit_text(str(text))

    def on_llm_end(self, response: LLMResult, *, run_id: UUID, **details: Any) -> None:
        part, streamed = self._parts.pop(run_id, None), self._streamed.pop(run_id, None)
        if part is not None and streamed is None and response.generations and response.generations[0]:
            part.emit_text(str(response.generations[0][0].text))

    def on_llm_error(self, error: BaseException, *, run_id: UUID, **details: Any) -> None:
        self._parts.pop(run_id, None)
        if (part := self._streamed.pop(run_id, None)) is not None:  # A retry or a fallback may answer in its place.
            part.void()


class TokenForwarder(TextForwarder):
    """LangChain lets a model stream if one of its handlers has these two methods."""

    def tap_output_aiter(self, run_id: UUID, output: AsyncIterator[Any]) -> AsyncIterator[Any]:
        return output

    def tap_output_iter(self, run_id: UUID, output: Iterator[Any]) -> Iterator[Any]:
        return output
