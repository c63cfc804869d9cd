"""Shows a page what the nodes of its graph write: messages, calls, results and events."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import Any

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.messages import (
    AIMessage,
    BaseMessage,
    RemoveMessage,
    ToolMessage,
    convert_to_messages,
)
from langgraph.constants import START
from langgraph.types import Command, Overwrite

import holdfast_agents as hf

from .._adapters.page_items import Items
from ._descriptions import readable
from ._endings import messages_in
from ._invocation import current_invocation
from ._keys import Task
from ._marks import HIDDEN_CALLS, HIDDEN_TEXT, QUOTES_ERROR, shown_run, shown_text
from ._tokens import current_forwarder


def show_update(items: Items, task: Task) -> None:
    """Shows what a task has written. A graph that is a node also writes the earlier messages."""
    before: dict[str, Any] = {name: each.get() for name, each in task.loop.channels.items() if each.is_available()}
    known: set[str | None] = {message.id for message in messages_in(before)} - {None}
    is_input: bool = task.task.name == START
    # Without a forwarder, the user has asked to keep text out of the stream.
    shows_text: bool = task.shares_state and not is_input and current_forwarder.get() is not None
    present: dict[int | str, BaseMessage] = dict(_identified(before.get("messages", [])))
    asked: int = max((count for count, each in enumerate(present.values(), 1) if each.type == "human"), default=0)
    past: set[int | str] = set(list(present)[:asked])
    for number, (channel, identity, message) in enumerate(_written(task)):
        if identity in past or (message.id is None and identity in present):
            continue
        if isinstance(message, AIMessage) and _quotes_error(message, task):
            message.response_metadata[QUOTES_ERROR] = True
        # A removal has no text, and so takes the text of its message back.
        is_text: bool = isinstance(message, AIMessage | RemoveMessage) and HIDDEN_TEXT not in message.response_metadata
        if channel == "messages" and shows_text and is_text:
            # A message may get its id only after the node that has written it.
            former: BaseMessage | None = present.get(identity, message if task.is_graph else None)
            items.message(message.id or f"{task.task.id}/{number}", shown_text(message), former.text if former else "")
        # The input of the outermost graph has the results of the page's own tools.
        if message.id in known and not (is_input and isinstance(message, ToolMessage) and not task.loop.is_nested):
            continue
        if isinstance(message, ToolMessage):
            _show_result(items, message)
        elif isinstance(message, AIMessage) and HIDDEN_CALLS not in message.response_metadata:
            for call in message.tool_calls:
                items.call(f"{message.id}/{call['id']}", call["id"] or "", call["name"], call["args"])


def _quotes_error(message: AIMessage, task: Task) -> bool:
    """LangChain's `ModelRetryMiddleware` answers with the model's last exception, which is masked as a secret is."""
    errors = [] if (invocation := current_invocation()) is None else invocation.outage.errors
    return any(str(error) and str(error) in message.text for error, id in errors if id == task.task.id)


def _written(task: Task) -> Iterator[tuple[str, int | str, BaseMessage]]:
    """Each written message with its channel and its identity."""
    for channel, value in task.task.writes:
        value = value.value if isinstance(value, Overwrite) else value
        for identity, message in _identified(value if channel == "messages" else list(messages_in(value))):
            yield channel, identity, message


def _identified(value: Any) -> Iterator[tuple[int | str, BaseMessage]]:
    """A dictionary or a pair stands for a message too. Only some reducers give messages an id."""
    for member in value if isinstance(value, list) else [value]:
        with suppress(ValueError, NotImplementedError):  # The graph's own reducer may know further forms.
            (message,) = convert_to_messages([member])
            yield message.id or id(member), message


class EventWriter:
    """Stands before LangGraph's stream writer. It writes to the task's own part, so a repeat takes its events back."""

    def __init__(self, writer: Callable[[Any], None]) -> None:
        # An inner graph may have inherited the writer of its node.
        self._writer: Callable[[Any], None] = writer._writer if isinstance(writer, EventWriter) else writer

    def __call__(self, chunk: Any) -> None:
        self._writer(chunk)
        if (run := hf.current_run()) is not None:
            Items(run, hf.emitter()).event(None, "custom", readable(chunk))


class ResultForwarder(BaseCallbackHandler):
    """Shows a result at once. Its node may have other calls, which wait for a person."""

    run_inline: bool = True

    def on_tool_end(self, output: Any, **details: Any) -> None:
        if (run := hf.current_run()) is not None and run is shown_run.get():
            for message in _results_in(output):
                _show_result(Items(run, hf.emitter()), message)


def _results_in(output: Any) -> Iterator[ToolMessage]:
    found: Iterator[BaseMessage] = messages_in(output.update if isinstance(output, Command) else output)
    return (message for message in found if isinstance(message, ToolMessage))


def _show_result(items: Items, message: ToolMessage) -> None:
    items.result(None, message.tool_call_id, str(message.text), message.status == "error")
