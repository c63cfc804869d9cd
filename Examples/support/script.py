"""Answers in place of a model, so that the example needs no API key."""

import re
from collections.abc import AsyncIterator

from pydantic_ai import ModelMessage, ModelResponse, TextPart, ToolCallPart, UserPromptPart
from pydantic_ai.models.function import AgentInfo, DeltaToolCall, DeltaToolCalls, FunctionModel


def decide(messages: list[ModelMessage]) -> TextPart | ToolCallPart:
    parts = [part for message in messages for part in message.parts]
    wish = next(str(part.content) for part in reversed(parts) if isinstance(part, UserPromptPart))
    latest = str(getattr(parts[-1], "content", ""))
    credit: re.Match[str] | None = re.search(r"(\d+) cents", wish)
    if not (named := re.search(r"order (?P<order>[\w-]+)", wish)):
        return TextPart("Please name your order, as in: Refund order 17.")
    if isinstance(parts[-1], UserPromptPart):
        return ToolCallPart("order_credit" if credit else "order_status", named.groupdict())
    if credit and latest.isdigit():
        return ToolCallPart("grant_credit", named.groupdict() | {"cents": int(credit[1])})
    if latest == "shipped" and "refund" in wish.lower():
        return ToolCallPart("refund", named.groupdict())
    return TextPart(f"Order {named['order']}: {latest}")


async def answer(messages: list[ModelMessage], _: AgentInfo) -> ModelResponse:
    return ModelResponse([decide(messages)])


async def stream(messages: list[ModelMessage], _: AgentInfo) -> AsyncIterator[str | DeltaToolCalls]:
    part = decide(messages)
    yield part.content if isinstance(part, TextPart) else {0: DeltaToolCall(part.tool_name, part.args_as_json_str())}


model = FunctionModel(answer, stream_function=stream)
