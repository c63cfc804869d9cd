"""Notices that somebody else had an `hf.lock` while the run whose code holds it was waiting.

Code that waits unwinds and releases its locks, and its replay takes them again. The steps before the wait then return
what they read under the earlier lease. So the code leaves its token in the store, and the replay compares it.
"""

from __future__ import annotations

import json
from collections import Counter
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, Protocol

from .._blocking import pause
from .._bridge.connection import Message, Request
from ..errors import Disconnected, LeaseLost, Refused, Unavailable
from .captures import digest

_MAP: str = "holdfast/waiting-locks"
# The nodes give each writer the next even number.
_TOKEN_STEP: int = 2


class Execution(Protocol):
    """That of `execution.py`, which imports the locks."""

    owner: Request
    event: Message
    is_attached: bool

    @property
    def is_suspended(self) -> bool: ...


class LostDuringWait(LeaseLost, Refused):
    """Refuses a step, so that every later execution gets the same error."""


class LockBlocks:
    """Counts the `with hf.lock` blocks of one execution, because a replay also passes those that have ended."""

    def __init__(self, execution: Execution) -> None:
        self.execution = execution
        self._counts: Counter[str] = Counter()

    def next(self, names: tuple[str, ...], token: int, blocks: bool) -> LockBlock:
        key = digest([self.execution.event["run"], sorted(names)])
        self._counts[key] += 1
        return LockBlock(self.execution, key, self._counts[key], token, blocks)


current: ContextVar[LockBlocks | None] = ContextVar("holdfast_lock_blocks", default=None)


class LockBlock:
    """Call `enter` and `leave` while the lock is held."""

    def __init__(self, execution: Execution, key: str, number: int, token: int, blocks: bool) -> None:
        self._execution = execution
        self._key = key
        self._number = number
        self._token = token
        self._blocks = blocks
        self._waiting: int | None = None
        """The number of the block in which the run has last waited."""
        self._was_taken = False
        self.has_steps = False

    @property
    def is_broken(self) -> bool:
        return self._was_taken and self._waiting == self._number and not self._execution.is_suspended

    async def enter(self) -> None:
        (text,) = await self._call("map.read", keys=[self._key])
        if text is not None:
            self._waiting, token, was_taken = json.loads(text)
            self._was_taken = was_taken or self._token != token + _TOKEN_STEP
            await self._note(self._waiting, self._was_taken)

    async def leave(self) -> None:
        execution = self._execution
        # An outage here must not fail the run. It has the same consequences as a crash inside the block.
        with suppress(Unavailable, Disconnected):
            call = execution.owner.connection.call
            if not execution.is_suspended or await call(self._blocks, "run.cancelled", run=execution.event["run"]):
                if self._waiting == self._number:
                    await self._call("map.write", delete=[self._key])
            elif self._waiting is None and self.has_steps:
                await self._note(self._number, was_taken=False)

    async def _note(self, block: int | None, was_taken: bool) -> None:
        await self._call("map.write", put={self._key: json.dumps([block, self._token, was_taken])})

    async def _call(self, op: str, **fields: Any) -> Any:
        while True:
            try:
                return await self._execution.owner.connection.call(self._blocks, op, name=_MAP, **fields)
            except Unavailable:
                # On a worker, the error would fail a run that needs only to wait.
                if self._execution.is_attached or self._execution.is_suspended:
                    raise
            await pause(1, self._blocks)
