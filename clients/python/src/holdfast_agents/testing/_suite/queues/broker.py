"""Stands for the queue of a job. It keeps what the job enqueues, and delivers again what was not acknowledged."""

from __future__ import annotations

import fnmatch
import inspect
import os
import time
from typing import Any

from ..._race_callers import current_part
from ..setting import Setting
from ..shared import SharedTables
from .delivery import Delivery, finish

_MOST_TASKS: int = 100
# The first call has its real effects, so its retries are few.
_MOST_REAL_RETRIES: int = 3


class Broker:
    def __init__(self, ignored: list[str]) -> None:
        self._ignored: list[str] = ignored
        self._setting: Setting | None = None
        self._shared: SharedTables = SharedTables()
        self._queue: str = ""
        self._running: Delivery | None = None
        self._retries: int = 0

    def prepare(self, setting: Setting) -> None:
        self._setting = setting
        self._shared = setting.effects.shared

    def send(self, delivery: Delivery) -> bool:
        if self._running is None:
            return False
        name: str = f"enqueue of {delivery.name}"
        is_retry: bool = delivery.id == self._running.id
        # A task that schedules itself would never end.
        is_periodic: bool = delivery.name == self._running.name and delivery.delay > 0 and not is_retry
        is_ignored: bool = any(fnmatch.fnmatchcase(name, pattern) for pattern in self._ignored)
        if self._setting is not None and not delivery.is_stored:
            self._setting.effects.step("write", f"enqueue {delivery.name}")
        if is_retry or not (delivery.perform is None or is_periodic or is_ignored):
            self._retries += is_retry
            self._shared.add(self._queue, delivery)
        elif self._setting is None:
            return False
        else:
            self._setting.effects.add(name, doubt="Holdfast has not run that task")
        return True

    def work(self, job: Delivery) -> None:
        """Run the job and all that it enqueues. After a fault, the second caller goes on where the first one was."""
        is_repetition: bool = current_part.get() == "b" and bool(self._shared["faults"]) and not self._shared["ended"]
        self._queue = self._shared["queues"]["a"] if is_repetition else f"queue {os.urandom(8).hex()}"
        self._shared.put("queues", current_part.get(), self._queue)
        failures: dict[Any, Exception] = {}
        last: Any = None
        while open := {key: one for key, one in self._open(job).items() if key not in failures and key != last}:
            if last is not None:
                self._acknowledge(last)
            last, delivery = next(iter(open.items()))
            if (failure := self._deliver(last, delivery)) is not None:
                failures[last] = failure
                last = None
        if failures:
            self._shared.put("acknowledged", last)
            raise next(iter(failures.values()))
        if is_repetition:
            self._shared.add("ended", True)

    def close(self) -> None:
        """The end of the set-up sends its tasks to the real broker."""
        self._running = None

    def _open(self, job: Delivery) -> dict[Any, Delivery]:
        tasks: dict[Any, Delivery] = {self._queue: job} | self._shared[self._queue]
        if len(tasks) > _MOST_TASKS:
            reason: str = f"it leads to more than {_MOST_TASKS} tasks. Give it less data, or ignore their enqueue"
            raise RuntimeError(self._setting.refuse(reason) if self._setting else reason)
        acknowledged: dict[Any, bool] = self._shared["acknowledged"]
        return {key: task for key, task in tasks.items() if key not in acknowledged}

    def _acknowledge(self, key: Any) -> None:
        if self._setting is not None and self._running is not None:
            self._setting.effects.step("read", f"acknowledge {self._running.name}")
        self._shared.put("acknowledged", key)

    def _deliver(self, key: Any, delivery: Delivery) -> Exception | None:
        """Return the task's error, unless its library has enqueued a retry."""
        count: int = self._shared["deliveries"].get(key, 0) + 1
        self._shared.put("deliveries", key, count)
        self._running = delivery
        if self._setting is not None and delivery.delay > 0 and count == 1:
            time.sleep(delivery.delay)
        retries: int = self._retries
        failure: Exception | None = None
        try:
            result: object = finish(delivery.perform and delivery.perform(count))
            if inspect.isgenerator(result) or inspect.isasyncgen(result):
                raise TypeError(f"{delivery.name} is a generator, so its call does nothing")
        except Exception as error:
            failure = error
        if self._setting is None and self._retries > _MOST_REAL_RETRIES:
            raise failure or RuntimeError(f"{delivery.name} asks for more than {_MOST_REAL_RETRIES} retries")
        return failure if self._retries == retries else None
