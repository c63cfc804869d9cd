"""Takes hold of the SDK where it calls the functions of `_callbacks`. Outside a durable run it behaves as before."""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable
from typing import Any

from agents import (
    Agent,
    InputGuardrail,
    InputGuardrailResult,
    OutputGuardrail,
    OutputGuardrailResult,
    ToolInputGuardrail,
    handoff,
)

from .._adapters.callbacks import instructions_of
from .._adapters.tool_steps import digest
from .._adapters.versions import note_hook
from ._callbacks import final_output, guardrail_output, tool_guardrail_output, unless_answered
from ._filters import has_filters
from ._private import tool_execution, turn_input, turn_resolution
from ._scope import Scope, replayable_scope

_Ask = Callable[[], Awaitable[Any]]


def hook_callbacks() -> None:
    _hook(InputGuardrail, "run", _input_guardrail)
    _hook(OutputGuardrail, "run", _output_guardrail)
    _hook(ToolInputGuardrail, "run", _tool_input_guardrail)
    _hook(Agent, "get_system_prompt", _instructions)
    _hook(turn_resolution, "check_for_final_output_from_tools", _tool_use_behavior)
    _hook(turn_input, "get_handoffs", _handoffs)
    _hook(tool_execution, "resolve_enabled_function_tools", _enabled_tools)


async def filtered(agent: Agent[Any], ask: _Ask, otherwise: Callable[[], Any]) -> Any:
    """Asks the filters of the next request."""
    if (scope := replayable_scope()) is None or not has_filters(agent):
        return await ask()
    return await unless_answered(scope, scope.next_answer, ask, otherwise)


def _hook(owner: Any, name: str, replacement: Callable[..., Awaitable[Any]]) -> None:
    """`replacement` gets the scope, a function that makes the SDK's own call, and the arguments of that."""
    original = getattr(owner, name)

    @functools.wraps(original)
    async def hooked(*arguments: Any, **options: Any) -> Any:
        note_hook(name)
        ask = functools.partial(original, *arguments, **options)
        scope = replayable_scope()
        return await (ask() if scope is None else replacement(scope, ask, *arguments, **options))

    setattr(owner, name, hooked)


async def _input_guardrail(scope: Scope, ask: _Ask, guardrail: InputGuardrail[Any], *_: Any, **__: Any) -> Any:
    async def output() -> Any:
        return (await ask()).output

    return InputGuardrailResult(guardrail, await guardrail_output(scope, "input", guardrail.get_name(), output))


async def _output_guardrail(
    scope: Scope, ask: _Ask, guardrail: OutputGuardrail[Any], context: Any, agent: Agent[Any], agent_output: Any
) -> Any:
    async def output() -> Any:
        return (await ask()).output

    judged = await guardrail_output(scope, "output", guardrail.get_name(), output)
    return OutputGuardrailResult(guardrail, agent_output, agent, judged)


async def _tool_input_guardrail(scope: Scope, ask: _Ask, guardrail: ToolInputGuardrail[Any], data: Any) -> Any:
    return await tool_guardrail_output(scope, guardrail.get_name(), data, ask)


async def _instructions(scope: Scope, ask: _Ask, agent: Agent[Any], *_: Any, **__: Any) -> Any:
    if not callable(agent.instructions):
        return await ask()
    return await instructions_of(scope.run, digest([scope.name, "instructions", agent.name]), ask)


async def _tool_use_behavior(scope: Scope, ask: _Ask, agent: Agent[Any], *_: Any, **__: Any) -> Any:
    return await (final_output(scope, ask) if callable(agent.tool_use_behavior) else ask())


async def _handoffs(scope: Scope, ask: _Ask, agent: Agent[Any], *_: Any, **__: Any) -> Any:
    def otherwise() -> list[Any]:
        every: list[Any] = [handoff(each) if isinstance(each, Agent) else each for each in agent.handoffs]
        return [each for each in every if each.is_enabled is True]

    return await filtered(agent, ask, otherwise)


async def _enabled_tools(scope: Scope, ask: _Ask, agent: Agent[Any], *_: Any, **__: Any) -> Any:
    """The SDK asks the filters again before the calls of an answer."""
    return await (unless_answered(scope, scope.answer, ask, list) if has_filters(agent) else ask())
