"""Stores an agent's output with its classes, and makes the call of an output function a step."""

from __future__ import annotations

import inspect
import typing
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any

from pydantic import PydanticUserError, TypeAdapter
from pydantic_ai import ModelRetry, RunContext
from pydantic_ai.exceptions import ToolRetryError
from pydantic_ai.output import NativeOutput, PromptedOutput, TextOutput, ToolOutput
from pydantic_core import to_json

import holdfast_agents as hf

from .._adapters.authors import SharedState, as_json
from .._adapters.page_calls import PageCall
from .._adapters.tool_steps import ToolStep, as_text, digest, numbered
from .._execution.recording import setting
from .._rules import CallRules
from .._values.encoding import UNIONS, Mismatch
from .._values.results import record, replay
from ._calls import Result, note_refusal, readable
from ._readers import author
from ._scope import scope, validated_outputs


def stored_output(output: Any, data: Any, specification: Any) -> dict[str, Any]:
    """What `restored_output` needs beside `data`, which is the output as Pydantic writes it."""
    if type(output) is str:
        return {}
    with suppress(hf.NotStorable):
        return {"typed": record(output, _hint(specification), "the output")}
    # Pydantic can read some values that a step cannot store, such as bytes.
    return {"output": data} if _readings(data, specification) == [output] else {"lost": type(output).__name__}


def restored_output(data: Any, details: dict[str, Any], specification: Any) -> Any:
    """Raises `hf.NotStorable` rather than give an output of another class."""
    if "typed" in details:
        stored, shape = details["typed"]
        try:
            return replay(stored, shape, _hint(specification))
        except Mismatch as error:
            reason = str(error)
    elif "lost" in details:
        reason = f"a {details['lost']} does not come back from JSON as it was"
    elif "output" not in details:
        return data
    elif len(readings := _readings(details["output"], specification)) <= 1:
        return readings[0] if readings else details["output"]
    else:
        reason = f"it fits each of {', '.join(type(reading).__name__ for reading in readings)}"
    raise hf.NotStorable(
        f"the run has completed, but its output cannot be rebuilt: {reason}. Read client.info(id).result['output']"
    )


async def output_as_step(
    run: hf.Run,
    name: str,
    value: Any,
    context: RunContext[Any],
    rules: CallRules,
    call: Callable[[], Awaitable[Any]],
) -> Any:
    """Records `call`, which gives the model's `value` to an output function."""
    hint, arguments = _hint(context.agent and context.agent.output_type), as_json(value)

    async def execute(edited: Any) -> Result:
        if edited is not None:
            raise hf.Refused(f"a person wants these arguments instead: {as_text(edited)}")
        validated: list[object] = []
        try:
            with setting(validated_outputs, validated):
                data, shape = record(await call(), hint, f"the result of the output function {name}")
        except (ModelRetry, ToolRetryError) as retry:
            message = retry.message if isinstance(retry, ModelRetry) else as_text(as_json(retry.tool_retry.content))
            if validated:  # The function has returned, and so has had its effect.
                hf.call()._findings.watch.facts["refusal"] = ""
            else:
                note_refusal(message)
            return {"kind": "model_retry", "message": message}
        return {"kind": "output", "result": data, "shape": shape}

    key = numbered(run, digest([scope().name, context.tool_call_id, name, "output"]))
    arguments = arguments if isinstance(arguments, dict) else {"output": arguments}
    answer = digest([scope().name, context.run_step])
    shared, state = SharedState(author(context)), scope().kept_state(context)
    step = ToolStep(name, key, arguments, rules, answer, readable, shared=shared, state=state)
    outcome = await PageCall(run, step, None).perform(execute)
    if outcome.kind == "failed":
        raise ModelRetry(outcome.value)
    if outcome.kind == "settled":
        readings = _readings(outcome.value, context.agent and context.agent.output_type)
        return readings[0] if len(readings) == 1 else outcome.value
    if outcome.value["kind"] == "model_retry":
        raise ModelRetry(outcome.value["message"])
    return replay(outcome.value["result"], outcome.value["shape"], hint)


def function_names(specification: Any) -> set[str]:
    """The names of output functions in the table. Pydantic AI does not say which one of a union it calls."""
    if isinstance(specification, list | tuple):
        return {name for part in specification for name in function_names(part)}
    parts = _parts(specification)
    functions = {part.__name__ for part in parts if inspect.isroutine(part)}
    return {"output"} if functions and len(parts) > 1 else functions


def output_function(specification: Any, name: str) -> object:
    return next((part for part in _parts(specification) if getattr(part, "__name__", None) == name), None)


def _parts(specification: Any) -> list[Any]:
    """The types and functions that an output_type names, through lists, unions, ToolOutput and its relatives."""
    if isinstance(specification, list | tuple):
        return [found for part in specification for found in _parts(part)]
    if isinstance(specification, NativeOutput | PromptedOutput):
        return _parts(specification.outputs)
    if isinstance(specification, ToolOutput):
        return _parts(specification.output)
    if isinstance(specification, TextOutput):
        return [specification.output_function]
    return _parts(typing.get_args(specification)) if typing.get_origin(specification) in UNIONS else [specification]


def _types(specification: Any) -> list[Any]:
    found: list[Any] = []
    for part in _parts(specification):
        with suppress(NameError):  # A function's hints may name what only a type checker has imported.
            found += _parts(typing.get_type_hints(part).get("return", Any)) if inspect.isroutine(part) else [part]
    return found


def _hint(specification: Any) -> Any:
    """Allows every class, because a validator may return any. Those that are named are found first."""
    union: Any = typing.Union
    return union[(object, *(kind for kind in _types(specification) if kind is not Any))]


def _readings(data: Any, specification: Any) -> list[Any]:
    """The different outputs that this JSON can stand for."""
    readings: list[Any] = []
    for kind in _types(specification):
        with suppress(ValueError, PydanticUserError):
            if (reading := TypeAdapter(kind).validate_json(to_json(data))) not in readings:
                readings.append(reading)
    return readings
