"""Makes each call of a tool a step, and refuses the tools that cannot be recorded."""

from __future__ import annotations

import copy
import functools
import json
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from typing import Any

from agents import (
    Agent,
    CodeInterpreterTool,
    FileSearchTool,
    FunctionTool,
    HostedMCPTool,
    ImageGenerationTool,
    ModelBehaviorError,
    ProgrammaticToolCallingTool,
    RunContextWrapper,
    ShellTool,
    Tool,
    ToolSearchTool,
    UserError,
    WebSearchTool,
)
from agents.sandbox import SandboxAgent
from agents.tool import invoke_function_tool, set_function_tool_failure_error_function
from agents.tool_context import ToolContext

import holdfast_agents as hf

from .._adapters.answers import Place, place_among
from .._adapters.authors import Author, Reader, SharedState, as_json, validated
from .._adapters.callbacks import answer_of, refuse_new_call
from .._adapters.kept_state import KeptState
from .._adapters.page_calls import PageCall
from .._adapters.page_items import mark_failed
from .._adapters.tables import reject_inside_step
from .._adapters.tool_steps import Outcome, ToolStep
from .._rules import NO_RULES, CallRules
from ._callbacks import REJECTED, was_rejected
from ._mcp import judging_answers, readable_content, refuse_incomplete, refuse_own_retries
from ._outputs import decoded, encoded, has_lost_object, plain_output, verdicts_in
from ._private import evaluate_function_tool_approval
from ._scope import Scope, parsed_arguments, recording_scope
from ._verdicts import Verdicts

# The provider executes these, as a part of the model's answer.
_HOSTED_TOOLS: tuple[type, ...] = (
    CodeInterpreterTool, FileSearchTool, HostedMCPTool, ImageGenerationTool, ProgrammaticToolCallingTool,
    ToolSearchTool, WebSearchTool,
)  # fmt: skip
_ORIGIN: str = "_holdfast_origin"
"""An attribute of a protected tool: the user's tool, and the scope in which the protected one records."""


def refuse_unrecordable(agent: Agent[Any], tools: Iterable[Tool]) -> None:
    if isinstance(agent, SandboxAgent):
        raise UserError(f"Holdfast cannot record the tools of the SandboxAgent {agent.name!r}: use an Agent")
    for tool in tools:
        is_hosted = isinstance(tool, _HOSTED_TOOLS) or isinstance(tool, ShellTool) and tool.executor is None
        if not is_hosted and not isinstance(tool, FunctionTool):
            raise UserError(f"Holdfast cannot record the {type(tool).__name__} {tool.name!r}: make it a function tool")


def protected(agent: Agent[Any], tools: list[Tool], scope: Scope) -> list[Tool]:
    """Returns the tools as the SDK may call them inside a durable run."""
    scope.table.meet({tool.qualified_name for tool in tools if isinstance(tool, FunctionTool)})
    if (outer := hf.current_call()) is not None:
        for tool in tools:
            if isinstance(tool, FunctionTool):
                reject_inside_step(tool.qualified_name, scope.table.rules(tool))
            else:
                reject_inside_step(tool.name, scope.table.entries.get(tool.name, NO_RULES))
        if scope.table.entries.get(outer.name, NO_RULES).effect == "pure":
            return tools
        return [_inside_step(tool, scope) if isinstance(tool, FunctionTool) else tool for tool in tools]
    refuse_unrecordable(agent, tools)
    functions = [tool for tool in tools if isinstance(tool, FunctionTool)]
    steps = {tool.name: tool for tool in functions if scope.table.rules(tool).effect != "delegate"}
    return [_as_step(agent, tool, scope, steps) if isinstance(tool, FunctionTool) else tool for tool in tools]


def executable(tool: FunctionTool, context: ToolContext[Any], scope: Scope | None) -> FunctionTool:
    """Protects a tool that the SDK has not taken from `protected` in this conversation, as those of a RunState."""
    original, owner = getattr(tool, _ORIGIN, (tool, None))
    if owner is scope:
        return tool
    if scope is None:
        raise UserError(f"a DurableRunner has begun the call of {tool.name!r}: go on with that runner")
    assert isinstance(context.agent, Agent)
    scope.table.meet({original.qualified_name})
    steps = {each.name: each for each in (*context.agent.tools, original) if isinstance(each, FunctionTool)}
    return _as_step(context.agent, original, scope, steps, is_listed=False)


