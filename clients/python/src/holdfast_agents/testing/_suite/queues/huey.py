"""Huey runs two tasks with one id twice. Its locks are in its storage."""

from __future__ import annotations

import functools
import gc
import importlib
from collections.abc import Callable
from typing import Any

from ..patching import installed, wrap
from ..setting import Setting
from .delivery import Delivery, Example, Send

# The queues of the application by their names.
_queues: dict[str, Any] = {}


def intercept(send: Send) -> None:
    def take(queue: Any, task: Any) -> bool:
        delay: float = (task.eta - queue._get_timestamp()).total_seconds() if task.eta else 0
        perform = functools.partial(_perform, type(task).__module__, queue.name, queue.serialize_task(task))
        return send(Delivery(task.name, task.id, perform, delay))

    def enqueue(original: Callable[..., Any], queue: Any, task: Any) -> Any:
        # A group or a chord comes here again with each of its tasks.
        if queue.immediate or not isinstance(task, api.Task) or not take(queue, task):
            return original(queue, task)
        return api.Result(queue, task)

    def schedule(original: Callable[..., Any], queue: Any, task: Any) -> None:
        if not take(queue, task):
            original(queue, task)

    def create(original: Callable[..., None], queue: Any, *arguments: Any, **named: Any) -> None:
        original(queue, *arguments, **named)
        _queues[queue.name] = queue

    api: Any = installed("huey.api")
    _queues.update((one.name, one) for one in gc.get_objects() if issubclass(type(one), api.Huey))
    wrap(api.Huey, "__init__", create)
    wrap(api.Huey, "enqueue", enqueue)
    wrap(api.Huey, "add_schedule", schedule)


def performer(example: Example) -> Callable[[int], object] | None:
    def perform(_: int) -> None:
        arguments, named = example.arguments()
        task: Any = example.job.s(*arguments, **named)
        task.id = example.id
        task.revoke_id = f"r:{example.id}"
        _execute(example.job.huey, task)

    return perform if example.is_a("huey.api", "TaskWrapper") else None


def prepare(setting: Setting) -> None:
    """Only Redis has a copy. Another storage is replaced by one that the processes of a run share."""

    def put(key: str, value: Any, *_: Any, **named: Any) -> None:
        setting.effects.shared.put("huey", key, value)

    def peek(key: str) -> Any:
        value: Any = setting.effects.shared["huey"].get(key)
        return installed("huey.constants").EmptyData if value is None else value

    def pop(key: str) -> Any:
        value: Any = peek(key)
        if setting.effects.shared["huey"].get(key) is not None:
            setting.effects.step("write", f"remove {key} from Huey")
            put(key, None)
        return value

    def put_if_empty(key: str, value: Any, ttl: float | None = None) -> bool:
        setting.effects.step("write", f"put {key} into Huey")
        if is_empty := setting.effects.shared["huey"].get(key) is None:
            put(key, value)
        return is_empty

    for queue in _queues.values():
        if not isinstance(queue.storage, installed("huey.storage").RedisStorage):
            queue.storage = installed("huey.storage").MemoryStorage(queue.name)
            vars(queue.storage).update(put_data=put, peek_data=peek, pop_data=pop, put_if_empty=put_if_empty)
            queue.storage.has_data_for_key = lambda key: setting.effects.shared["huey"].get(key) is not None


def _perform(module: str, queue: str, message: bytes, _: int) -> None:
    importlib.import_module(module)
    task: Any = _queues[queue].deserialize_task(message)
    task.eta = None
    _execute(_queues[queue], task)


def _execute(queue: Any, task: Any) -> None:
    errors: list[Exception | None] = []
    queue.post_execute("holdfast")(lambda ended, _, error: errors.append(error if ended is task else None))
    queue.execute(task)
    for error in filter(None, errors):
        if not isinstance(error, installed("huey.exceptions").CancelExecution):
            raise error
