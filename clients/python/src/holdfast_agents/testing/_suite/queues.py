"""Counts the jobs that a repetition enqueues, and keeps them from their broker.

RQ and arq need nothing here, because their queues are keys in the copy of Redis.
"""

from __future__ import annotations

import sys
import uuid
from collections.abc import Callable
from typing import Any

from .patching import replace, wrap
from .recorder import Recorder
from .replay import Setting


def attach(recorder: Recorder) -> None:
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    def add(name: str, id: object) -> None:
        setting.effects.step("write", f"enqueue {name}")
        setting.effects.add(f"enqueue of {name}", key=str(id))

    def send_celery(application: Any, name: str, *_: Any, task_id: str | None = None, **options: Any) -> Any:
        result: Any = application.AsyncResult(task_id or str(uuid.uuid4()))
        add(name, result.id)
        return result

    def send_dramatiq(_: Any, message: Any, **options: Any) -> Any:
        add(message.actor_name, message.message_id)
        return message

    def send_huey(original: Callable[..., Any], queue: Any, task: Any) -> Any:
        if queue.immediate:
            return original(queue, task)
        add(task.name, task.id)
        return sys.modules["huey.api"].Result(queue, task)

    def send_django(original: Callable[..., Any], backend: Any, task: Any, *arguments: Any, **named: Any) -> Any:
        result: Any = original(backend, task, *arguments, **named)
        add(task.module_path, result.id)
        return result

    if celery := sys.modules.get("celery.app.base"):
        replace(celery.Celery, "send_task", send_celery)
    if dramatiq := sys.modules.get("dramatiq"):
        for broker in setting.instances(dramatiq.Broker):
            replace(type(broker), "enqueue", send_dramatiq)
    if huey := sys.modules.get("huey.api"):
        wrap(huey.Huey, "enqueue", send_huey)
    # Django's other backends run the task at once, or write it to the database or to RQ.
    for dummy in filter(None, map(sys.modules.get, ("django.tasks.backends.dummy", "django_tasks.backends.dummy"))):
        wrap(dummy.DummyBackend, "enqueue", send_django)
