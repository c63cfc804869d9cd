"""Calls the functions of RQ's jobs as RQ's worker does. The worker in Swift does everything else."""

from __future__ import annotations

import base64
import builtins
import contextlib
import functools
import importlib
import os
import re
import sys
import time
import traceback
import zlib
from collections.abc import Callable, Iterator
from typing import Any, NoReturn
from urllib.parse import parse_qsl, unquote, urlsplit

import redis
import rq.job
from rq.exceptions import NoSuchJobError
from rq.serializers import DefaultSerializer, JSONSerializer
from rq.timeouts import JobTimeoutException

from .. import _chaos, calls
from .._bridge.connection import Message
from ..errors import Invalid, to_answer
from ..tools import Tool, _RunningJob
from .channel import Channel
from .error_reports import ErrorReports
from .passwords import StorePassword

_LARGEST_RESULT = 16 << 20


class _Unsuited(Exception):
    """This worker may not call the function."""


class _Unstorable(Exception):
    """The function has finished, so another attempt would only repeat its effect."""


class _NoConnection(redis.Redis):
    """Stands for a Redis Cluster. RQ's keys have no partition, so it would lose jobs and read nothing."""

    def execute_command(self, *args: Any, **options: Any) -> NoReturn:
        raise RuntimeError(
            "rq cannot use a Redis Cluster, so job.connection takes no commands: enqueue and read other jobs through "
            "the gateway, or start them from a workflow"
        )

    def pipeline(self, *args: Any, **options: Any) -> NoReturn:
        self.execute_command()


class _Job(rq.job.Job):
    """The current job. Most functions never look at it, so its record is read at the first use."""

    _jobs: Jobs | None = None
    _is_running = False
    _is_loaded = True
    # The worker has given this execution up, and only its exception handlers still run. They must change nothing.
    _is_over = False

    @classmethod
    def lazy(cls, jobs: Jobs, id: str, serializer: Any, is_running: bool) -> _Job:
        job = cls.__new__(cls)
        vars(job).update(_id=id, _jobs=jobs, _is_running=is_running, _is_loaded=False, serializer=serializer)
        return job

    def __getattr__(self, name: str) -> Any:
        if self._is_loaded or self._jobs is None or name.startswith("__"):
            raise AttributeError(name)
        assigned, self._is_loaded = dict(vars(self)), True
        super().__init__(connection=self._jobs.connection, serializer=self.serializer)
        self._id = assigned["_id"]
        try:
            # The job of a callback may have expired.
            with contextlib.suppress(NoSuchJobError):
                self.refresh()
        except BaseException:
            # The next use must read again, and not take RQ's defaults for the record.
            self.__dict__ = assigned
            raise
        vars(self).update(assigned, _is_loaded=True, serializer=self.serializer)
        return getattr(self, name)

    def refresh(self) -> None:
        if self._jobs is None or self._is_over:
            super().refresh()  # type: ignore[no-untyped-call]
            return
        self.connection  # noqa: B018 (Loads the defaults, which the record must overwrite.)
        parts = [base64.b64decode(part) for part in self._jobs.channel.request("job.read", job=self.id)]
        if not parts:
            raise NoSuchJobError(f"No such job: {self.key!r}")
        fields = dict(zip(parts[::2], parts[1::2], strict=True))
        self.serializer = self._jobs.serializer(_inflated(fields.get(b"data", b"")))
        self.restore(fields)

    def save_meta(self) -> None:
        if self._is_over:
            return
        if self._jobs is None or not self._is_running:
            super().save_meta()  # type: ignore[no-untyped-call]
            return
        self._jobs.channel.request("job.meta", meta=base64.b64encode(self.serializer.dumps(self.meta)).decode())

    def save(self, *args: Any, **kwargs: Any) -> None:
        if self._is_running:
            # Raises if another worker has the job, whose status this one would overwrite.
            self.save_meta()
            if self._is_over or isinstance(self.connection, _NoConnection):
                return
        super().save(*args, **kwargs)


