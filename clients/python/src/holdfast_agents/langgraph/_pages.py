"""Makes the input of a graph from what a page has sent, and the page's questions from the graph's end."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from langchain_core.messages import AIMessage, ToolCall, ToolMessage
from langgraph.types import Command, Interrupt

from .._adapters.pages import Closing, Pending, Start, Turn
from .._adapters.tool_steps import as_text
from ._descriptions import readable
from ._endings import Ending
from ._marks import shown_text
from ._unanswered import open_calls


def page_input(turn: Turn, start: Start, shared: list[str], channels: Collection[str], left: list[ToolCall]) -> Any:
    """`left` has the calls that are open in the graph's state."""
    if interrupts := [answer for answer in turn.answers if answer["kind"] == "input"]:
        return Command(resume={_interrupt_id(answer): _resume_value(answer) for answer in interrupts})
    state: dict[str, Any] = turn.state if isinstance(turn.state, dict) else {}
    given: dict[str, Any] = {name: state[name] for name in shared if name in state}
    if start.has_tools:
        given |= tool_fields(turn, channels)
    if not turn.content:
        results = (_result(each["id"], each["name"], each["value"], each.get("is_error")) for each in turn.answers)
        return given | {"messages": list(results)}
    closed = (
        _result(id, call["name"], *start.results[id]) for call in left if (id := str(call["id"])) in start.results
    )
    blocks: list[dict[str, str]] = [_block(part) for part in turn.content]
    content: Any = blocks[0]["text"] if len(blocks) == 1 and "text" in blocks[0] else blocks
    return given | {"messages": [*closed, *start.messages, {"role": "user", "content": content}]}


def tool_fields(turn: Turn, channels: Collection[str]) -> dict[str, Any]:
    """The fields of the state in which graphs that were written for AG-UI or CopilotKit expect the page's tools."""
    fields = {"tools": turn.tools, "ag-ui": {"tools": turn.tools}, "copilotkit": {"actions": turn.tools}}
    return {name: value for name, value in fields.items() if name in channels}


def shared_state(values: dict[str, Any], shared: list[str]) -> Any:
    return readable({name: values[name] for name in shared if name in values}) if shared else None


def closing_of(run: str, turn: Turn, ending: Ending, shared: list[str]) -> Closing:
    values: dict[str, Any] = ending.values if isinstance(ending.values, dict) else {}
    last: Any = (values.get("messages") or [None])[-1]
    pending: list[Pending] = [_question(run, turn, each) for each in ending.interrupts]
    if not pending:
        names: set[str] = {tool["name"] for tool in turn.tools}
        calls = (call for call in open_calls(values.get("messages")) if call["name"] in names)
        pending = [Pending("result", str(call["id"]), call["id"], call["name"], call["args"]) for call in calls]
    return Closing(shown_text(last) if isinstance(last, AIMessage) else "", pending, shared_state(values, shared))


def _question(run: str, turn: Turn, interrupt: Interrupt) -> Pending:
    # The interrupts of one node may have one id, and a resent answer must not count for the next of them.
    id: str = f"{interrupt.id}/{run}" if interrupt.id in map(_interrupt_id, turn.answers) else interrupt.id
    value: Any = readable(interrupt.value)
    return Pending("input", id, None, "interrupt", value, tools=_reviewed_tools(value))


def _interrupt_id(answer: dict[str, Any]) -> str:
    return str(answer["id"]).partition("/")[0]


def _reviewed_tools(value: Any) -> list[str]:
    """The tools in an interrupt of LangChain's `HumanInTheLoopMiddleware`, which has two forms."""
    if not isinstance(value, dict):
        return []
    requests: Any = [value] if value.get("type") == "tool_approval" else value.get("action_requests")
    return [str(each.get("name")) for each in requests if isinstance(each, dict)] if isinstance(requests, list) else []


def _resume_value(answer: dict[str, Any]) -> Any:
    value: Any = answer["value"]
    if not answer.get("staff"):
        return value
    decision = {"type": "approve"} if value["approved"] else {"type": "reject", "message": value["reason"]}
    return {"decisions": [decision] * len(answer["tools"])} if "action_requests" in answer["arguments"] else decision


def _result(id: str, name: str, value: Any, is_error: bool | None) -> ToolMessage:
    return ToolMessage(as_text(value), name=name, tool_call_id=id, status="error" if is_error else "success")


def _block(part: dict[str, str]) -> dict[str, str]:
    if "text" in part:
        return {"type": "text", "text": part["text"]}
    kind: str = part["media_type"].partition("/")[0]
    is_data: bool = part["url"].startswith("data:")
    source: dict[str, str] = {"base64": part["url"].partition(",")[2]} if is_data else {"url": part["url"]}
    return {"type": kind if kind in ("image", "audio", "video") else "file", "mime_type": part["media_type"]} | source
