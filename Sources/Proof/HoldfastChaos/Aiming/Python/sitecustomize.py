"""Connects RQ's and Celery's own workers to a chaos run. Python imports it at its start, through PYTHONPATH.

Both wait for minutes before they hand on the jobs of a worker that has gone. So each worker leaves a claim for what it
has taken, the run marks the claims of its victims as abandoned, and the other workers end only these waits early. What
happens to the job then is decided by the library's own code.

At the end of a run, each worker tells what its broker still has.
"""

from __future__ import annotations

import contextlib
import datetime
import functools
import importlib.machinery
import importlib.util
import os
import sys
import time
import weakref
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import holdfast_probe as probe

_NO_RETRY: str = "RQ repeats the job of a dead worker only if it has a retry left: enqueue it with retry=Retry(max=3)"
_EARLY_ACK: str = "Celery acknowledges a task before it runs: give the task acks_late=True"
_NO_TIMEOUT: str = "this broker keeps a task for its worker as long as the connection lasts"
# The score of an abandoned job in RQ's registry of started jobs, where a score is the time at which the job expires.
_LONG_AGO: int = 1
# With these statuses nobody expects a job to run.
_RQ_RESTS: tuple[bytes, ...] = (b"created", b"finished", b"failed", b"stopped", b"canceled")


def _claim(kind: str, id: str) -> Path:
    return Path(probe.ORDERS, "claims", f"{probe.WORKER}@{kind}-{id.encode().hex()[:200]}")


def _abandoned(kind: str) -> Iterator[tuple[Path, str]]:
    for file in (probe.ORDERS / "abandoned").glob(f"*@{kind}-*"):
        try:
            yield file, file.read_text()
        except FileNotFoundError:
            continue


def _wrap(owner: Any, name: str) -> Callable[[Callable[..., Any]], None]:
    """Replaces a function by one that gets the original as its first argument."""

    def install(wrapper: Callable[..., Any]) -> None:
        original = getattr(owner, name)

        @functools.wraps(original)
        def replacement(*args: Any, **kwargs: Any) -> Any:
            return wrapper(original, *args, **kwargs)

        setattr(owner, name, replacement)

    return install


def _expire_abandoned_jobs(worker: Any) -> bool:
    """Returns whether a registry has such a job, so that RQ's maintenance is due."""
    keys = [queue.started_job_registry.key for queue in worker.queues]
    for file, id in _abandoned("rq"):
        for key in keys:
            members = [member.decode() for member in worker.connection.zrange(key, 0, -1)]
            executions = [member for member in members if id in (member, member.rpartition(":")[0])]
            if executions and probe.take(file):
                worker.connection.zadd(key, dict.fromkeys(executions, _LONG_AGO), xx=True)
    return any(worker.connection.zcount(key, _LONG_AGO, _LONG_AGO) for key in keys)


def _count_rq_jobs(worker: Any) -> tuple[int, dict[str, float]]:
    """Reads the record of each job, because RQ also holds jobs outside its queues, and may lose them there."""
    connection = worker.connection
    keys = list(set(connection.scan_iter("rq:job:*", count=1000, _type="hash")))
    with connection.pipeline() as pipeline:
        for key in keys:
            pipeline.hmget(key, "origin", "status")
        for queue in worker.queues:
            pipeline.zrange(queue.scheduled_job_registry.key, 0, -1, withscores=True)
        replies = pipeline.execute()
    records = {key.removeprefix(b"rq:job:"): reply for key, reply in zip(keys, replies, strict=False)}
    scheduled = {id.decode(): due for later in replies[len(keys) :] for id, due in later}
    served = {queue.name.encode() for queue in worker.queues}

    def is_open(id: bytes, status: bytes) -> bool:
        if status != b"deferred":
            return status not in _RQ_RESTS and id.decode() not in scheduled
        # As long as a dependency has not succeeded, that one counts.
        dependencies = connection.smembers(b"rq:job:%b:dependencies" % id)
        return all(records[one][1] == b"finished" for one in dependencies if one in records)

    return sum(origin in served and is_open(id, status) for id, (origin, status) in records.items()), scheduled


def _take_over_scheduler(worker: Any) -> None:
    if getattr(worker, "scheduler", None) is None:
        return
    for file, key in _abandoned("scheduler"):
        if probe.take(file):
            worker.connection.delete(key)
            worker.scheduler.acquire_locks(auto_start=True)


