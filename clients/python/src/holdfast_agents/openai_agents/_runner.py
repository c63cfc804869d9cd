"""Runs an agent as a run of Holdfast."""

from __future__ import annotations

import inspect
import json
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from agents import (
    Agent,
    AgentOutputSchemaBase,
    ItemHelpers,
    Model,
    RunConfig,
    Runner,
    RunResult,
    RunResultStreaming,
    Session,
    StreamEvent,
    TResponseInputItem,
    Usage,
    UserError,
)
from agents.usage import deserialize_usage, serialize_usage
from pydantic import TypeAdapter
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._tool_steps import ToolOptions, Tools, digest, numbered, recording_run, shown, tool_options, wait_for
from ._agents import equip, reachable
from ._models import RecordedProvider, recorded
from ._scope import Scope, current_scope
from ._session import RecordedSession

_Input = str | list[TResponseInputItem]


@dataclass(frozen=True)
class Result:
    """The part of the SDK's RunResult that can be rebuilt when a completed run is asked for again."""

    final_output: Any
    last_agent: Agent[Any]
    usage: Usage
    _items: list[TResponseInputItem]

    def to_input_list(self) -> list[TResponseInputItem]:
        """The input and the new items, as the input of a next run."""
        return list(self._items)


class DurableRunner:
    """Takes the place of the SDK's Runner. `tools` gives the effect or the options of tools by their names."""

    def __init__(self, tools: Tools | None = None, *, on_busy: hf.OnBusy = "reject", client: hf.Client | None = None):
        self._tools: dict[str, ToolOptions] = tool_options(tools)
        self._on_busy: hf.OnBusy = on_busy
        self._client: hf.Client | None = client

    async def run(
        self,
        agent: Agent[Any],
        input: _Input,
        *,
        id: str | None = None,
        thread: str | None = None,
        session: Session | None = None,
        on_event: Callable[[StreamEvent], object] | None = None,
        **options: Any,
    ) -> Result:
        """Like `Runner.run`. Call it again with the same `id` to continue after a crash or a failure.

        Without an `id`, the agent's steps are part of the workflow that calls this. A `thread` has one active run at a
        time; the default is the session's id. With `on_event` the run is streamed. Raises `hf.RunWaiting` if a person
        must answer first.
        """
        if options.get("conversation_id") is not None:
            raise UserError("a repeated request would add its items to OpenAI's conversation twice: use a session")
        given = to_jsonable_python(input)
        live: list[RunResult | RunResultStreaming] = []

        async def execute(run: hf.Run) -> dict[str, Any]:
            outer = current_scope.get()
            scope = Scope(run, self._tools, numbered(run, digest([outer and outer.name, agent.name, given])))
            with scope.entered():
                recorded_session = session if session is None else RecordedSession(session, scope)
                live.append(await _execute(agent, input, on_event, {**options, "session": recorded_session}))
            return _summary(live[-1])

        if id is not None:
            thread = thread or (session.session_id if session is not None else None)
            summary = await hf.run_async(
                agent.name, execute, shown(given), id=id, thread=thread, on_busy=self._on_busy, reopen=True,
                client=self._client,
            )  # fmt: skip
        elif joined := recording_run():
            summary = await execute(joined)
        else:
            raise UserError(
                'a run needs an id by which it continues after a crash: pass id="…". '
                'If a tool runs this agent, give that tool the effect "delegate"'
            )

        details = json.loads(summary["details"])
        items = ItemHelpers.input_to_new_input_list(input) + details["items"]
        if live:
            return Result(live[-1].final_output, live[-1].last_agent, live[-1].context_wrapper.usage, items)
        last = next((each for each in reachable(agent) if each.name == details["agent"]), agent)
        return Result(_typed_output(details["output"], last), last, deserialize_usage(details["usage"]), items)

    def run_sync(self, agent: Agent[Any], input: _Input, **options: Any) -> Result:
        """`run` for code without an event loop."""
        return wait_for(self.run(agent, input, **options))


async def _execute(
    agent: Agent[Any], input: _Input, on_event: Callable[[StreamEvent], object] | None, options: dict[str, Any]
) -> RunResult | RunResultStreaming:
    equip(agent)
    given = options.get("run_config") or {}
    config = given if isinstance(given, RunConfig) else RunConfig(**given)
    model = recorded(config.model) if isinstance(config.model, Model) else config.model
    options["run_config"] = replace(config, model=model, model_provider=RecordedProvider(config.model_provider))
    result: RunResult | RunResultStreaming
    if on_event is None:
        result = await Runner.run(agent, input, **options)
    else:
        result = Runner.run_streamed(agent, input, **options)
        try:
            async for event in result.stream_events():
                if inspect.isawaitable(handling := on_event(event)):
                    await handling
        finally:
            result.cancel()
    if result.interruptions:
        raise UserError("a hosted MCP tool asks for an approval, which Holdfast cannot give: set on_approval_request")
    return result


def _summary(result: RunResult | RunResultStreaming) -> dict[str, Any]:
    output = to_jsonable_python(result.final_output, fallback=str)
    details = {
        "output": output,
        "agent": result.last_agent.name,
        "usage": serialize_usage(result.context_wrapper.usage),
        "items": to_jsonable_python([item.to_input_item() for item in result.new_items]),
    }
    return {"output": output, "details": json.dumps(details)}


def _typed_output(output: Any, agent: Agent[Any]) -> Any:
    wanted = agent.output_type
    if isinstance(wanted, AgentOutputSchemaBase):
        wanted = getattr(wanted, "output_type", None)
    return output if wanted is None else TypeAdapter(wanted).validate_python(output)