class Jobs:
    def __init__(self, channel: Channel, modules: list[str], store: str) -> None:
        self.channel, self._modules, self._store, self._allows_pickle = channel, modules, store, False
        self._functions: dict[str, Callable[..., Any]] = {}
        self._called: object = None
        self._reports = ErrorReports(lambda: self.connection)

    @functools.cached_property
    def connection(self) -> redis.Redis:
        """The store, for `job.connection`. Holdfast's own options in the URL mean nothing to redis-py."""
        url = urlsplit(self._store.replace("valkey", "redis", 1) if self._store.startswith("valkey") else self._store)
        if url.scheme.endswith("+cluster"):
            return _NoConnection()
        place, username = url.netloc.rpartition("@")[2], unquote(url.username or "") or None
        user: dict[str, Any] = {"username": username, "password": unquote(url.password or "") or None}
        if provider := StorePassword.from_environment(username):
            user = {"credential_provider": provider}
        is_secure = url.scheme.startswith("rediss")
        if is_secure:
            files: dict[str, str] = {"ssl_ca_certs": "CA", "ssl_certfile": "CERT", "ssl_keyfile": "KEY"}
            user |= {option: os.environ.get(f"HOLDFAST_TLS_{name}") or None for option, name in files.items()}
        if not url.scheme.endswith("+sentinel"):
            return redis.Redis.from_url(f"{url.scheme}://{place}{url.path}", **user)
        hosts = [urlsplit(f"//{host}") for host in place.split(",")]
        name, _, database = url.path.strip("/").partition("/")
        addresses = [(host.hostname, host.port or 26379) for host in hosts]
        options = dict(parse_qsl(url.query.replace("+", "%2B")))
        login = {part: options.get(f"sentinel_{part}") for part in ("username", "password")}
        sentinels: Any = redis.Sentinel(addresses, sentinel_kwargs=login)  # type: ignore[no-untyped-call]
        primary: redis.Redis = sentinels.master_for(unquote(name), db=int(database or 0), ssl=is_secure, **user)
        return primary

    def serializer(self, data: bytes) -> Any:
        return DefaultSerializer if self._allows_pickle and data.startswith(b"\x80") else JSONSerializer

    def run(self, event: Message) -> Message:
        self._allows_pickle = event["pickle"]
        data = base64.b64decode(event["data"])
        serializer = self.serializer(data)
        job = _Job.lazy(self, event["job"], serializer, is_running=True)
        with self._running(job, event):
            return self._reports.watch(job, lambda: self._perform(job, data, event))

    def _perform(self, job: _Job, data: bytes, event: Message) -> Message:
        serializer = self.serializer(data)
        try:
            name, instance, args, kwargs = serializer.loads(data)
            calls.current.set(calls.Call(name, event["key"], event["attempt"], job.id, event["token"]))
            is_trusted = serializer is DefaultSerializer
            function = self._function(name, is_trusted) if instance is None else getattr(instance, name)
            self._called = function
            if event["callback"]:
                self.channel.resolved(function(*self._callback_arguments(kwargs)))
                return {}
            if _chaos.probe is not None:
                function = _chaos.job_function(function, job.id, name, self.channel.resolved)
            value = self.channel.resolved(function(*args, **kwargs))
            return _later(job, value) if isinstance(value, rq.job.Retry) else _stored(value, name, serializer)
        except (Exception, SystemExit) as error:
            return self._failure(job, error)

    def _admit(self, tool: Tool[..., Any]) -> None:
        rules = {
            "approval": tool._rules.has_approval,
            "locks": bool(tool.locks or tool.writes),
            "at_most_once": tool.effect in ("unprotected", "unprotected-fail"),
        }
        if not any(rules.values()):
            return
        with self.channel.asking:
            if _RunningJob.admit is None:
                raise Invalid(f"{tool.name} was not called, because the job of its thread has ended")
            try:
                self.channel.request("job.tool", name=tool.name, **rules)
            except Invalid as error:
                # A job that is the tool itself has done nothing. Any other one may have had effects before.
                raise (_Unsuited(str(error)) if tool is self._called else error) from None

    def _failure(self, job: _Job, error: BaseException) -> Message:
        code = "refused" if isinstance(error, _Unsuited) or to_answer(error)["code"] == "refused" else "failed"
        message = str(error) if isinstance(error, (_Unsuited, _Unstorable)) else traceback.format_exc()
        if isinstance(error, _Unstorable):
            # Sentry reports only the failure of a job that has no retries left.
            code, job.retries_left = "permanent", 0
        job._is_over = self.channel.is_interrupted
        if self._reports.report(job):
            code = "permanent"
        text = message.encode(errors="replace").decode()
        return {"error": {"code": code, "message": text, "unsuited": isinstance(error, _Unsuited)}}

    @contextlib.contextmanager
    def _running(self, job: _Job, event: Message) -> Iterator[None]:
        """Let `get_current_job()` find the job, and the end of its time limit raise RQ's exception."""
        usual, limit = self.channel.interruption, event["timeout"]
        if limit is not None:
            deadline = time.monotonic() + limit - min(1.0, limit / 2)
            exceeded = f"Task exceeded maximum timeout value ({round(limit)} seconds)"
            self.channel.interruption = lambda: (
                JobTimeoutException(exceeded) if time.monotonic() >= deadline else usual()
            )
        module: Any = rq.job
        # RQ 2 has a stack, and RQ 3 a context variable.
        if hasattr(module, "_current_job"):
            leave = functools.partial(module._current_job.reset, module._current_job.set(job))
        else:
            module._job_stack.push(job)
            leave = module._job_stack.pop
        _RunningJob.admit = self._admit
        try:
            yield
        finally:
            with self.channel.asking:
                _RunningJob.admit = None
            leave()
            self.channel.interruption, job._is_running, job._jobs = usual, False, None

    def _function(self, name: str, is_trusted: bool) -> Callable[..., Any]:
        """Find a function by its dotted name. `shop.tasks.os.system` must not count as a function of `shop`."""
        if name in self._functions:
            return self._functions[name]
        parts = name.split(".")
        found: Any = importlib.import_module(parts[0])
        for count, part in enumerate(parts[1:], 2):
            if not is_trusted and part.startswith("__"):
                raise _Unsuited(f"this worker has no handler for the function {name}")
            is_module = hasattr(found, "__path__") and not hasattr(found, part)
            found = importlib.import_module(".".join(parts[:count])) if is_module else getattr(found, part)
        home = f"{getattr(found, '__module__', None)}."
        if any(home.startswith(f"{module}.") for module in self._modules):
            self._functions[name] = found
        elif not is_trusted:
            raise _Unsuited(
                f"this worker has no handler for the function {name}, which is defined in {home[:-1]}: it runs those "
                f"of {', '.join(self._modules)}"
            )
        return found  # type: ignore[no-any-return]

    def _callback_arguments(self, outcome: Message) -> tuple[Any, ...]:
        job = _Job.lazy(self, outcome["job_id"], JSONSerializer, is_running=False)
        if outcome["kind"] == "success":
            value = base64.b64decode(outcome.get("return_value") or "")
            return job, self.connection, self.serializer(value).loads(value) if value else None
        if outcome["kind"] == "failure":
            error = _exception(_inflated(base64.b64decode(outcome.get("exc_string") or "")).decode(errors="replace"))
            return job, self.connection, type(error), error, None
        return job, self.connection


