"""Reports the `with hf.lock` blocks of a run's code to the engine, which finds the gaps that waits leave in them."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from contextvars import ContextVar
from typing import Any, Protocol

from .._blocking import pause
from .._bridge.connection import Connection, Message, Request
from ..errors import Disconnected, LeaseLost, Refused, Unavailable
from .captures import digest


class Execution(Protocol):
    """That of `execution.py`, which imports the locks."""

    owner: Request
    event: Message
    is_attached: bool

    @property
    def is_suspended(self) -> bool: ...

    @property
    def waiter(self) -> tuple[Connection, int] | None: ...

    def suspend(self) -> BaseException: ...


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
        self._fields: Message = {"key": key, "block": number, "token": token}
        self._blocks = blocks
        self._has_gap = False
        self.has_steps = False

    @property
    def is_broken(self) -> bool:
        return self._has_gap and not self._execution.is_suspended

    async def enter(self) -> None:
        reply = await self._call("lock.enter")
        self._has_gap = reply["gap"]
        self._fields["note"] = reply["note"]

    async def leave(self) -> None:
        run = self._execution.event["run"]
        # An outage here must not fail the run. It has the same consequences as a crash inside the block.
        with suppress(Unavailable, Disconnected):
            await self._call("lock.leave", run=run, unwinds=self._execution.is_suspended, has_steps=self.has_steps)

    async def _call(self, op: str, **fields: Any) -> Any:
        while True:
            try:
                return await self._execution.owner.connection.call(self._blocks, op, **self._fields, **fields)
            except Unavailable:
                # On a worker, the error would fail a run that needs only to wait.
                if self._execution.is_attached or self._execution.is_suspended:
                    raise
            await pause(1, self._blocks)
