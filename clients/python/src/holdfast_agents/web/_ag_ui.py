"""AG-UI, through the models of its own package."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime, timezone
from typing import Any

from ag_ui import core
from ag_ui.core import RunFinishedCancelledOutcome  # Versions before 1.0 lack it, and fail here.
from pydantic import BaseModel, ValidationError

from .._adapters.pages import Pending, Turn
from .._adapters.tool_steps import as_text, digest
from ._page import Declined, History, Page, Refusal, Sent, Shown, file_part, text_of, trail_of, value_of
from ._transcript import Call, Changes, Event, Item, Result, State, Text

_APPROVAL: dict[str, Any] = {
    "type": "object",
    "properties": {"approved": {"type": "boolean"}, "reason": {"type": "string"}},
    "required": ["approved"],
}
# A tool may send these as they are. Others could break the order of the stream.
_OWN_EVENTS: dict[str, type[core.BaseEvent]] = {
    "STATE_SNAPSHOT": core.StateSnapshotEvent,
    "STATE_DELTA": core.StateDeltaEvent,
    "ACTIVITY_SNAPSHOT": core.ActivitySnapshotEvent,
    "ACTIVITY_DELTA": core.ActivityDeltaEvent,
    "CUSTOM": core.CustomEvent,
}


class AGUIPage(Page):
    def __init__(self, body: Any) -> None:
        try:
            self._input: core.RunAgentInput = core.RunAgentInput.model_validate(body)
        except ValidationError as error:
            raise Refusal(422, f"this is no request of AG-UI: {error}") from None
        messages: list[Any] = self._input.messages
        users: list[int] = [index for index, message in enumerate(messages) if message.role == "user"]
        if not users:
            raise Refusal(400, "the request has no message of the user")
        self._history: list[Any] = messages[: users[-1] + 1]
        self._had: list[Any] = messages[users[-1] + 1 :]
        """What the page has of the answer."""
        self._shown: list[Item] = []
        self._open: list[Text] = []
        self.left_open = frozenset(call.id for call in _calls(self._history)).difference(_results(self._history))
        has_answer: bool = bool(self._had) or any(each.status == "resolved" for each in self._input.resume or ())
        self.sent = Sent(self._input.thread_id, self._turn(), self._answers(), "continue" if has_answer else "unclear")

    @staticmethod
    def history(history: History) -> dict[str, Any]:
        messages = (message for turn in history.turns for message in [*_said(turn), *_messages(turn.items)])
        return {
            "messages": [json.loads(_data(message)) for message in messages],
            "status": history.status,
            "interrupts": [json.loads(_data(_interrupt(each))) for each in history.pending if each.kind != "result"],
            "state": history.state or {},
        }

    def close_earlier(self, results: list[Result]) -> Iterator[str]:
        for result in results:
            _insert_result(self._history, result)
            yield _result_event(result)
        if results and not self._had:
            yield self._snapshot()

    def begin(self, run: str) -> Iterator[str]:
        yield _data(core.RunStartedEvent(thread_id=self._input.thread_id, run_id=self._input.run_id))

    def show(self, changes: Changes) -> Iterator[str]:
        added: list[Item] = changes.added
        for text, piece in changes.grown:
            if text not in self._open:  # The page had it from an earlier response.
                self._open.append(text)
                yield _data(core.TextMessageStartEvent(message_id=text.id, role="assistant"))
            yield _data(core.TextMessageContentEvent(message_id=text.id, delta=piece))
        if self._had:
            known: int = self._count_known(added)
            self._shown, added, self._had = added[:known], added[known:], []
            yield self._snapshot()
        elif any(not isinstance(item, Event | State) for item in changes.removed):
            removed: set[Item] = set(changes.removed)
            yield from self._end_texts([text for text in self._open if text in removed])
            self._shown = [item for item in self._shown if item not in removed]
            yield self._snapshot()
        for item in added:
            self._shown.append(item)
            yield from self._add(item)

    def finish(self, pending: list[Pending], state: Any) -> Iterator[str]:
        yield from self._end_texts(self._open)
        if state is not None:
            yield _data(core.StateSnapshotEvent(snapshot=state))
        if interrupts := [_interrupt(each) for each in pending if each.kind != "result"]:
            yield self._finished(core.RunFinishedInterruptOutcome(interrupts=interrupts))
        else:
            yield self._finished(None)

    def fail(self, text: str, is_cancelled: bool) -> Iterator[str]:
        yield from self._end_texts(self._open)
        if is_cancelled:
            # A client before 1.0 names no version. It would reject this outcome, and keep its interrupts open.
            yield self._finished(RunFinishedCancelledOutcome() if self._input.protocol_version else None)
        else:
            yield _data(core.RunErrorEvent(message=text))

    def _turn(self) -> Turn:
        *before, last = self._history
        tools = [
            {"name": tool.name, "description": tool.description, "parameters": tool.parameters}
            for tool in self._input.tools or ()
        ]
        said = (message for message in before if message.role in ("user", "assistant"))
        earlier = [{"role": each.role, "content": text} for each in said if (text := _text(each.content))]
        # A page may have answered the calls of its own tools without a request, and send the results only now.
        since: int = max((index for index, message in enumerate(before) if message.role == "user"), default=0)
        names: set[str] = {tool.name for tool in self._input.tools or ()}
        own: set[str] = {call.id for call in _calls(before[since:]) if call.function.name in names}
        results = (item for item in _results(before[since:]).items() if item[0] in own)
        return Turn(
            content=_content(last.content),
            answers=[value_of(Pending("result", id, id), value) for id, value in results],
            earlier=earlier,
            tools=tools,
            state=self._input.state,
            message=last.id,
            trail=trail_of([message.id for message in before]),
            request=digest(self._input.run_id),
        )

    def _answers(self) -> dict[str, Any]:
        cancelled = Declined("The user has cancelled it.")
        resumed = self._input.resume or ()
        answers = {entry.interrupt_id: entry.payload if entry.status == "resolved" else cancelled for entry in resumed}
        return _results(self._had) | answers

    def _count_known(self, items: list[Item]) -> int:
        """The page has all items up to the last one that it has whole. It has applied the events among them."""
        texts = {(message.id, message.content) for message in self._had if message.role == "assistant"}
        calls = {call.id for call in _calls(self._had)}
        results = _results(self._had)

        def is_known(item: Item) -> bool:
            if isinstance(item, Text):
                return (item.id, item.text) in texts
            return item.id in calls if isinstance(item, Call) else isinstance(item, Result) and item.call.id in results

        return max((count for count, item in enumerate(items, 1) if is_known(item)), default=0)

    def _snapshot(self) -> str:
        return _data(core.MessagesSnapshotEvent(messages=[*self._history, *_messages(self._shown)]))

    def _add(self, item: Item) -> Iterator[str]:
        if isinstance(item, Event):
            yield _data(_event(item))
        elif isinstance(item, State):
            yield _data(core.StateSnapshotEvent(snapshot=item.data))
        elif isinstance(item, Text):
            self._open.append(item)
            yield _data(core.TextMessageStartEvent(message_id=item.id, role="assistant"))
            yield _data(core.TextMessageContentEvent(message_id=item.id, delta=item.text))
        elif isinstance(item, Call):
            yield from self._end_texts(self._open)
            id: str = item.id
            yield _data(
                core.ToolCallStartEvent(tool_call_id=id, tool_call_name=item.name, parent_message_id=item.message)
            )
            yield _data(core.ToolCallArgsEvent(tool_call_id=id, delta=json.dumps(item.arguments)))
            yield _data(core.ToolCallEndEvent(tool_call_id=id))
        elif isinstance(item, Result):
            yield from self._end_texts(self._open)
            yield _result_event(item)
            if item.is_error:  # Only a message has a field for an error.
                yield self._snapshot()

    def _end_texts(self, texts: list[Text]) -> Iterator[str]:
        self._open = [text for text in self._open if text not in texts]
        return (_data(core.TextMessageEndEvent(message_id=text.id)) for text in texts)

    def _finished(self, outcome: Any) -> str:
        return _data(core.RunFinishedEvent(thread_id=self._input.thread_id, run_id=self._input.run_id, outcome=outcome))


def _data(event: BaseModel) -> str:
    return event.model_dump_json(by_alias=True)


def _result_id(result: Result) -> str:
    return f"{result.call.message}-{result.call.id}"


def _result_event(result: Result) -> str:
    fields: dict[str, Any] = {"tool_call_id": result.call.id, "content": as_text(result.output), "role": "tool"}
    return _data(core.ToolCallResultEvent(message_id=_result_id(result), **fields))


def _messages(items: list[Item]) -> list[Any]:
    answers: dict[str, core.AssistantMessage] = {}
    for item in items:
        if isinstance(item, Text):
            answers[item.id] = core.AssistantMessage(id=item.id, content=item.text)
        elif isinstance(item, Call):
            answer = answers.setdefault(item.message, core.AssistantMessage(id=item.message))
            function = core.FunctionCall(name=item.name, arguments=json.dumps(item.arguments))
            answer.tool_calls = [*(answer.tool_calls or ()), core.ToolCall(id=item.id, function=function)]
    messages: list[Any] = list(answers.values())
    for result in (item for item in items if isinstance(item, Result)):
        _insert_result(messages, result)
    return messages


def _insert_result(messages: list[Any], result: Result) -> None:
    """A result follows the message with its call, and that message's earlier results."""
    place: int = next((count for count, each in enumerate(messages, 1) if each.id == result.call.message), 0)
    while place < len(messages) and messages[place].role == "tool":
        place += 1
    text: str = as_text(result.output)
    fields: dict[str, Any] = {"content": text, "error": text if result.is_error else None}
    messages.insert(place, core.ToolMessage(id=_result_id(result), tool_call_id=result.call.id, **fields))


