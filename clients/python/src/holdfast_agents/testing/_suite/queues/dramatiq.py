"""Dramatiq runs two messages with one id twice. Its middleware makes the retries."""

from __future__ import annotations

import functools
import importlib
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from ..patching import installed, wrap
from .delivery import Delivery, Example, Send


def intercept(send: Send) -> None:
    def enqueue(original: Callable[..., Any], broker: Any, message: Any, *, delay: int | None = None) -> Any:
        perform: Callable[[int], object] | None = None
        if (actor := broker.actors.get(message.actor_name)) is not None:
            perform = functools.partial(_perform, actor.fn.__module__, message.encode())
        if send(Delivery(message.actor_name, message.message_id, perform, (delay or 0) / 1000)):
            return message
        return original(broker, message, delay=delay)

    def watch(broker: Any, /, **_: Any) -> None:
        if "enqueue" in vars(broker):
            wrap(broker, "enqueue", enqueue)
        for subclass in broker.__subclasses__():
            watch(subclass)

    watch(installed("dramatiq").Broker)
    installed("dramatiq").Broker.__init_subclass__ = classmethod(watch)


def performer(example: Example) -> Callable[[int], object] | None:
    def perform(_: int) -> None:
        arguments, named = example.arguments()
        message: Any = example.job.message_with_options(args=tuple(arguments), kwargs=named)
        _process(example.job.broker, message.copy(message_id=example.id))

    return perform if example.is_a("dramatiq.actor", "Actor") else None


def _perform(module: str, message: bytes, _: int) -> None:
    importlib.import_module(module)
    _process(installed("dramatiq").get_broker(), installed("dramatiq").Message.decode(message))


@functools.cache
def _boot(broker: Any) -> None:
    """This starts the event loop for `async` actors."""
    broker.emit_before("worker_boot", None)


def _process(broker: Any, message: Any) -> None:
    errors: list[Any] = []
    consumer = SimpleNamespace(post_process_message=lambda proxy: errors.append(proxy._exception))
    worker: Any = installed("dramatiq.worker")
    thread: Any = (getattr(worker, "WorkerThread", None) or worker._WorkerThread)(
        broker=broker,
        consumers={message.queue_name: consumer},
        work_queue=SimpleNamespace(task_done=lambda: None),
        worker_timeout=0,
    )
    _boot(broker)
    thread.process_message(installed("dramatiq").MessageProxy(message))
    if errors[0] is not None:
        raise errors[0]