def _connect_rq(rq: Any) -> None:
    base = getattr(rq.worker, "BaseWorker", rq.Worker)

    def owner(name: str) -> Any:
        return base if hasattr(base, name) else rq.Worker

    @_wrap(owner("register_birth"), "register_birth")
    def register_birth(original: Any, worker: Any) -> None:
        original(worker)
        probe.join_census()
        probe.record("serving", "rq", 0)

    @_wrap(owner("dequeue_job_and_maintain_ttl"), "dequeue_job_and_maintain_ttl")
    def dequeue(original: Any, worker: Any, timeout: int | None, *args: Any, **kwargs: Any) -> Any:
        # An idle worker does its maintenance only between two waits for a job.
        return original(worker, timeout and 1, *args, **kwargs)

    maintainer = owner("should_run_maintenance_tasks")
    is_due = maintainer.should_run_maintenance_tasks.fget

    def between_jobs(worker: Any) -> bool:
        probe.answer_census(functools.partial(_count_rq_jobs, worker))
        _take_over_scheduler(worker)
        # A worker that dies just after it has taken a job leaves it in such a list, until RQ's maintenance.
        held = [f"{queue.key}:intermediate" for queue in worker.queues]
        return _expire_abandoned_jobs(worker) or is_due(worker) or bool(held and worker.connection.exists(*held))

    maintainer.should_run_maintenance_tasks = property(between_jobs)

    @_wrap(importlib.import_module("rq.scheduler").RQScheduler, "acquire_locks")
    def acquire_locks(original: Any, scheduler: Any, *args: Any, **kwargs: Any) -> Any:
        names = original(scheduler, *args, **kwargs)
        for key in map(scheduler.get_locking_key, names):
            _claim("scheduler", key).write_text(key)
        return names

    @_wrap(owner("perform_job"), "perform_job")
    def perform_job(original: Any, worker: Any, job: Any, *args: Any, **kwargs: Any) -> Any:
        _claim("rq", job.id).write_text(job.id)
        try:
            return original(worker, job, *args, **kwargs)
        finally:
            probe.take(_claim("rq", job.id))

    @_wrap(rq.job.Job, "_execute")
    def execute(original: Any, job: Any) -> Any:
        # This imports the job's module, whose lines are no places of the job.
        module = getattr(job.func, "__module__", None) or ""
        with probe.job(job.id, job.func_name, module, job.args, job.kwargs, None if job.retries_left else _NO_RETRY):
            return original(job)


def _expect_celery(_: Any) -> None:
    """Celery may take long to start. Until then the run must not take it for a worker whose jobs it cannot see.

    The worker's own history would say that it is ready.
    """
    probe.record("serving", "celery", 0, history="starting")


class _CeleryWatch:
    """Hands on abandoned tasks, and answers the census. It has a thread, because the pools have no loop in common."""

    def __init__(self) -> None:
        self._received: weakref.WeakSet[Any] = weakref.WeakSet()

    def prepare(self, sender: Any, **_: Any) -> None:
        is_redis = sender.app.connection_for_read().transport.driver_type == "redis"
        probe.join_census()
        probe.record("serving", "celery", 0, None if is_redis else _NO_TIMEOUT)

    def receive(self, request: Any, **_: Any) -> None:
        self._received.add(request)

    def start(self, sender: Any, **_: Any) -> None:
        import threading  # The pools of gevent and eventlet must replace it first.

        threading.Thread(target=self._watch, args=(sender,), daemon=True).start()

    def _watch(self, consumer: Any) -> None:
        while True:
            # The broker may be away because of a fault. Without an answer, the run takes the work for unfinished.
            with contextlib.suppress(Exception), consumer.app.connection_for_read() as connection:
                while True:
                    for file, delivery_tag in _abandoned("celery"):
                        self._restore(file, delivery_tag, connection.default_channel)
                    probe.answer_census(functools.partial(self._count, consumer, connection))
                    time.sleep(0.2)
            time.sleep(0.2)

    @staticmethod
    def _restore(file: Path, delivery_tag: str, channel: Any) -> None:
        if probe.take(file):
            try:
                channel.qos.restore_by_tag(delivery_tag)
            except Exception:
                file.write_text(delivery_tag)
                raise

    def _count(self, consumer: Any, connection: Any) -> tuple[int, dict[str, float]]:
        open_jobs = len(list(_abandoned("celery")))
        for queue in consumer.task_consumer.queues:
            # On Redis an empty queue does not exist.
            with contextlib.suppress(sys.modules["kombu.exceptions"].ChannelError):
                open_jobs += connection.default_channel.queue_declare(queue.name, passive=True).message_count
        # A task with an early acknowledgement is reserved until it ends.
        reserved = set(sys.modules["celery.worker.state"].reserved_requests)
        waiting = [request for request in list(self._received) if not request.acknowledged and request not in reserved]
        scheduled = {request.id: request.eta.timestamp() for request in waiting if request.eta}
        for file in (probe.ORDERS / "delayed").iterdir():
            with contextlib.suppress(FileNotFoundError):
                scheduled[bytes.fromhex(file.name.partition("-")[0]).decode()] = file.stat().st_mtime
        return open_jobs + len(reserved) + sum(not request.eta for request in waiting), scheduled


