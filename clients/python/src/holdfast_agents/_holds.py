"""The blocks of the calling code that hold a lock, and the grants that they run under."""

from __future__ import annotations

from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from types import FrameType
from typing import Any

from . import _chaos
from ._blocking import CancelScope
from ._bridge.connection import Message, Request
from ._execution import lock_gaps
from ._turns import Turn, Turns


class Grant:
    """A lock that the child holds for this process, until the last block under it ends."""

    def __init__(self, request: Request, names: tuple[str, ...], held: Message, ttl: float, is_shared: bool) -> None:
        self.request: Request = request
        self.names: tuple[str, ...] = (held["slot"],) if "slot" in held else names
        self.token: int = held["token"]
        self.candidate: str = held.get("candidate", "")
        self.ttl: float = ttl
        self.turns: Turns = Turns(is_shared)

    @property
    def is_lost(self) -> bool:
        return self.request.is_aborted(0)

    async def check(self, blocks: bool) -> float:
        return float(await self.request.connection.call(blocks, "lock.check", lock=self.request.id))

    async def read(self, blocks: bool, name: str) -> Any:
        fields: Message = {"name": name, "token": self.token, "lock": self.request.id}
        return await self.request.connection.call(blocks, "value.read", **fields)

    async def write(self, blocks: bool, name: str, text: str, key: str | None) -> int:
        fields: Message = {"name": name, "value": text, "token": self.token, "key": key}
        return int(await self.request.connection.call(blocks, "value.write", **fields))


class GrantOfCheck(Grant):
    """A replay check takes no lock, raises no fence and writes no value."""

    async def check(self, blocks: bool) -> float:
        return self.ttl

    async def read(self, blocks: bool, name: str) -> Any:
        return await self.request.connection.call(blocks, "value.read", name=name)

    async def write(self, blocks: bool, name: str, text: str, key: str | None) -> int:
        return 0


@dataclass(eq=False)
class Hold:
    """One `with` block, or one call of `acquire`."""

    grant: Grant
    lease: object
    """What the block's code gets."""
    client: object
    outer: Hold | None
    run: lock_gaps.LockBlocks | None
    """Set if the block is in a workflow's code, and not in a step."""
    turn: Turn
    taker: Hold | None = None
    """For a reentrant block, the block that has taken the lease."""
    frame: FrameType | None = None
    """The frame that executes the `with` statement."""
    has_ended: bool = False
    scope: CancelScope | None = None
    section: _chaos.Section | None = None
    block: lock_gaps.LockBlock | None = None


innermost: ContextVar[Hold | None] = ContextVar("holdfast_hold", default=None)


def enclosing() -> Iterator[Hold]:
    """The blocks around the calling code, from the innermost. A task still sees the block that it has outlived."""
    hold: Hold | None = innermost.get()
    while hold is not None:
        yield hold
        hold = hold.outer


def held_locks() -> list[str]:
    """The names of all locks that the calling code holds."""
    return [name for hold in enclosing() if not hold.grant.is_lost for name in hold.grant.names]


def admit_step(may_refuse: bool) -> None:
    """Refuse a step whose code wrongly believes that it has held a lock since an earlier step."""
    for hold in enclosing():
        if hold.block is None:
            continue
        hold.block.has_steps = True
        if hold.block.is_broken and may_refuse:
            raise lock_gaps.LostDuringWait(
                f"the lock {hold.grant.names[0]} was free while the run waited, and somebody else may have had it "
                "since: wait outside of `with hf.lock`, or declare the name in `reads` and `writes`"
            )
