"""Turns what a tool has returned into JSON for the journal, and the outcome of a call into an output for the SDK."""

from __future__ import annotations

import contextlib
from typing import Any

from agents import FunctionTool, ItemHelpers
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._adapters.tool_steps import Outcome, as_text
from .._values.encoding import Mismatch
from .._values.results import record, replay
from .._values.snapshots import Snapshot

_OBJECT: str = "$object"


def encoded(tool: FunctionTool, output: Any, is_inspected: bool, verdicts: list[Any]) -> Any:
    """JSON that the SDK shows to the model just as it would show the output, with the object and its verdicts.

    An object whose text hides a secret is stored only if it `is_inspected`, as by a hook or as the final output.
    """
    plain = to_jsonable_python(output, fallback=str, bytes_mode="base64")
    typed: list[Any] | None = []  # An empty list says that the plain form is the value itself.
    if repr(plain) != repr(output):
        if tool.output_json_schema is None and not ItemHelpers._convert_tool_output_as_structured(output):
            plain = str(output)
        is_kept: bool = is_inspected or not (Snapshot.of(output).has_secret or _has_own_text(output))
        typed = stored(output) if is_kept else None
    if tool.tool_output_guardrails:
        return {_OBJECT: typed, "plain": plain, "verdicts": verdicts}
    return {_OBJECT: typed, "plain": plain} if typed else plain


def decoded(outcome: Outcome) -> Any:
    if outcome.kind == "failed":
        return outcome.value if outcome.conflict else f"The call failed: {outcome.value}"
    if outcome.note:
        return f"{outcome.note}\n{as_text(plain_output(outcome.value))}"
    return restored(outcome.value[_OBJECT], outcome.value["plain"]) if _is_wrapped(outcome.value) else outcome.value


def plain_output(value: Any) -> Any:
    return value["plain"] if _is_wrapped(value) else value


def has_lost_object(outcome: Outcome) -> bool:
    """Whether only the text is left of a value that guardrails must judge."""
    return outcome.kind == "returned" and _is_wrapped(outcome.value) and outcome.value[_OBJECT] is None


def verdicts_in(outcome: Outcome) -> list[Any]:
    return list(outcome.value.get("verdicts", ())) if outcome.kind == "returned" and _is_wrapped(outcome.value) else []


def stored(value: Any) -> list[Any] | None:
    """None if the value would not come back equal."""
    with contextlib.suppress(hf.NotStorable):
        return list(record(value, object, "a value for the OpenAI Agents SDK"))
    return None


def restored(typed: list[Any] | None, otherwise: Any = None) -> Any:
    with contextlib.suppress(Mismatch):
        return replay(typed[0], typed[1], object) if typed else otherwise
    return otherwise


def _has_own_text(output: Any) -> bool:
    return "__str__" in vars(type(output)) and hasattr(output, "__dict__")


def _is_wrapped(value: Any) -> bool:
    return isinstance(value, dict) and value.keys() - {"verdicts"} == {_OBJECT, "plain"}
