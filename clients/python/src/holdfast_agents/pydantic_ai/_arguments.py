"""Stores the arguments of `agent.run` for a worker, and reads them back."""

from __future__ import annotations

import contextlib
import copy
import functools
from collections.abc import Mapping
from typing import Any

from pydantic import TypeAdapter
from pydantic_ai import (
    Conversation,
    DeferredToolResults,
    ModelMessagesTypeAdapter,
    ModelRequest,
    RunUsage,
    UsageLimits,
    UserPromptPart,
)
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._adapters.conversation import input_text
from .._adapters.given_history import GivenHistory, given_history, sharing_thread
from .._adapters.stored_calls import INPUT, StoredCall
from .._adapters.tool_steps import digest, shown
from .._client.options import RunOptions
from ._history import HISTORY, NAMESPACE, dumped
from ._tokens import ignore_events

FRAMEWORK: str = "Pydantic AI"
_CLASSES: dict[str, type] = {
    "conversation": Conversation,
    "usage": RunUsage,
    "usage_limits": UsageLimits,
    "deferred_tool_results": DeferredToolResults,
}


def requested_input(prompt: Any, options: Mapping[str, Any]) -> Any:
    """The run's input. Other results of deferred calls make another request, as another prompt does."""
    plain: Any = shown(to_jsonable_python(prompt, bytes_mode="base64"))
    if (results := options.get("deferred_tool_results")) is None:
        return plain
    # A RetryPromptPart also has the time of its creation and a random id.
    calls: dict[str, Any] = {
        id: one.content if getattr(one, "part_kind", None) == "retry-prompt" else one
        for id, one in results.calls.items()
    }
    given: Any = to_jsonable_python([results.approvals, calls], bytes_mode="base64", fallback=_described)
    return {"prompt": plain, "deferred_tool_results": digest(given)}


def _described(value: object) -> str:
    """The text of another object may have its address, which differs in each process."""
    return repr(value) if isinstance(value, Exception) else type(value).__name__


def stored_call(
    prompt: Any, options: Mapping[str, Any], run: RunOptions, is_started: bool
) -> tuple[StoredCall, GivenHistory | None]:
    """Returns the call, and the history that the run's first execution must save."""
    given: dict[str, Any] = {name: value for name, value in options.items() if value is not None}
    call: StoredCall = StoredCall(FRAMEWORK, is_started, details={"thread": run.thread})
    call.is_streamed = not is_started and given.pop("event_stream_handler", None) is not None
    if (whole := given.get("conversation")) is not None:
        # Its messages are stored as any other history.
        given |= {HISTORY: whole.messages, "conversation": copy.copy(whole)}
        given["conversation"].messages = []
    if not isinstance(prompt, str) or shown(prompt) is not prompt or "deferred_tool_results" in given:
        given[INPUT] = prompt
    history: GivenHistory | None = None
    thread: str | None = sharing_thread(run, is_started)
    for name, value in given.items():
        written: Any = _written(name, value)
        if name == HISTORY and value and isinstance(written, list) and thread:
            history = GivenHistory(NAMESPACE, thread, written)
            call.details[HISTORY] = history.address
        else:
            call.keep(name, written, run.secrets)
    return call, history


async def restored_arguments(run: hf.Run, call: StoredCall, made: Mapping[str, Any]) -> tuple[Any, dict[str, Any]]:
    """Returns the prompt and the options. `made` has what the worker's factories have made."""
    options: dict[str, Any] = {name: _read(name, value) for name, value in call.values.items()}
    if HISTORY in call.details:
        options[HISTORY] = _read(HISTORY, await given_history(run, NAMESPACE, call.details[HISTORY], HISTORY))
    options |= made
    if "conversation" in made:
        options.pop(HISTORY, None)
    elif "conversation" in options:
        options["conversation"].messages = options.pop(HISTORY)
    if call.is_streamed:  # The steps of streamed requests have other keys.
        options["event_stream_handler"] = ignore_events
    return options.pop(INPUT, input_text(run)), options


def _written(name: str, value: Any) -> Any:
    """Returns something other than JSON for a value that would come back changed, or that often has credentials."""
    if name == "deps" or (name == "model_settings" and isinstance(value, dict) and "extra_headers" in value):
        return NotImplemented
    with contextlib.suppress(TypeError, ValueError):
        if name == HISTORY:
            return dumped(value)
        if name == INPUT and value is not None:
            return dumped([ModelRequest([UserPromptPart(value)])])
        if name not in _CLASSES:
            return value
        if _read(name, written := _adapter(name).dump_python(value, mode="json")) == value:
            return written
    return NotImplemented


def _read(name: str, value: Any) -> Any:
    if name in (HISTORY, INPUT) and value is not None:
        messages: Any = ModelMessagesTypeAdapter.validate_python(value)
        return messages if name == HISTORY else messages[0].parts[0].content
    return _adapter(name).validate_python(value) if name in _CLASSES else value


@functools.cache
def _adapter(name: str) -> TypeAdapter[Any]:
    return TypeAdapter(_CLASSES[name])
