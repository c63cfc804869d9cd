"""Makes the call of a tool a step. Results are Pydantic AI's CallToolResult in JSON, which it keeps readable."""

from __future__ import annotations

import copy
import dataclasses
import functools
import json
from collections.abc import Awaitable, Callable
from typing import Any

from pydantic import BaseModel, TypeAdapter, ValidationError
from pydantic_ai import ModelResponse, RunContext, ToolsetTool
from pydantic_ai.durable_exec import CallToolResult
from pydantic_ai.exceptions import SkipToolExecution

import holdfast_agents as hf

from .._adapters.answers import Place, place_among
from .._adapters.authors import SharedState, as_json, validated
from .._adapters.callbacks import refuse_new_call
from .._adapters.masks import masked
from .._adapters.page_calls import PageCall
from .._adapters.tool_steps import Outcome, ToolStep, as_text, digest, numbered
from .._rules import CallRules
from .._values.encoding import TEXTUAL
from ..errors import storable
from ._readers import author
from ._scope import asked_call, guarded_call, scope

Result = dict[str, Any]
_ALIASED: str = "aliased"
_ERRORS: frozenset[str] = frozenset({"model_retry", "tool_failed", "validation_error"})


async def call_as_step(
    run: hf.Run,
    name: str,
    arguments: dict[str, Any],
    context: RunContext[Any],
    tool: ToolsetTool[Any] | None,
    rules: CallRules,
    execute: Callable[[dict[str, Any]], Awaitable[Result]],
    had_no_effect: Callable[[Result, dict[str, Any]], Awaitable[bool]] | None = None,
) -> Result:
    """`had_no_effect` is asked about an error. Unless it vouches for it, a person must find out what happened."""
    if (guarded := guarded_call.get()) is not None and guarded.scope is scope():
        if guarded.was_stopped:
            raise SkipToolExecution(None)
        guarded.has_step = True
    declared: str = name
    given = identity = as_json(arguments)
    asked = asked_call.get()
    # Validation may generate a part of the arguments anew in each execution. The model's own words stay the same.
    if asked is not None and (asked.tool_name, asked.args_as_dict()) != (name, given) and _knows_calls_by_answer(run):
        name, identity = asked.tool_name, asked.args_as_dict()
    key = numbered(run, digest([scope().name, context.tool_call_id, name, identity]))
    is_hidden = not scope().hidden_tools.isdisjoint((context.run_step, each) for each in (name, declared))
    objection = scope().objections.get((context.run_step, context.tool_call_id or ""))

    async def call(edited: Any) -> Result:
        refuse_new_call(f"the tool {name} is no longer offered" if is_hidden else objection)
        used = _as_recorded(run, arguments, hf.call().arguments) if edited is None else _validated(tool, edited)
        result = await execute(used)
        if rules.effect == "pure":
            if rules.is_read and result["kind"] in _ERRORS:
                raise hf.Refused(as_text(readable(result)))
        elif result["kind"] == "run_cancelled":
            raise TimeoutError(result["message"])
        elif result["kind"] in _ERRORS and not (had_no_effect and await had_no_effect(result, used)):
            # Pydantic AI has caught this error to ask the model for another call.
            raise RuntimeError(f"the tool may have acted before this error: {as_text(readable(result))}")
        elif result["kind"] in _ERRORS:
            note_refusal(as_text(readable(result)))
        return result

    function = scope().functions.get(name)
    shared = SharedState(author(context), lambda: validated(function, {}, rules.name_arguments) | arguments)
    answer = digest([scope().name, context.run_step])
    state = scope().kept_state(context)
    step = ToolStep(name, key, given, rules, answer, readable, place=_place(context), shared=shared, state=state)
    step = dataclasses.replace(step, declared_name=declared)
    return _tool_result(await PageCall(run, step, context.tool_call_id).perform(call))


def note_refusal(reason: str) -> None:
    """Tells the engine that the result stands for a call without an effect, unless an earlier attempt had one."""
    if not hf.call()._findings.may_have_acted:
        hf.call()._findings.watch.facts["refusal"] = storable(reason[:500]) or "the tool has refused the call"


def with_aliases(result: Any, dumped: Any) -> Result:
    """Adds the result as a model reads it without Holdfast. Rules and stored digests know its fields by their names."""
    stored: Result = dumped
    if not isinstance(stored.get("result"), dict | list):
        return stored
    # The first dump has used up a generator, so a second one may have less.
    plain, aliased = (_results().dump_python(result, mode="json", by_alias=each) for each in (None, True))
    return stored | {_ALIASED: aliased} if stored["result"] == plain["result"] != aliased["result"] else stored


@functools.cache
def _results() -> TypeAdapter[Any]:
    return TypeAdapter(CallToolResult)


def _place(context: RunContext[Any]) -> Place | None:
    answer = next((message for message in reversed(context.messages) if isinstance(message, ModelResponse)), None)
    calls = [call for call in (answer.tool_calls if answer else []) if call.tool_name in scope().steps]
    may_ask = {call.tool_call_id for call in calls if scope().steps[call.tool_name].has_approval}
    return place_among([call.tool_call_id for call in calls], context.tool_call_id, may_ask)


def readable(result: Result) -> Any:
    value = next((result[part] for part in ("result", "message", "errors") if part in result), result["kind"])
    return value["return_value"] if isinstance(value, dict) and value.get("kind") == "tool-return" else value


def _knows_calls_by_answer(run: hf.Run) -> bool:
    is_released = scope().is_answer_released
    return run.patched("holdfast: calls are known by their answer") if is_released is None else not is_released


def _validated(tool: ToolsetTool[Any] | None, edited: Any) -> Any:
    try:
        return edited if tool is None else tool.args_validator.validate_python(edited)
    except ValidationError as error:
        raise hf.Refused(f"a person gave arguments that do not fit the tool: {error}") from error


def _as_recorded(run: hf.Run, value: Any, recorded: Any) -> Any:
    """Gives generated parts their first values, which a person has approved and an earlier attempt has sent."""
    if json.loads(masked(run, json.dumps(as_json(value), ensure_ascii=False))) == recorded:
        return value
    if isinstance(value, (str, int, float, *TEXTUAL)):
        return TypeAdapter(type(value)).validate_python(recorded)
    if isinstance(value, list) and isinstance(recorded, list) and len(value) == len(recorded):
        return [_as_recorded(run, *pair) for pair in zip(value, recorded, strict=True)]
    if not isinstance(recorded, dict):
        return value
    if isinstance(value, dict):
        return value | {name: _as_recorded(run, value[name], recorded[name]) for name in value.keys() & recorded.keys()}
    if isinstance(value, BaseModel):
        names = {name: field.serialization_alias or name for name, field in type(value).model_fields.items()}
    else:
        names = (
            {field.name: field.name for field in dataclasses.fields(value)} if dataclasses.is_dataclass(value) else {}
        )
    changed = copy.copy(value) if names else value
    for name, alias in names.items():
        if alias in recorded:  # The class may be frozen.
            object.__setattr__(changed, name, _as_recorded(run, getattr(value, name), recorded[alias]))
    return changed


def _tool_result(outcome: Outcome) -> Result:
    if outcome.kind == "failed":
        return {"kind": "tool_failed", "message": outcome.value}
    result: Result = {"kind": "tool_return", "result": outcome.value} if outcome.kind == "settled" else outcome.value
    result = result.get(_ALIASED, result)
    if outcome.note and result["kind"] == "tool_return":
        return {"kind": "tool_return", "result": {"note": outcome.note, "result": result["result"]}}
    return result
