"""The blocking functions of a worker that run on after their attempts. Python cannot stop them."""

from __future__ import annotations

import math
from contextvars import ContextVar

from .._bridge.connection import Request


class WorkerThreads:
    def __init__(self) -> None:
        self.blocking: dict[int, Request] = {}
        """The attempts that run in the thread of their workflow, by their numbers."""
        self.abandoned: set[object] = set()
        """The functions in threads of their own whose attempts have ended."""
        self.grace_end: float = math.inf
        """The monotonic time from which Python's exit no longer waits for these threads."""

    def counts(self) -> dict[str, int]:
        """The fields of a pong."""
        blocked = sum(request.has_aborted(number) for number, request in self.blocking.copy().items())
        return {"blocked": blocked, "abandoned": len(self.abandoned)}


# Callers that execute their own runs share the default, which has no grace and which nobody counts.
_OF_CALLERS: WorkerThreads = WorkerThreads()
current: ContextVar[WorkerThreads] = ContextVar("holdfast_worker_threads", default=_OF_CALLERS)
