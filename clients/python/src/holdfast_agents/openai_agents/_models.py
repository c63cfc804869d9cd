"""Makes each request to a model a step. A streamed answer is recorded like any other, so either can be replayed."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import replace
from typing import Any

from agents import Model, ModelBehaviorError, ModelResponse, ModelSettings, Usage, UserError
from agents.items import TResponseOutputItem
from agents.usage import deserialize_usage, serialize_usage
from openai.types.responses import ResponseCompletedEvent, ResponseOutputItemDoneEvent

import holdfast_agents as hf

from .._adapters.conversation import AskedCall, ModelTurn, record_turn
from .._adapters.failures import Probe, note
from .._adapters.outages import request_step
from .._adapters.usage import awith_usage
from ._events import TURN_DECISION, completion_of, events_of
from ._filters import restore_offers
from ._newest_input import probe_input
from ._private import _response_usage_to_usage, construct_type
from ._removed_tools import add_stand_ins
from ._scope import Scope, parsed_arguments

_OPTIONAL: tuple[str, ...] = ("raw_usage", *TURN_DECISION)


class RecordedModel(Model):
    def __init__(self, model: Model, scope: Scope) -> None:
        self._model: Model = model
        self._scope: Scope = scope
        # The base class has defaults for these, so __getattr__ would not forward them.
        for name, member in vars(Model).items():
            if callable(member) and not name.startswith("__") and name not in Model.__abstractmethods__:
                setattr(self, name, getattr(model, name))

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_model"), name)

    async def get_response(self, *arguments: Any, **options: Any) -> ModelResponse:
        async def request() -> ModelResponse:
            if self._scope.streaming == "tokens":
                return await self._read(self._stream(arguments, options), lambda event: None, [])
            response: ModelResponse = await self._model.get_response(*arguments, **options)
            self._emit(_turn(self._model, response).text)
            return response

        return await self._recorded(request, _named(arguments, options))

    async def stream_response(self, *arguments: Any, **options: Any) -> AsyncIterator[Any]:
        events: asyncio.Queue[Any] = asyncio.Queue()
        completed: list[ResponseCompletedEvent] = []

        async def request() -> ModelResponse:
            return await self._read(self._stream(arguments, options), events.put_nowait, completed)

        step = asyncio.ensure_future(self._recorded(request, _named(arguments, options)))
        step.add_done_callback(lambda _: events.put_nowait(None))
        try:
            while (event := await events.get()) is not None:
                yield event
            for event in () if completed else events_of(step.result()):
                yield event
            # The SDK acts on this event only, so it comes after the step is recorded.
            last = completed[-1] if completed else completion_of(step.result())
            last.response.output = step.result().output
            yield last
        finally:
            step.cancel()
            await asyncio.wait([step])

    async def _stream(self, arguments: tuple[Any, ...], options: dict[str, Any]) -> AsyncIterator[Any]:
        """The model's events. The SDK raises a reported error without its fields, so they are noted here."""

        def stream(asks_for_usage: bool) -> AsyncIterator[Any]:
            def asking(value: Any) -> Any:
                is_open = asks_for_usage and isinstance(value, ModelSettings) and value.include_usage is None
                return replace(value, include_usage=True) if is_open else value

            named = {name: asking(value) for name, value in options.items()}
            return self._model.stream_response(*map(asking, arguments), **named)

        reported: Any = None
        try:
            async for event in awith_usage(_name(self._model), stream):
                reported = reported or _reported_error(event)
                yield event
        except Exception as error:
            note(error, body=reported)
            raise

    async def _read(
        self, events: AsyncIterator[Any], forward: Callable[[Any], None], completed: list[ResponseCompletedEvent]
    ) -> ModelResponse:
        """Reads a model's stream. Its last event goes to `completed`, and all others to `forward`."""
        items: list[Any] = []
        has_tokens: bool = False
        async for event in events:
            if isinstance(event, ResponseCompletedEvent):
                completed.append(event)
                continue
            if isinstance(event, ResponseOutputItemDoneEvent):
                items.append(event.item)
            elif event.type in ("response.output_text.delta", "response.refusal.delta"):
                has_tokens = True
                self._emit(event.delta)
            forward(event)
        if not completed:
            raise ModelBehaviorError("the model's stream ended without a complete response")
        response = _response_of(completed[-1])
        # Some providers send their items only one by one.
        response.output = response.output or items
        if not has_tokens:
            self._emit(_turn(self._model, response).text)
        return response

    async def _probe(self, given: dict[str, Any]) -> None:
        options = given | {"input": probe_input(given["input"])}
        if self._scope.streaming != "tokens":
            await self._model.get_response(**options)
            return
        async for _ in self._stream((), options):
            pass

    def _emit(self, text: str) -> None:
        if text and self._scope.streaming != "off":
            hf.emit_text(text)

    async def _recorded(self, request: Callable[[], Awaitable[ModelResponse]], given: dict[str, Any]) -> ModelResponse:
        scope, was_asked = self._scope, False

        async def ask() -> str:
            nonlocal was_asked
            was_asked = True
            if scope.lacks_history:
                raise UserError(
                    f"the session {scope.session_id!r} no longer has the items that this run has read from it: "
                    "continue with the same stored session, or cancel the run"
                )
            response = await request()
            parts = [part for item in response.output if item.type == "message" for part in item.content]
            if any(part.type == "refusal" for part in parts) and (note_refusal := scope.on_refusal()) is not None:
                await note_refusal()
            return _stored(response, scope)

        async def on_refusal() -> None:
            if (note_refusal := scope.on_refusal()) is not None:
                await note_refusal()

        probe = Probe(lambda: self._probe(given), None if scope.on_refusal() is None else on_refusal)

        while True:
            try:
                key, recorded = await request_step(
                    scope.run, lambda: scope.key("model"), ask, probe=probe, change=scope.change
                )
                response = _restored(recorded)
            except hf.StepFailed:
                # Unless the model was asked, this failure is from before a crash. The SDK's next try has the next key.
                if was_asked:
                    raise
            else:
                scope.calls = [(item.call_id, item.name) for item in response.output if item.type == "function_call"]
                record_turn(scope.run, key, _turn(self._model, response), _prompt(given))
                await restore_offers(scope, key, given.get("tools", []), given.get("handoffs", []), response)
                if not was_asked:
                    await add_stand_ins(scope, given.get("tools", []), given.get("handoffs", []), response)
                return response


