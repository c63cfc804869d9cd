"""Counts the datagrams of a repetition, such as those of StatsD, and sends none."""

from __future__ import annotations

import socket
from collections.abc import Callable
from typing import Any

from .patching import wrap
from .recorder import Recorder
from .setting import Setting


def attach(recorder: Recorder) -> None:
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    def create(
        original: Callable[..., None], made: Any, family: int = -1, type: int = -1, *rest: Any, **named: Any
    ) -> None:
        if type == socket.SOCK_DGRAM and family != socket.AF_UNIX:
            original(made, socket.AF_UNIX, type)
        else:
            original(made, family, type, *rest, **named)

    def connect(original: Callable[..., None], sender: Any, address: Any) -> None:
        if sender.type != socket.SOCK_DGRAM:
            original(sender, address)

    def send(original: Callable[..., Any], sender: Any, data: Any, *rest: Any) -> Any:
        if sender.type != socket.SOCK_DGRAM:
            return original(sender, data, *rest)
        setting.effects.add("datagram", doubt="Holdfast cannot tell whether that is only a metric")
        return len(data)

    wrap(socket.socket, "__init__", create)
    wrap(socket.socket, "connect", connect)
    for name in ("send", "sendall", "sendto"):
        wrap(socket.socket, name, send)
