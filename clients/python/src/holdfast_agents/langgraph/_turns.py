"""Reports each answer of a model to the run's journal."""

from __future__ import annotations

import traceback
from contextvars import ContextVar
from typing import Any
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.language_models.chat_models import generate_from_stream
from langchain_core.messages import AIMessage
from langchain_core.outputs import LLMResult

import holdfast_agents as hf

from .._adapters.conversation import AskedCall, ModelTurn, record_turn
from .._adapters.failures import note
from ._keys import current_task
from ._marks import marks_of, shown_run
from ._usage import ask_for_usage

current_recorder: ContextVar[TurnRecorder | None] = ContextVar("holdfast_langgraph_recorder", default=None)
"""LangChain adds it to the callbacks of every model, also if a node does not pass its config on."""


class TurnRecorder(BaseCallbackHandler):
    raise_error: bool = True
    run_inline: bool = True

    def __init__(self, run: hf.Run, errors: list[tuple[BaseException, str]]) -> None:
        """`errors` gets what the models raise outside of steps, each with its task."""
        self._run: hf.Run = run
        self._errors: list[tuple[BaseException, str]] = errors
        self._models: dict[UUID, str] = {}
        self._marks: dict[UUID, dict[str, bool]] = {}
        self._requests: dict[UUID, Any] = {}
        self._begun: set[UUID] = set()

    def on_chat_model_start(self, serialized: dict[str, Any], messages: Any, *, run_id: UUID, **details: Any) -> None:
        self._models[run_id] = str((details.get("metadata") or {}).get("ls_model_name") or "")
        prompts = [each for batch in messages for each in ([batch] if isinstance(batch, str) else batch)]
        read = [(getattr(each, "content", each), getattr(each, "tool_calls", None)) for each in prompts]
        self._requests[run_id] = [read, (details.get("invocation_params") or {}).get("tools")]
        ask_for_usage()
        if shown_run.get() is self._run:
            self._marks[run_id] = marks_of(details)

    def on_llm_new_token(self, token: Any, *, run_id: UUID, chunk: Any = None, **details: Any) -> None:
        self._begun.add(run_id)
        # A node may put the answer together from its chunks.
        if (marks := self._marks.get(run_id)) and hasattr(chunk, "message"):
            chunk.message.response_metadata.update(marks)

    def on_llm_start(self, serialized: dict[str, Any], prompts: Any, *, run_id: UUID, **details: Any) -> None:
        self.on_chat_model_start(serialized, prompts, run_id=run_id, **details)

    def on_llm_error(self, error: BaseException, *, run_id: UUID, **details: Any) -> None:
        self._models.pop(run_id, None)
        self._requests.pop(run_id, None)
        # That function gets a stream that has ended, and refuses an empty one.
        functions = [frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__)]
        note(error, begun=run_id in self._begun or generate_from_stream.__code__ in functions)
        if (task := current_task.get()) is not None and hf.current_call() is None:
            self._errors.append((error, task.task.id))

    def on_llm_end(self, response: LLMResult, *, run_id: UUID, **details: Any) -> None:
        requested = self._models.pop(run_id, "")
        request = self._requests.pop(run_id, None)
        if not response.generations or not response.generations[0]:
            return
        generation = response.generations[0][0]
        message = getattr(generation, "message", None)
        answer = message if isinstance(message, AIMessage) else AIMessage(generation.text)
        answer.response_metadata.update(self._marks.pop(run_id, {}))
        # An answer inside a step is recorded with that step's result.
        if (task := current_task.get()) is not None and hf.current_call() is None:
            task.unrecorded_answers.append(answer)
        usage: Any = answer.usage_metadata or {}
        turn = ModelTurn(
            model=answer.response_metadata.get("model_name") or requested or "unknown",
            text=str(answer.text),
            calls=[AskedCall(call["id"] or "", call["name"], call["args"]) for call in answer.tool_calls],
            input_tokens=usage.get("input_tokens", 0),
            output_tokens=usage.get("output_tokens", 0),
            cached_tokens=usage.get("input_token_details", {}).get("cache_read") or 0,
            cache_write_tokens=usage.get("input_token_details", {}).get("cache_creation") or 0,
            total_tokens=usage.get("total_tokens", 0),
        )
        # A request that is repeated after a crash is paid again, so it is another turn.
        record_turn(self._run, str(run_id), turn, request)
