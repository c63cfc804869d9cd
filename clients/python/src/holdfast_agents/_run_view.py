"""What the async and the blocking form of a run share."""

from __future__ import annotations

from contextlib import AbstractContextManager
from datetime import datetime, timezone
from typing import Any, NoReturn

from . import calls
from ._execution.continuation import Continuation
from ._execution.execution import Execution
from ._values.encoding import from_text, to_text
from .client import Client
from .errors import Invalid


class _View:
    def __init__(self, execution: Execution, client: Client, checkpoints: bool) -> None:
        self._execution, self.client, self.checkpoints = execution, client, checkpoints
        self.id: str = execution.event["run"]
        """The run's id."""
        self.thread: str | None = execution.event["thread"]
        """The conversation to which the run belongs, if any."""
        self.token: int = execution.event["token"]
        """A fencing token. Each later owner of this run, and of its thread, has a larger one.

        Do not use it on a resource that also gets the tokens of a lock.
        """

    @property
    def input(self) -> Any:
        """The run's input, read as JSON if it is JSON."""
        return from_text(self._execution.event["input"])

    @property
    def due(self) -> datetime | None:
        """The time of the schedule for which the run was started, in UTC. None if no schedule has started it."""
        seconds: float | None = self._execution.event.get("due")
        return None if seconds is None else datetime.fromtimestamp(seconds, timezone.utc)

    @property
    def context(self) -> dict[str, str]:
        """The values and secrets that the run was started with."""
        return dict(self._execution.event["context"])

    def patched(self, name: str) -> bool:
        """Whether the run takes the new branch of a change of its code, such as `if run.patched("check stock"):`.

        It is false for a run that had passed this line before the change. Every later execution gets the same answer.

        Args:
            name: Names the change. Use another name for each change.
        """
        return self._execution.patched(name)

    def read_scope(self) -> AbstractContextManager[None]:
        """Return a `with` block whose reads count only until its end, such as those of one item in a loop.

        The reads from before the block count inside it too. Do not base a later write on what the block has read.
        """
        if self._execution.event.get("framework"):
            raise Invalid("run.read_scope is for workflows: an agent's model remembers all that it has read")
        return self._execution.branches.scope()

    def continue_as_new(self, /, *args: Any, **kwargs: Any) -> NoReturn:
        """End this run, and start its workflow again with an empty journal. It leaves the code as an exception does.

        The new run gets the events that this one has not received, its thread, its parent and its options. A handle
        of this run leads to it. The steps of this run can no longer be undone.

        Args:
            *args: The workflow's arguments for the new run. Code without `@hf.workflow` gives one input.
            **kwargs: Its keyword arguments.
        """
        if (outer := calls.current.get()) is not None and outer.run == self.id:
            raise Invalid(f"run.continue_as_new cannot be called inside the step {outer.name}: call it between steps")
        if self.checkpoints or self._execution.event.get("framework"):
            raise Invalid("run.continue_as_new is not for an agent of a framework, nor for a run with checkpoints")
        raise Continuation(to_text(self._execution.make_input(*args, **kwargs), "the input"))

    @property
    def suspended(self) -> bool:
        """Whether this process has left the run. All steps raise `Suspended` then."""
        return self._execution.is_suspended
