"""The UI message stream of Vercel's AI SDK, which has no package for Python."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any, ClassVar, Literal

from .._adapters.call_states import NOT_MADE
from .._adapters.pages import Pending, Turn
from .._adapters.tool_steps import as_text
from ._page import Declined, Page, Refusal, Sent, file_part, text_of, trail_of, value_of
from ._transcript import Call, Changes, Event, Item, Result, State, Text

_DONE: str = "[DONE]"
_HELD: str = "This call waits for the approval of another one."
_WITHDRAWN: str = " […]"
"""Ends a text that no longer counts, on a page that cannot remove it."""
# A tool may send these as they are, with these fields. Early versions of the SDK reject any other field.
_OWN_CHUNKS: dict[str, tuple[str, ...]] = {
    "data": ("id", "data", "transient"),
    "file": ("url", "mediaType"),
    "source-url": ("sourceId", "url", "title"),
    "source-document": ("sourceId", "mediaType", "title", "filename"),
}


class VercelPage(Page):
    headers: ClassVar[dict[str, str]] = {"x-vercel-ai-ui-message-stream": "v1"}

    def __init__(self, sent: Sent, version: int, answer: dict[str, Any] | None = None) -> None:
        """`answer` is the page's last message, if the stream adds to that."""
        self.sent = sent
        self.can_approve = version >= 6
        self._version: int = version
        self._message: str | None = None if answer is None else answer["id"]
        parts: list[dict[str, Any]] = [] if answer is None else answer["parts"]
        self._had: dict[str, dict[str, Any]] = {part["toolCallId"]: part for part in parts if "toolCallId" in part}
        """The calls that the page has already."""
        last: int = max((count for count, part in enumerate(parts, 1) if "toolCallId" in part), default=0)
        self._had_texts: list[str] = [part["text"] for part in _texts({"parts": parts[last:]})]
        """The texts that it has after them."""
        self._unclosed: list[str] = [id for id, part in self._had.items() if not _has_output(part)]
        self._is_first: bool = True
        self._step: list[Item] | None = None
        """The items of the open step."""
        self._step_has_result: bool = False
        self._open: list[Text] = []
        self._arguments: dict[str, Any] = {id: part.get("input") for id, part in self._had.items()}

    @classmethod
    def of(cls, body: Any, version: int) -> VercelPage:
        try:
            # A page that keeps its history on the server sends only its last message.
            messages: list[dict[str, Any]] = body["messages"] if "messages" in body else [body["message"]]
            users: list[int] = [index for index, message in enumerate(messages) if message["role"] == "user"]
            if not users:
                raise Refusal(400, "the request has no message of the user")
            said = (message for message in messages[: users[-1]] if message["role"] in ("user", "assistant"))
            earlier = [{"role": each["role"], "content": text} for each in said if (text := text_of(_texts(each)))]
            last: dict[str, Any] = messages[users[-1]]
            files = [file_part(part["url"], part["mediaType"]) for part in last["parts"] if part["type"] == "file"]
            answer: dict[str, Any] | None = messages[-1] if messages[-1]["role"] == "assistant" else None
            trail: list[str] = trail_of([message.get("id") for message in messages[: users[-1]]])
            results: list[dict[str, Any]] = _last_results(messages[users[-1] - 1]) if users[-1] else []
            turn = Turn(files + _texts(last), results, earlier, message=str(last["id"]), trail=trail)
            intent = "continue" if answer is not None else _intent(body, last["id"])
            return cls(Sent(body["id"], turn, _answers(answer), intent), version, answer)
        except (AttributeError, LookupError, TypeError) as error:
            raise Refusal(422, f"this is no request of the AI SDK's useChat: {error!r}") from None

    @classmethod
    def resuming(cls, chat: str, version: int) -> VercelPage:
        return cls(Sent(chat), version)

    def begin(self, run: str) -> Iterator[str]:
        yield _chunk("start", messageId=self._message or run)

    def show(self, changes: Changes) -> Iterator[str]:
        for text, piece in changes.grown:
            yield _chunk("text-delta", id=text.id, delta=piece)
        if changes.removed:
            yield from self._remove(set(changes.removed))
        known: int = 0
        if self._is_first:
            self._is_first = False
            known = max((count for count, item in enumerate(changes.added, 1) if self._is_known(item)), default=0)
        for index, item in enumerate(changes.added):
            # The page has made some calls itself, so it may know a later result and not an earlier one.
            if index >= known or (isinstance(item, Result) and not self._is_known(item)):
                yield from self._add(item)

    def finish(self, pending: list[Pending], state: Any) -> Iterator[str]:
        if state is not None:
            yield _chunk("data-state", id="state", data=state)
        for each in pending:
            yield from self._ask(each)
        if any(each.kind == "approval" for each in pending):
            # The page sends its approvals only when each other call of the step has a result.
            asked: set[str | None] = {each.call for each in pending}
            for call in (item for item in self._step or () if isinstance(item, Call)):
                if not call.has_result and call.id not in asked:
                    yield _chunk("tool-output-available", toolCallId=call.id, output=_HELD, preliminary=True)
        yield from self._end_step() if pending else self._come_to_rest()
        yield from (_chunk("finish"), _DONE)

    def fail(self, text: str, is_cancelled: bool) -> Iterator[str]:
        if is_cancelled:
            # These are the questions that `_ask` has made into calls.
            yield from (_chunk("tool-output-error", toolCallId=id, errorText=NOT_MADE) for id in self._unclosed)
        yield from self._come_to_rest()
        yield from (_chunk("abort") if is_cancelled else _chunk("error", errorText=text), _DONE)

    def _come_to_rest(self) -> Iterator[str]:
        """A page may send its next request by itself whenever the last step has only answered calls."""
        ends_with_calls: bool = bool(self._had) if self._step is None else any(type(e) is Call for e in self._step)
        if ends_with_calls:
            yield from self._begin_step()
            # The SDK adds a step to the page's message only together with a part.
            yield from (_chunk("text-start", id="end"), _chunk("text-end", id="end"))
        yield from self._end_step()

    def _is_known(self, item: Item) -> bool:
        if isinstance(item, Result):
            part: dict[str, Any] = self._had.get(item.call.id, {})
            # A failed run that goes on can still make a call that the page has seen closed.
            return _has_output(part) and item.is_error == (part["state"] != "output-available")
        return isinstance(item, Call) and item.id in self._had

    def _add(self, item: Item) -> Iterator[str]:
        if isinstance(item, Text | Call) and (self._step is None or self._step_has_result):
            yield from self._begin_step()
        if isinstance(item, Call | Result):
            yield from self._end_texts()
        if self._step is not None:
            self._step.append(item)
        if isinstance(item, Text):
            has_beginning: bool = bool(self._had_texts) and item.text.startswith(self._had_texts[0])
            rest: str = item.text.removeprefix(self._had_texts.pop(0)) if has_beginning else item.text
            self._open.append(item)
            yield from (_chunk("text-start", id=item.id), _chunk("text-delta", id=item.id, delta=rest))
        elif isinstance(item, Call):
            yield self._input(item.id, item.name, item.arguments)
        elif isinstance(item, Result):
            self._step_has_result = True
            yield self._output(item)
        elif isinstance(item, Event):
            yield _event(item)
        elif isinstance(item, State):
            yield _chunk("data-state", id="state", data=item.data)

    def _remove(self, removed: set[Item]) -> Iterator[str]:
        step: list[Item] = self._step or []
        if self._version >= 7 and not removed.isdisjoint(step):
            yield _chunk("reset-step")
            self._step, self._step_has_result, self._open = [], False, []
            for item in step:
                yield from () if item in removed else self._add(item)
            removed = removed.difference(step)
        for text in [text for text in self._open if text in removed]:
            self._open.remove(text)
            yield from (_chunk("text-delta", id=text.id, delta=_WITHDRAWN), _chunk("text-end", id=text.id))
        for call in (item for item in removed if isinstance(item, Call)):
            yield _chunk("tool-output-error", toolCallId=call.id, errorText="The model has taken this call back.")

    def _ask(self, pending: Pending) -> Iterator[str]:
        """The SDK asks only about calls, so anything else becomes one."""
        call: str = pending.call or pending.id
        if call not in self._arguments and (self._step is None or self._step_has_result):
            yield from self._begin_step()
        # The person must see what the answer applies to.
        if call not in self._arguments or self._arguments[call] != pending.arguments:
            yield self._input(call, pending.name, pending.arguments)
        if pending.kind == "approval":
            yield _chunk("tool-approval-request", approvalId=pending.id, toolCallId=call)

    def _input(self, id: str, name: str, arguments: Any) -> str:
        self._arguments[id] = arguments
        return _chunk("tool-input-available", toolCallId=id, toolName=name, input=arguments)

    def _output(self, result: Result) -> str:
        id: str = result.call.id
        self._unclosed = [each for each in self._unclosed if each != id]
        if (self._had.get(id, {}).get("approval") or {}).get("approved") is False and result.is_error:
            return _chunk("tool-output-denied", toolCallId=id)
        if result.is_error:
            return _chunk("tool-output-error", toolCallId=id, errorText=as_text(result.output))
        return _chunk("tool-output-available", toolCallId=id, output=result.output)

    def _begin_step(self) -> Iterator[str]:
        yield from self._end_step()
        self._step, self._step_has_result = [], False
        yield _chunk("start-step")

    def _end_step(self) -> Iterator[str]:
        yield from self._end_texts()
        if self._step is not None:
            self._step = None
            yield _chunk("finish-step")

    def _end_texts(self) -> Iterator[str]:
        texts, self._open = self._open, []
        return (_chunk("text-end", id=text.id) for text in texts)


