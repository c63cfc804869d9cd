"""The libraries for jobs. Each module takes the tasks that are enqueued, and runs one as the library's worker does."""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any

from ..patching import installed
from ..recorder import Recorder
from ..setting import Setting
from . import arq, celery, django, dramatiq, huey, rq
from .delivery import Delivery, Example, Send

_PACKAGES: dict[str, ModuleType] = {
    "celery": celery,
    "dramatiq": dramatiq,
    "huey": huey,
    "django.tasks": django,
    "django_tasks": django,
    "arq": arq,
    "rq": rq,
}
# The libraries' own data in Redis. The effects of their tasks are compared instead.
OWN_KEYS: list[str] = ["Redis key rq:*", "Redis key arq:*", "Redis key huey.*"]


def attach(recorder: Recorder) -> None:
    """In a suite, an enqueued task is an effect. Those of RQ and arq are keys in the copy of Redis."""

    def prepare(setting: Setting) -> None:
        def count(delivery: Delivery) -> bool:
            setting.effects.step("write", f"enqueue {delivery.name}")
            setting.effects.add(f"enqueue of {delivery.name}")
            return True

        for library in {library for name, library in _PACKAGES.items() if name in sys.modules} - {rq, arq}:
            library.intercept(count)

    if not recorder.is_job:
        recorder.adapters.append(prepare)


def intercept(send: Send) -> None:
    """A job may import its library only when it runs. Those of Django are imported with their settings."""
    for library in {library for name, library in _PACKAGES.items() if library is django or installed(name)}:
        library.intercept(send)


def delivery_of(example: Example) -> Delivery:
    """A plain function is a job of RQ."""
    performers: list[Callable[[int], Any] | None] = [
        library.performer(example) for library in (celery, dramatiq, huey, django, arq)
    ]
    return Delivery(example.name, example.id, next(filter(None, performers), None) or rq.performer(example))
