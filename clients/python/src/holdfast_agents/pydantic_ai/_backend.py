"""Makes each operation of Pydantic AI a step."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from pydantic import ValidationError
from pydantic_ai import ModelAPIError, ModelResponse, ModelRetry, ToolFailed
from pydantic_ai.capabilities import AbstractCapability, Hooks, ModelFallback, RetryOnModelErrors, WrapperCapability
from pydantic_ai.durable_exec import (
    CapabilityOperationId,
    DurableOperation,
    DurableOperationBackend,
    JournalOperationNamer,
    ModelRequestId,
    ToolsetCallToolId,
    WorkspaceCallParams,
    durable_unit_scope,
)

import holdfast_agents as hf

from .._adapters.conversation import AskedCall, ModelTurn, record_turn
from .._adapters.failures import Probe
from .._adapters.outages import request_step
from .._adapters.tool_steps import Role, digest, numbered, own_step, recording_run
from .._execution.recording import setting
from .._rules import CallRules
from ._calls import Result, call_as_step, with_aliases
from ._history import probe_messages
from ._scope import asked_name, called_leaf, is_probing, scope
from ._table import Table
from ._ui_events import with_events_as_metadata

_WORKSPACE_READS: frozenset[str] = frozenset({"ensure", "read_bytes", "stat", "list_dir", "exists", "realpath"})


class StepBackend(DurableOperationBackend[CallRules]):
    def __init__(self, agent: str, default_model: str | None, table: Table) -> None:
        self.namer: JournalOperationNamer = JournalOperationNamer(agent, default_model_id=default_model or "default")
        self.table: Table = table

    def bind(self, operation: DurableOperation[Any, Any, Any]) -> _BoundOperation:
        if isinstance(operation.operation_id, CapabilityOperationId):
            self.table.other_names.add(_name_in_table(operation.operation_id))
        return _BoundOperation(self, operation)

    def config_for_tool(
        self, operation: DurableOperation[Any, Any, Any], *, tool: object | None, tool_name: str
    ) -> CallRules:
        return self.table.rules(tool_name)

    def registrations(self) -> Sequence[Callable[..., object]]:
        return ()

    def execution_attempt(self) -> int:
        call = hf.current_call()
        return 1 if call is None else call.attempt


@dataclass(frozen=True)
class _BoundOperation:
    backend: StepBackend
    operation: DurableOperation[Any, Any, Any]

    async def __call__(self, params: Any, *, config: object | None = None) -> Any:
        run = recording_run()
        if run is None:
            return await self.operation.handler(params)
        if not isinstance(self.operation.operation_id, ToolsetCallToolId):
            return await self._perform(run, params)
        rules = self.backend.table.rules(asked_name(), params.name)
        if rules.effect == "delegate":
            return await self.operation.handler(params)
        return self.operation.result_codec.load(await self._call_tool(run, params, rules))

    async def _execute(self, params: Any) -> Any:
        with durable_unit_scope():
            return await self.operation.handler(params)

    async def _perform(self, run: hf.Run, params: Any) -> Any:
        operation, codec = self.operation.operation_id, self.operation.result_codec
        name, is_model = self.backend.namer.operation_name(operation), isinstance(operation, ModelRequestId)
        effect: Any = "pure"
        arguments: dict[str, Any] = {}
        if isinstance(params, WorkspaceCallParams):
            call = params.call
            effect = "pure" if call.method in _WORKSPACE_READS else "unprotected"
            arguments = {"method": call.method, "path": call.path, "command": call.command}
        elif isinstance(operation, CapabilityOperationId):
            # Pydantic AI requires these operations to be safe to repeat.
            effect = self.backend.table.rules(_name_in_table(operation)).effect or "pure"

        async def execute() -> Any:
            result = await self._execute(params)
            text = json.dumps(codec.dump(result))
            return {"$returned": text, "shown": _summary(response_of(result))} if is_model else text

        # Calls of one turn run side by side, so each counts its own operations.
        context = getattr(params, "ctx", None) or getattr(params, "run_context", None)
        stem: str = digest([scope().name, getattr(context, "tool_call_id", None), name])
        is_users = isinstance(params, WorkspaceCallParams) or isinstance(operation, CapabilityOperationId)
        try:
            if is_model:
                waits: bool = not _has_fallback(context)
                probe = Probe(lambda: self._probe(params), None if scope().turn is None else _note_refusal)
                scope().model_stem = stem
                key, recorded = await request_step(
                    run, lambda: numbered(run, stem), execute, waits=waits, probe=probe, change=scope().change
                )
            else:
                key = numbered(run, stem)
                role: Role = None if is_users else "bookkeeping"
                options: dict[str, Any] = {"name": name, "key": key, "effect": effect, "arguments": arguments}
                recorded = await own_step(run, role, execute, attempts=1, **options)
        except hf.StepFailed as failure:
            if not isinstance(operation, ModelRequestId):
                raise
            # The request failed before a crash. A fallback to another model must happen again.
            raise ModelAPIError(operation.model_name, failure.message) from failure
        result = codec.load(json.loads(recorded if isinstance(recorded, str) else recorded["$returned"]))
        if is_model:
            scope().is_answer_released = isinstance(recorded, str)
        if is_model or isinstance(result, ModelResponse):  # A compaction costs tokens too.
            tools = getattr(getattr(params, "model_request_parameters", None), "function_tools", None)
            parts = [message.parts for message in getattr(params, "messages", ())]
            instructions = [getattr(last, "instructions", None) for last in getattr(params, "messages", ())[-1:]]
            record_turn(run, key, _turn(response_of(result)), [instructions, parts, tools])
        if is_model and response_of(result).finish_reason == "content_filter":
            await _note_refusal()
        return result

    async def _probe(self, params: Any) -> None:
        with setting(is_probing, True):
            await self._execute(replace(params, messages=probe_messages(params.messages)))

    async def _call_tool(self, run: hf.Run, params: Any, rules: CallRules) -> Result:
        tool, kind = getattr(params, "tool", None), getattr(self.operation.operation_id, "toolset_kind", None)
        has_declined: bool = False

        async def watched(*arguments: Any) -> Any:
            nonlocal has_declined
            has_declined = False
            try:
                return with_events_as_metadata(await params.tool.call_func(*arguments))
            except (ModelRetry, ToolFailed):
                has_declined = True
                raise

        async def execute(arguments: dict[str, Any]) -> Any:
            nonlocal has_declined
            has_declined = kind == "function"  # It stays so if the toolset refuses before it calls the function.
            changes = {"tool": replace(params.tool, call_func=watched)} if kind == "function" else {}
            result = await self._execute(replace(params, tool_args=arguments, **changes))
            return with_aliases(result, self.operation.result_codec.dump(result))

        async def had_no_effect(result: Result, arguments: dict[str, Any]) -> bool:
            # Pydantic AI raises the same errors for a timeout, a lost connection and an exception in an MCP server.
            if kind == "dynamic" and result["kind"] == "validation_error":
                return await _are_invalid(params.name, arguments, params.ctx)
            return has_declined

        return await call_as_step(run, params.name, params.tool_args, params.ctx, tool, rules, execute, had_no_effect)


async def _note_refusal() -> None:
    if (turn := scope().turn) is not None:
        await turn.note_refusal()


def _has_fallback(context: Any) -> bool:
    """Whether a capability of the agent may get an answer elsewhere, and so must see a request's error at once."""
    leaves: list[AbstractCapability[Any]] = []
    context.root_capability.apply(leaves.append)
    return any(map(_may_fall_back, leaves))


