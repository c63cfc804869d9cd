"""Answers in place of a model, so that the example needs no API key."""

import json
import re
from collections.abc import AsyncIterator

from pydantic_ai import ModelMessage, UserPromptPart
from pydantic_ai.models.function import AgentInfo, DeltaToolCall, DeltaToolCalls, FunctionModel


async def answer(messages: list[ModelMessage], _: AgentInfo) -> AsyncIterator[str | DeltaToolCalls]:
    parts = [part for message in messages for part in message.parts]
    wish = next(str(part.content) for part in reversed(parts) if isinstance(part, UserPromptPart))
    latest = str(getattr(parts[-1], "content", ""))
    credit: re.Match[str] | None = re.search(r"(\d+) cents", wish)
    if not (named := re.search(r"order (?P<order>[\w-]+)", wish)):
        yield "Please name your order, as in: Refund order 17."
    elif isinstance(parts[-1], UserPromptPart):
        yield {0: DeltaToolCall("order_credit" if credit else "order_status", json.dumps(named.groupdict()))}
    elif credit and latest.isdigit():
        yield {0: DeltaToolCall("grant_credit", json.dumps(named.groupdict() | {"cents": int(credit[1])}))}
    elif latest == "shipped" and "refund" in wish.lower():
        yield {0: DeltaToolCall("refund", json.dumps(named.groupdict()))}
    else:
        yield f"Order {named['order']}: {latest}"


model = FunctionModel(stream_function=answer)
