"""Makes a replay take the path that the SDK's callbacks have chosen in the first execution.

These choose a path: the four kinds of guardrails, `needs_approval`, `tool_use_behavior`, `is_enabled` of tools and
handoffs, and an MCP server's `tool_filter`. Functions for instructions choose none, but may raise in a replay.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from agents import (
    GuardrailFunctionOutput,
    ToolGuardrailFunctionOutput,
    ToolInputGuardrailData,
    ToolsToFinalOutputResult,
)

from .._adapters.callbacks import answer_of, recorded_steps
from .._adapters.tool_steps import digest, next_numbered
from ..errors import storable
from ._outputs import restored, stored
from ._scope import Scope, parsed_arguments

T = TypeVar("T")

_ALLOWED: dict[str, Any] = {"behavior": {"type": "allow"}}
_PASSED: dict[str, Any] = {"tripped": False}
_UNCHECKED: str = "its guardrail has failed"
REJECTED: str = "A guardrail has rejected the call."


async def guardrail_output(
    scope: Scope, kind: str, name: str, ask: Callable[[], Awaitable[GuardrailFunctionOutput]]
) -> GuardrailFunctionOutput:
    """The output of an agent's guardrail. `kind` is "input" or "output"."""

    def form(output: GuardrailFunctionOutput) -> Any:
        return {"tripped": True, "info": stored(output.output_info)} if output.tripwire_triggered else _PASSED

    async def inferred(today: Any) -> Any:
        """A tripwire ends the run of the outermost agent before its tools."""
        if today == _PASSED or kind != "input" or not scope.is_whole_run or scope.calls:
            return None
        return _PASSED if any(not step.is_own for step in (await recorded_steps(scope.run)).values()) else None

    answer = await answer_of(scope.run, scope.key("guardrail", kind, name), ask, form, inferred)
    if answer.today is not None and answer.today.tripwire_triggered == answer.form["tripped"]:
        return answer.today
    return GuardrailFunctionOutput(restored(answer.form.get("info")), answer.form["tripped"])


async def tool_guardrail_output(
    scope: Scope, name: str, data: Any, ask: Callable[[], Awaitable[ToolGuardrailFunctionOutput]]
) -> ToolGuardrailFunctionOutput:
    """The output of a guardrail before or after a call. `data` is what the guardrail gets."""
    call, is_input = data.context, isinstance(data, ToolInputGuardrailData)

    def form(output: ToolGuardrailFunctionOutput) -> Any:
        behavior: dict[str, Any] = {part: storable(str(value)) for part, value in output.behavior.items()}
        return _ALLOWED if behavior["type"] == "allow" else {"behavior": behavior, "info": stored(output.output_info)}

    async def inferred(today: Any) -> Any:
        if today == _ALLOWED or not is_input:
            return None
        identity = [scope.name, call.qualified_tool_name, call.tool_call_id, parsed_arguments(call.tool_arguments)]
        return _ALLOWED if next_numbered(scope.run, digest(identity)) in await recorded_steps(scope.run) else None

    answer = await answer_of(scope.run, scope.key("guardrail", is_input, name, call.tool_call_id), ask, form, inferred)
    if answer.is_todays and answer.today is not None:
        return answer.today
    if is_input and answer.form == _ALLOWED:
        behavior: Any = answer.today.behavior if answer.today is not None else {"message": _UNCHECKED}
        scope.objections[call.tool_call_id] = behavior.get("message", REJECTED)
    return ToolGuardrailFunctionOutput(restored(answer.form.get("info")), answer.form["behavior"])


async def was_rejected(scope: Scope, key: str) -> bool:
    """Whether the run has gone on without the step of a call, which a guardrail must then have rejected."""
    steps = await recorded_steps(scope.run)
    return key not in steps and scope.next_answer in steps


async def final_output(
    scope: Scope, ask: Callable[[], Awaitable[ToolsToFinalOutputResult]]
) -> ToolsToFinalOutputResult:
    """The result of a function as `tool_use_behavior`."""

    def form(result: ToolsToFinalOutputResult) -> Any:
        return {"output": stored(result.final_output)} if result.is_final_output else False

    async def inferred(today: Any) -> Any:
        return False if today is not False and scope.next_answer in await recorded_steps(scope.run) else None

    answer = await answer_of(scope.run, scope.key("tool_use_behavior"), ask, form, inferred)
    if answer.today is not None and answer.today.is_final_output == (answer.form is not False):
        return answer.today
    return ToolsToFinalOutputResult(answer.form is not False, restored((answer.form or {}).get("output")))


async def unless_answered(scope: Scope, key: str, ask: Callable[[], Awaitable[T]], otherwise: Callable[[], T]) -> T:
    """A filter may raise in a replay. If the request with this key has its answer, no model reads the filter's list."""
    try:
        return await ask()
    except Exception:
        if (step := (await recorded_steps(scope.run)).get(key)) is None or "result" not in (step.end or {}):
            raise
        return otherwise()
