"""The tasks of Celery, RQ and Django, and the functions in a project's modules that are called `tasks`."""

from __future__ import annotations

import copy
import functools
import inspect
import sys
from collections.abc import Callable
from types import FunctionType
from typing import Any

from .arguments import fresh
from .patching import installed, wrap
from .recorder import Recorder

# Such a function does its work after it has returned.
_LAZY: int = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR


def attach(recorder: Recorder) -> None:
    def call(kind: str, name: str, function: Callable[..., Any], /, *arguments: Any, **named: Any) -> Any:
        if not recorder.records(kind, f"task {name}"):
            return function(*arguments, **named)

        def repeat() -> None:
            function(*fresh(arguments), **fresh(named))

        with recorder.operation(kind, f"task {name}", repeat):
            return function(*arguments, **named)

    def call_task(original: Callable[..., Any], task: Any, /, *arguments: Any, **named: Any) -> Any:
        return call("queuedTask", task.name, original, task, *arguments, **named)

    def apply(original: Callable[..., Any], task: Any, /, *arguments: Any, **options: Any) -> Any:
        if not recorder.records("queuedTask", f"task {task.name}"):
            return original(task, *arguments, **options)

        def repeat() -> None:
            if (result := original(task, *fresh(arguments), **fresh(options))).failed():
                raise result.result

        with recorder.operation("queuedTask", f"task {task.name}", repeat) as recording:
            result: Any = original(task, *arguments, **options)
            recording.has_failed = result.failed()
            return result

    def perform(original: Callable[..., Any], job: Any) -> Any:
        if not recorder.records("queuedTask", f"task {job.func_name}"):
            return original(job)

        def repeat() -> None:
            own: Any = copy.copy(job)
            vars(own).update(fresh(vars(job)))
            original(own)

        with recorder.operation("queuedTask", f"task {job.func_name}", repeat):
            return original(job)

    def call_django(original: Callable[..., Any], task: Any, /, *arguments: Any, **named: Any) -> Any:
        return call("queuedTask", task.module_path, original, task, *arguments, **named)

    for django in filter(None, map(sys.modules.get, ("django.tasks.base", "django_tasks.base"))):
        wrap(django.Task, "call", call_django)
    if celery := installed("celery.app.task"):
        wrap(celery.Task, "apply", apply)
        wrap(celery.Task, "__call__", call_task)
        # A task raises these to be retried or dropped.
        recorder.adapters.append(lambda setting: setting.refusals.append(installed("celery.exceptions").TaskPredicate))
    if rq := installed("rq.job"):
        wrap(rq.Job, "perform", perform)
    _wrap_task_modules(recorder, call)


def _wrap_task_modules(recorder: Recorder, call: Callable[..., Any]) -> None:
    """Tests call such functions directly, and have imported them by now. So each reference to one is replaced."""
    files: dict[Any, str] = {
        module: vars(module).get("__file__") or "" for module in list(sys.modules.values()) if inspect.ismodule(module)
    }
    modules: list[Any] = [module for module, file in files.items() if recorder.project.path(file) is not None]
    wrappers: dict[Any, Any] = {}
    for module in modules:
        if "tasks" not in module.__name__.split(".") or not recorder.project.is_application(files[module]):
            continue
        for name, function in list(vars(module).items()):
            is_own: bool = type(function) is FunctionType and function.__module__ == module.__name__
            if is_own and not name.startswith("_") and not function.__code__.co_flags & _LAZY:
                # RQ's decorator `job` adds `delay` to a function.
                kind: str = "queuedTask" if hasattr(function, "delay") else "task"
                wrap(module, name, functools.partial(call, kind, f"{module.__name__}.{name}"))
                wrappers[function] = getattr(module, name)
    for module in modules:
        for name, value in list(vars(module).items()):
            if type(value) is FunctionType and value in wrappers:
                setattr(module, name, wrappers[value])
