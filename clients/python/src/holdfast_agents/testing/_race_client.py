"""Gives each caller of a race its own connections to Holdfast's servers, as two processes would have."""

from __future__ import annotations

import contextlib
import os
import signal

from .._bridge.connection import Connection
from ..client import AsyncClient, Client, _Child
from ._race_callers import current_part


class _CallersChild(_Child):
    def __init__(self, children: dict[str, _Child]) -> None:
        super().__init__(None, children["setup"]._settings, [])
        self._children: dict[str, _Child] = children

    def connection(self) -> Connection:
        return self._children[current_part.get()].connection()

    def close(self) -> None:
        for child in self._children.values():
            child.close()


class CallersClient(Client):
    """In a single child, one caller would wait for the other's lock in memory, where no lease can expire."""

    def __init__(self, environments: dict[str, dict[str, str]]) -> None:
        super().__init__()
        children: dict[str, _Child] = {
            part: Client(variables["HOLDFAST_NODES"], variables["HOLDFAST_STORE"])._child
            for part, variables in environments.items()
        }
        self._children: dict[str, _Child] = children
        self._child = _CallersChild(children)
        self._twin = AsyncClient(self._child, blocks=True)
        self.aio = AsyncClient(self._child, blocks=False)

    def crash(self, caller: str) -> None:
        """Kill the caller's child, which would otherwise go on to wait for its locks and to renew them."""
        connection: Connection | None = self._children[caller]._connection
        if connection is not None and connection.is_open:
            with contextlib.suppress(ProcessLookupError):
                os.kill(connection.pid, signal.SIGKILL)
            connection.close()
