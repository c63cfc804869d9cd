"""A task on its way to a worker."""

from __future__ import annotations

import asyncio
import inspect
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ..arguments import fresh


@dataclass(frozen=True)
class Delivery:
    name: str
    id: str
    perform: Callable[[int], object] | None
    """It gets the number of this delivery, from 1, and raises the task's error. It is None for an unknown task.

    Another process may call it, so it must be possible to pickle it.
    """
    delay: float = 0
    is_stored: bool = False
    """Whether the enqueue has been a command to Redis, and so needs no step of its own."""


# It returns whether it has taken the task. Otherwise the task goes to its real broker.
Send = Callable[[Delivery], bool]


@dataclass(frozen=True)
class Example:
    """The call that the user has named."""

    name: str
    job: Any
    id: str
    context: dict[str, Any]
    """What the set-up has put into the `ctx` of arq."""
    given: tuple[list[Any], dict[str, Any]]

    def arguments(self) -> tuple[list[Any], dict[str, Any]]:
        return fresh(self.given[0]), fresh(self.given[1])

    def is_a(self, module: str, name: str) -> bool:
        return isinstance(self.job, getattr(sys.modules.get(module), name, ()))


def finish(result: Any) -> Any:
    return asyncio.get_event_loop().run_until_complete(result) if inspect.iscoroutine(result) else result
