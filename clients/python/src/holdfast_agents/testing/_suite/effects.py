"""Counts what an operation does besides its writes, and makes a step of the race of each such effect.

Some effects leave no verdict if they are repeated, because their harm is unknown: a datagram, a program that talks to a
server or rewrites a file, and a task that `verify job` cannot run or that schedules itself.
"""

from __future__ import annotations

import _socket
import os
from collections.abc import Callable
from typing import Literal, TypeVar

from .._race_callers import Stopped, current_part
from .shared import SharedTables
from .sites import Project

T = TypeVar("T")


class Effects:
    """It lives in a fork."""

    def __init__(self, project: Project, directory: str) -> None:
        self.project: Project = project
        self.shared: SharedTables = SharedTables()
        """It is emptied before each run."""
        self.crashed: set[str] = set()
        """The threads that have crashed and are still unwinding. They must have no further effect."""
        self._proxy: str = os.path.join(directory, "redis")
        self._steps: dict[str, int] = {}

    def reset(self) -> None:
        self.shared.clear()
        self.crashed.clear()

    def locate(self) -> None:
        """Note the line at which the present caller is about to wait."""
        self.shared.put("sites", current_part.get(), self.project.present_site())

    def lose_reply(self) -> None:
        """Let the request that waits for its turn have its effect, and get no reply."""
        self.shared.put("faults", "reply")

    def check_alive(self) -> None:
        if current_part.get() in self.crashed:
            raise Stopped

    def step(self, kind: Literal["read", "write", "request"], text: str) -> bool:
        """Wait until the host lets the caller go on, as it does for a command. Return False if the reply is lost."""
        self.check_alive()
        self.locate()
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
        if is_lost := self.shared["faults"].get("reply"):
            self.shared.put("faults", "reply", False)
        return not is_lost

    def add(self, name: str, *, helpers: str | None = None, **fields: object) -> None:
        """`fields` are those of `SideEffect` in the host. `helpers` is that of `Project.present_site`."""
        self.check_alive()
        self.shared.add("effects", {"name": name, "site": self.project.present_site(helpers)} | fields)

    def unless_counted(self, call: Callable[[], T], count: Callable[[], None]) -> T:
        """Call `count` after `call`, unless a lower layer has made a step of that call already."""
        before: int | None = self._steps.get(current_part.get())
        result: T = call()
        if self._steps.get(current_part.get()) == before:
            count()
        return result
