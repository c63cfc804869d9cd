"""The client's requests that find, copy and delete runs."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from .._durations import Seconds
from ..errors import Invalid, RunBusy
from ..handles import AsyncRunHandle
from ..reports import Erasure, ListedRun, RunPage, RunStatus, UnfinishedRun
from .requests import _Requests


class _RecordRequests(_Requests):
    def handle(self, id: str) -> AsyncRunHandle[Any]:
        """Return the handle of a run, without checking that the run exists. Its result is JSON.

        Args:
            id: The run's id.
        """
        return AsyncRunHandle._of(id, self, lambda info: info.result)

    async def runs(
        self,
        search: str | None = None,
        *,
        name: str | Sequence[str] = (),
        status: RunStatus | Sequence[RunStatus] = (),
        labels: Mapping[str, str] | None = None,
        context: Mapping[str, str] | None = None,
        thread: str | None = None,
        parent: str | None = None,
        since: datetime | None = None,
        until: datetime | None = None,
        limit: int = 100,
        before: str | None = None,
    ) -> RunPage:
        """List the runs that meet all given conditions. Those whose status changed last come first.

        Args:
            search: A whole id, name, thread or value of a label; or `NAME=VALUE` of a label or of the context.
            name: The workflow or agent, or several of them.
            status: The status, or several of them.
            labels: Labels that a run must have.
            context: Values that its context must have.
            thread: Its conversation.
            parent: The run that started it.
            since: Its status last changed at or after this time.
            until: Its status last changed before this time.
            limit: The most runs on the page, up to 1000.
            before: `next` of the previous page.
        """
        page = await self._call(
            "run.find",
            **_filter(locals()),
            limit=limit,
            before=before,
        )
        runs = RunPage(map(ListedRun._read, page["runs"]))
        runs.next = page["next"]
        return runs

    async def count(
        self,
        search: str | None = None,
        *,
        name: str | Sequence[str] = (),
        status: RunStatus | Sequence[RunStatus] = (),
        labels: Mapping[str, str] | None = None,
        context: Mapping[str, str] | None = None,
        thread: str | None = None,
        parent: str | None = None,
        since: datetime | None = None,
        until: datetime | None = None,
    ) -> int:
        """Count the runs that `runs` would list on all its pages.

        Args:
            search: A whole id, name, thread or value of a label; or `NAME=VALUE` of a label or of the context.
            name: The workflow or agent, or several of them.
            status: The status, or several of them.
            labels: Labels that a run must have.
            context: Values that its context must have.
            thread: Its conversation.
            parent: The run that started it.
            since: Its status last changed at or after this time.
            until: Its status last changed before this time.
        """
        return int(await self._call("run.count", **_filter(locals())))

    async def fork(
        self,
        run: str,
        *,
        at: int,
        id: str | None = None,
        say: str | None = None,
        secrets: Mapping[str, str] | None = None,
    ) -> AsyncRunHandle[Any]:
        """Start a copy of a run for the workers. It keeps the results of the first steps, and executes the others anew.

        If the original has not completed, it ends for good, and the copy takes over the undos of the kept steps.

        Args:
            run: The id of the original. The copy does not belong to its thread.
            at: How many steps of a workflow, or turns of an agent file, to keep. Steps that ran together count as one.
            id: The id of the copy; a random one by default.
            say: A message for the model of an agent file, after those turns.
            secrets: The secrets for the copy. A completed run no longer has its own.
        """
        return self.handle(await self._call("run.fork", run=run, at=at, copy=id, say=say, secrets=dict(secrets or {})))

    async def unfinished(self) -> list[UnfinishedRun]:
        """Return the runs that have ended with unfinished work, such as a failed undo: the oldest 1000."""
        return [UnfinishedRun._read(fields) for fields in await self._call("run.unfinished")]

    async def dismiss(self, id: str) -> bool:
        """Record that a person has dealt with a run's unfinished work. Returns False if it had none.

        Args:
            id: The run's id.
        """
        return bool(await self._call("run.dismiss", run=id))

    async def delete(self, id: str) -> bool:
        """Delete a run and its journal. Returns False if there was none, and raises `WrongState` if it has not ended.

        Args:
            id: The run's id. Do not use it again: the new run's steps would have the same idempotency keys.
        """
        return bool(await self._call("run.delete", run=id))

    async def erase(
        self,
        *,
        thread: str | None = None,
        context: Mapping[str, str] | None = None,
        memory: str | Sequence[str] = (),
        patience: Seconds = 30.0,
        force: bool = False,
    ) -> Erasure:
        """Delete all runs, checkpoints, jobs, schedules and facts of a conversation or a customer, for good.

        Active runs are cancelled first. It is safe to repeat the call.

        Args:
            thread: The conversation, which may be a `thread_id` of LangGraph.
            context: Instead of a thread, one value of the runs' context, such as `{"customer": "ann"}`.
            memory: Namespaces whose facts are all deleted too, whoever wrote them.
            patience: How many seconds to wait for the end of active runs.
            force: Also cancel and erase the runs that owe something. Their work is then listed nowhere.

        Raises:
            WrongState: All is erased but the runs with unfinished work, and the active ones that have yet to make an
                approved call, or to carry out what another run has committed.
            RunBusy: Some runs have not ended in time, so their data is still there.
        """
        owner: dict[str, Any] = {"thread": thread, "context": dict(context or {})}
        fields = await self._call("run.erase", memory=_listed(memory), patience=patience, force=force, **owner)
        if active := fields["active"]:
            raise RunBusy(
                f"not all is erased, since the run {active[0]} has not ended: let a worker end it, and repeat"
            )
        return Erasure._read(fields)


def _listed(names: str | Sequence[str]) -> list[str]:
    return [names] if isinstance(names, str) else list(names)


def _timestamp(time: datetime | None, name: str) -> float | None:
    if time is not None and not isinstance(time, datetime):
        raise Invalid(f"{name} must be a datetime, not {time!r}")
    return None if time is None else time.timestamp()


def _filter(given: Mapping[str, Any]) -> dict[str, Any]:
    return {
        "search": given["search"],
        "names": _listed(given["name"]),
        "statuses": _listed(given["status"]),
        "labels": dict(given["labels"] or {}),
        "context": dict(given["context"] or {}),
        "thread": given["thread"],
        "parent": given["parent"],
        "since": _timestamp(given["since"], "since"),
        "until": _timestamp(given["until"], "until"),
    }
