"""Leader election. The leader is the candidate that holds a lock, and its term is the lock's fencing token."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass

from ._blocking import finish
from ._bridge.connection import Connection, Message
from ._durations import Seconds
from ._holds import Grant
from ._lock_blocks import _LockBlock, workflow_code
from .client import Client, default_client
from .leases import Lease


class Leadership(Lease):
    """The lease of a leader.

    Attributes:
        term: The same number as `token`. It grows with every election. Send it with every write, so that the other
            side can refuse a former leader.
        candidate: The name under which others see this leader.
    """

    def __init__(self, grant: Grant) -> None:
        super().__init__(grant)
        self.term: int = grant.token
        self.candidate: str = grant.candidate


class Campaign(_LockBlock[Leadership]):
    """The `with` or `async with` block that `Election.lead` returns. It gets a `Leadership`.

    If that is lost, an `async with` block is cancelled, and both kinds raise `LeaseLost` at their end. Enter the block
    again to campaign again.
    """


@dataclass(frozen=True)
class Leader:
    """The present leader, as others see it."""

    candidate: str
    """The name that the leader has given to `lead`."""
    term: int
    """It grows with every election."""


class Election:
    """Chooses one leader among the processes that call `lead`. A workflow can use it only inside a step.

    Args:
        name: The name of the election, which is that of its lock.
        ttl: The length of the leader's lease, in seconds: the longest time until a leader whose machine has failed
            can be replaced.
        client: The client to use; `hf.default_client()` by default.
    """

    def __init__(self, name: str, *, ttl: Seconds = 10, client: Client | None = None) -> None:
        self.name: str = name
        self._ttl: Seconds = ttl
        self._client: Client | None = client

    def lead(self, candidate: str | None = None, *, wait: Seconds | None = None) -> Campaign:
        """Return a `with` or `async with` block that begins when this candidate is elected, and resigns at its end.

        Args:
            candidate: The name that `leader` and `changes` report, of 1 to 128 bytes. By default it is the label
                that `holdfast locks` shows for this client.
            wait: The seconds to campaign before `LockBusy` is raised. None waits without a limit.
        """
        names: tuple[str] = (self.name,)
        return Campaign(Leadership, names, self._ttl, self._client, kind="leader", candidate=candidate, wait=wait)

    def leader(self) -> Leader | None:
        """Return the present leader. None means that there is none, or that no majority of the nodes answers."""
        return finish(self._ask(True, "election.leader"))

    async def aleader(self) -> Leader | None:
        """Like `leader`."""
        return await self._ask(False, "election.leader")

    def changes(self) -> Iterator[Leader | None]:
        """Yield the present leader, and then each change. None means that nobody leads.

        Of several quick changes only the latest may be reported. A leader whose machine has failed is reported until
        its lease has ended.
        """
        term: int | None = None
        while True:
            leader: Leader | None = finish(self._ask(True, "election.next", term))
            term = 0 if leader is None else leader.term
            yield leader

    async def achanges(self) -> AsyncIterator[Leader | None]:
        """Like `changes`."""
        term: int | None = None
        while True:
            leader: Leader | None = await self._ask(False, "election.next", term)
            term = 0 if leader is None else leader.term
            yield leader

    async def _ask(self, blocks: bool, op: str, term: int | None = None) -> Leader | None:
        connection: Connection = (self._client or default_client())._child.connection()
        in_workflow: bool = workflow_code() is not None
        found: Message | None = await connection.call(blocks, op, name=self.name, term=term, in_workflow=in_workflow)
        return None if found is None else Leader(found["candidate"], found["term"])
