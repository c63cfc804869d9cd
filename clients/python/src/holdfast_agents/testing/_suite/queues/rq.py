"""RQ's own code enqueues, so it decides whether an id counts once. It uses a queue that no worker serves."""

from __future__ import annotations

import copy
import functools
import gc
import time
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from ..patching import installed, rebind, wrap
from .delivery import Delivery, Example, Send, finish

_QUEUE: str = "holdfast-verify"
_RETRIES: int = 3
_current: ContextVar[Any] = ContextVar("holdfast_rq_job", default=None)


def intercept(send: Send) -> None:
    def note(job: Any, pipeline: Any, delay: float = 0) -> None:
        perform = functools.partial(_perform, job.id, job.origin, job.data, job.serializer)
        delivery = Delivery(job.func_name, job.id, perform, delay, is_stored=True)

        def execute(original: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
            replies: Any = original(*arguments, **named)
            pipeline.execute = original
            send(delivery)
            return replies

        if pipeline is None:
            send(delivery)
        else:
            wrap(pipeline, "execute", execute)

    def enqueue(original: Callable[..., Any], queue: Any, job: Any, pipeline: Any = None, **named: Any) -> Any:
        if not queue.is_async:
            return original(queue, job, pipeline, **named)
        result: Any = original(_unserved(queue), job, pipeline, **named)
        note(job, pipeline)
        return result

    def schedule(
        original: Callable[..., Any], queue: Any, job: Any, datetime: Any, pipeline: Any = None, **named: Any
    ) -> Any:
        result: Any = original(_unserved(queue), job, datetime, pipeline, **named)
        note(job, pipeline, datetime.timestamp() - time.time())
        return result

    def defer(original: Callable[..., Any], queue: Any, job: Any, pipeline: Any = None) -> Any:
        result: Any = original(queue, job, pipeline)
        if job.get_status(refresh=False) == "deferred":
            note(job, pipeline)
        return result

    rq: Any = installed("rq")
    wrap(rq.Queue, "_enqueue_job", enqueue)
    wrap(rq.Queue, "schedule_job", schedule)
    wrap(rq.Queue, "setup_dependencies", defer)
    rebind(gc.get_objects(), {rq.get_current_job: lambda *_, **named: _current.get()})


def performer(example: Example) -> Callable[[int], object]:
    def perform(count: int) -> object:
        arguments, named = example.arguments()
        if installed("rq"):
            _current.set(_job(example.id, "default", count))
        return _conclude(finish(example.job(*arguments, **named)))

    if installed("rq"):
        _connection()
    return perform


def _unserved(queue: Any) -> Any:
    other: Any = copy.copy(queue)
    other.name = _QUEUE
    other._key = other.redis_queue_namespace_prefix + _QUEUE
    return other


@functools.cache
def _connection() -> Any:
    """A job keeps its `meta` in the application's Redis."""
    client: Any = installed("redis").Redis
    clients = (one for one in gc.get_objects() if type(one) is client and not one.get_encoder().decode_responses)
    return next(clients, None) or client()


def _job(id: str, origin: str, count: int, serializer: Any = None) -> Any:
    class Job(installed("rq.job").Job):  # type: ignore[misc]
        def __getattr__(self, name: str) -> Any:
            """The `meta` of an earlier attempt is read only if it is used, because a job may have no Redis."""
            if name != "meta":
                raise AttributeError(name)
            self.meta: dict[str, Any] = {}
            return self.get_meta(refresh=True)

    job: Any = Job(id, connection=_connection(), serializer=serializer)
    del job.meta
    job.origin = origin
    job.retries_left = _RETRIES + 1 - count
    job.number_of_retries = count - 1 or None
    return job


def _perform(id: str, origin: str, data: bytes, serializer: Any, count: int) -> object:
    job: Any = _job(id, origin, count, serializer)
    job.data = data
    _current.set(job)
    return _conclude(finish(job.func(*job.args, **job.kwargs)))


def _conclude(result: object) -> object:
    """A job may ask for its retry by returning one."""
    if installed("rq") and isinstance(result, installed("rq").Retry):
        raise RuntimeError("the job has returned a Retry")
    return result
