"""Enters and leaves the `with` block of any kind of lock. The child decides who gets what."""

from __future__ import annotations

import contextlib
import functools
import inspect
import logging
import sys
import threading
from collections.abc import Awaitable, Callable
from types import FrameType, TracebackType
from typing import Any, Generic, TypeVar, cast

from . import _chaos, calls
from ._blocking import CancelScope, finish
from ._bridge.connection import Message, Request, result
from ._durations import Seconds, in_seconds
from ._execution import lock_gaps
from ._execution.slots import field_of
from ._holds import Grant, GrantOfCheck, Hold, enclosing, innermost
from ._strict_reads import refuse_in_transaction
from .client import Client, default_client
from .errors import Invalid, LeaseLost, LockBusy, StepFailed

F = TypeVar("F", bound=Callable[..., Any])
L = TypeVar("L")


def workflow_code() -> lock_gaps.LockBlocks | None:
    """None outside a run, inside a step, and in code that goes on from its own checkpoints."""
    return lock_gaps.current.get() if calls.current.get() is None else None


class Held(Generic[L]):
    """A lock or a slot that `acquire` has taken. Its lease is renewed until `release`, which any thread may call.

    Attributes:
        lease: What a `with` block would get.
    """

    def __init__(self, lease: L, end: Callable[[bool], Awaitable[None]]) -> None:
        self.lease: L = lease
        self._ends: list[Callable[[bool], Awaitable[None]]] = [end]

    def release(self) -> None:
        """Free the lock, and raise `LeaseLost` if its lease had ended before. A second call does nothing."""
        finish(self._release(True))

    async def arelease(self) -> None:
        """Like `release`, for asyncio."""
        await self._release(False)

    async def _release(self, blocks: bool) -> None:
        try:
            end = self._ends.pop()
        except IndexError:
            return
        await end(blocks)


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
        self._unmatched_exits: int = 0
        self._exiting: threading.Lock = threading.Lock()

    def __enter__(self) -> L:
        return finish(self._enter(True, sys._getframe(1)))

    async def __aenter__(self) -> L:
        return await self._enter(False, sys._getframe(1))

    def __exit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        finish(self._exit(True, error, sys._getframe(1)))

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        await self._exit(False, error, sys._getframe(1))

    def __call__(self, function: F) -> F:
        """As a decorator, hold the lock during each call of a function. `hf.current_lease()` returns a writer's lease.

        Args:
            function: A plain or an `async` function, but no generator.
        """
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise Invalid(f"{function.__name__} would run after its call has freed the lock: use `with` inside it")

        @functools.wraps(function)
        def call(*args: Any, **kwargs: Any) -> Any:
            with self:
                value = function(*args, **kwargs)
            if inspect.iscoroutine(value):
                value.close()
                raise Invalid("the function returns a coroutine, which would run without the lock: make it `async`")
            return value

        @functools.wraps(function)
        async def acall(*args: Any, **kwargs: Any) -> Any:
            async with self:
                return await function(*args, **kwargs)

        return cast(F, acall if inspect.iscoroutinefunction(function) else call)

    def acquire(self) -> Held[L]:
        """Take the lock for code that cannot use one `with` block. Call `release` on the result.

        No task is cancelled if the lease is lost, and `reentrant` blocks and `hf.current_lease()` do not see it.
        """
        return finish(self._hold(True))

    async def aacquire(self) -> Held[L]:
        """Like `acquire`, for asyncio."""
        return await self._hold(False)

    async def _hold(self, blocks: bool) -> Held[L]:
        if workflow_code() is not None:
            raise Invalid(f"a workflow frees {self._names[0]} while it waits: use a `with` block, or a step")
        hold: Hold = await self._acquire(blocks)
        return Held(cast(L, hold.lease), lambda blocks: self._release(hold, blocks, None))

    async def _enter(self, blocks: bool, frame: FrameType) -> L:
        hold: Hold = await self._acquire(blocks)
        hold.frame = frame
        self._holds[hold] = None
        innermost.set(hold)
        if hold.taker is None and not isinstance(hold.grant, GrantOfCheck):
            if not blocks:
                hold.scope = CancelScope()
                hold.grant.request.watch(0, hold.scope.cancel)
            if _chaos.IS_ON:
                hold.section = _chaos.block_section(frame)
                hold.section.__enter__()
        return cast(L, hold.lease)

    async def _exit(self, blocks: bool, error: BaseException | None, frame: FrameType) -> None:
        """An exit that matches no entry frees nothing until every open block has had an exit."""
        with self._exiting:
            own: Hold | None = self._own_hold(frame)
            if own is None:
                self._unmatched_exits += 1
            else:
                del self._holds[own]
            others: list[Hold] = list(self._holds)
            if len(others) > self._unmatched_exits:
                others = []
            elif others:
                self._unmatched_exits = 0
                for hold in others:
                    del self._holds[hold]
        if own is None and not others:
            logging.getLogger("holdfast_agents").warning(
                "an exit of %s matches none of its open blocks, so all stay held until the last one ends: "
                "use acquire() and release() where one `with` statement does not fit",
                self._names[0],
            )
        if own is None and len(others) == 1:
            own = others.pop()
        try:
            if own is not None:
                await self._release(own, blocks, error)
        finally:
            for hold in others:
                with contextlib.suppress(LeaseLost):
                    await self._release(hold, blocks, None)

    def _own_hold(self, frame: FrameType) -> Hold | None:
        """A generator may end its block in another context, and an `ExitStack` ends it in another frame."""
        of_frame = (hold for hold in reversed(list(self._holds)) if hold.frame is frame)
        return next(of_frame, None) or next((hold for hold in enclosing() if hold in self._holds), None)

    async def _acquire(self, blocks: bool) -> Hold:
        run: lock_gaps.LockBlocks | None = workflow_code()
        is_shared: bool = self._fields.get("kind") == "shared"
        if run is not None and run.execution.event.get("is_check"):
            owner: Request = run.execution.owner
            await owner.connection.call(blocks, "lock", **self._fields, in_workflow=True, dry_run=True)
            return self._begin(GrantOfCheck(owner, self._names, {"token": 0}, self._ttl, is_shared), None, run)
        client: Client = self._client or default_client()
        if self._is_reentrant and (reentry := self._join(client, run)) is not None:
            await self._reenter(reentry, blocks)
            return reentry
        self._refuse_own_lock_of_call()
        refuse_in_transaction("the release of hf.lock", "name the lock in its writes=…")
        connection = client._child.connection()
        waiter = field_of("waiter", run.execution.waiter if run else None, connection)
        request: Request = connection.request("lock", **self._fields, **waiter, in_workflow=run is not None)
        block: lock_gaps.LockBlock | None = None
        try:
            held: Message = await request.receive(blocks)
            if run is not None and held.get("error", {}).get("code") == "suspended":
                raise run.execution.suspend()
            result(held)
            if run is not None:
                block = run.next(self._names, held["token"], blocks)
                await block.enter()
        except BaseException:
            request.cancel()
            raise
        hold: Hold = self._begin(Grant(request, self._names, held, self._ttl, is_shared), client, run)
        hold.block = block
        return hold

    def _refuse_own_lock_of_call(self) -> None:
        if (call := calls.current.get()) is not None and (own := set(call.locks).intersection(self._names)):
            raise LockBusy(
                f"{call.name} holds the lock {min(own)} already, and would wait for itself: use hf.call().token, "
                "or call postgres.guard without a lease"
            )

    def _join(self, client: Client, run: lock_gaps.LockBlocks | None) -> Hold | None:
        """Get in line under the innermost block that has one of the names, and has not ended."""
        for outer in enclosing():
            if outer.client is not client or outer.has_ended or set(self._names).isdisjoint(outer.grant.names):
                continue
            if (turn := outer.grant.turns.join(outer.turn)) is not None:
                hold: Hold = self._begin(outer.grant, client, run)
                hold.turn = turn
                hold.taker = outer.taker or outer
                return hold
        return None

    async def _reenter(self, hold: Hold, blocks: bool) -> None:
        request: Request = hold.grant.request
        of_caller: bool = hold.taker is not None and hold.taker.run is not hold.run
        place: Message = {"in_workflow": hold.run is not None, "of_caller": of_caller}
        # In a workflow's code, a timeout would be a durable timer.
        timeout: float | None = None if hold.run else in_seconds(self._fields.get("wait") or 0) or None
        try:
            await hold.grant.turns.wait(hold.turn, self._names[0], timeout, blocks)
            await request.connection.call(blocks, "lock.reenter", lock=request.id, **self._fields, **place)
        except BaseException:
            if hold.grant.turns.leave(hold.turn):
                request.stop()
            raise

    def _begin(self, grant: Grant, client: object, run: lock_gaps.LockBlocks | None) -> Hold:
        return Hold(grant, self._view(grant), client, innermost.get(), run, grant.turns.first)

    async def _release(self, hold: Hold, blocks: bool, error: BaseException | None) -> None:
        hold.has_ended = True
        hold.frame = None
        if innermost.get() is hold:
            innermost.set(hold.outer)
        if isinstance(hold.grant, GrantOfCheck):
            return
        if hold.section is not None:
            hold.section.__exit__()
        request: Request = hold.grant.request
        if hold.scope is not None:
            request.unwatch(0)
        is_interrupted: bool = hold.scope is not None and hold.scope.close(error)
        # The loss of the lease replaces the block's result and its ordinary errors.
        is_ordinary: bool = error is None or isinstance(error, Exception) and not isinstance(error, LeaseLost)
        reports_loss: bool = is_interrupted or is_ordinary
        try:
            if hold.block is not None:
                await hold.block.leave()
            # Once this block has left, the last one may end the lease at any moment.
            if reports_loss and not hold.grant.turns.is_only(hold.turn):
                await hold.grant.check(blocks)
        finally:
            is_last: bool = hold.grant.turns.leave(hold.turn)
            if is_last:
                request.stop()
        reply: Message = await request.reply(blocks) if is_last else {}
        if isinstance(error, StepFailed) and isinstance(error.__cause__, lock_gaps.LostDuringWait):
            raise LeaseLost(error.message) from error
        if reports_loss:
            result(reply)
