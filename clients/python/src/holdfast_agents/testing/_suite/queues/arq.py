"""arq's own code enqueues, so it decides whether an id counts once. It uses a queue that no worker serves."""

from __future__ import annotations

import datetime
import functools
import inspect
import sys
from collections.abc import Callable
from typing import Any

from ..patching import installed, wrap
from .delivery import Delivery, Example, Send

_QUEUE: str = "arq:holdfast-verify"
_ENQUEUE_TIME: datetime.datetime = datetime.datetime.now(datetime.timezone.utc)
# All jobs of a worker share its context.
_context: dict[str, Any] = {}
_modules: list[str] = []


def intercept(send: Send) -> None:
    async def enqueue(original: Callable[..., Any], pool: Any, function: str, *arguments: Any, **named: Any) -> Any:
        if (job := await original(pool, function, *arguments, **named | {"_queue_name": _QUEUE})) is not None:
            own: dict[str, Any] = {name: value for name, value in named.items() if not name.startswith("_")}
            perform = _function(function) and functools.partial(_perform, function, job.job_id, arguments, own)
            delay: float = (installed("arq.utils").to_ms(named.get("_defer_by")) or 0) / 1000
            send(Delivery(function, job.job_id, perform, delay, is_stored=True))
        return job

    wrap(installed("arq").ArqRedis, "enqueue_job", enqueue)


def performer(example: Example) -> Callable[[int], object] | None:
    _context.update(example.context)
    _modules.append(getattr(example.job, "__module__", ""))
    if not inspect.iscoroutinefunction(example.job) or [*inspect.signature(example.job).parameters][:1] != ["ctx"]:
        return None
    return lambda count: _call(example.job, example.id, *example.arguments(), count)


def _function(name: str) -> Any:
    """Look among the functions of each `WorkerSettings`, and then in the job's module."""
    for module in list(sys.modules.values()):
        settings: Any = getattr(module, "__dict__", {}).get("WorkerSettings")
        for function in map(installed("arq.worker").func, getattr(settings, "functions", ())):
            if function.name == name:
                return function.coroutine
    return getattr(sys.modules.get(_modules[0]), name, None)


def _perform(name: str, id: str, arguments: Any, named: Any, count: int) -> Any:
    return _call(_function(name), id, arguments, named, count)


def _call(function: Any, id: str, arguments: Any, named: Any, count: int) -> Any:
    job: dict[str, Any] = {"job_id": id, "job_try": count, "enqueue_time": _ENQUEUE_TIME}
    return function(_context | job, *arguments, **named)