def _as_step(
    agent: Agent[Any], tool: FunctionTool, scope: Scope, steps: dict[str, FunctionTool], is_listed: bool = True
) -> FunctionTool:
    """`steps` has all tools of the agent whose calls are steps. The SDK asks only a listed tool for its guardrails."""
    name, rules = tool.qualified_name, scope.table.rules(tool)
    refuse_own_retries(tool, rules)
    verdicts: Verdicts = Verdicts(agent, tool)
    is_inspected: bool = bool(
        agent.tool_use_behavior != "run_llm_again"
        or (scope.has_hooks or agent.hooks or tool.tool_output_guardrails or tool.custom_data_extractor)
    )

    async def needs_approval(context: RunContextWrapper[Any], text: str, call: str) -> bool:
        async def ask() -> bool:
            return (await evaluate_function_tool_approval(tool, context, text, call)).outcome == "require_approval"

        if not callable(tool.needs_approval) or not scope.is_recorded:
            return await ask()
        answer = await answer_of(scope.run, scope.key("needs_approval", name, call), ask, bool)
        if not answer.form and not answer.is_todays:
            scope.objections[call] = "the call needs an approval now, which it did not need when it was asked for"
        return bool(answer.form)

    async def invoke(context: ToolContext[Any], text: str) -> Any:
        if not scope.is_recorded and rules.effect != "pure":
            raise UserError(
                f"an earlier release began this run, and did not record the agent that calls {name!r}. So nobody "
                "knows whether that call was made: look that up, and cancel the run"
            )
        if not scope.is_recorded:
            return await _execute(tool, rules, context, text)
        arguments = parsed_arguments(text)
        key = scope.key(name, context.tool_call_id, arguments)
        is_asked: bool = not scope.interrupts and await needs_approval(context, text, context.tool_call_id)
        if rules.effect == "delegate":
            if is_asked and not (answer := await scope.run.ask(name, {"call": key, "arguments": arguments})).approved:
                denial: str = f"A person refused the call: {answer.reason}"
                mark_failed(scope.run, context.tool_call_id, denial, is_denied=True)
                return denial
            try:
                with scope.inner(key, reserved_for=tool._agent_instance).entered():
                    return await _execute(tool, rules, context, text)
            except hf.Refused as refusal:
                mark_failed(scope.run, context.tool_call_id)
                return decoded(Outcome("failed", str(refusal)))

        if tool.tool_input_guardrails and await was_rejected(scope, key):
            return REJECTED
        output: Any = None
        written: list[Any] = []

        async def call(edited: Any) -> Any:
            nonlocal output
            refuse_new_call(scope.objections.get(context.tool_call_id))
            output = await _execute(tool, rules, context, text if edited is None else json.dumps(edited))
            judged: list[Any] = await verdicts.judge(context, output) if is_listed else []
            written[:] = [encoded(tool, output, is_inspected, judged)]
            return written[0]

        shared = SharedState(
            Author(scope.author, lambda: _readers(steps.values(), scope, context)),
            lambda: validated(getattr(tool, "__wrapped__", None), arguments, rules.name_arguments),
            lambda _: as_json(output),
        )
        recorded = ToolStep(
            name,
            key,
            arguments,
            replace(rules, approve=is_asked or rules.approve),
            scope.answer,
            plain_output if tool._mcp_server_ref is None else lambda value: readable_content(plain_output(value)),
            place=_place(scope, steps, context.tool_call_id),
            shared=shared,
            state=KeptState("context", context.context, context.context is scope.context),
        )
        is_guarded: bool = bool(tool.tool_output_guardrails)
        outcome: Outcome = await PageCall(scope.run, recorded, context.tool_call_id, is_guarded).perform(call)
        # The record differs from what was written if the engine has masked a secret, which the model must not read.
        is_live: bool = not outcome.note and json.dumps(written) == json.dumps([outcome.value])
        verdicts.expect(context, verdicts_in(outcome), has_value=is_live or not has_lost_object(outcome))
        return output if is_live else decoded(outcome)

    step = _calling(tool, invoke)
    step.needs_approval = scope.interrupts and (
        lambda context, arguments, call: needs_approval(context, json.dumps(arguments), call)
    )
    step.tool_output_guardrails = verdicts.guardrails()
    setattr(step, _ORIGIN, (tool, scope))
    return step


