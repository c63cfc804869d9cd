"""Locks with fencing tokens, and the values that they protect."""

from __future__ import annotations

import sys
from contextvars import ContextVar
from types import FrameType, TracebackType
from typing import Any

from . import _chaos, calls
from ._blocking import CancelScope, finish
from ._bridge.connection import Request, result
from ._durations import Seconds, in_seconds
from ._execution import lock_gaps, recording
from ._strict_reads import refuse_in_transaction
from ._values.encoding import from_text, to_text
from .client import Client, default_client
from .errors import Invalid, LeaseLost, LockBusy, StepFailed

_current: ContextVar[Lease | None] = ContextVar("holdfast_lease", default=None)


def current_lease() -> Lease | None:
    """Return the lease of the innermost `with hf.lock(…)`, or None."""
    return _current.get()


def held_locks() -> list[str]:
    """The names of all locks that the calling code holds."""
    names: list[str] = []
    lease = _current.get()
    while lease is not None:
        names += () if lease.lost else lease.names
        lease = lease._outer
    return names


def admit_step(may_refuse: bool) -> None:
    """Refuse a step whose code wrongly believes that it has held a lock since an earlier step."""
    lease = _current.get()
    while lease is not None:
        if lease._block is not None:
            lease._block.has_steps = True
        if lease._block is not None and lease._block.is_broken and may_refuse:
            raise lock_gaps.LostDuringWait(
                f"the lock {lease.name} was free while the run waited, and somebody else may have had it since: wait "
                "outside of `with hf.lock`, or declare the name in `reads` and `writes`"
            )
        lease = lease._outer


class Lease:
    """The right to use a lock. Send `token` with every write, so that the other side can refuse a former holder.

    Attributes:
        token: The fencing token, which is larger than that of every earlier holder.
        names: The names of the locks.
        name: The first of these names.
        ttl: The length of the lease, in seconds.
    """

    def __init__(self, request: Request, names: tuple[str, ...], token: int, ttl: float) -> None:
        self._request, self.names, self.name, self.token, self.ttl = request, names, names[0], token, ttl
        self._outer: Lease | None = _current.get()
        self._section: _chaos.Section | None = None
        self._block: lock_gaps.LockBlock | None = None

    @property
    def lost(self) -> bool:
        """Whether the lease is known to have ended."""
        return self._request.is_aborted(0)

    def check(self) -> float:
        """Return the seconds for which the lease is valid without a renewal, or raise `LeaseLost`.

        Just after a wait for the lock, this is at most 2 s, until the lease has been extended.
        """
        return finish(self._check(True))

    async def acheck(self) -> float:
        """Like `check`."""
        return await self._check(False)

    def read(self, name: str | None = None) -> Any:
        """Read a fenced value, and fence off all earlier holders. Returns None before the first write.

        Args:
            name: The name of the value; that of the lock by default.
        """
        return finish(self._read(True, name))

    async def aread(self, name: str | None = None) -> Any:
        """Like `read`, for asyncio.

        Args:
            name: The name of the value; that of the lock by default.
        """
        return await self._read(False, name)

    def write(self, value: Any, name: str | None = None, *, key: str | None = None) -> int:
        """Replace a fenced value, or raise `StaleToken`. Returns the number of the write.

        Args:
            value: A value that has a JSON form.
            name: The name of the value; that of the lock by default.
            key: An idempotency key. Another write of the same value with this key changes nothing.
        """
        return finish(self._write(True, value, name, key))

    async def awrite(self, value: Any, name: str | None = None, *, key: str | None = None) -> int:
        """Like `write`, for asyncio.

        Args:
            value: A value that has a JSON form.
            name: The name of the value; that of the lock by default.
            key: An idempotency key. Another write of the same value with this key changes nothing.
        """
        return await self._write(False, value, name, key)

    async def _check(self, blocks: bool) -> float:
        return float(await self._request.connection.call(blocks, "lock.check", lock=self._request.id))

    async def _read(self, blocks: bool, name: str | None) -> Any:
        text = await self._request.connection.call(blocks, "value.read", name=name or self.name, token=self.token)
        return None if text is None else from_text(text)

    async def _write(self, blocks: bool, value: Any, name: str | None, key: str | None) -> int:
        if key is None and recording.active() is not None:
            raise Invalid(
                f"{name or self.name} was not written, because each execution of the run's code would write it again: "
                "put the whole `with hf.lock` block into a step"
            )
        fields = {"name": name or self.name, "value": to_text(value, "the value"), "token": self.token, "key": key}
        return int(await self._request.connection.call(blocks, "value.write", **fields))


