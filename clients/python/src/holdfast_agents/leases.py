"""What the holder of a lock gets: its token, and the values that the token protects."""

from __future__ import annotations

from typing import Any

from ._blocking import finish
from ._execution import recording
from ._holds import Grant
from ._values.encoding import from_text, to_text
from .errors import Invalid


class _Reader:
    """What readers and writers can both do."""

    def __init__(self, grant: Grant) -> None:
        self._grant = grant
        self.names = grant.names
        self.name = grant.names[0]
        self.ttl = grant.ttl

    @property
    def lost(self) -> bool:
        """Whether the lease is known to have ended."""
        return self._grant.is_lost

    def check(self) -> float:
        """Return the seconds for which the lease is valid without a renewal, or raise `LeaseLost`.

        Just after a wait for the lock, this is at most 2 s, until the lease has been extended.
        """
        return finish(self._grant.check(True))

    async def acheck(self) -> float:
        """Like `check`."""
        return await self._grant.check(False)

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

    async def _read(self, blocks: bool, name: str | None) -> Any:
        text: str | None = await self._grant.read(blocks, name or self.name)
        return None if text is None else from_text(text)


class Lease(_Reader):
    """The right to use a lock. Send `token` with every write, so that the other side can refuse a former holder.

    Attributes:
        token: The fencing token, which is larger than that of every earlier holder.
        names: The names of the locks.
        name: The first of these names. For a semaphore it is that of the slot, such as `encoders#2`.
        ttl: The length of the lease, in seconds.
    """

    def __init__(self, grant: Grant) -> None:
        super().__init__(grant)
        self.token = grant.token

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

    async def _write(self, blocks: bool, value: Any, name: str | None, key: str | None) -> int:
        if key is None and recording.active() is not None:
            raise Invalid(
                f"{name or self.name} was not written, because each execution of the run's code would write it again: "
                "put the whole `with hf.lock` block into a step"
            )
        return await self._grant.write(blocks, name or self.name, to_text(value, "the value"), key)


class SharedLease(_Reader):
    """A reader's right to use a shared lock. It has no `write` and no `token`, because a reader must not write.

    `read` raises `StaleToken` if the value was used under or after a later writer. Take the lock again then.

    Attributes:
        read_token: Raise the fence of your own resource to it before you read. It is larger than the token of every
            earlier writer, and smaller than that of the next one. Another reader may have a larger one, so refuse a
            reader only for a writer's token.
        name: The name of the lock.
        ttl: The length of the lease, in seconds.
    """

    def __init__(self, grant: Grant) -> None:
        super().__init__(grant)
        self.read_token: int = grant.token
