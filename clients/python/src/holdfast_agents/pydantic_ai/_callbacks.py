"""Makes a replay take the path that the agent's callbacks have chosen in the first execution.

These choose a path: whatever stops a call before its tool, such as `before_tool_execute` or `approval_required`, and
output validators. `_filters` has those that choose tools, and validators of arguments are steps. Functions for
instructions choose no path, but may raise in a replay.
"""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from pydantic_ai import ApprovalRequired, CallDeferred, ModelRetry, RunContext, ToolCallPart, ToolFailed
from pydantic_ai.capabilities import CombinedCapability
from pydantic_ai.durable_exec import JSON_CODEC, CallToolResult
from pydantic_ai.exceptions import SkipToolExecution
from pydantic_core import PydanticSerializationError

import holdfast_agents as hf

from .._adapters.callbacks import answer_of, instructions_of, record_answer, recorded_answer, recorded_steps
from .._adapters.tool_steps import digest, next_numbered, numbered
from .._execution.recording import setting
from .._values.encoding import Mismatch
from .._values.results import record, replay
from ..errors import storable
from ._private import OutputValidator, SystemPromptRunner, unwrap_tool_call_result, wrap_tool_call_result
from ._removed_tools import call_stand_in, has_step
from ._scope import GuardedCall, guarded_call, replayable_run, scope, validated_outputs

_RESULT: Any = CallToolResult
_REJECTED: dict[str, str] = {"retry": "The output was rejected."}
_STOPS: tuple[type[Exception], ...] = (ApprovalRequired, CallDeferred, ModelRetry, SkipToolExecution, ToolFailed)


_wrap: Callable[..., Any] = CombinedCapability.wrap_tool_execute


@functools.wraps(_wrap)
async def _recorded_wrap(capability: Any, ctx: RunContext[Any], *, call: ToolCallPart, **others: Any) -> Any:
    execute = functools.partial(_wrap, capability, ctx, call=call, **others)
    if capability is not ctx.root_capability or (run := replayable_run()) is None:
        return await execute()
    is_step = call.tool_name in scope().steps and not scope().is_answer_released
    return await (_guarded(run, ctx, call, execute) if is_step else execute())


async def _guarded(
    run: hf.Run, context: RunContext[Any], call: ToolCallPart, execute: Callable[[], Awaitable[Any]]
) -> Any:
    key = numbered(run, digest([scope().name, "stopped", call.tool_call_id]))
    known = recorded_answer(run, key)
    guarded = GuardedCall(scope(), was_stopped=known is not None)
    result: Any = None
    failure: Exception | None = None
    try:
        with setting(guarded_call, guarded):
            result = await execute()
    except Exception as error:
        failure = error
    if known is not None:
        return unwrap_tool_call_result(JSON_CODEC.load(_RESULT, known))
    if not guarded.has_step:
        # Pydantic AI wraps what a toolset has raised.
        stop = next((each for each in (failure, failure and failure.__cause__) if isinstance(each, _STOPS)), None)
        if await has_step(run, call):
            objection = repr(stop or failure or result)
            return await call_stand_in(run, context, call, f"a check before the tool objects now: {objection}")
        if stop is not None or failure is None:
            with suppress(PydanticSerializationError):
                outcome = await wrap_tool_call_result(_outcome_of(stop or SkipToolExecution(result)))
                record_answer(run, key, JSON_CODEC.dump(_RESULT, outcome))
    if failure is not None:
        raise failure
    return result


async def _outcome_of(stop: Exception) -> Any:
    if isinstance(stop, SkipToolExecution):
        return stop.result
    raise stop


_validate: Callable[..., Any] = OutputValidator.validate


@functools.wraps(_validate)
async def _recorded_validate(validator: Any, result: Any, run_context: RunContext[Any]) -> Any:
    if (validated := validated_outputs.get()) is not None:
        validated.append(result)
    if (run := replayable_run()) is None or run_context.partial_output:
        return await _validate(validator, result, run_context)

    async def ask() -> tuple[Any] | ModelRetry:
        try:
            return (await _validate(validator, result, run_context),)
        except ModelRetry as retry:
            return retry

    def form(today: tuple[Any] | ModelRetry) -> Any:
        if isinstance(today, ModelRetry):
            return {"retry": storable(today.message)}
        with suppress(hf.NotStorable):
            return {} if today[0] is result else {"output": list(record(today[0], object, "the output"))}
        return {}

    async def inferred(today: Any) -> Any:
        """If the model was asked again, a validator has objected. The last one stands in if none does today."""
        if "retry" in (today or {}) or [validator] != getattr(run_context.agent, "_output_validators", [])[-1:]:
            return None
        return _REJECTED if next_numbered(run, scope().model_stem) in await recorded_steps(run) else None

    answer = await answer_of(run, numbered(run, digest([scope().name, "validator"])), ask, form, inferred)
    if "retry" in answer.form:
        raise answer.today if isinstance(answer.today, ModelRetry) else ModelRetry(answer.form["retry"])
    if isinstance(answer.today, tuple):
        return answer.today[0]
    with suppress(Mismatch):
        return replay(answer.form["output"][0], answer.form["output"][1], object) if answer.form else result
    return result


_prompt: Callable[..., Any] = SystemPromptRunner.run


@functools.wraps(_prompt)
async def _recorded_prompt(runner: Any, run_context: RunContext[Any]) -> Any:
    if (run := replayable_run()) is None:
        return await _prompt(runner, run_context)
    stem = digest([scope().name, "instructions", getattr(runner.function, "__qualname__", "")])
    return await instructions_of(run, stem, lambda: _prompt(runner, run_context))


CombinedCapability.wrap_tool_execute = _recorded_wrap  # type: ignore[method-assign, assignment]
OutputValidator.validate = _recorded_validate  # type: ignore[method-assign, assignment]
SystemPromptRunner.run = _recorded_prompt  # type: ignore[method-assign, assignment]
