"""Makes each request to a model a step."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

from agents import Model, ModelBehaviorError, ModelProvider, ModelResponse
from agents.items import TResponseOutputItem
from agents.usage import deserialize_usage, serialize_usage
from openai._models import construct_type
from openai.types.responses import ResponseCompletedEvent

import holdfast_agents as hf

from .._tool_steps import original_error
from ._scope import Scope, recording_scope


class RecordedProvider(ModelProvider):
    def __init__(self, provider: ModelProvider) -> None:
        self._provider: ModelProvider = provider

    def get_model(self, model_name: str | None) -> Model:
        return recorded(self._provider.get_model(model_name))

    async def aclose(self) -> None:
        await self._provider.aclose()


def recorded(model: Model) -> Model:
    return model if isinstance(model, _RecordedModel) else _RecordedModel(model)


class _RecordedModel(Model):
    """Behaves as the model itself outside a run."""

    def __init__(self, model: Model) -> None:
        self._model: Model = model
        # The base class has defaults for these, so __getattr__ would not forward them.
        for name, member in vars(Model).items():
            if callable(member) and not name.startswith("__") and name not in Model.__abstractmethods__:
                setattr(self, name, getattr(model, name))

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_model"), name)

    async def get_response(self, *arguments: Any, **options: Any) -> ModelResponse:
        scope = recording_scope()
        if scope is None:
            return await self._model.get_response(*arguments, **options)

        async def request() -> str:
            response = await self._model.get_response(*arguments, **options)
            output = [item.model_dump(mode="json", exclude_unset=True, warnings=False) for item in response.output]
            ids = {"response_id": response.response_id, "request_id": response.request_id}
            return json.dumps({"output": output, "usage": serialize_usage(response.usage), **ids})

        stored = json.loads(await _step(scope, request))
        # The OpenAI client does not validate responses either, so that newer fields and values pass.
        items: list[Any] = [construct_type(type_=TResponseOutputItem, value=item) for item in stored["output"]]
        response = ModelResponse([], deserialize_usage(stored["usage"]), stored["response_id"], stored["request_id"])
        response.output = items
        return response

    async def stream_response(self, *arguments: Any, **options: Any) -> AsyncIterator[Any]:
        scope = recording_scope()
        if scope is None:
            async for event in self._model.stream_response(*arguments, **options):
                yield event
            return
        events: asyncio.Queue[Any] = asyncio.Queue()

        async def request() -> str:
            completed = None
            async for event in self._model.stream_response(*arguments, **options):
                if isinstance(event, ResponseCompletedEvent):
                    completed = event
                else:
                    events.put_nowait(event)
            if completed is None:
                raise ModelBehaviorError("the model's stream ended without a complete response")
            return completed.model_dump_json(exclude_unset=True, warnings=False)

        step = asyncio.ensure_future(_step(scope, request))
        step.add_done_callback(lambda _: events.put_nowait(None))
        try:
            while (event := await events.get()) is not None:
                yield event
            # The SDK acts on this event only, so it comes after the step is recorded.
            yield construct_type(type_=ResponseCompletedEvent, value=json.loads(step.result()))
        finally:
            step.cancel()
            await asyncio.wait([step])


async def _step(scope: Scope, request: Callable[[], Awaitable[str]]) -> str:
    was_asked = False

    async def ask() -> str:
        nonlocal was_asked
        was_asked = True
        return await request()

    while True:
        try:
            # The SDK and its client repeat requests by themselves.
            with original_error():
                return str(await scope.run.step(ask, name="model", key=scope.key("model"), effect="pure", attempts=1))
        except hf.StepFailed:
            # Unless the model was asked, this is a failure from before a crash. The SDK's next try has the next key.
            if was_asked:
                raise
