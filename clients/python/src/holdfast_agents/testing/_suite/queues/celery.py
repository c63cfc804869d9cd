"""Celery runs two messages with one id twice, and keeps the number of retries when it delivers one again."""

from __future__ import annotations

import functools
import importlib
import inspect
import sys
import uuid
from collections.abc import Callable
from typing import Any

from ..patching import installed, wrap
from .delivery import Delivery, Example, Send


def intercept(send: Send) -> None:
    def send_task(original: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
        given: dict[str, Any] = inspect.signature(original).bind(*arguments, **named).arguments
        application: Any = given.pop("self")
        options: dict[str, Any] = given.pop("options", {}) | given
        name: str = options["name"]
        id: str = options.get("task_id") or str(uuid.uuid4())
        task: Any = application.tasks.get(name)
        perform: Callable[[int], object] | None = None
        # The body of a chord is started by the result backend.
        if task is not None and not options.get("chord"):
            links: dict[str, Any] = {"callbacks": options.get("link"), "errbacks": options.get("link_error")}
            embedded: dict[str, Any] = {key: installed("kombu.utils").maybe_list(link) for key, link in links.items()}
            request: dict[str, Any] = {"id": id, "retries": options.get("retries", 0), "chain": options.get("chain")}
            body: Any = (options.get("args") or (), options.get("kwargs") or {}, request | embedded)
            serializer: str = options.get("serializer") or application.conf.task_serializer
            message: Any = installed("kombu.serialization").dumps(body, serializer)
            perform = functools.partial(_perform, task.__module__, name, message, options.get("headers"))
        delay: float = options.get("countdown") or 0
        if (eta := options.get("eta")) and not delay:
            times: Any = installed("celery.utils.time")
            delay = (times.maybe_make_aware(times.maybe_iso8601(eta)) - application.now()).total_seconds()
        return (
            application.AsyncResult(id) if send(Delivery(name, id, perform, delay)) else original(*arguments, **named)
        )

    wrap(installed("celery.app.base").Celery, "send_task", send_task)


def performer(example: Example) -> Callable[[int], object] | None:
    # A task is a proxy until it is first used, and only then does Celery import its class.
    if "celery" not in sys.modules or not isinstance(example.job, installed("celery.app.task").Task):
        return None
    task: Any = example.job.app.tasks[example.job.name]
    return lambda count: _trace(task, *example.arguments(), {"id": example.id, "retries": 0}, count)


def _perform(module: str, name: str, message: tuple[str, str, Any], headers: Any, count: int) -> None:
    importlib.import_module(module)
    task: Any = next(app.tasks[name] for app in installed("celery._state")._get_active_apps() if name in app.tasks)
    arguments, named, request = installed("kombu.serialization").loads(message[2], *message[:2], accept=[message[0]])
    _trace(task, arguments, named, request | {"headers": headers}, count)


def _trace(task: Any, arguments: Any, named: Any, request: dict[str, Any], count: int) -> None:
    """With `eager`, the worker's tracer stores no result. The task sees only its request, which is not eager."""
    info: dict[str, Any] = {"exchange": "", "routing_key": task.app.conf.task_default_queue, "redelivered": count > 1}
    request |= {"task": task.name, "is_eager": False, "delivery_info": info, "hostname": f"celery@{uuid.uuid4()}"}
    tracer: Any = installed("celery.app.trace").build_tracer(task.name, task, eager=True, app=task.app)
    outcome: Any = tracer(request["id"], arguments, named, request).info
    if outcome is not None and outcome.state != "IGNORED":
        error: Any = getattr(outcome.retval, "exception", outcome.retval)
        raise getattr(error, "exc", None) or error
