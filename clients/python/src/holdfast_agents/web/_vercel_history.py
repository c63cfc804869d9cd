"""A conversation as the messages of Vercel's AI SDK."""

from __future__ import annotations

import json
from typing import Any

from .._adapters.pages import Pending
from ._page import History, Sent, Shown
from ._transcript import Changes
from ._vercel import VercelPage


def vercel_history(history: History) -> dict[str, Any]:
    messages: list[dict[str, Any]] = []
    for turn in history.turns:
        is_last: bool = turn is history.turns[-1]
        if turn.content:
            messages.append({"id": turn.message, "role": "user", "parts": list(map(_said, turn.content))})
        # A page that resumes a stream gets the answer from its beginning.
        if is_last and history.status == "running":
            break
        if parts := _parts(turn, history.pending if is_last else []):
            messages.append({"id": turn.answer, "role": "assistant", "parts": parts})
    return {"messages": messages, "status": history.status}


def _said(part: dict[str, str]) -> dict[str, str]:
    if "text" in part:
        return {"type": "text"} | part
    return {"type": "file", "url": part["url"], "mediaType": part["media_type"]}


def _parts(turn: Shown, pending: list[Pending]) -> list[dict[str, Any]]:
    """Folds the answer's stream as the SDK does, so that a loaded page is like one that has read it."""
    page = VercelPage(Sent(turn.answer), version=6)
    *chunks, _ = [*page.show(Changes(added=turn.items)), *page.finish(pending, None)]
    parts: dict[object, dict[str, Any]] = {}
    calls: dict[str, dict[str, Any]] = {}
    for number, chunk in enumerate(map(json.loads, chunks)):
        kind: str = chunk["type"]
        if kind == "start-step":
            parts[number] = {"type": "step-start"}
        elif kind == "text-delta":
            parts[number] = {"type": "text", "text": chunk["delta"], "state": "done"}
        elif kind.startswith("tool-"):
            id: str = chunk["toolCallId"]
            if kind == "tool-input-available" and calls.get(id, {}).get("state") != "input-available":
                parts[number] = calls[id] = {"type": f"tool-{chunk['toolName']}"}
            calls[id].update(_call_fields(chunk))
        elif kind.startswith(("data-", "source-", "file")) and not chunk.get("transient"):
            parts[kind, chunk.get("id", number)] = chunk
    return list(parts.values())


def _call_fields(chunk: dict[str, Any]) -> dict[str, Any]:
    if chunk["type"] == "tool-approval-request":
        return {"state": "approval-requested", "approval": {"id": chunk["approvalId"]}}
    fields: dict[str, Any] = {name: value for name, value in chunk.items() if name not in ("type", "toolName")}
    return fields | {"state": chunk["type"].removeprefix("tool-")}
