"""Takes hold of the SDK where every agent, tool and model passes. Outside a durable run the SDK behaves as before.

The SDK has no public place through which all of them pass: `as_tool`, a handoff or a plain `Runner.run` inside a tool
would get round wrapped agents and a wrapped RunConfig.
"""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, nullcontext
from typing import Any

from agents import Agent, FunctionTool, Model, RunState, Tool, UserError
from agents.mcp import MCPUtil
from agents.run import AgentRunner

import holdfast_agents as hf

from .._adapters.answers import Dispatch
from .._adapters.versions import note_hook
from .._effect_origin import within_agent
from ._callback_hooks import filtered, hook_callbacks
from ._filters import unfiltered
from ._mcp import check_result
from ._models import RecordedModel
from ._plain_calls import check_plain_call
from ._private import tool_execution, turn_input, turn_preparation
from ._scope import conversation_of, current_scope, recording_scope, replayable_scope
from ._session import RecordedSession
from ._table import reachable
from ._tools import executable, protected, refuse_unrecordable


def install() -> None:
    """`require_hooks` proves that the SDK reaches each of these."""
    turn: Any = turn_input
    preparation: Any = turn_preparation
    runner: Any = AgentRunner
    mcp: Any = MCPUtil
    execution: Any = tool_execution
    sdk_run, sdk_run_streamed = runner.run, runner.run_streamed
    sdk_tools, sdk_model, sdk_extract = turn.get_all_tools, turn.get_model, mcp._extract_custom_data.__func__
    sdk_invoke = execution._invoke_function_tool_with_metadata
    sdk_call = execution._FunctionToolBatchExecutor._run_single_tool

    @functools.wraps(sdk_run)
    async def run(self: AgentRunner, starting_agent: Agent[Any], input: Any, **options: Any) -> Any:
        note_hook("run")
        with _conversation(starting_agent, input, options) as given:
            return await sdk_run(self, starting_agent, input, **given)

    @functools.wraps(sdk_run_streamed)
    def run_streamed(self: AgentRunner, starting_agent: Agent[Any], input: Any, **options: Any) -> Any:
        note_hook("run_streamed")
        # The SDK starts a task, which keeps the scope.
        with _conversation(starting_agent, input, options) as given:
            return sdk_run_streamed(self, starting_agent, input, **given)

    @functools.wraps(sdk_tools)
    async def get_all_tools(agent: Agent[Any], context_wrapper: Any) -> list[Tool]:
        note_hook("get_all_tools")
        ask = functools.partial(sdk_tools, agent, context_wrapper)
        if (recording := replayable_scope()) is not None:
            recording.agent = agent
        tools: list[Tool] = await filtered(agent, ask, lambda: unfiltered(agent))
        scope = current_scope()
        return tools if scope is None else protected(agent, tools, scope)

    @functools.wraps(sdk_invoke)
    async def invoke_tool(*, function_tool: FunctionTool, context: Any, **options: Any) -> Any:
        note_hook("invoke_tool")
        tool: FunctionTool = executable(function_tool, context, recording_scope())
        with within_agent(getattr(context.agent, "name", None)):
            return await sdk_invoke(function_tool=tool, context=context, **options)

    @functools.wraps(sdk_call)
    async def make_call(batch: Any, *, tool_call: Any, **options: Any) -> Any:
        note_hook("make_call")
        with nullcontext() if recording_scope() is None else Dispatch.of(batch).making(tool_call.call_id):
            return await sdk_call(batch, tool_call=tool_call, **options)

    @functools.wraps(sdk_model)
    def get_model(agent: Agent[Any], run_config: Any) -> Model:
        note_hook("get_model")
        model: Model = sdk_model(agent, run_config)
        scope = recording_scope()
        return RecordedModel(model, scope) if scope is not None and scope.is_recorded else model

    @functools.wraps(sdk_extract)
    async def extract_custom_data(cls: type, /, **parts: Any) -> Any:
        note_hook("extract_custom_data")
        # Only here does the SDK show the server's whole result. It drops `isError` from what the tool returns.
        check_result(parts["result"])
        return await sdk_extract(cls, **parts)

    runner.run, runner.run_streamed = run, run_streamed
    turn.get_all_tools, turn.get_model = get_all_tools, get_model
    # After an interruption, the next turn can take a model that was chosen there.
    preparation.get_model = get_model
    execution._invoke_function_tool_with_metadata = invoke_tool
    execution._FunctionToolBatchExecutor._run_single_tool = make_call
    method: Any = extract_custom_data
    mcp._extract_custom_data = classmethod(method)
    hook_callbacks()


def refuse_unrecordable_run(input: object, options: Mapping[str, Any], interrupts: bool) -> None:
    if isinstance(input, RunState) and not interrupts:
        raise UserError("only DurableRunner(interruptions=True) goes on from a RunState: others ask through Holdfast")
    if options.get("conversation_id") is not None:
        raise UserError("a repeated request would add its items to OpenAI's conversation twice: use a session")


@contextmanager
def _conversation(agent: Agent[Any], input: Any, options: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Gives an agent that starts inside a durable run its scope, and yields the options to start it with."""
    outer = recording_scope()
    if outer is None:
        if hf.current_run() is None and hf.current_call() is None:
            check_plain_call(agent)
        yield options
        return
    refuse_unrecordable_run(input, options, outer.interrupts)
    for each in reachable(agent):
        refuse_unrecordable(each, each.tools)
    if outer.reserved_for is agent:
        scope, outer.reserved_for = outer, None
    else:
        conversation = conversation_of(outer.run, agent, input)
        scope = outer.inner(conversation.name)
        scope.change = conversation.change
        scope.is_recorded = not outer.is_of_earlier_release
    scope.has_hooks = options.get("hooks") is not None
    # Earlier releases recorded only the session of the runner itself, which comes wrapped.
    session = options.get("session")
    if session is not None and not scope.is_of_earlier_release and not isinstance(session, RecordedSession):
        options = options | {"session": RecordedSession(session, scope)}
    with scope.entered(), within_agent(agent.name):
        yield options
