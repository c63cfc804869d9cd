"""Reads the text and the tokens of a model's answer from its body, in the formats of OpenAI, Anthropic and Gemini."""

from __future__ import annotations

import json
from contextlib import suppress
from typing import Any

from .conversation import ModelTurn
from .server_events import EventReader

_ANSWERS: frozenset[str] = frozenset({"choices", "output", "stop_reason", "candidates"})


def turn_in(body: str) -> ModelTurn | None:
    """None if the body is no answer of a model."""
    parts: list[dict[str, Any]] = _parts(body)
    if not any(_ANSWERS & part.keys() for part in parts):
        return None
    usages: list[Any] = [part.get("usage") or part.get("usageMetadata") for part in parts]

    def count(*paths: str) -> int:
        # The counts of a stream are running totals.
        return max((one for path in paths for one in _at(usages, path) if isinstance(one, int)), default=0)

    # Only Anthropic leaves the cache out of the input.
    cache_read: int = count("cache_read_input_tokens")
    cache_write: int = count("cache_creation_input_tokens")
    cached = ("prompt_tokens_details.cached_tokens", "input_tokens_details.cached_tokens", "cachedContentTokenCount")
    return ModelTurn(
        model=str(next(filter(None, _at(parts, "model") + _at(parts, "modelVersion")), "unknown")),
        text="".join(text for text, _ in EventReader().texts(body.encode())) or _whole_text(parts),
        calls=[],
        input_tokens=count("prompt_tokens", "input_tokens", "promptTokenCount") + cache_read + cache_write,
        output_tokens=count("completion_tokens", "output_tokens", "candidatesTokenCount"),
        cached_tokens=cache_read or count(*cached),
        cache_write_tokens=cache_write,
        total_tokens=count("total_tokens", "totalTokenCount"),
    )


def _parts(body: str) -> list[dict[str, Any]]:
    """The whole answer, or the events of a stream and the answers inside them."""
    events: list[Any] = []
    for text in [line[5:] for line in body.split("\n") if line.startswith("data:")] or [body]:
        with suppress(ValueError):
            events.append(json.loads(text))
    inner = [part for name in ("response", "message", "delta") for part in _at(events, name)]
    return [part for part in events + inner if isinstance(part, dict)]


def _whole_text(parts: list[dict[str, Any]]) -> str:
    paths = ("choices.message.content", "output.content.text", "content.text", "candidates.content.parts.text")
    return "".join(text for path in paths for text in _at(parts, path) if isinstance(text, str))


def _at(values: list[Any], path: str) -> list[Any]:
    """Follows a path of names through each value, and through each element of a list."""
    for name in path.split("."):
        members = [value.get(name) for value in values if isinstance(value, dict)]
        values = [one for member in members for one in (member if isinstance(member, list) else [member])]
    return values