class _LeaseOfCheck(Lease):
    """A replay check takes no lock, raises no fence and writes no value."""

    async def _check(self, blocks: bool) -> float:
        return self.ttl

    async def _read(self, blocks: bool, name: str | None) -> Any:
        text = await self._request.connection.call(blocks, "value.read", name=name or self.name)
        return None if text is None else from_text(text)

    async def _write(self, blocks: bool, value: Any, name: str | None, key: str | None) -> int:
        return 0


class lock:
    """Holds one or several locks in a `with` or `async with` block, which gets a `Lease`. They are not reentrant.

    If the lease is lost, an `async with` block is cancelled, and both kinds raise `LeaseLost` at their end.

    A run does not hold the lock while it waits. If somebody else has had it between two of the block's steps, the
    block makes no further step with an effect, and raises `LeaseLost`.

    Args:
        *names: Up to 256 names. You get all of them or none.
        ttl: The length of the lease, in seconds. It is renewed while this process runs.
        wait: The seconds to wait in line before `LockBusy` is raised. None waits without a limit.
        client: The client to use; `hf.default_client()` by default.
    """

    def __init__(self, *names: str, ttl: Seconds = 10, wait: Seconds | None = 60, client: Client | None = None) -> None:
        if not names:
            raise Invalid("a lock needs a name")
        self._names, self._ttl, self._wait, self._client = names, in_seconds(ttl), in_seconds(wait), client
        # Threads and tasks may share this object, as they would share a threading.Lock.
        self._held: dict[Lease, CancelScope | None] = {}

    def __enter__(self) -> Lease:
        return finish(self._acquire(True, sys._getframe(1) if _chaos.IS_ON else None))

    def __exit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        finish(self._release(True, error))

    async def __aenter__(self) -> Lease:
        return await self._acquire(False, sys._getframe(1) if _chaos.IS_ON else None)

    async def __aexit__(self, kind: object, error: BaseException | None, traceback: TracebackType | None) -> None:
        await self._release(False, error)

    async def _acquire(self, blocks: bool, under_chaos: FrameType | None) -> Lease:
        if (call := calls.current.get()) is not None and (own := set(call.locks).intersection(self._names)):
            raise LockBusy(
                f"{call.name} holds the lock {min(own)} already, and would wait for itself: use hf.call().token, "
                "or call postgres.guard without a lease"
            )
        in_run = lock_gaps.current.get() if call is None else None
        if in_run is not None and in_run.execution.event.get("is_check"):
            unlocked = _LeaseOfCheck(in_run.execution.owner, self._names, 0, self._ttl)
            self._held[unlocked] = None
            _current.set(unlocked)
            return unlocked
        refuse_in_transaction("the release of hf.lock", "name the lock in its writes=…")
        connection = (self._client or default_client())._child.connection()
        request = connection.request("lock", names=self._names, ttl=self._ttl, wait=self._wait)
        try:
            message = await request.receive(blocks)
            result(message)
            lease = Lease(request, self._names, message["token"], self._ttl)
            if in_run is not None:
                lease._block = in_run.next(self._names, lease.token, blocks)
                await lease._block.enter()
        except BaseException:
            request.cancel()
            raise
        scope = None if blocks else CancelScope()
        if scope is not None:
            request.watch(0, scope.cancel)
        self._held[lease] = scope
        _current.set(lease)
        if under_chaos is not None:
            lease._section = _chaos.block_section(under_chaos)
            lease._section.__enter__()
        return lease

    async def _release(self, blocks: bool, error: BaseException | None) -> None:
        current = _current.get()
        # A fixture or a generator may end the block in another context than it began in.
        lease = current if current is not None and current in self._held else next(iter(self._held))
        scope = self._held.pop(lease)
        _current.set(lease._outer)
        if isinstance(lease, _LeaseOfCheck):
            return
        if lease._section is not None:
            lease._section.__exit__()
        request = lease._request
        request.unwatch(0)
        is_interrupted = scope is not None and scope.close(error)
        try:
            if lease._block is not None:
                await lease._block.leave()
        finally:
            request.stop()
        reply = await request.reply(blocks)
        if isinstance(error, StepFailed) and isinstance(error.__cause__, lock_gaps.LostDuringWait):
            raise LeaseLost(error.message) from error
        if is_interrupted or error is None or isinstance(error, Exception) and not isinstance(error, LeaseLost):
            result(reply)
