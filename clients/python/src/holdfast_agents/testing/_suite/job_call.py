"""Calls a function as a worker of its queue would, with the same job id in each repetition."""

from __future__ import annotations

import functools
import gc
import inspect
import sys
from collections.abc import Callable
from contextvars import ContextVar
from types import SimpleNamespace
from typing import Any

from .arguments import fresh
from .patching import rebind


def job_call(job: Any, id: str, context: dict[str, Any], /, *arguments: Any, **named: Any) -> Callable[[], Any]:
    """`context` is what the set-up has put into the `ctx` of arq."""
    call: Callable[..., Any] = _entrance(job, id, context)

    def repeat() -> Any:
        return call(*fresh(arguments), **fresh(named))

    return repeat


def _entrance(job: Any, id: str, context: dict[str, Any]) -> Callable[..., Any]:
    def is_a(module: str, name: str) -> bool:
        return isinstance(job, getattr(sys.modules.get(module), name, ()))

    if is_a("celery.app.task", "Task"):
        return functools.partial(_apply, job, id)
    if is_a("dramatiq.actor", "Actor"):
        # Dramatiq wraps a coroutine function for a loop that only its worker has.
        inner: Any = getattr(job.fn, "__wrapped__", None)
        return functools.partial(inner if inspect.iscoroutinefunction(inner) else job.fn)
    if is_a("huey.api", "TaskWrapper"):
        return functools.partial(_execute, job, id)
    if is_a("django.tasks.base", "Task") or is_a("django_tasks.base", "Task"):
        task_context = SimpleNamespace(attempt=1, task_result=SimpleNamespace(id=id, task=job, attempts=1))
        return functools.partial(job.func, *[task_context] * job.takes_context)
    if inspect.iscoroutinefunction(job) and next(iter(inspect.signature(job).parameters), None) == "ctx":
        return functools.partial(job, context | {"job_id": id, "job_try": 1})
    return _with_rq_job(job, id) if "rq.job" in sys.modules else functools.partial(job)


def _apply(task: Any, id: str, /, *arguments: Any, **named: Any) -> None:
    """Celery runs the retries of an applied task at once."""
    if (result := task.apply(arguments, named, task_id=id, throw=False)).failed():
        raise result.result


def _execute(wrapper: Any, id: str, /, *arguments: Any, **named: Any) -> None:
    task: Any = wrapper.s(*arguments, **named)
    task.id = id
    task.execute()


def _with_rq_job(function: Callable[..., Any], id: str) -> Callable[..., Any]:
    """Let `get_current_job` give a job. Its `meta` is kept in the application's Redis, and read when it is used."""
    rq: Any = sys.modules["rq.job"]
    client: Any = sys.modules["redis"].Redis
    objects: list[Any] = gc.get_objects()
    connections = (one for one in objects if type(one) is client and not one.get_encoder().decode_responses)
    connection: Any = next(connections, None) or client()
    current: ContextVar[Any] = ContextVar("holdfast_rq_job")

    class Job(rq.Job):  # type: ignore[misc]
        def __getattr__(self, name: str) -> Any:
            if name != "meta":
                raise AttributeError(name)
            self.meta: dict[str, Any] = {}
            return self.get_meta(refresh=True)

    def perform(*arguments: Any, **named: Any) -> Any:
        current.set(Job(id, connection=connection))
        del current.get().meta
        return function(*arguments, **named)

    rebind(objects, {rq.get_current_job: lambda *_, **named: current.get(None)})
    return perform
