"""Locks with fencing tokens: for one holder, for readers, and for a limited number of holders."""

from __future__ import annotations

from ._durations import Seconds
from ._holds import enclosing
from ._lock_blocks import _LockBlock
from .client import Client
from .errors import Invalid
from .leases import Lease, SharedLease


def current_lease() -> Lease | None:
    """Return the lease of the innermost block that may write, or None. Blocks of `hf.shared_lock` do not count."""
    return next((hold.lease for hold in enclosing() if isinstance(hold.lease, Lease)), None)


class lock(_LockBlock[Lease]):
    """Holds one or several locks in a `with` or `async with` block, which gets a `Lease`.

    If the lease is lost, an `async with` block is cancelled, and both kinds raise `LeaseLost` at their end.
    The object is also a decorator, and has `acquire` for code that cannot use one block.

    A run does not hold the lock while it waits. If somebody else has had it between two of the block's steps, the
    block makes no further step with an effect, and raises `LeaseLost`.

    Args:
        *names: Up to 256 names. You get all of them or none.
        ttl: The length of the lease, in seconds. It is renewed while this process runs.
        wait: The seconds to wait in line before `LockBusy` is raised. None waits without a limit.
        hold_at_most: The seconds after which the lease counts as lost. The lock is free when the block has ended, or
            after `ttl` at the latest. A workflow can use this only inside a step.
        reentrant: Whether the block may run under the lease of an enclosing block, also one around the start of this
            task. Otherwise the block would wait for itself. Tasks that re-enter take turns, also with `wait=0`. The
            lease keeps its own `ttl` and `hold_at_most`, and lasts until the last block under it has ended.
        client: The client to use; `hf.default_client()` by default.
    """

    def __init__(
        self,
        *names: str,
        ttl: Seconds = 10,
        wait: Seconds | None = 60,
        hold_at_most: Seconds | None = None,
        reentrant: bool = False,
        client: Client | None = None,
    ) -> None:
        if not names:
            raise Invalid("a lock needs a name")
        super().__init__(Lease, names, ttl, client, reentrant, wait=wait, hold_at_most=hold_at_most)


class shared_lock(_LockBlock[SharedLease]):
    """Holds a lock together with other readers, in a `with` or `async with` block, which gets a `SharedLease`.

    A holder of `hf.lock` with the same name is the writer, and excludes all readers. Both wait in one line, so neither
    starves. A reader cannot become a writer. A lost lease and a run that waits are treated as by `hf.lock`.

    Args:
        name: The name of the lock.
        ttl: The length of the lease, in seconds. It is renewed while this process runs.
        wait: The seconds to wait in line before `LockBusy` is raised. None waits without a limit.
        hold_at_most: The seconds after which the lease counts as lost, as for `hf.lock`.
        reentrant: Whether the block may run under the lease of an enclosing reader or writer, as for `hf.lock`.
        client: The client to use; `hf.default_client()` by default.
    """

    def __init__(
        self,
        name: str,
        *,
        ttl: Seconds = 10,
        wait: Seconds | None = 60,
        hold_at_most: Seconds | None = None,
        reentrant: bool = False,
        client: Client | None = None,
    ) -> None:
        super().__init__(
            SharedLease, (name,), ttl, client, reentrant, kind="shared", wait=wait, hold_at_most=hold_at_most
        )


class semaphore(_LockBlock[Lease]):
    """Holds one slot of a semaphore in a `with` or `async with` block, which gets a `Lease`.

    The slots are the ordinary locks `NAME#0`, `NAME#1` and so on, and `lease.name` says which one you have. Each slot
    has its own tokens. A lost lease is treated as by `hf.lock`. A workflow can hold a slot only inside a step.

    Args:
        name: The name of the semaphore.
        slots: The most holders at a time, from 1 to 1024. All clients must give the same number.
        ttl: The length of the lease, in seconds. It is renewed while this process runs.
        wait: The seconds to wait in line before `LockBusy` is raised. None waits without a limit.
        hold_at_most: The seconds after which the lease counts as lost, as for `hf.lock`.
        client: The client to use; `hf.default_client()` by default.
    """

    def __init__(
        self,
        name: str,
        slots: int,
        *,
        ttl: Seconds = 10,
        wait: Seconds | None = 60,
        hold_at_most: Seconds | None = None,
        client: Client | None = None,
    ) -> None:
        super().__init__(Lease, (name,), ttl, client, kind="slot", slots=slots, wait=wait, hold_at_most=hold_at_most)
