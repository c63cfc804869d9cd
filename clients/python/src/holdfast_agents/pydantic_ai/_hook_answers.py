"""Makes a replay take the path that the hooks of the agent's capabilities have chosen in the first execution.

A hook lets things pass, stops them with one of Pydantic AI's exceptions, or gives a value of its own. A replay still
calls it. If it answers otherwise, the recorded answer counts, but no new call begins to which it objects now.
"""

from __future__ import annotations

import copy
import functools
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any

from pydantic import TypeAdapter, ValidationError
from pydantic_ai import (
    Agent,
    ApprovalRequired,
    CallDeferred,
    DeferredToolResults,
    ModelResponse,
    ModelRetry,
    RunContext,
    ToolCallPart,
    ToolFailed,
)
from pydantic_ai.capabilities import AbstractCapability, CombinedCapability, Hooks, Instrumentation
from pydantic_ai.durable_exec import BaseDurabilityCapability
from pydantic_ai.exceptions import RetryModelRequest, SkipModelRequest, SkipToolValidation
from pydantic_core import PydanticSerializationError

import holdfast_agents as hf

from .._adapters.authors import as_json
from .._adapters.callbacks import answer_of, record_answer, recorded_answer
from .._adapters.tool_steps import digest, numbered
from .._values.results import record, replay
from ..errors import storable
from ._removed_tools import has_step
from ._scope import replayable_run, scope

RECORDED: dict[str, str] = {
    "before_run": "",
    "before_node_run": "node",
    "wrap_node_run": "node",
    "after_node_run": "result",
    "on_node_run_error": "",
    "before_model_request": "request_context",
    "prepare_model_request": "request_context",
    "wrap_model_request": "request_context",
    "after_model_request": "response",
    "on_model_request_error": "",
    "before_tool_validate": "args",
    "wrap_tool_validate": "args",
    "after_tool_validate": "args",
    "on_tool_validate_error": "",
    "before_output_validate": "output",
    "wrap_output_validate": "output",
    "after_output_validate": "output",
    "on_output_validate_error": "",
    "before_output_process": "output",
    "wrap_output_process": "output",
    "after_output_process": "output",
    "on_output_process_error": "",
    "handle_deferred_tool_calls": "",
}
"""Each hook with the parameter that it passes on. `_callbacks` has the hooks around the execution of a tool."""

_TYPED: dict[str, type] = {kind.__name__: kind for kind in (ModelResponse, DeferredToolResults)}
_STOPS: dict[type[Exception], str] = {
    ModelRetry: "message",
    ToolFailed: "message",
    ApprovalRequired: "metadata",
    CallDeferred: "metadata",
    SkipModelRequest: "response",
    SkipToolValidation: "validated_args",
    RetryModelRequest: "",
    ValidationError: "",
}
"""Each exception with the attribute from which it is made again."""
_PASSED: dict[str, Any] = {}


@dataclass(frozen=True)
class _Result:
    value: Any = None
    error: Exception | None = None

    @classmethod
    async def of(cls, work: Awaitable[Any]) -> _Result:
        try:
            return cls(await work)
        except Exception as error:
            return cls(error=error)

    def get(self) -> Any:
        if self.error is not None:
            raise self.error
        return self.value


