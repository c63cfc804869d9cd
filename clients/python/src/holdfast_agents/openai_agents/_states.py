"""Tells the runs apart that go on from the SDK's RunState, after its caller has decided about the interruptions."""

from __future__ import annotations

from typing import Any

from agents import RunContextWrapper, RunState, ToolApprovalItem
from pydantic_core import to_jsonable_python

from .._adapters.tool_steps import digest
from ._result import Input


def plain_input(input: Input) -> Any:
    """A state is known by its open calls and the decisions about them, because its other parts differ in a replay."""
    if not isinstance(input, RunState):
        return to_jsonable_python(input)
    calls: list[ToolApprovalItem] = input.get_interruptions()
    return {
        "decisions": [{"tool": item.name, "call": item.call_id, "approved": _decision(input, item)} for item in calls]
    }


def requested_input(input: Input) -> Any:
    """The plain input, and what the caller of a state tells the model. Other words make another request."""
    if not isinstance(input, RunState):
        return plain_input(input)
    reasons: list[str | None] = [_rejection(input, item) for item in input.get_interruptions()]
    words: dict[str, Any] = {"input": to_jsonable_python(input.pending_input), "rejections": reasons}
    return plain_input(input) | {key: value for key, value in words.items() if any(value)}


def _decision(state: RunState[Any], item: ToolApprovalItem) -> bool | None:
    context, item = _deciding_context(state, item)
    return context.is_tool_approved(item.name or "", item.call_id or "")


def _rejection(state: RunState[Any], item: ToolApprovalItem) -> str | None:
    context, item = _deciding_context(state, item)
    return context.get_rejection_message(item.name or "", item.call_id or "", existing_pending=item)


def _deciding_context(state: RunState[Any], item: ToolApprovalItem) -> tuple[RunContextWrapper[Any], ToolApprovalItem]:
    if (inner := state._find_nested_approval_state(item)) is not None:
        return _deciding_context(*inner)
    assert state._context is not None
    return state._context, item


def run_id(id: str, input: Input) -> str:
    """Each round of an approval loop is a run of its own. Another decision about the same calls is refused."""
    if not isinstance(input, RunState):
        return id
    return f"{id}.{digest([len(input._model_responses), [item.call_id for item in input.get_interruptions()]])[:12]}"
