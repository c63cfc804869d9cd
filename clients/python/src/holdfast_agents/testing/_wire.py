"""OpenAI's two formats, chat completions and responses, as far as a scripted model needs them."""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Callable, Iterator
from typing import Any

from ._script import Message, Turn

_Object = dict[str, Any]


def read_chat(request: _Object) -> list[Message]:
    return [
        Message(
            message["role"],
            _text(message.get("content")),
            [_call(call["id"], call["function"]) for call in message.get("tool_calls") or ()],
            message.get("tool_call_id"),
        )
        for message in request["messages"]
    ]


def read_responses(request: _Object) -> list[Message]:
    if isinstance(request["input"], str):
        return [Message("user", request["input"])]
    messages: list[Message] = []
    for item in request["input"]:
        if item.get("type") == "function_call_output":
            messages.append(Message("tool", _text(item["output"]), call_id=item["call_id"]))
        elif item.get("type") == "function_call":
            if not messages or messages[-1].role != "assistant":
                messages.append(Message("assistant"))
            messages[-1].calls.append(_call(item["call_id"], item))
        elif "role" in item:
            messages.append(Message(item["role"], _text(item.get("content"))))
    return messages


def check_chat(messages: list[Message]) -> None:
    """Chat completions demand that the results of an answer's calls follow it directly, one for each call."""
    awaited: list[str] = []
    for message in messages:
        if message.role != "tool":
            if awaited:
                raise ValueError(f"the conversation has no result for the call {awaited[0]} directly after that call")
            awaited = [call["id"] for call in message.calls]
        elif message.call_id in awaited:
            awaited.remove(message.call_id)
        else:
            raise ValueError(f"the result for {message.call_id} answers no open call of the message before it")


def check_responses(request: _Object, messages: list[Message]) -> None:
    """Responses demand that each result has its call, unless the provider keeps the earlier part."""
    if request.get("previous_response_id") or request.get("conversation"):
        return
    asked = {call["id"] for message in messages for call in message.calls}
    for message in messages:
        if message.role == "tool" and message.call_id not in asked:
            raise ValueError(f"the conversation has no call for the result with the id {message.call_id}")


def write_chat(request: _Object, turn: Turn) -> tuple[_Object, list[_Object]]:
    """Returns the answer as a whole, and as the events of a stream."""
    calls = [
        {"index": index, "id": _id("call"), "type": "function", "function": _function(call)}
        for index, call in enumerate(turn.get("calls", ()))
    ]
    message = {"role": "assistant", "content": turn.get("say"), **({"tool_calls": calls} if calls else {})}
    usage = {"prompt_tokens": 1, "completion_tokens": 1, "total_tokens": 2}
    common = {"id": _id("chatcmpl"), "created": 1, "model": request["model"], "usage": usage}
    choice = {"index": 0, "finish_reason": "tool_calls" if calls else "stop"}
    whole = {**common, "object": "chat.completion", "choices": [{**choice, "message": message}]}
    return whole, [{**common, "object": "chat.completion.chunk", "choices": [{**choice, "delta": message}]}]


def write_responses(request: _Object, turn: Turn) -> tuple[_Object, list[_Object]]:
    output: list[_Object] = [
        {"type": "function_call", "id": _id("fc"), "call_id": _id("call"), "status": "completed", **_function(call)}
        for call in turn.get("calls", ())
    ]
    if "say" in turn:
        text = [{"type": "output_text", "text": turn["say"], "annotations": []}]
        output.insert(0, {"type": "message", "id": _id("msg"), "role": "assistant", "status": "completed"})
        output[0]["content"] = text
    usage: _Object = {"input_tokens": 1, "output_tokens": 1, "total_tokens": 2}
    usage |= {"input_tokens_details": {"cached_tokens": 0}, "output_tokens_details": {"reasoning_tokens": 0}}
    whole = {"id": _id("resp"), "object": "response", "created_at": 1, "model": request["model"], "usage": usage}
    whole |= {"status": "completed", "output": output, "tools": [], "tool_choice": "auto", "parallel_tool_calls": True}

    events: list[_Object] = [{"type": "response.created", "response": {**whole, "status": "in_progress", "output": []}}]
    for index, item in enumerate(output):
        is_text = item["type"] == "message"
        place = {"output_index": index, "item_id": item["id"], "content_index": 0}
        empty = {**item, "content": []} if is_text else {**item, "arguments": ""}
        kind, delta = ("output_text", turn["say"]) if is_text else ("function_call_arguments", item["arguments"])
        events.append({"type": "response.output_item.added", **place, "item": empty})
        if is_text:
            events.append({"type": "response.content_part.added", **place, "part": item["content"][0] | {"text": ""}})
        events.append({"type": f"response.{kind}.delta", **place, "delta": delta, "logprobs": []})
        events.append({"type": "response.output_item.done", **place, "item": item})
    events.append({"type": "response.completed", "response": whole})
    return whole, events


def by_words(events: list[_Object], announce: Callable[[str], object]) -> Iterator[_Object]:
    """Splits the text in the events of either format, and announces each word before its event."""

    def words(text: str) -> Iterator[str]:
        for word in re.findall(r"\s*\S+|\s+", text):
            announce(word)
            yield word

    for event in events:
        if event.get("type") == "response.output_text.delta":
            yield from (event | {"delta": word} for word in words(event["delta"]))
        elif "choices" in event:
            (choice,) = event["choices"]
            for word in words(choice["delta"]["content"] or ""):
                delta: _Object = {"role": "assistant", "content": word}
                yield event | {"usage": None, "choices": [choice | {"delta": delta, "finish_reason": None}]}
            yield event | {"choices": [choice | {"delta": choice["delta"] | {"content": None}}]}
        else:
            yield event


def _id(prefix: str) -> str:
    # Like a real model, this one gives a call another id when it is asked again.
    return f"{prefix}_{secrets.token_hex(8)}"


def _text(content: Any) -> str:
    return content if isinstance(content, str) else "".join(part.get("text", "") for part in content or ())


def _call(id: str, function: _Object) -> _Object:
    return {"id": id, "tool": function["name"], "arguments": json.loads(function["arguments"] or "{}")}


def _function(call: _Object) -> _Object:
    return {"name": call["tool"], "arguments": json.dumps(call.get("arguments", {}))}