def _place(scope: Scope, steps: dict[str, FunctionTool], id: str) -> Place | None:
    calls: list[tuple[str, FunctionTool]] = [(each, steps[name]) for each, name in scope.calls if name in steps]
    may_ask = {each for each, tool in calls if tool.needs_approval or scope.table.rules(tool).has_approval}
    return place_among([each for each, _ in calls], id, may_ask)


def _readers(tools: Iterable[FunctionTool], scope: Scope, context: ToolContext[Any]) -> dict[str, Reader]:
    async def read(tool: FunctionTool, rules: CallRules, arguments: Any) -> Any:
        own = copy.copy(context)
        own.tool_name, own.tool_arguments = tool.name, json.dumps(arguments)
        return as_json(await _execute(tool, rules, own, own.tool_arguments))

    reading = ((tool, rules) for tool in tools if (rules := scope.table.rules(tool)).is_read)
    return {tool.qualified_name: Reader(rules, functools.partial(read, tool, rules)) for tool, rules in reading}


def _inside_step(tool: FunctionTool, scope: Scope) -> FunctionTool:
    """The agent of this tool is one step as a whole. An exception must end that step, and not reach the inner model."""
    rules = scope.table.rules(tool)
    if rules.effect == "pure":
        return tool
    refuse_own_retries(tool, rules)

    async def invoke(context: ToolContext[Any], text: str) -> Any:
        try:
            return await _execute(tool, rules, context, text)
        except hf.Refused as refusal:
            return decoded(Outcome("failed", str(refusal)))

    return _calling(tool, invoke)


def _strict(tool: FunctionTool) -> FunctionTool:
    """By default the SDK shows an exception or a timeout to the model, which then calls the tool again."""
    strict = set_function_tool_failure_error_function(copy.copy(tool), None)
    strict.timeout_behavior = "raise_exception"
    return strict


def _calling(tool: FunctionTool, invoke: Callable[[ToolContext[Any], str], Awaitable[Any]]) -> FunctionTool:
    outer = _strict(tool)
    outer.on_invoke_tool, outer.timeout_seconds = invoke, None
    return outer


async def _execute(tool: FunctionTool, rules: CallRules, context: ToolContext[Any], text: str) -> Any:
    refuse_invalid(tool, context, text)
    scope: Scope | None = recording_scope()
    with judging_answers(tool, rules):
        try:
            return await invoke_function_tool(function_tool=_strict(tool), context=context, arguments=text)
        except ModelBehaviorError as error:
            # An agent as a tool has rejected its arguments if that agent has not begun.
            if tool._is_agent_tool and scope is not None and scope.reserved_for is tool._agent_instance:
                raise hf.Refused(str(error)) from error
            raise


def refuse_invalid(tool: FunctionTool, context: ToolContext[Any], text: str) -> None:
    """Checks the arguments before the call, because a tool can raise the same class and text after its effect."""
    inspect_arguments: Any = getattr(tool.on_invoke_tool, "prepare_arguments", None)
    if tool._mcp_server_ref is not None:
        refuse_incomplete(tool, text)
    # The SDK's inspection hides errors. Its result for a text that is no JSON only leads to the real validation.
    elif inspect_arguments is not None and (inspected := inspect_arguments("{", tool.name)) is not None:
        try:
            # The tool takes these in place of a second validation.
            context._function_tool_arguments = inspected.owner(text, tool.name)
        except ModelBehaviorError as error:
            raise hf.Refused(str(error)) from error