def _reported_error(event: Any) -> Any:
    if event.type == "response.incomplete":
        return {"code": getattr(event.response.incomplete_details, "reason", None)}
    if event.type == "response.failed":
        return event.response.error
    return event if event.type in ("error", "response.error") else None


def _named(arguments: tuple[Any, ...], options: dict[str, Any]) -> dict[str, Any]:
    names = ("system_instructions", "input", "model_settings", "tools", "output_schema", "handoffs", "tracing")
    return dict(zip(names, arguments, strict=False)) | options


def _prompt(given: dict[str, Any]) -> list[Any]:
    """What the model reads of a request."""
    parts = ("name", "description", "params_json_schema")
    tools = [getattr(tool, part, None) for tool in given.get("tools") or () for part in parts]
    return [given.get("system_instructions"), given.get("input"), tools]


def _name(model: Model) -> str:
    return name if isinstance(name := getattr(model, "model", None), str) else type(model).__name__


def _stored(response: ModelResponse, scope: Scope) -> str:
    output = [item.model_dump(mode="json", exclude_unset=True, warnings=False) for item in response.output]
    stored = {"output": output, "usage": serialize_usage(response.usage)}
    ids = {"response_id": response.response_id, "request_id": response.request_id}
    # If this run is cancelled, the session's next run finds the answer and its calls by these.
    place = {} if scope.session_id is None else {"session": scope.session_id, "scope": scope.name}
    more = {name: value for name in _OPTIONAL if (value := getattr(response, name, None)) is not None}
    return json.dumps(stored | ids | place | more, ensure_ascii=False, separators=(",", ":"))


def _restored(text: str) -> ModelResponse:
    stored = json.loads(text)
    # The OpenAI client does not validate responses either, so that newer fields and values pass.
    if "response" in stored:  # Earlier releases stored the last event of a stream.
        return _response_of(construct_type(type_=ResponseCompletedEvent, value=stored))
    items: list[Any] = [construct_type(type_=TResponseOutputItem, value=item) for item in stored["output"]]
    response = ModelResponse([], deserialize_usage(stored["usage"]), stored["response_id"], stored["request_id"])
    response.output = items
    vars(response).update({name: stored[name] for name in _OPTIONAL if name in stored})
    return response


def _response_of(completed: Any) -> ModelResponse:
    whole = completed.response
    usage = _response_usage_to_usage(whole.usage) if whole.usage else Usage(requests=1)
    response = ModelResponse([], usage, whole.id, getattr(whole, "_request_id", None))
    response.output = whole.output
    if (control := getattr(completed, "_agents_control", None)) is not None:
        vars(response).update({name: getattr(control, name, None) for name in TURN_DECISION})
    return response


def _turn(model: Model, response: ModelResponse) -> ModelTurn:
    usage = response.usage
    items: list[Any] = response.output
    parts = [part for item in items if item.type == "message" for part in item.content or ()]
    text = "".join(getattr(part, "text", None) or getattr(part, "refusal", None) or "" for part in parts)
    calls = [
        AskedCall(item.call_id, qualified(item.name, item.namespace), parsed_arguments(item.arguments))
        for item in items
        if item.type == "function_call"
    ]
    tokens = usage.input_tokens, usage.output_tokens, usage.input_tokens_details.cached_tokens or 0
    written = getattr(usage.input_tokens_details, "cache_write_tokens", 0) or 0
    return ModelTurn(_name(model), text, calls, *tokens, written, usage.total_tokens)


def qualified(name: str, namespace: str | None) -> str:
    """The name of a called tool, as the table of effects and the journal have it."""
    return name if namespace in (None, "", name) else f"{namespace}.{name}"
