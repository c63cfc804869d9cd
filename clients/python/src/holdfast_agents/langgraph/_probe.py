"""Finds out whether a provider has refused a graph's request for its newest input."""

from __future__ import annotations

import traceback
from collections.abc import Awaitable, Callable
from typing import Any

from langchain_core.language_models import BaseChatModel
from langchain_core.messages import HumanMessage

from .._adapters.failures import PROBE_TEXT, Probe
from ._unanswered import without_input


def probe_after(error: BaseException, on_acceptance: Callable[[], Awaitable[None]], blocks: bool) -> Probe | None:
    """Send it outside of the graph, so that the probe's answer reaches neither its state nor its readers."""
    if (request := _request(error)) is None or (messages := without_input(request["messages"])) is None:
        return None
    if len(messages) < len(request["messages"]):
        messages.append(HumanMessage(PROBE_TEXT))
    model, options = request["self"], request["kwargs"] | {"stop": request.get("stop")}
    # Some models answer only in a stream.
    functions = {frame.f_code.co_name for frame, _ in traceback.walk_tb(error.__traceback__)}
    streams = not functions.isdisjoint({"_stream", "_astream"})

    async def probe() -> object:
        if blocks:
            return list(model.stream(messages, **options)) if streams else model.invoke(messages, **options)
        if streams:
            return [chunk async for chunk in model.astream(messages, **options)]
        return await model.ainvoke(messages, **options)

    return Probe(probe, on_acceptance)


def _request(error: BaseException) -> dict[str, Any] | None:
    """LangChain tells no callback which model is asked. Its methods have the whole request in these variables."""
    for frame, _ in traceback.walk_tb(error.__traceback__):
        variables = dict(frame.f_locals)
        messages = variables.get("messages")
        is_one_request = isinstance(messages, list) and messages and not isinstance(messages[0], list)
        if isinstance(variables.get("self"), BaseChatModel) and is_one_request and "kwargs" in variables:
            return variables
    return None
