"""Tells of a failed job where RQ's worker does: its exception handlers, its logger, and tools such as Sentry.

Those tools wrap `perform_job` and `handle_exception` of RQ's worker when the application starts them. So this module is
imported before the application, and puts its own `perform_job` beneath their wrappers. RQ's own would record the
outcome, which only the worker in Swift may do.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import logging
import os
import sys
import traceback
from collections.abc import Callable
from typing import Any

import redis
import rq
from rq.job import Job, JobStatus
from rq.utils import import_attribute, now

from .._bridge.connection import Message
from ..errors import Invalid, describe

_NOT_CALLED = "a wrapper around RQ's Worker.perform_job has not called the function: see the worker's standard error"
_ENQUEUED = "which may not run again: give the job a Retry, or enqueue a new job"


class _Worker(rq.Worker):
    """Stands for this process before RQ's hooks. It is not registered, and takes no jobs."""

    perform: Callable[[], Message]
    answer: Message


def _redirected(perform_job: Callable[..., bool]) -> Callable[..., bool]:
    @functools.wraps(perform_job)
    def perform(worker: Any, *args: Any, **kwargs: Any) -> bool:
        if not isinstance(worker, _Worker):
            return perform_job(worker, *args, **kwargs)
        worker.answer = worker.perform()
        has_failed = "error" in worker.answer and worker.answer["error"]["code"] != "later"
        # Sentry waits until its events are sent if the process is a work horse. No success should wait for that.
        worker._is_horse = has_failed
        return not has_failed

    return perform


_bases: list[Any] = [base for base in rq.Worker.__mro__ if "perform_job" in vars(base)]
for _base in _bases:
    _base.perform_job = _redirected(_base.perform_job)
_UNWRAPPED: Callable[..., bool] = _Worker.perform_job
# RQ 3 also passes its record of the execution.
_EXECUTION: list[Any] = [None] if "execution" in inspect.signature(_UNWRAPPED).parameters else []


class ErrorReports:
    def __init__(self, connection: Callable[[], redis.Redis]) -> None:
        self._connection = connection
        self._handlers = _exception_handlers()
        # The worker prints each failure, so Python need not do that for an application without logging.
        logging.getLogger("rq.worker").addHandler(logging.NullHandler())

    @functools.cached_property
    def _worker(self) -> _Worker:
        handlers = [_restore_status, *self._handlers]
        # RQ changes the timeouts of the connection that it is given, so it gets one that is never used.
        worker = _Worker([], connection=redis.Redis(), exception_handlers=handlers, prepare_for_work=False)
        worker.connection = self._connection()
        return worker

    def watch(self, job: Job, perform: Callable[[], Message]) -> Message:
        """Call `perform` within the wrappers around RQ's `perform_job`."""
        if _Worker.perform_job is _UNWRAPPED and not self._handlers:
            return perform()
        try:
            # This reads the record now. After a time limit it would tell of the next attempt.
            queue = rq.Queue(job.origin, connection=job.connection, serializer=job.serializer)
        except Exception:
            traceback.print_exc()
            return perform()
        worker = self._worker
        worker.perform = perform
        worker.answer = {"error": {"code": "failed", "message": _NOT_CALLED}}
        try:
            with _own_sentry_scope():
                worker.perform_job(job, queue, *_EXECUTION)
        except Exception:
            traceback.print_exc()
        return worker.answer

    def report(self, job: Job) -> bool:
        """Report the exception that is being handled. Returns whether a handler has taken the job's retries away."""
        failure = sys.exc_info()
        try:
            had_retries = bool(job.retries_left)
            job._status, job.ended_at = JobStatus.FAILED, now()
            self._worker.handle_exception(job, *failure)
        except (Exception, SystemExit):
            print(f"holdfast: the failure of the job {job.id} could not be reported:", file=sys.stderr)
            traceback.print_exc()
            return False
        if job._status in (JobStatus.QUEUED, JobStatus.SCHEDULED):
            print(f"holdfast: a handler has enqueued the running job {job.id}, {_ENQUEUED}", file=sys.stderr)
        return had_retries and not job.retries_left


def _restore_status(job: Job, *failure: Any) -> None:
    """Only Sentry needs the status `failed`. If a handler saved it and the worker died, the job would be lost."""
    job._status = JobStatus.STARTED


def _exception_handlers() -> list[Callable[..., Any]]:
    if names := os.environ.pop("HOLDFAST_JOB_EXCEPTION_HANDLERS", "").split():
        return [_handler(name) for name in names]
    settings = getattr(sys.modules.get("django.conf"), "settings", None)
    handlers = []
    for name in getattr(settings, "RQ_EXCEPTION_HANDLERS", []) if settings and settings.configured else []:
        try:
            handlers.append(_handler(name))
        except Invalid as error:
            # An application that has left django-rq may still have this setting, and its jobs must run.
            print(f"holdfast: RQ_EXCEPTION_HANDLERS: {error}", file=sys.stderr)
    return handlers


def _handler(name: str) -> Callable[..., Any]:
    try:
        handler = import_attribute(name)
    except Exception as error:
        raise Invalid(f"the exception handler {name} cannot be imported ({describe(error)}): check its name") from error
    if not callable(handler):
        raise Invalid(f"the exception handler {name} is no function: name one, such as shop.errors.report")
    return handler


def _own_sentry_scope() -> contextlib.AbstractContextManager[Any]:
    """RQ forks for each job, so the user and the tags that one job has set are never in the report of the next."""
    scope: contextlib.AbstractContextManager[Any] = getattr(
        sys.modules.get("sentry_sdk"), "isolation_scope", contextlib.nullcontext
    )()
    return scope