def _later(job: _Job, retry: rq.job.Retry) -> Message:
    pauses = retry.intervals or [0]
    pause = pauses[min(job.number_of_retries or 0, len(pauses) - 1)]
    return {"error": {"code": "later", "message": "the job returned Retry", "after": pause, "maximum": retry.max}}


def _stored(value: Any, name: str, serializer: Any) -> Message:
    if value is None:
        return {}
    try:
        data = serializer.dumps(value)
        if len(data) > _LARGEST_RESULT:
            raise ValueError(f"it has {len(data)} bytes, the maximum is {_LARGEST_RESULT}")
    except Exception as error:
        raise _Unstorable(f"{name} has finished, but its result cannot be stored: {error}") from error
    return {"ok": base64.b64encode(data).decode()}


def _inflated(data: bytes) -> bytes:
    try:
        return zlib.decompress(data)
    except zlib.error:
        return data


def _exception(text: str) -> BaseException:
    """Make an exception like the one in a recorded traceback. The original one was in another process."""
    last = text.rpartition("Traceback (most recent call last):\n")
    match = re.search(r"^([\w.]+)(?:: |$)(.*)", last[2], re.MULTILINE | re.DOTALL) if last[1] else None
    module, _, name = match[1].rpartition(".") if match else ("", "", "")
    kind = getattr(sys.modules.get(module, builtins), name, None)
    if match is None or not isinstance(kind, type) or not issubclass(kind, Exception):
        return JobTimeoutException(text) if text.startswith("the job took longer than ") else Exception(text)
    try:
        error = kind.__new__(kind)
    except TypeError:
        return Exception(text)
    error.args = (match[2].strip(),)
    error.__cause__ = Exception(text)
    return error
