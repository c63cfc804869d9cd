"""The client's requests about jobs."""

from __future__ import annotations

import inspect
import json
from collections.abc import Callable, Mapping
from typing import Any

from .._durations import Seconds
from .._execution import recording
from .._values.encoding import to_json
from ..calls import current_call
from ..errors import Invalid
from ..job_handles import AsyncJobHandle
from ..tools import rules_of
from .requests import Delay, _Requests, seconds


class _JobRequests(_Requests):
    async def enqueue(
        self,
        function: str | Callable[..., Any],
        /,
        *args: Any,
        kwargs: Mapping[str, Any] | None = None,
        queue: str = "default",
        id: str | None = None,
        delay: Delay | None = None,
        timeout: Seconds | None = 180.0,
        attempts: int = 1,
        keep_for: Seconds | None = None,
        again: bool = False,
    ) -> AsyncJobHandle:
        """Enqueue a job for `holdfast worker`, and return its handle. This works on a Redis Cluster too.

        Args:
            function: A function that the worker can import, or its name, such as "shop.tasks.resize".
            *args: Its arguments. The function gets their JSON form.
            kwargs: Its keyword arguments.
            queue: The name of the queue.
            id: The job's id; a random one by default. While its record is kept, the same call enqueues it only once,
                and another call raises `OtherRequest`. Without the record, the same call raises `WrongState` for a day.
            delay: The job enters its queue after so many seconds, after this `timedelta`, or at this `datetime`.
            timeout: The time limit of one attempt in seconds, or None for no limit.
            attempts: How often a failing job is tried, up to 1000. The random pauses double from 1 s to an hour.
            keep_for: For how many seconds the record and the result stay after a success; 500 by default.
            again: Whether to run the job even if one with this id has ended.
        """
        name = function if isinstance(function, str) else _importable_name(function)
        if rules_of(function).is_guarded:
            raise Invalid(f"{name} would skip its approval, lock, reads or writes: make it a step of a workflow")
        job = await self._call(
            "job.enqueue",
            function=name,
            arguments=[json.dumps(one) for one in to_json(args, f"the arguments of {name}")],
            keywords=json.dumps(to_json(dict(kwargs or {}), f"the arguments of {name}")),
            queue=queue,
            job=id,
            delay=seconds(delay),
            timeout=timeout,
            attempts=attempts,
            keep_for=keep_for,
            again=again,
            in_run=recording.current.get() is not None,
        )
        if (call := current_call()) is not None:
            call._findings.watch.note_job(job)
        return self.job(job)

    def job(self, id: str) -> AsyncJobHandle:
        """Return the handle of a job, without checking that the job exists.

        Args:
            id: The job's id, in any queue.
        """
        return AsyncJobHandle._of(id, self, json.loads)


def _importable_name(function: Callable[..., Any]) -> str:
    module, name = getattr(function, "__module__", None), getattr(function, "__qualname__", "<none>")
    has_object = inspect.ismethod(function) and not isinstance(function.__self__, type)
    if module in (None, "__main__") or "<" in name or has_object:
        raise Invalid(f"a worker cannot import {function!r}: use a top-level function of a module, or give its name")
    return f"{module}.{name}"
