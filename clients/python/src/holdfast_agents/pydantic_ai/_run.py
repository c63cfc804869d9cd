"""Runs an agent as a run of its own."""

from __future__ import annotations

import inspect
import json
from collections.abc import Sequence
from typing import Any, get_type_hints

from pydantic import TypeAdapter
from pydantic_ai import AgentRunResult, ModelMessagesTypeAdapter, UserContent, UserError
from pydantic_ai.agent import AbstractAgent
from pydantic_ai.output import NativeOutput, PromptedOutput, TextOutput, ToolOutput
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._tool_steps import shown, wait_for
from ._durability import HoldfastDurability

_RESULT: TypeAdapter[AgentRunResult[Any]] = TypeAdapter(AgentRunResult[Any])
_RECORDED_FIELDS: set[str] = {"output", "output_tool_name", "usage", "run_id", "conversation_id", "metadata"}


async def run(
    agent: AbstractAgent[Any, Any],
    prompt: str | Sequence[UserContent] | None = None,
    *,
    id: str,
    thread: str | None = None,
    on_busy: hf.OnBusy = "reject",
    client: hf.Client | None = None,
    **options: Any,
) -> AgentRunResult[Any]:
    """Like `agent.run(prompt, **options)`. Call it again with the same `id` to continue after a crash or a failure.

    A `thread` has one active run at a time; the default is the option `conversation_id`. Raises `hf.RunWaiting` if a
    person must answer first. If the run has completed before, the result is rebuilt from the journal.
    """
    durability = HoldfastDurability.from_agent(agent)
    if durability is None:
        raise UserError("the agent would record nothing: create it with `capabilities=[HoldfastDurability()]`")
    live: list[AgentRunResult[Any]] = []

    async def execute(_: hf.Run) -> Any:
        result = await agent.run(prompt, **options)
        live.append(result)
        # The caller has the earlier messages, and they could exceed the size of a result.
        details = _RESULT.dump_python(result, mode="json", include=_RECORDED_FIELDS)
        details["messages"] = ModelMessagesTypeAdapter.dump_python(result.new_messages(), mode="json")
        return {"output": details["output"], "details": json.dumps(details)}

    recorded = await hf.run_async(
        durability.name,
        execute,
        shown(to_jsonable_python(prompt, bytes_mode="base64")),
        id=id,
        thread=thread or options.get("conversation_id"),
        on_busy=on_busy,
        reopen=True,
        client=client,
    )
    if live:
        return live[-1]
    history = list(options.get("message_history") or ())
    details = json.loads(recorded["details"])
    result = _RESULT.validate_python(
        details | {"messages": history + details["messages"], "new_message_index": len(history)}
    )
    result.output = _typed_output(result.output, options.get("output_type") or agent.output_type)
    return result


def run_sync(
    agent: AbstractAgent[Any, Any], prompt: str | Sequence[UserContent] | None = None, *, id: str, **options: Any
) -> AgentRunResult[Any]:
    """`run` for code without an event loop."""
    return wait_for(run(agent, prompt, id=id, **options))


def _typed_output(output: Any, specification: Any) -> Any:
    for candidate in _output_types(specification):
        try:
            return TypeAdapter(candidate).validate_python(output)
        except ValueError:
            continue
    return output


def _output_types(specification: Any) -> list[Any]:
    """The types that an output_type names, through lists, ToolOutput and its relatives, and output functions."""
    if isinstance(specification, list | tuple):
        return [found for part in specification for found in _output_types(part)]
    if isinstance(specification, NativeOutput | PromptedOutput):
        return _output_types(specification.outputs)
    if isinstance(specification, ToolOutput):
        return _output_types(specification.output)
    if isinstance(specification, TextOutput):
        return _output_types(specification.output_function)
    if inspect.isroutine(specification):
        return [get_type_hints(specification).get("return", Any)]
    return [specification]
