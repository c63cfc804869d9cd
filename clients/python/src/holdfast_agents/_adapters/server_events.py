"""Finds the text in a model's server-sent events, in the formats of OpenAI and Anthropic."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from typing import Any

_END_OF_EVENT: re.Pattern[bytes] = re.compile(rb"\r?\n\r?\n")


class EventReader:
    def __init__(self) -> None:
        self.failure: tuple[bytes, Any] | None = None
        """The first event that has reported an error, and that error."""
        self._rest: bytearray = bytearray()
        self._start: int = 0
        self._has_calls: bool = False

    def texts(self, piece: bytes) -> Iterator[tuple[str, int | None]]:
        """Yields each text with the offset of its event's end. That is None if a reader could act on the bytes."""
        self._rest += piece
        while (end := _END_OF_EVENT.search(self._rest)) is not None:
            lines = bytes(self._rest[: end.start()]).splitlines()
            # A piece may be a whole answer, so the rest must not be copied for each event.
            del self._rest[: end.end()]
            self._start += end.end()
            try:
                event: Any = json.loads(b"\n".join(line[5:] for line in lines if line.startswith(b"data:")))
                if self.failure is None and (error := error_in(event)):
                    self.failure = b"\n".join(lines) + b"\n\n", error
                text: Any = self._text(event)
            except (AttributeError, LookupError, TypeError, ValueError):  # The event has another format.
                continue
            if text and isinstance(text, str):
                yield text, None if self._has_calls else self._start

    def _text(self, event: dict[str, Any]) -> Any:
        if "choices" in event:
            choice: dict[str, Any] = event["choices"][0]
            self._has_calls |= bool(choice["delta"].get("tool_calls") or choice.get("finish_reason"))
            return choice["delta"].get("content")
        begun: dict[str, Any] = event.get("item") or event.get("content_block") or {}
        self._has_calls |= begun.get("type") not in (None, "message", "reasoning", "text", "thinking")
        if event["type"] == "content_block_delta":
            return event["delta"].get("text")
        return event["delta"] if event["type"] == "response.output_text.delta" else None


def error_in(event: Any) -> Any:
    """The error that an event or a whole answer reports. Some servers send one with empty fields in every answer."""
    if not isinstance(event, dict):
        return None
    if event.get("type") == "response.failed":
        return error_in(event.get("response")) or {"type": event["type"]}
    error: Any = event.get("error") or (event if event.get("type") == "error" else None)
    return None if isinstance(error, dict) and not any(error.values()) else error
