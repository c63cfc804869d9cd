"""Enters and leaves the `with` block of any kind of lock. The child decides who gets what."""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import FrameType, TracebackType
from typing import Generic, TypeVar

from . import _chaos, calls
from ._blocking import CancelScope, finish
from ._bridge.connection import Message, Request, result
from ._durations import Seconds, in_seconds
from ._execution import lock_gaps
from ._holds import Grant, GrantOfCheck, Hold, enclosing, innermost
from ._strict_reads import refuse_in_transaction
from .client import Client, default_client
from .errors import LeaseLost, LockBusy, StepFailed

L = TypeVar("L")


def workflow_code() -> lock_gaps.LockBlocks | None:
    """None outside a run, inside a step, and in code that goes on from its own checkpoints."""
    return lock_gaps.current.get() if calls.current.get() is None else None


class _LockBlock(Generic[L]):
    """`fields` are those of the request `lock`, and `view` makes what the block's code gets."""

    def __init__(
        self,
        view: Callable[[Grant], L],
        names: tuple[str, ...],
        ttl: Seconds,
        client: Client | None,
        reentrant: bool = False,
        **fields: object,
    ) -> None:
        self._view: Callable[[Grant], L] = view
        self._names: tuple[str, ...] = names
        self._ttl: float = in_seconds(ttl)
        self._client: Client | None = client
        self._is_reentrant: bool = reentrant
        self._fields: Message = {"names": names, "ttl": self._ttl, **fields}
        # Threads and tasks may share this object, as they would share a threading.Lock.
        self._holds: dict[Hold, None] = {}

    def __enter__(self) -> L:
        return finish(self._acquire(True, sys._getframe(1) if _chaos.IS_ON else None))

    async def __aenter__(self) -> L:
        return await self._acquire(False, sys._getframe(1) if _chaos.IS_ON else None)

    def __exit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        finish(self._release(True, error))

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        await self._release(False, error)

    async def _acquire(self, blocks: bool, under_chaos: FrameType | None) -> L:
        run: lock_gaps.LockBlocks | None = workflow_code()
        if run is not None and run.execution.event.get("is_check"):
            owner: Request = run.execution.owner
            await owner.connection.call(blocks, "lock", **self._fields, in_workflow=True, dry_run=True)
            return self._begin(GrantOfCheck(owner, self._names, {"token": 0}, self._ttl), None, run)[1]
        client: Client = self._client or default_client()
        if self._is_reentrant and (outer := self._overlapping(client)) is not None:
            return await self._reenter(outer, run, blocks)
        self._refuse_own_lock_of_call()
        refuse_in_transaction("the release of hf.lock", "name the lock in its writes=…")
        request: Request = client._child.connection().request("lock", **self._fields, in_workflow=run is not None)
        block: lock_gaps.LockBlock | None = None
        try:
            held: Message = await request.receive(blocks)
            result(held)
            if run is not None:
                block = run.next(self._names, held["token"], blocks)
                await block.enter()
        except BaseException:
            request.cancel()
            raise
        hold, lease = self._begin(Grant(request, self._names, held, self._ttl), client, run)
        hold.block = block
        if not blocks:
            hold.scope = CancelScope()
            request.watch(0, hold.scope.cancel)
        if under_chaos is not None:
            hold.section = _chaos.block_section(under_chaos)
            hold.section.__enter__()
        return lease

    def _refuse_own_lock_of_call(self) -> None:
        if (call := calls.current.get()) is not None and (own := set(call.locks).intersection(self._names)):
            raise LockBusy(
                f"{call.name} holds the lock {min(own)} already, and would wait for itself: use hf.call().token, "
                "or call postgres.guard without a lease"
            )

    def _overlapping(self, client: Client) -> Hold | None:
        """The innermost block that has taken one of the names, and has not ended."""
        for hold in enclosing():
            is_open: bool = hold.client is client and not hold.is_reentry and not hold.has_ended
            if is_open and not set(self._names).isdisjoint(hold.grant.names):
                return hold
        return None

    async def _reenter(self, outer: Hold, run: lock_gaps.LockBlocks | None, blocks: bool) -> L:
        request: Request = outer.grant.request
        place: Message = {"in_workflow": run is not None, "of_caller": outer.run is not run}
        await request.connection.call(blocks, "lock.reenter", lock=request.id, **self._fields, **place)
        hold, lease = self._begin(outer.grant, outer.client, run)
        hold.is_reentry = True
        return lease

    def _begin(self, grant: Grant, client: object, run: lock_gaps.LockBlocks | None) -> tuple[Hold, L]:
        lease: L = self._view(grant)
        hold: Hold = Hold(grant, lease, client, innermost.get(), run)
        self._holds[hold] = None
        innermost.set(hold)
        return hold, lease

    async def _release(self, blocks: bool, error: BaseException | None) -> None:
        current: Hold | None = innermost.get()
        # A fixture or a generator may end the block in another context than it began in.
        hold: Hold = current if current is not None and current in self._holds else next(iter(self._holds))
        del self._holds[hold]
        hold.has_ended = True
        innermost.set(hold.outer)
        # The loss of the lease replaces the block's result and its ordinary errors.
        may_report_loss: bool = error is None or isinstance(error, Exception) and not isinstance(error, LeaseLost)
        if hold.is_reentry and may_report_loss:
            await hold.grant.check(blocks)
        if hold.is_reentry or isinstance(hold.grant, GrantOfCheck):
            return
        if hold.section is not None:
            hold.section.__exit__()
        request: Request = hold.grant.request
        request.unwatch(0)
        is_interrupted: bool = hold.scope is not None and hold.scope.close(error)
        try:
            if hold.block is not None:
                await hold.block.leave()
        finally:
            request.stop()
        reply: Message = await request.reply(blocks)
        if isinstance(error, StepFailed) and isinstance(error.__cause__, lock_gaps.LostDuringWait):
            raise LeaseLost(error.message) from error
        if is_interrupted or may_report_loss:
            result(reply)
