"""Gets the usage of a streamed answer, which the frameworks ask only of OpenAI's own server."""

from __future__ import annotations

import dataclasses
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any, TypeVar

_T = TypeVar("_T")
# Providers count some 1,500 tokens for a photo or a page, whatever its size.
_BYTES_FOR_FILE: int = 6000
_FILES: tuple[str, ...] = ("image", "image_url", "input_image", "file", "input_file", "document", "input_audio")
_refusing_servers: set[str] = set()


def with_usage(server: str, stream: Callable[[bool], Iterator[_T]]) -> Iterator[_T]:
    """`stream` is told whether to ask for the usage. A server that refuses that is asked again without."""
    if server not in _refusing_servers:
        try:
            yield from stream(True)
            return
        except Exception as error:
            _learn(server, error)
    yield from stream(False)


async def awith_usage(server: str, stream: Callable[[bool], AsyncIterator[_T]]) -> AsyncIterator[_T]:
    for asks in (False,) if server in _refusing_servers else (True, False):
        events: AsyncIterator[_T] = stream(asks)
        try:
            async for event in events:
                yield event
            return
        except Exception as error:
            if not asks:
                raise
            _learn(server, error)
        finally:
            if hasattr(events, "aclose"):
                await events.aclose()


def _learn(server: str, error: Exception) -> None:
    """Raises every error but the refusal of the parameter, which servers name in no common field."""
    said: str = f"{error} {getattr(error, 'body', '')}"
    if getattr(error, "status_code", None) not in (400, 422) or "stream_options" not in said:
        raise error
    _refusing_servers.add(server)


def size_of(value: Any, depth: int = 32) -> int:
    """About how many bytes a model reads in the messages or the tools of any framework."""
    if isinstance(value, str):
        return len(value.encode(errors="replace"))
    if isinstance(value, bytes) or (isinstance(value, dict) and value.get("type") in _FILES):
        return _BYTES_FOR_FILE
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        value = [getattr(value, field.name, None) for field in dataclasses.fields(value)]
    elif isinstance(value, dict):
        value = list(value.items())
    return sum(size_of(part, depth - 1) for part in value) if isinstance(value, list | tuple) and depth else 1
