"""Lets the kernel end a connection whose server has gone silent, as in a failover. By default that takes 15 minutes."""

from __future__ import annotations

import socket
import weakref
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

# libpq's parameters, with their options and our values. The kernel of a busy server still answers, so a long statement
# is not cut off. The last value is in milliseconds, and the others are in seconds.
_OPTIONS: dict[str, tuple[int, int]] = {
    "keepalives_idle": (socket.TCP_KEEPIDLE, 5),
    "keepalives_interval": (socket.TCP_KEEPINTVL, 5),
    "tcp_user_timeout": (socket.TCP_USER_TIMEOUT, 15_000),
}
_known: weakref.WeakSet[Any] = weakref.WeakSet()


def bound_silence(connection: Any) -> None:
    """For a connection of psycopg or asyncpg. It stays as it is if the user has set any of these parameters."""
    if connection in _known:
        return
    _known.add(connection)
    if (descriptor := _descriptor(connection)) is None:
        return
    link = socket.socket(fileno=descriptor)
    try:
        with suppress(OSError):  # A socket file has no such options.
            link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, value in _OPTIONS.values():
                link.setsockopt(socket.IPPROTO_TCP, option, value)
    finally:
        link.detach()


def _descriptor(connection: Any) -> int | None:
    if not hasattr(connection, "fileno"):
        # asyncpg has neither these parameters nor a public way to its socket.
        transport: Any = getattr(connection, "_transport", None)
        link = transport and transport.get_extra_info("socket")
        return link.fileno() if link and not transport.is_closing() else None
    info = connection.info
    given: Mapping[str, str] = info.get_parameters() if hasattr(info, "get_parameters") else info.dsn_parameters
    is_set = given.keys() & {*_OPTIONS, "keepalives_count"} or given.get("keepalives") == "0"
    return None if is_set else int(connection.fileno())
