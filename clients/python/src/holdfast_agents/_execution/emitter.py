"""Sends output to one part of a run's stream."""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from .._bridge.connection import Message, encode
from .._values.encoding import to_json
from ..errors import Invalid, storable

_LARGEST_EVENT: int = 64 << 10

current: ContextVar[tuple[object, Emitter] | None] = ContextVar("holdfast_emitter", default=None)
"""The emitter of a step or a part, with its call or its execution. A run that begins inside those must not use it."""


class Emitter:
    """Writes to the stream for the step or the code that has called `hf.emitter()`. Any thread may use it."""

    def __init__(self, _send: Callable[[Message], object], /, **_address: object) -> None:
        self._send: Callable[[Message], object] = _send
        self._address: Message = _address

    def emit_text(self, text: str) -> None:
        """Add a piece of text to the stream.

        Args:
            text: The piece, such as one token of a model.
        """
        if not isinstance(text, str):
            raise Invalid(f"emit_text takes a str, not {type(text).__name__}: use emit(name, data) for other values")
        if text:
            self._send({"op": "emit", **self._address, "text": storable(text)})

    def emit(self, name: str, data: Any = None) -> None:
        """Add an event of your own to the stream.

        Args:
            name: The event's name, 1 to 100 bytes.
            data: A value with at most 64 KiB of JSON.
        """
        # The program checks this too, but it could tell only the readers.
        if not isinstance(name, str) or not 0 < len(storable(name).encode()) <= 100:
            raise Invalid("the name of an event must be a str of 1 to 100 bytes: write emit(name, data)")
        plain: Any = to_json(data, f"the event {name}")
        if len(encode(plain, end=b"")) > _LARGEST_EVENT:
            raise Invalid(f"the event {name} has more than 64 KiB: store its data elsewhere, and pass a name")
        self._send({"op": "emit", **self._address, "name": name, "data": plain})
