"""Counts what an operation does besides its writes, and makes a step of the race of each such effect."""

from __future__ import annotations

import _socket
import os
from collections.abc import Callable
from typing import Literal, TypeVar

from .._race_callers import Stopped, current_part
from .._race_host import Message
from .sites import Project

T = TypeVar("T")


class Effects:
    """It lives in a fork. `locate` notes the line at which the present caller is about to wait."""

    def __init__(self, project: Project, directory: str, locate: Callable[[], None]) -> None:
        self.project: Project = project
        self.seen: list[Message] = []
        self.crashed: set[str] = set()
        """The callers that have crashed and are still unwinding. They must have no further effect."""
        self.loses_reply: bool = False
        """Whether the request that waits for its turn is to have its effect, and get no reply."""
        self._proxy: str = os.path.join(directory, "redis")
        self._locate: Callable[[], None] = locate
        self._steps: dict[str, int] = {}

    def reset(self) -> None:
        self.seen.clear()
        self.crashed.clear()
        self.loses_reply = False

    def check_alive(self) -> None:
        if current_part.get() in self.crashed:
            raise Stopped

    def step(self, kind: Literal["read", "write", "request"], text: str) -> bool:
        """Wait until the host lets the caller go on, as it does for a command. Return False if the reply is lost."""
        self.check_alive()
        self._locate()
        self._steps[current_part.get()] = self._steps.get(current_part.get(), 0) + 1
        argument: bytes = f"holdfast-effect {kind} {text[:200]}".encode(errors="replace")
        # A test may have replaced the class in the module `socket`.
        connection = _socket.socket(_socket.AF_UNIX)
        try:
            connection.settimeout(None)
            connection.connect(self._proxy)
            connection.sendall(b"*2\r\n$4\r\nECHO\r\n$%d\r\n%b\r\n" % (len(argument), argument))
            is_alive: bool = bool(connection.recv(4096))
        except OSError:
            is_alive = False
        finally:
            connection.close()
        if not is_alive:
            raise Stopped
        is_lost, self.loses_reply = self.loses_reply, False
        return not is_lost

    def add(self, name: str, *, key: str | None = None, content: str = "", helpers: str | None = None) -> None:
        """Effects with one name and one key count once. `helpers` is that of `Project.present_site`."""
        self.check_alive()
        self.seen.append({"name": name, "key": key, "content": content, "site": self.project.present_site(helpers)})

    def unless_counted(self, call: Callable[[], T], count: Callable[[], None]) -> T:
        """Call `count` after `call`, unless a lower layer has made a step of that call already."""
        before: int | None = self._steps.get(current_part.get())
        result: T = call()
        if self._steps.get(current_part.get()) == before:
            count()
        return result
