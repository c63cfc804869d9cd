"""Stores the result of a run, so that a repeated request gets an equal one."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from agents import (
    Agent,
    AgentOutputSchema,
    AgentOutputSchemaBase,
    ItemHelpers,
    ModelBehaviorError,
    RunResult,
    RunResultStreaming,
    TResponseInputItem,
    Usage,
)
from agents.usage import deserialize_usage, serialize_usage
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._values.encoding import Mismatch
from .._values.results import record, replay
from ._table import reachable

Input = str | list[TResponseInputItem]
SDKResult = RunResult | RunResultStreaming


@dataclass(frozen=True)
class Result:
    """The part of the SDK's RunResult that can be rebuilt when a completed run is asked for again."""

    final_output: Any
    last_agent: Agent[Any]
    usage: Usage
    _items: list[TResponseInputItem]

    def to_input_list(self) -> list[TResponseInputItem]:
        """The input and the new items, as the input of a next run."""
        return list(self._items)


def live_result(result: SDKResult, input: Input) -> Result:
    items = ItemHelpers.input_to_new_input_list(input) + _new_items(result)
    return Result(result.final_output, result.last_agent, result.context_wrapper.usage, items)


def summary(result: SDKResult, root: Agent[Any]) -> dict[str, Any]:
    """The run's result for the engine. People see its `output`."""
    output, last = result.final_output, result.last_agent
    namesakes = [id(agent) for agent in reachable(root) if agent.name == last.name]
    details: dict[str, Any] = {
        "agent": last.name,
        "namesake": namesakes.index(id(last)) if id(last) in namesakes else 0,
        "usage": serialize_usage(result.context_wrapper.usage),
        "items": _new_items(result),
    }
    shown = to_jsonable_python(output, fallback=str, bytes_mode="base64")
    if type(output) is str:
        for part in _last_parts(details["items"]):
            if part.get("text") == output:
                part["text"] = None  # The store has it as the output.
    else:
        try:
            details["output"], details["shape"] = record(output, _hint(last), "the final output")
        except hf.NotStorable:
            details["output"] = shown
    return {"output": shown, "details": json.dumps(details, ensure_ascii=False, separators=(",", ":"))}


def restored_result(stored: dict[str, Any], root: Agent[Any], input: Input) -> Result:
    details = json.loads(stored["details"])
    namesakes = [agent for agent in reachable(root) if agent.name == details["agent"]]
    last = next(iter(namesakes[details.get("namesake", 0) :]), root)
    if "shape" in details:
        try:
            output = replay(details["output"], details["shape"], _hint(last))
        except Mismatch as error:
            raise hf.Invalid(f"the stored output does not fit the output_type of {last.name!r}: {error}") from None
    else:
        output = _parsed_again(details, last) if "output" in details else stored["output"]
    for part in _last_parts(details["items"]):
        if part.get("text", "") is None:
            part["text"] = output
    items = ItemHelpers.input_to_new_input_list(input) + details["items"]
    return Result(output, last, deserialize_usage(details["usage"]), items)


def _new_items(result: SDKResult) -> Any:
    return to_jsonable_python([item.to_input_item() for item in result.new_items])


def _last_parts(items: list[Any]) -> list[dict[str, Any]]:
    """The content of the model's last message, if the run has ended with one."""
    content = items[-1].get("content") if items and items[-1].get("role") == "assistant" else None
    return content if isinstance(content, list) else []


def _hint(agent: Agent[Any]) -> Any:
    """Allows each class that is loaded, because a tool or an error handler can also give the output."""
    wanted: Any = agent.output_type
    if isinstance(wanted, AgentOutputSchemaBase):
        wanted = getattr(wanted, "output_type", None)
    return wanted | object if wanted is not None else object


def _parsed_again(details: dict[str, Any], agent: Agent[Any]) -> Any:
    """Reads an output without a shape as the SDK has read it: from the text of the model's last message."""
    wanted, parts = agent.output_type, _last_parts(details["items"])
    if wanted in (None, str) or not parts:
        return details["output"]
    schema = wanted if isinstance(wanted, AgentOutputSchemaBase) else AgentOutputSchema(wanted)
    try:
        return schema.validate_json("".join(part.get("text", "") for part in parts))
    except ModelBehaviorError as error:
        raise hf.Invalid(f"the stored output does not fit the output_type of {agent.name!r}: {error}") from None