def _said(turn: Shown) -> list[core.UserMessage]:
    parts: list[Any] = [{"type": "text"} | part if "text" in part else _media(**part) for part in turn.content]
    content: Any = parts[0]["text"] if len(parts) == 1 and "text" in parts[0] else parts
    return [core.UserMessage(id=turn.message, content=content)] if parts else []


def _media(url: str, media_type: str) -> dict[str, Any]:
    kind: str = media_type.partition("/")[0]
    is_data: bool = url.startswith("data:")
    source = {"type": "data", "value": url.partition(",")[2]} if is_data else {"type": "url", "value": url}
    source["mimeType"] = media_type
    return {"type": kind if kind in ("image", "audio", "video") else "document", "source": source}


def _calls(messages: list[Any]) -> Iterator[core.ToolCall]:
    return (call for message in messages for call in getattr(message, "tool_calls", None) or ())


def _results(messages: list[Any]) -> dict[str, Any]:
    results = (message for message in messages if message.role == "tool")
    return {each.tool_call_id: Declined(each.error) if each.error else _text(each.content) for each in results}


def _text(content: Any) -> str:
    if isinstance(content, list):
        return text_of([{"text": part.text} for part in content if part.type == "text"])
    return str(content or "")


def _content(content: Any) -> list[dict[str, str]]:
    if isinstance(content, str):
        return [{"text": content}] if content else []
    return [{"text": part.text} if part.type == "text" else _file(part.source) for part in content]


def _file(source: Any) -> dict[str, str]:
    url: str = f"data:{source.mime_type};base64,{source.value}" if source.type == "data" else source.value
    return file_part(url, source.mime_type)


def _event(event: Event) -> core.BaseEvent:
    if isinstance(event.data, dict) and (kind := _OWN_EVENTS.get(str(event.data.get("type")))) is not None:
        with suppress(ValidationError):
            return kind.model_validate(event.data)
    return core.CustomEvent(name=event.name, value=event.data)


def _interrupt(pending: Pending) -> core.Interrupt:
    if pending.kind == "input":
        message: str | None = pending.arguments if isinstance(pending.arguments, str) else None
        metadata: dict[str, Any] = {"value": pending.arguments}
        return core.Interrupt(id=pending.id, reason="input_required", message=message, metadata=metadata)
    return core.Interrupt(
        id=pending.id,
        reason="confirmation" if pending.call is None else "tool_call",
        tool_call_id=pending.call,
        message=f"Allow {pending.name} with {as_text(pending.arguments)}?",
        response_schema=_APPROVAL,
        expires_at=None
        if pending.expires is None
        else datetime.fromtimestamp(pending.expires, timezone.utc).isoformat(),
    )
