"""Makes the arguments of `agent.run` from what a page has sent, and shows the page the agent's calls."""

from __future__ import annotations

from collections.abc import AsyncIterable
from typing import Any

from pydantic import BaseModel
from pydantic_ai import (
    AgentRunResult,
    AgentStreamEvent,
    AudioUrl,
    BinaryContent,
    CustomEvent,
    DeferredToolRequests,
    DeferredToolResults,
    DocumentUrl,
    ExternalToolset,
    ImageUrl,
    ModelMessage,
    RunContext,
    TextPart,
    ToolCallPart,
    ToolDefinition,
    ToolDenied,
    ToolFailed,
    ToolReturnPart,
    UserContent,
    VideoUrl,
)
from pydantic_ai.agent import AbstractAgent
from pydantic_ai.capabilities import ReinjectSystemPrompt
from pydantic_ai.messages import ToolCallEvent, ToolResultEvent
from pydantic_ai.ui import StateHandler
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._adapters.page_items import Items, mark_failed, replayed_items
from .._adapters.pages import Closing, Pending, Turn
from .._adapters.tool_steps import as_text, numbered
from ._history import HISTORY
from ._ui_events import events_in

_UNANSWERED: str = "This call has no result, because the user has sent another message."
_HIDDEN: str = "The result is not shown."
_LINKS: dict[str, Any] = {"image": ImageUrl, "audio": AudioUrl, "video": VideoUrl}


def page_arguments(
    run: hf.Run, turn: Turn, agent: AbstractAgent[Any, Any], options: dict[str, Any]
) -> tuple[Any, dict[str, Any]]:
    """Returns the prompt and the options. `options` has the thread's history."""
    left: dict[str, ToolCallPart] = open_calls(options[HISTORY])
    options = options | {
        "event_stream_handler": _Handler(run, set(left)),
        "deferred_tool_results": _results(turn, left),
    }
    # A history that came from a page lacks the agent's system prompt.
    options["capabilities"] = [*(options.get("capabilities") or ()), ReinjectSystemPrompt()]
    if turn.tools:
        tools = [
            ToolDefinition(
                name=tool["name"], description=tool["description"], parameters_json_schema=tool["parameters"] or {}
            )
            for tool in turn.tools
        ]
        options["toolsets"] = [*(options.get("toolsets") or ()), ExternalToolset(tools)]
        options["output_type"] = [options.get("output_type") or agent.output_type, DeferredToolRequests]
    if isinstance(deps := options.get("deps"), StateHandler):
        state: Any = turn.state or {}
        deps.state = type(deps.state).model_validate(state) if isinstance(deps.state, BaseModel) else state
    content: list[UserContent] = [part["text"] if "text" in part else _file(**part) for part in turn.content]
    return content[0] if len(content) == 1 and isinstance(content[0], str) else content or None, options


def closing_of(run: hf.Run, result: AgentRunResult[Any]) -> Closing:
    if not isinstance(output := result.output, DeferredToolRequests):
        # The text of a structured output was streamed, unless the model has given it as a call.
        is_shown: bool = bool(result.response.text) and not result.response.tool_calls
        text: str = output if isinstance(output, str) else as_text(to_jsonable_python(output, fallback=str))
        return Closing("" if output is None or (is_shown and not isinstance(output, str)) else text)
    approvals = [_pending("approval", f"{run.id}/{call.tool_call_id}", call) for call in output.approvals]
    return Closing(pending=approvals + [_pending("result", call.tool_call_id, call) for call in output.calls])


def _pending(kind: Any, id: str, call: ToolCallPart) -> Pending:
    return Pending(kind, id, call.tool_call_id, call.tool_name, call.args_as_dict())


def _file(url: str, media_type: str) -> UserContent:
    if url.startswith("data:"):
        return BinaryContent.from_data_uri(url)
    link: UserContent = _LINKS.get(media_type.partition("/")[0], DocumentUrl)(url=url, media_type=media_type)
    return link


def open_calls(history: list[ModelMessage]) -> dict[str, ToolCallPart]:
    calls: dict[str, ToolCallPart] = {}
    for part in (part for message in history for part in message.parts):
        if isinstance(part, ToolCallPart):
            calls[part.tool_call_id] = part
        elif not isinstance(part, TextPart):
            calls.pop(getattr(part, "tool_call_id", ""), None)
    return calls


def _results(turn: Turn, calls: dict[str, ToolCallPart]) -> DeferredToolResults | None:
    """Gives each call that the thread's last run has left open its answer."""
    results: DeferredToolResults = DeferredToolResults()
    answers: dict[str, dict[str, Any]] = {answer["call"]: answer for answer in turn.answers}
    if not turn.content and {id: each["arguments"] for id, each in answers.items()} != {
        id: to_jsonable_python(call.args_as_dict()) for id, call in calls.items()
    }:
        raise hf.WrongState("the conversation has gone on, and no longer waits for these answers")
    for id in calls:
        answer: dict[str, Any] = answers.get(id, {"kind": "result", "value": _UNANSWERED})
        if answer["kind"] != "approval":
            results.calls[id] = ToolFailed(answer["value"]) if answer.get("is_error") else answer["value"]
        elif answer["value"]["approved"]:
            results.approvals[id] = True
        else:
            results.approvals[id] = ToolDenied(reason) if (reason := answer["value"]["reason"]) else ToolDenied()
    return results if calls else None


class _Handler:
    """Gets the events of the agent's run in each execution."""

    def __init__(self, run: hf.Run, shown: set[str]) -> None:
        """`shown` has the calls that an earlier run has shown, and that this one completes."""
        self._run: hf.Run = run
        self._shown: set[str] = shown
        self._visibilities: dict[str, str | None] = {}

    async def __call__(self, context: RunContext[Any], events: AsyncIterable[AgentStreamEvent]) -> None:
        async for event in events:
            if isinstance(event, ToolCallEvent | ToolResultEvent) or (isinstance(event, CustomEvent) and event.ui):
                async with replayed_items(self._run) as shown:
                    self._show(event, context.run_step, shown)

    def _show(self, event: Any, step: int, items: Items) -> None:
        id: str = event.tool_call_id or ""
        if isinstance(event, CustomEvent):
            key: str = numbered(self._run, f"event/{step}/{id}")
            items.event(key, event.name, to_jsonable_python(event.to_payload(), by_alias=True))
            return
        part, key = event.part, f"{step}/{id}"
        visibility: str | None = getattr(part, "ui_visibility", None) or self._visibilities.get(id)
        self._visibilities[id] = visibility
        if visibility == "private":
            return
        if isinstance(event, ToolCallEvent):
            if id not in self._shown:
                items.call(key, id, part.tool_name, part.args_as_dict())
            return
        self._shown.discard(id)
        is_error: bool = not isinstance(part, ToolReturnPart) or part.outcome != "success"
        if visibility == "redacted":
            items.result(key, id, _HIDDEN, is_error)
            return
        if isinstance(part, ToolReturnPart) and part.outcome == "denied":
            mark_failed(self._run, id, as_text(part.content), is_denied=True)
        # A page that has the result has the events too.
        for number, own in enumerate(events_in(getattr(part, "metadata", None))):
            items.event(f"{key}/{number}", own["type"], own)
        items.result(key, id, to_jsonable_python(part.content, bytes_mode="base64", fallback=str), is_error)