def _follow_delayed_tasks(signals: Any) -> None:
    """A broker may keep a task with an ETA where no worker sees it, as RabbitMQ does for quorum queues."""

    def file(id: str, retries: int | None, folder: str = "delayed") -> Path:
        return Path(probe.ORDERS, folder, f"{id.encode().hex()[:200]}-{retries or 0}")

    def prepare(headers: Any, **_: Any) -> None:
        if headers.get("eta"):
            due = datetime.datetime.fromisoformat(headers["eta"]).timestamp()
            (draft := file(headers["id"], headers.get("retries"), "")).touch()
            os.utime(draft, (due, due))

    def publish(headers: Any, **_: Any) -> None:
        # A worker that has received the task already has taken the draft away.
        with contextlib.suppress(FileNotFoundError):
            file(headers["id"], headers.get("retries"), "").rename(file(headers["id"], headers.get("retries")))

    def receive(request: Any, **_: Any) -> None:
        for folder in ("", "delayed"):
            probe.take(file(request.id, request.request_dict.get("retries"), folder))

    signals.before_task_publish.connect(prepare, weak=False)
    signals.after_task_publish.connect(publish, weak=False)
    signals.task_received.connect(receive, weak=False)


def _connect_celery(trace: Any) -> None:
    watch = _CeleryWatch()
    trace.signals.worker_init.connect(watch.prepare, weak=False)
    trace.signals.task_received.connect(watch.receive, weak=False)
    trace.signals.worker_ready.connect(watch.start, weak=False)
    connected: set[int] = set()

    @_wrap(trace, "build_tracer")
    def build_tracer(original: Any, name: str, task: Any, *args: Any, **kwargs: Any) -> Any:
        if id(task) not in connected and not name.startswith("celery."):
            connected.add(id(task))
            _connect_task(task)
        return original(name, task, *args, **kwargs)


def _connect_task(task: Any) -> None:
    @_wrap(task, "run")
    def run(original: Any, /, *args: Any, **kwargs: Any) -> Any:
        if task.request.called_directly or task.request.is_eager:
            return original(*args, **kwargs)
        caveat = None if task.acks_late else _EARLY_ACK
        with probe.job(task.request.id, task.name, task.__module__, args, kwargs, caveat):
            return original(*args, **kwargs)


def _connect_celery_on_redis(transport: Any) -> None:
    """Only Redis needs this. RabbitMQ delivers a message again when its consumer's connection ends."""

    @_wrap(transport.QoS, "append")
    def append(original: Any, qos: Any, message: Any, delivery_tag: str) -> None:
        _claim("celery", delivery_tag).write_text(delivery_tag)
        original(qos, message, delivery_tag)

    @_wrap(transport.QoS, "ack")
    def ack(original: Any, qos: Any, delivery_tag: str) -> None:
        original(qos, delivery_tag)
        probe.take(_claim("celery", delivery_tag))


class _Connector:
    """Waits for the application to import these modules, so that other Python programs of a worker start no slower."""

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> importlib.machinery.ModuleSpec | None:
        spec = importlib.machinery.PathFinder.find_spec(name, path) if name in _CONNECTORS else None
        if spec is not None:

            @_wrap(spec.loader, "exec_module")
            def exec_module(original: Any, module: Any) -> None:
                original(module)
                _CONNECTORS[name](module)

        return spec


def _import_hidden_sitecustomize() -> None:
    """The user's environment may have a file of this name too."""
    others = [folder for folder in sys.path if os.path.abspath(folder) != os.path.dirname(__file__)]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", others)
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(importlib.util.module_from_spec(spec))


_CONNECTORS: dict[str, Callable[[Any], None]] = {
    "rq": _connect_rq,
    "celery.bin": _expect_celery,
    "celery.signals": _follow_delayed_tasks,
    "celery.app.trace": _connect_celery,
    "kombu.transport.redis": _connect_celery_on_redis,
}
sys.meta_path.insert(0, _Connector())
_import_hidden_sitecustomize()
