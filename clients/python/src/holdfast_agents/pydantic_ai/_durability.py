"""The capability through which Pydantic AI hands its operations to Holdfast."""

from __future__ import annotations

from collections.abc import Mapping
from contextvars import ContextVar
from typing import Any, ClassVar

from pydantic_ai import AgentRunResult, RunContext
from pydantic_ai.agent import EventStreamHandler
from pydantic_ai.capabilities import WrapRunHandler
from pydantic_ai.durable_exec import JSON_CODEC, BaseDurabilityCapability, DurabilityEngineSpec
from pydantic_ai.models import Model
from pydantic_ai.tools import AgentDepsT
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._tool_steps import ToolOptions, Tools, digest, numbered, recording_run, reject_inside_step, tool_options
from ._backend import StepBackend

_scope: ContextVar[str] = ContextVar("holdfast_pydantic_ai_scope", default="")


class HoldfastDurability(BaseDurabilityCapability[AgentDepsT]):
    """Records the agent's model requests and tool calls as steps. Outside a run of Holdfast it does nothing.

    `tools` gives the effect or the options of tools by their names. The other arguments are those of Pydantic AI's
    own durability capabilities.
    """

    engine_spec: ClassVar[DurabilityEngineSpec] = DurabilityEngineSpec(
        engine_name="Holdfast",
        durable_unit_noun="step",
        durable_container_noun="run",
        codec=JSON_CODEC,
        toolset_lifecycles={"function": "enter-always", "mcp": "enter-in-durable-unit", "dynamic": "enter-never"},
        # Toolsets that are passed to a single run are not wrapped, so their calls would not be recorded.
        unsupported_runtime_toolset_kinds=frozenset({"function", "mcp", "dynamic"}),
        control_flow_error_types=(hf.Suspended,),
    )

    def __init__(
        self,
        tools: Tools | None = None,
        *,
        models: Mapping[str, Model] | None = None,
        event_stream_handler: EventStreamHandler[AgentDepsT] | None = None,
        name: str | None = None,
    ) -> None:
        super().__init__(models=models, event_stream_handler=event_stream_handler, name=name)
        self._tools: dict[str, ToolOptions] = tool_options(tools)

    @property
    def in_durable_context(self) -> bool:
        return recording_run() is not None

    def get_durable_operation_backend(self) -> StepBackend:
        return StepBackend(self.name, self.default_model_id, self._tools, scope=_scope.get)

    async def wrap_run(self, ctx: RunContext[AgentDepsT], *, handler: WrapRunHandler) -> AgentRunResult[Any]:
        run = recording_run()
        if run is None:
            for name, options in self._tools.items():
                reject_inside_step(name, options)
            return await super().wrap_run(ctx, handler=handler)
        # A workflow may run agents side by side, and they may start in another order after a crash. Pydantic AI's own
        # run_id cannot tell them apart, because it is random.
        prompt = to_jsonable_python(ctx.prompt, bytes_mode="base64", fallback=lambda part: type(part).__name__)
        token = _scope.set(numbered(run, digest([_scope.get(), self.name, prompt])))
        try:
            return await super().wrap_run(ctx, handler=handler)
        finally:
            _scope.reset(token)
