"""The tasks of Django and of django-tasks. A backend in the database enqueues with the caller's transaction."""

from __future__ import annotations

import functools
import importlib
import sys
from collections.abc import Callable
from typing import Any

from ..patching import installed, wrap
from .delivery import Delivery, Example, Send

_PACKAGES: tuple[str, ...] = ("django.tasks", "django_tasks")
_IN_DATABASE: tuple[str, ...] = ("django_tasks.backends.database", "django_tasks_db")


def intercept(send: Send) -> None:
    def enqueue(package: str, original: Callable[..., Any], task: Any, /, *arguments: Any, **named: Any) -> Any:
        backend: Any = task.get_backend()
        if isinstance(backend, installed(f"{package}.backends.immediate").ImmediateBackend):
            return original(task, *arguments, **named)
        result: Any = _result(package, task, arguments, named)
        perform = functools.partial(_perform, package, task.module_path, result.id, result.args, result.kwargs)
        delay: float = (task.run_after - result.enqueued_at).total_seconds() if task.run_after else 0
        is_stored: bool = type(backend).__module__.startswith(_IN_DATABASE)
        delivery = Delivery(task.module_path, result.id, perform, delay, is_stored)
        if not is_stored:
            return result if send(delivery) else original(task, *arguments, **named)
        installed("django.db.transaction").on_commit(lambda: send(delivery) or original(task, *arguments, **named))
        return result

    async def enqueue_async(_: Callable[..., Any], task: Any, /, *arguments: Any, **named: Any) -> Any:
        return await installed("asgiref.sync").sync_to_async(task.enqueue)(*arguments, **named)

    for package in _PACKAGES:
        if base := sys.modules.get(f"{package}.base"):
            wrap(base.Task, "enqueue", functools.partial(enqueue, package))
            wrap(base.Task, "aenqueue", enqueue_async)


def performer(example: Example) -> Callable[[int], object] | None:
    for package in _PACKAGES:
        if example.is_a(f"{package}.base", "Task"):
            return functools.partial(_perform_example, package, example)
    return None


def _result(package: str, task: Any, arguments: Any, named: Any) -> Any:
    backend: Any = installed(f"{package}.backends.dummy").DummyBackend(task.backend, {"QUEUES": []})
    return backend.enqueue(task, arguments, named)


def _perform_example(package: str, example: Example, count: int) -> None:
    _execute(package, example.job, example.id, *example.arguments(), count)


def _perform(package: str, path: str, id: str, arguments: Any, named: Any, count: int) -> None:
    module, _, name = path.rpartition(".")
    _execute(package, getattr(importlib.import_module(module), name), id, arguments, named, count)


def _execute(package: str, task: Any, id: str, arguments: Any, named: Any, count: int) -> None:
    """A result has only the text of an error, but the error is still being handled when the signal is sent."""
    errors: list[BaseException | None] = []

    def note(task_result: Any, **_: Any) -> None:
        if task_result is result and result.errors:
            errors.append(sys.exc_info()[1])

    result: Any = _result(package, task, (), {})
    for name, value in {"id": id, "args": arguments, "kwargs": named, "worker_ids": ["dead"] * (count - 1)}.items():
        object.__setattr__(result, name, value)
    installed(f"{package}.signals").task_finished.connect(note)
    installed(f"{package}.backends.immediate").ImmediateBackend(task.backend, {})._execute_task(result)
    for error in filter(None, errors):
        raise error