def _chunk(kind: str, /, **fields: Any) -> str:
    return json.dumps({"type": kind, **fields}, separators=(",", ":"))


def _texts(message: dict[str, Any]) -> list[dict[str, str]]:
    return [{"text": str(part["text"])} for part in message["parts"] if part["type"] == "text" and part["text"]]


def _has_output(part: dict[str, Any]) -> bool:
    return str(part.get("state")).startswith("output-") and not part.get("preliminary")


def _intent(body: dict[str, Any], message: Any) -> Literal["continue", "edit", "regenerate"]:
    if body.get("trigger") == "regenerate-message":
        return "regenerate"
    return "edit" if body.get("messageId") == message else "continue"


def _answers(message: dict[str, Any] | None) -> dict[str, Any]:
    answers: dict[str, Any] = {}
    for part in () if message is None else message["parts"]:
        if part.get("state") == "approval-responded":
            answers[part["approval"]["id"]] = {name: part["approval"].get(name) for name in ("approved", "reason")}
        elif part.get("state") == "output-error":
            answers[part["toolCallId"]] = Declined(str(part.get("errorText")))
        elif part.get("state") == "output-available" and _has_output(part):
            answers[part["toolCallId"]] = part.get("output")
    return answers


def _last_results(message: dict[str, Any]) -> list[dict[str, Any]]:
    """A page may have answered the calls of its own tools without a request, and send the results only now."""
    parts: list[dict[str, Any]] = message.get("parts", [])
    start: int = max((index for index, part in enumerate(parts) if part["type"] == "step-start"), default=0)
    given: dict[str, Any] = _answers({"parts": list(filter(_has_output, parts[start:]))})
    return [value_of(Pending("result", id, id), value) for id, value in given.items()]


def _event(event: Event) -> str:
    kind: str = str(event.data.get("type")) if isinstance(event.data, dict) else ""
    names: tuple[str, ...] = _OWN_CHUNKS.get("data" if kind.startswith("data-") else kind, ())
    given: dict[str, Any] = {name: event.data[name] for name in names if event.data.get(name) is not None}
    if given and given.keys() >= {name for name in names if name in ("data", "url", "sourceId", "mediaType")}:
        return _chunk(kind, **given)
    return _chunk(f"data-{event.name}", data=event.data)