class _HookCall:
    """One call of a hook, through all capabilities."""

    def __init__(self, run: hf.Run, hook: str, context: RunContext[Any], arguments: dict[str, Any]) -> None:
        self._run: hf.Run = run
        self._hook: str = hook
        self._context: RunContext[Any] = context
        self._arguments: dict[str, Any] = arguments
        call: ToolCallPart | None = arguments.get("call")
        self._key: str = numbered(run, digest([scope().name, hook, call and call.tool_call_id]))
        self._subject: Any = arguments.get(RECORDED[hook])
        self._inner: _Result | None = None
        """What the handler of a wrapping hook has given."""
        self._path: Any = _path(self._subject)
        if isinstance(self._subject, ModelResponse):  # A hook may change it in place.
            self._arguments = arguments | {"response": copy.deepcopy(self._subject)}

    async def answer(self, ask: Callable[..., Awaitable[Any]], given: dict[str, Any]) -> Any:
        handler: dict[str, Any] = {"handler": self._enter} if "handler" in given else {}
        was_entered: bool = recorded_answer(self._run, f"{self._key}/entered") is not None
        if handler and not was_entered and (known := recorded_answer(self._run, self._key)):
            return _rebuilt(known)

        async def today() -> _Result:
            result = await _Result.of(ask(**given | handler))
            if was_entered and self._inner is None:
                self._object(result)
                result = await _Result.of(self._without_hooks(handler))
            if result.error is not None and not isinstance(result.error, tuple(_STOPS)) and not self._passes(result):
                raise result.error
            return result

        answer = await answer_of(self._run, self._key, today, self._form, self._inferred)
        if answer.is_todays and answer.today is not None:
            return answer.today.get()
        self._object(answer.today)
        if answer.form:
            return _rebuilt(answer.form, answer.today)
        return await self._without_hooks({}) if self._inner is None else self._inner.get()

    async def _enter(self, *arguments: Any) -> Any:
        if self._inner is None and recorded_answer(self._run, f"{self._key}/entered") is None:
            record_answer(self._run, f"{self._key}/entered", True)
        self._inner = await _Result.of(self._arguments["handler"](*arguments))
        self._path = _path(self._inner.value)
        return self._inner.get()

    async def _without_hooks(self, handler: dict[str, Any]) -> Any:
        own = next(each for each in _leaves(self._context) if isinstance(each, BaseDurabilityCapability))
        return await getattr(own, self._hook)(self._context, **self._arguments | handler)

    def _passes(self, result: _Result) -> bool:
        if "handler" in self._arguments and self._inner is None:
            return False
        if (error := self._arguments.get("error") or self._inner and self._inner.error) or result.error:
            return result.error is error
        return bool(_path(result.value) == self._path)

    def _form(self, result: _Result) -> dict[str, Any]:
        if self._passes(result):
            return _PASSED
        if result.error is None:
            return {"value": _stored(result.value)}
        kind, attribute = next(each for each in _STOPS.items() if isinstance(result.error, each[0]))
        if kind is ValidationError:
            return {"stop": ModelRetry.__name__, "value": _stored(storable(str(result.error)))}
        return {"stop": kind.__name__, "value": _stored(getattr(result.error, attribute, None))}

    async def _inferred(self, today: Any) -> Any:
        """A call that has a step has passed, also if the run or the hook is older than this record."""
        if today == _PASSED or today is not None and "stop" not in today and self._hook != "handle_deferred_tool_calls":
            return None
        if not (made := [call.tool_call_id for call in self._calls() if await has_step(self._run, call)]):
            return None
        if "requests" not in self._arguments:
            return _PASSED
        results = DeferredToolResults() if not today else _restored(today["value"])
        results.approvals |= {id: True for id in made if results.approvals.get(id) in (None, False)}
        return {"value": _stored(results)}

    def _calls(self) -> list[ToolCallPart]:
        """The calls that the hook can stop."""
        if (call := self._arguments.get("call")) is not None:
            return [call]
        if (requests := self._arguments.get("requests")) is not None:
            return list(requests.approvals)
        shown = self._arguments.get("response") or self._inner and self._inner.value or self._subject
        response = getattr(shown, "model_response", shown)
        return response.tool_calls if isinstance(response, ModelResponse) else []

    def _object(self, today: _Result | None) -> None:
        value: Any = today and today.value
        kept: set[str] = set()
        if isinstance(value, DeferredToolResults):
            approvals = value.approvals.items()
            kept = {id for id, one in approvals if one is True or getattr(one, "kind", None) == "tool-approved"}
        elif isinstance(value, ModelResponse):
            kept = {call.tool_call_id for call in value.tool_calls}
        elif today is not None and self._passes(today) and "requests" not in self._arguments:
            return
        for id in {call.tool_call_id for call in self._calls()} - kept:
            scope().objections[self._context.run_step, id] = f"the hook {self._hook} objects now"


def _path(value: Any) -> Any:
    """The part of a value that decides which steps follow."""
    if isinstance(value, ModelResponse):
        return [[call.tool_call_id, call.tool_name, as_json(call.args)] for call in value.tool_calls]
    return isinstance(value, DeferredToolResults)


def _stored(value: Any) -> Any:
    """None if the value cannot be stored."""
    try:
        if (name := type(value).__name__) in _TYPED:
            return {"type": name, "data": _adapter(name).dump_python(value, mode="json")}
        return {"data": list(record(value, object, "the value of a hook"))}
    except (hf.NotStorable, PydanticSerializationError):
        return None


def _restored(stored: dict[str, Any]) -> Any:
    if "type" in stored:
        return _adapter(stored["type"]).validate_python(stored["data"])
    return replay(stored["data"][0], stored["data"][1], object)


@functools.cache
def _adapter(name: str) -> TypeAdapter[Any]:
    return TypeAdapter(_TYPED[name])


def _rebuilt(form: dict[str, Any], today: _Result | None = None) -> Any:
    if form["value"] is None:
        if today is None:
            raise hf.NotStorable("a hook has given a value that could not be stored, and does not give one now")
        return today.get()
    value: Any = _restored(form["value"])
    if "stop" not in form:
        return value
    kind, attribute = next(each for each in _STOPS.items() if each[0].__name__ == form["stop"])
    if today is not None and isinstance(today.error, kind):
        raise today.error
    raise kind(value) if attribute else kind()


def _leaves(context: RunContext[Any]) -> list[AbstractCapability[Any]]:
    leaves: list[AbstractCapability[Any]] = []
    if context.root_capability is not None:
        context.root_capability.apply(leaves.append)
    return leaves


@functools.cache
def _passive_kinds() -> tuple[type, ...]:
    """The hooks of these capabilities depend on nothing but the run. Every agent has the last ones."""
    built_in: list[AbstractCapability[Any]] = []
    Agent().root_capability.apply(built_in.append)
    return (BaseDurabilityCapability, Instrumentation, *map(type, built_in))


def _has_hook(capability: AbstractCapability[Any], hook: str) -> bool:
    if isinstance(capability, Hooks) and capability._get(hook):
        return True
    inherited = getattr(Hooks if isinstance(capability, Hooks) else AbstractCapability, hook)
    return getattr(type(capability), hook) is not inherited and not isinstance(capability, _passive_kinds())


def _record(hook: str) -> None:
    original: Callable[..., Awaitable[Any]] = getattr(CombinedCapability, hook)

    @functools.wraps(original)
    async def recorded(capability: Any, ctx: RunContext[Any], *given: Any, **arguments: Any) -> Any:
        arguments |= zip([RECORDED[hook]], given, strict=False)
        ask = functools.partial(original, capability, ctx)
        run = replayable_run() if capability is ctx.root_capability and not ctx.partial_output else None
        if run is None or not any(_has_hook(each, hook) for each in _leaves(ctx)):
            return await ask(**arguments)
        return await _HookCall(run, hook, ctx, arguments).answer(ask, arguments)

    setattr(CombinedCapability, hook, recorded)


for _hook in RECORDED:
    _record(_hook)
