"""Turns what a tool has returned into JSON for the journal, and the outcome of a call into an output for the SDK."""

from __future__ import annotations

import contextlib
from typing import Any

from agents import Agent, FunctionTool, ItemHelpers
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._adapters.tool_steps import Outcome, as_text
from .._values.encoding import Mismatch
from .._values.results import record, replay

_OBJECT: str = "$object"


def encoded(agent: Agent[Any], tool: FunctionTool, output: Any) -> Any:
    """JSON that the SDK shows to the model just as it would show the output."""
    plain = to_jsonable_python(output, fallback=str, bytes_mode="base64")
    if repr(plain) == repr(output):
        return plain
    if tool.output_json_schema is None and not ItemHelpers._convert_tool_output_as_structured(output):
        plain = str(output)
    if agent.tool_use_behavior != "run_llm_again":
        # The object may become the final output. Otherwise it is not stored, because its text may hide fields.
        with contextlib.suppress(hf.NotStorable):
            return {_OBJECT: record(output, object, f"the result of {tool.name}"), "plain": plain}
    return plain


def decoded(outcome: Outcome) -> Any:
    if outcome.kind == "failed":
        return outcome.value if outcome.conflict else f"The call failed: {outcome.value}"
    if outcome.note:
        return f"{outcome.note}\n{as_text(plain_output(outcome.value))}"
    if _is_object(outcome.value):
        data, shape = outcome.value[_OBJECT]
        with contextlib.suppress(Mismatch):
            return replay(data, shape, object)
    return plain_output(outcome.value)


def plain_output(value: Any) -> Any:
    return value["plain"] if _is_object(value) else value


def _is_object(value: Any) -> bool:
    return isinstance(value, dict) and value.keys() == {_OBJECT, "plain"}
