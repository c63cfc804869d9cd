"""The capability through which Pydantic AI hands its operations to Holdfast."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from pydantic_ai import (
    AbstractToolset,
    Agent,
    AgentRunResult,
    ModelResponse,
    RunContext,
    ToolCallPart,
    ToolDefinition,
    UserError,
)
from pydantic_ai.agent import AbstractAgent, EventStreamHandler
from pydantic_ai.capabilities import (
    AbstractCapability,
    WrapModelRequestHandler,
    WrapOutputProcessHandler,
    WrapRunHandler,
    WrapToolExecuteHandler,
)
from pydantic_ai.durable_exec import JSON_CODEC, BaseDurabilityCapability, DurabilityEngineSpec
from pydantic_ai.models import Model, ModelRequestContext
from pydantic_ai.output import OutputContext
from pydantic_ai.tools import AgentDepsT
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._adapters.authors import conversation_path
from .._adapters.conflicts import raising_conflicts
from .._adapters.conversation import streaming
from .._adapters.prompts import begin_conversation
from .._adapters.tables import (
    Tools,
    read_table,
    reject_inside_step,
)
from .._adapters.tool_steps import recording_run
from .._collisions import warn
from .._effect_origin import within_agent
from .._execution.recording import setting
from .._rules import NO_RULES, CallRules
from . import _callbacks as _callbacks
from . import _filters as _filters
from . import _hook_answers as _hook_answers
from ._backend import StepBackend, response_of
from ._hooks import Supplier, supplier
from ._outputs import function_names, output_as_step, output_function
from ._plain_calls import DURABLE_WAYS, refuse_skipped_rules
from ._removed_tools import add_stand_ins, call_stand_in, is_stand_in
from ._scope import Scope, asked_call, current_scope, is_probing, scope, started
from ._table import Table, is_built_in, leaf_name
from ._tokens import emitting
from ._toolsets import AllTools, BackendTools


class HoldfastDurability(BaseDurabilityCapability[AgentDepsT]):
    """Records the agent's model requests and tool calls as steps.

    Outside a run of Holdfast, a call is refused if a tool has an approval, a lock or a write. Any other call passes
    unrecorded, with one warning.

    The calls of all toolsets and of output functions are recorded, except those of a tool that a capability adds in
    `get_wrapper_toolset`; add it in `get_toolset` instead. A workspace's reads are pure, and its writes and commands
    are unprotected. A tool with `durable=False` has the effect "delegate", unless `tools` has options for it.

    Args:
        tools: The effect or the options of tools, by name. All other tools are unprotected. A prefixed or renamed tool
            has either of its names. A capability's operation is pure, unless you list "CAPABILITY_ID.OPERATION".
        models: Further models that a run may choose, by their ids, as in Pydantic AI's own durability capabilities.
        event_stream_handler: Gets the events of each run inside its steps, so a replay does not repeat them.
        name: The name under which workers know the agent. The default is the agent's own.
        limits: Limits for the agent's runs.
        stream_tokens: Whether the model's tokens go to the run's stream. False keeps all its text out. By default,
            runs from `start` and streamed calls send tokens, and other calls send each answer in one piece.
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
        limits: hf.Limits | None = None,
        stream_tokens: bool | None = None,
    ) -> None:
        super().__init__(models=models, event_stream_handler=event_stream_handler, name=name)
        self._table: Table = Table(read_table(tools))
        self._limits: hf.Limits | None = limits
        self._stream_tokens: bool | None = stream_tokens
        self._has_warned: bool = False

    @property
    def in_durable_context(self) -> bool:
        return recording_run() is not None

    def for_agent(self, agent: AbstractAgent[AgentDepsT, Any]) -> AbstractCapability[AgentDepsT]:
        self._table.other_names.update(function_names(agent.output_type))
        return super().for_agent(agent)

    def get_durable_operation_backend(self) -> StepBackend:
        return StepBackend(self.name, self.default_model_id, self._table)

    def get_wrapper_toolset(self, toolset: AbstractToolset[AgentDepsT]) -> AbstractToolset[AgentDepsT] | None:
        if not self.in_durable_context:
            return super().get_wrapper_toolset(toolset)
        handed_over = {id(wrapper.wrapped) for wrapper in self._toolsets_by_id.values()}
        marked = toolset.visit_and_replace(
            lambda leaf: BackendTools(leaf, leaf, self._table) if id(leaf) in handed_over else leaf
        )
        return AllTools(super().get_wrapper_toolset(marked) or marked, self._table)

    async def wrap_run(self, ctx: RunContext[AgentDepsT], *, handler: WrapRunHandler) -> AgentRunResult[Any]:
        run = recording_run()
        if run is None:
            for name, rules in self._table.declared.items():
                reject_inside_step(name, rules)
            if hf.current_call() is None:
                self._pass_unrecorded(ctx)
            return await super().wrap_run(ctx, handler=handler)
        prompt = to_jsonable_python(ctx.prompt, bytes_mode="base64", fallback=lambda part: type(part).__name__)
        conversation = begin_conversation(run, scope().name, self.name, prompt)
        own = Scope(conversation.name, conversation.change, run=run)
        is_inner: bool = scope().run is run
        own.author = conversation_path(run, own.name, scope().author if is_inner else None)
        own.callers_deps = scope().callers_deps if is_inner else ctx.deps
        if not is_inner and (start := started.get()) is not None and start.run is run:
            own.streaming, own.turn = streaming(self._stream_tokens, wants_tokens=True), start.turn
        elif not is_inner or self._stream_tokens:  # An inner agent speaks to the outer one, and not to the user.
            own.streaming = streaming(self._stream_tokens, wants_tokens=False)
        if isinstance(delegation := supplier.get(), _Delegation):
            own.inherited, own.known_names = delegation.unmatched, set(scope().known_names)
        with setting(current_scope, own), setting(supplier, None), within_agent(getattr(ctx.agent, "name", None)):
            async with raising_conflicts(run):
                return await super().wrap_run(ctx, handler=handler)

    async def wrap_model_request(
        self, ctx: RunContext[AgentDepsT], *, request_context: ModelRequestContext, handler: WrapModelRequestHandler
    ) -> ModelResponse:
        if self.in_durable_context:
            self._table.check(ctx)
            await _save_turn(ctx)
        answer: ModelResponse = await super().wrap_model_request(ctx, request_context=request_context, handler=handler)
        if (run := recording_run()) is not None:
            await add_stand_ins(run, ctx, answer)
        return answer

    async def wrap_tool_execute(
        self,
        ctx: RunContext[AgentDepsT],
        *,
        call: ToolCallPart,
        tool_def: ToolDefinition,
        args: dict[str, Any],
        handler: WrapToolExecuteHandler,
    ) -> Any:
        if (run := recording_run()) is None:
            return await super().wrap_tool_execute(ctx, call=call, tool_def=tool_def, args=args, handler=handler)
        self._table.check(ctx)
        await _save_turn(ctx)
        if is_stand_in(tool_def):
            return await call_stand_in(run, ctx, call, f"the tool {call.tool_name} no longer exists")
        rules = self._table.rules(call.tool_name, leaf_name(tool_def))
        delegates = rules.effect == "delegate" or (tool_def.durable is False and rules == NO_RULES)
        is_recorded = self._is_recorded(ctx, call, tool_def)
        if not is_recorded and not delegates:
            raise UserError(
                f"Holdfast cannot record the tool {call.tool_name!r}, because a capability adds it around the agent's "
                'toolsets: add it in get_toolset, or give it the effect "delegate" if it has no effect of its own'
            )
        with setting(asked_call, call if is_recorded else None), setting(supplier, self._delegation(delegates)):
            return await super().wrap_tool_execute(ctx, call=call, tool_def=tool_def, args=args, handler=handler)

    async def wrap_output_process(
        self,
        ctx: RunContext[AgentDepsT],
        *,
        output_context: OutputContext,
        output: Any,
        handler: WrapOutputProcessHandler,
    ) -> Any:
        if not output_context.has_function or (run := recording_run()) is None:
            return await handler(output)
        await _save_turn(ctx)
        name, call = output_context.function_name or "output", output_context.tool_call
        scope().functions[name] = output_function(ctx.agent and ctx.agent.output_type, name)
        rules = self._table.rules(name, call.tool_name if call else None)
        delegates = rules.effect == "delegate"
        if delegates or (scope().is_answer_released and not rules.is_guarded):
            with setting(supplier, self._delegation(delegates)):
                return await handler(output)
        if ctx.partial_output:
            if rules.effect == "pure":
                return await handler(output)
            raise UserError(
                f'streaming would call the output function {name!r} for each part: declare it "pure", or do not stream'
            )
        return await output_as_step(run, name, output, ctx, rules, lambda: handler(output))

    # Pydantic AI has no public hook inside a model's step. `check_hooks` makes sure that these exist.
    async def _model_request_operation(self, params: Any) -> ModelResponse:
        """Streams inside the usual step, so that its key and its record do not depend on `stream_tokens`."""
        if scope().streaming == "tokens":
            return response_of(await self._model_request_stream_operation(params))
        response: ModelResponse = await super()._model_request_operation(params)
        if scope().streaming != "off" and response.text and not is_probing.get():
            hf.emit_text(response.text)
        return response

    def _model_stream_event_handler(self) -> EventStreamHandler[AgentDepsT] | None:
        if is_probing.get():
            return None
        handler: EventStreamHandler[AgentDepsT] | None = super()._model_stream_event_handler()
        return handler if scope().streaming == "off" else emitting(handler)

    def _pass_unrecorded(self, ctx: RunContext[AgentDepsT]) -> None:
        refuse_skipped_rules(ctx, self._table.declared)
        if not self._has_warned:
            self._has_warned = True
            warn(f"Holdfast does not record this call of the agent {self.name!r}. To make it durable, {DURABLE_WAYS}")

    def _is_recorded(self, ctx: RunContext[AgentDepsT], call: ToolCallPart, definition: ToolDefinition) -> bool:
        """Whether the call reaches `AllTools` or the backend, or needs no record."""
        tool = (ctx.tool_manager and ctx.tool_manager.tools or {}).get(call.tool_name)
        is_handed_over = definition.toolset_id in self._toolsets_by_id and definition.durable is not False
        return leaf_name(definition) is not None or is_handed_over or (tool is not None and is_built_in(tool))

    def _delegation(self, delegates: bool) -> Supplier | None:
        return _Delegation(self._table) if delegates else None


async def _save_turn(context: RunContext[Any]) -> None:
    if (turn := scope().turn) is not None:
        own = [message for message in context.messages if message.run_id == context.run_id]
        await turn.save(own, answer=(scope().name, scope().answer))


class _Delegation:
    """The capabilities that an inner agent gets from the agent whose tool runs it."""

    def __init__(self, table: Table) -> None:
        self.unmatched: dict[str, CallRules] = table.unmatched()
        self._entries: dict[str, CallRules] = table.entries
        # A released run has no steps of such an agent.
        self._is_released: bool = bool(scope().is_answer_released)

    def __call__(self, agent: Agent[Any, Any]) -> list[AbstractCapability[Any]]:
        if self._is_released or HoldfastDurability.from_agent(agent) is not None:
            return []
        inner: HoldfastDurability[Any] = HoldfastDurability(name="inner agent")
        inner._table.declared = self._entries
        return [inner]