def _may_fall_back(capability: AbstractCapability[Any]) -> bool:
    if isinstance(capability, ModelFallback):
        return bool(capability._remaining)
    if isinstance(capability, Hooks):
        return bool(capability._get("on_model_request_error"))
    handles: bool = type(capability).on_model_request_error is not AbstractCapability.on_model_request_error
    return handles and not isinstance(capability, RetryOnModelErrors | WrapperCapability)


async def _are_invalid(name: str, arguments: dict[str, Any], context: Any) -> bool:
    """A dynamic toolset validates inside the call, so a ValidationError may also have come from the tool's own code."""
    if (leaf := called_leaf.get()) is None:
        return False
    async with await leaf.for_run(context) as toolset:
        tool = (await (await toolset.for_run_step(context)).get_tools(context))[name]
    try:
        tool.args_validator.validate_python(arguments, context=context.validation_context)
    except ValidationError:
        return True
    return False


def _name_in_table(operation: CapabilityOperationId) -> str:
    return f"{operation.capability_id}.{operation.operation}"


def response_of(result: Any) -> ModelResponse:
    """The result of a streamed request has more parts."""
    response: ModelResponse = getattr(result, "response", result)
    return response


def _summary(response: ModelResponse) -> str:
    """The entry of the turn has the text, which another copy here would only make more costly to keep."""
    return ", ".join(call.tool_name for call in response.tool_calls) or "an answer"


def _turn(response: ModelResponse) -> ModelTurn:
    calls = [AskedCall(call.tool_call_id, call.tool_name, call.args_as_dict()) for call in response.tool_calls]
    tokens = (response.usage.input_tokens, response.usage.output_tokens, response.usage.cache_read_tokens)
    return ModelTurn(response.model_name or "", response.text or "", calls, *tokens, response.usage.cache_write_tokens)
