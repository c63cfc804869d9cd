"""The client: its child process, and the requests about runs."""

from __future__ import annotations

import math
import os
import threading
import uuid
import weakref
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Generator, Iterator, Mapping, Sequence
from typing import Any

from ._blocking import blocking, finish
from ._bridge.connection import Connection
from ._client.effects import AsyncEffects, Effects
from ._client.jobs import _JobRequests
from ._client.options import Order, RunOptions
from ._client.records import _RecordRequests
from ._client.requests import Delay, _RequestsAfterRelay
from ._client.requests import OnBusy as OnBusy
from ._client.schedules import _ScheduleRequests
from ._client.settings import Settings
from ._durations import Seconds, in_seconds
from ._program import find_program
from ._values.encoding import from_text, to_json
from .costs import Budget, Price
from .errors import Invalid
from .handles import AsyncRunHandle, RunHandle
from .job_handles import JobHandle
from .limits import Limits
from .maps import AsyncMap, Map
from .questions import Question
from .reports import RunInfo
from .streams import StreamEvent


class _Child:
    """Starts `holdfast bridge` when it is first needed, and again after its end or a fork."""

    def __init__(self, program: str | os.PathLike[str] | None, settings: Settings, options: list[str]) -> None:
        self._program, self._settings, self._options = program, settings, options + settings.options
        self._connection: Connection | None = None
        self._starting: dict[int, threading.Lock] = {}

    def connection(self) -> Connection:
        if self._connection is not None and self._connection.is_open:
            return self._connection
        # A fork inherits a lock in whatever state it has, so each process takes its own.
        with self._starting.setdefault(os.getpid(), threading.Lock()):
            if self._connection is None or not self._connection.is_open:
                environment: dict[str, str] = self._settings.environment(os.environ)
                self._connection = Connection(find_program(self._program), environment, self._options)
                # At the exit, the end of the process does the same, and later handlers can still use the child.
                weakref.finalize(self, self._connection.release).atexit = False
            return self._connection

    def close(self) -> None:
        if self._connection is not None and self._connection.is_open:
            self._connection.close()


def _retention_options(keep_for: Seconds | None, keep_runs: int | None) -> list[str]:
    options: list[str] = []
    for name, value, unit in (("keep_for", in_seconds(keep_for), "s"), ("keep_runs", keep_runs, "")):
        if value is None:
            continue
        if not isinstance(value, (int, float)) or not 1 <= value <= 10**9:
            raise Invalid(f"{name} must be a number from 1 to 1,000,000,000, not {value!r}")
        options += ["--" + name.replace("_", "-"), f"{math.ceil(value)}{unit}"]
    return options


class AsyncClient(_RecordRequests, _ScheduleRequests, _JobRequests):
    """The methods of `Client` as coroutines. Get it as `client.aio`."""

    def __init__(self, child: _Child, blocks: bool) -> None:
        super().__init__(child.connection, blocks)
        self.effects = AsyncEffects(self._twin_that(blocks=blocks))

    async def start(
        self,
        name: str,
        input: Any = None,
        *,
        id: str | None = None,
        thread: str | None = None,
        on_busy: OnBusy = "reject",
        context: Mapping[str, str] | None = None,
        secrets: Mapping[str, str] | None = None,
        labels: Mapping[str, str] | None = None,
        delay: Delay | None = None,
        limits: Limits | None = None,
        budget: Budget | None = None,
        transaction: Any = None,
    ) -> AsyncRunHandle[Any]:
        """Start a run for the workers, and return its handle, which is also its id.

        Args:
            name: The name of the workflow or agent.
            input: Its input, which must have a form in JSON. Give several arguments of a workflow as a dict.
            id: The run's id; a random one by default. The same request starts it once; another raises `OtherRequest`.
            thread: The conversation that the run belongs to. It has one active run at a time.
            on_busy: If the thread has an active run, "reject" raises `ThreadBusy`, "queue" waits for that run,
                "interrupt" cancels it, and "replace" also makes the conversation forget it.
            context: Values for the run's steps and tools, such as the customer.
            secrets: Like `context`, but kept out of the journal.
            labels: Names and values by which `client.runs` and the dashboard find the run.
            delay: The run begins after so many seconds, after this `timedelta`, or at this `datetime`.
            limits: How many runs execute at once, how often they begin, and the run's deadline.
            budget: The tokens and the cost that the run's models may use.
            transaction: A connection or session of PostgreSQL with an open transaction. The run begins if that commits.
        """
        return await self._start(Order(name, input, RunOptions.among(locals()), transaction=transaction))

    async def _start(self, order: Order) -> AsyncRunHandle[Any]:
        if order.options.cancel_with_caller:
            raise Invalid("start takes no cancel_with_caller, because it does not wait: call cancel on its handle")
        if order.transaction is None:
            return self.handle(await self._call("run.start", **order.fields()))
        id = order.options.id or uuid.uuid4().hex[:16]
        await self._call_after(order.transaction, "run.start", **order.with_options(id=id).fields())
        handle = self.handle(id)
        handle._requests = _RequestsAfterRelay(self._connect, self._blocks)
        return handle

    async def info(self, id: str) -> RunInfo | None:
        """Return the state of a run, or None if there is no such run.

        Args:
            id: The run's id.
        """
        return await self._info(id, asks_outbox=True)

    async def _info(self, id: str, *, asks_outbox: bool) -> RunInfo | None:
        """A chat asks for unused ids at each message, and must not depend on the application's database for that."""
        fields = await self._call("run.info", asks_outbox=asks_outbox, run=id)
        return None if fields is None else RunInfo._read(fields)

    async def wait(self, id: str, *, timeout: Seconds | None = None) -> RunInfo:
        """Wait until a run is over or needs a person.

        Args:
            id: The run's id.
            timeout: After so many seconds, return its state as it is.
        """
        return await self.handle(id).wait(timeout)

    async def journal(self, id: str, *, after: int = 0) -> list[dict[str, Any]]:
        """Return the entries that a run's journal has now. Each has `number`, `at`, `kind` and `data`.

        Args:
            id: The run's id.
            after: Leave out the entries up to this number.
        """
        entries: list[dict[str, Any]] = []
        while page := await self._call("run.journal", run=id, after=entries[-1]["number"] if entries else after):
            entries += page
        return entries

    async def watch(self, id: str, *, after: int = 0) -> AsyncIterator[dict[str, Any]]:
        """Yield the entries of a run's journal, also new ones, until the run is over.

        Args:
            id: The run's id.
            after: Leave out the entries up to this number.
        """
        while page := await self._call("run.journal", run=id, after=after, wait=True):
            for entry in page:
                yield entry
            after = page[-1]["number"]

    def stream(self, id: str, after: str | None = None) -> AsyncGenerator[StreamEvent, None]:
        """Like `AsyncRunHandle.stream`, for the run `id`.

        Args:
            id: The run's id.
        """
        return self.handle(id).stream(after)

    async def send(
        self, id: str, name: str, data: Any = None, *, key: str | None = None, transaction: Any = None
    ) -> bool:
        """Like `AsyncRunHandle.send`, for the run `id`.

        Args:
            id: The run's id.
        """
        return await self.handle(id).send(name, data, key=key, transaction=transaction)

    async def cancel(self, id: str, *, reason: str = "") -> bool:
        """Ask a run to end. Returns False if it had ended already.

        Args:
            id: The run's id.
            reason: A text for the journal.
        """
        return await self.handle(id).cancel(reason)

    async def resume(self, id: str, *, rewind: bool = False) -> None:
        """Let a run go on that is parked, has failed or was cancelled. Its failed steps are tried again.

        Raises `WrongState` if its steps were undone. After a failed undo, the run only continues to undo them.

        Args:
            id: The run's id.
            rewind: Confirms the action "rewind" in `info(id).actions`: the run goes back to its failure, although it
                has made steps with an effect since. Raises `WrongState` if the run does not offer that.
        """
        await self._call("run.reopen", run=id, **({"rewind": True} if rewind else {}))

    async def reopen(self, id: str, *, rewind: bool = False) -> None:
        """Do the same as `resume`.

        Args:
            id: The run's id.
            rewind: See `resume`.
        """
        await self.resume(id, rewind=rewind)

    async def questions(self, id: str | None = None) -> list[Question]:
        """Return the open questions of a run and its children, or of all runs: the oldest 1000.

        Args:
            id: The run's id, or None for all runs.
        """
        return [Question._read(fields) for fields in await self._call("run.questions", run=id)]

    async def approve(self, question: Question | str, arguments: Any = None, *, by: str | None = None) -> None:
        """Allow a call, perhaps with other arguments. After an unknown outcome this repeats it under the same key.

        Args:
            question: The question, or its id.
            arguments: The arguments to use instead of those that the run has asked for.
            by: The person's name for the journal; the user of this process by default.
        """
        await self._decide(question, "approve", by, arguments=to_json(arguments, "the arguments"))

    async def deny(self, question: Question | str, reason: str = "", *, by: str | None = None) -> None:
        """Forbid a call.

        Args:
            question: The question, or its id.
            reason: The text that the model or the workflow gets.
            by: The person's name for the journal; the user of this process by default.
        """
        await self._decide(question, "deny", by, reason=reason)

    async def settle(self, question: Question | str, result: Any = None, *, by: str | None = None) -> None:
        """Say that a call has taken effect, with this result.

        Args:
            question: The question, or its id.
            result: The result that the run gets, as if the call had returned it.
            by: The person's name for the journal; the user of this process by default.
        """
        await self._decide(question, "settle", by, result=to_json(result, "the result"))

    async def read(self, name: str) -> Any:
        """Read a fenced value without its lock. Returns None before the first write.

        Args:
            name: The value's name, which is usually that of its lock.
        """
        text = await self._call("value.read", name=name)
        return None if text is None else from_text(text)

    def map(self, name: str) -> AsyncMap:
        """Return a fenced map.

        Args:
            name: The map's name. A map that was never written is empty.
        """
        return AsyncMap(self._call, name)

    async def _decide(self, question: Question | str, verdict: str, by: str | None, **fields: Any) -> None:
        id, asked = (question.id, question.asked) if isinstance(question, Question) else (question, None)
        await self._call("run.decide", question=id, asked=asked, verdict=verdict, by=by, **fields)


class Client:
    """The way to one cluster. The whole process may use it concurrently, and it survives a fork.

    Without `nodes`, `store` and `directory`, the servers are those of HOLDFAST_NODES, HOLDFAST_STORE and HOLDFAST_DIR,
    or of the cluster in the project's `.holdfast`. If there is none, the first request starts the embedded cluster
    there, unless HOLDFAST_EMBEDDED is `off`. The passwords and the TLS files have variables too, such as
    HOLDFAST_TLS_CA.

    Args:
        nodes: The URLs of the lock nodes, as a list or separated by commas. Without them, the store holds the locks.
        store: The URL of the store.
        directory: The folder of a local cluster, instead of URLs. A new folder gets an embedded cluster.
        program: The path of `holdfast`, if it is not that of HOLDFAST_PROGRAM, the wheel or PATH.
        archive: The `postgresql://` URL of the store's archive, to which ended runs and resting threads move. The
            default is HOLDFAST_ARCHIVE.
        encryption_keys: The file with the keys that encrypt the data of runs, or these keys, separated by commas. The
            last key writes, and all of them read. The default is HOLDFAST_ENCRYPTION_KEYS.
        keep_for: For how many seconds the runs that this process ends are kept. The default is 30 days, or the
            archive's age.
        keep_runs: The most ended runs to keep of each workflow in each state.
        prices: The prices of the models that frameworks ask, by their names or by patterns such as `gpt-5-mini*`.
            A name counts before the first pattern that fits.
        store_password_file: A file with the store's password, if its URL has none. It is read again each minute, and
            when the server refuses the password.
        store_password_command: Instead of the file, a shell command that prints the password.
        nodes_password_file: Like `store_password_file`, for the lock nodes.
        nodes_password_command: Like `store_password_command`, for the lock nodes.
        tls_ca: For `rediss://` URLs, a PEM file with the certificate authorities to trust instead of the system's.
        tls_cert: A PEM file with this client's certificate, if the servers ask for one.
        tls_key: A PEM file with the key of `tls_cert`.
    """

    def __init__(
        self,
        nodes: str | Sequence[str] | None = None,
        store: str | None = None,
        directory: str | os.PathLike[str] | None = None,
        program: str | os.PathLike[str] | None = None,
        *,
        archive: str | None = None,
        encryption_keys: str | os.PathLike[str] | None = None,
        keep_for: Seconds | None = None,
        keep_runs: int | None = None,
        prices: Mapping[str, Price] | None = None,
        store_password_file: str | os.PathLike[str] | None = None,
        store_password_command: str | None = None,
        nodes_password_file: str | os.PathLike[str] | None = None,
        nodes_password_command: str | None = None,
        tls_ca: str | os.PathLike[str] | None = None,
        tls_cert: str | os.PathLike[str] | None = None,
        tls_key: str | os.PathLike[str] | None = None,
    ) -> None:
        self._prices: dict[str, Price] = dict(prices or {})
        urls = nodes if nodes is None or isinstance(nodes, str) else ",".join(nodes)
        settings: Settings = Settings(
            nodes=urls, store=store, directory=directory, tls_ca=tls_ca, tls_cert=tls_cert, tls_key=tls_key,
            store_password_file=store_password_file, store_password_command=store_password_command,
            nodes_password_file=nodes_password_file, nodes_password_command=nodes_password_command, archive=archive,
            encryption_keys=encryption_keys,
        )  # fmt: skip
        self._child = _Child(program, settings, _retention_options(keep_for, keep_runs))
        self._twin = AsyncClient(self._child, blocks=True)
        self.aio = AsyncClient(self._child, blocks=False)
        self.effects = Effects(self._twin.effects)

    def start(
        self,
        name: str,
        input: Any = None,
        *,
        id: str | None = None,
        thread: str | None = None,
        on_busy: OnBusy = "reject",
        context: Mapping[str, str] | None = None,
        secrets: Mapping[str, str] | None = None,
        labels: Mapping[str, str] | None = None,
        delay: Delay | None = None,
        limits: Limits | None = None,
        budget: Budget | None = None,
        transaction: Any = None,
    ) -> RunHandle[Any]:
        """The blocking form of `AsyncClient.start`, which starts a run for the workers and returns its handle."""
        return finish(self._start(Order(name, input, RunOptions.among(locals()), transaction=transaction), blocks=True))

    async def _start(self, order: Order, blocks: bool) -> RunHandle[Any]:
        return (await (self._twin if blocks else self.aio)._start(order))._as(RunHandle, blocks=True)

    def handle(self, id: str) -> RunHandle[Any]:
        """Return the handle of the run `id`, without checking that the run exists. Its result is JSON.

        Args:
            id: The run's id.
        """
        return self._twin.handle(id)._as(RunHandle, blocks=True)

    def fork(
        self,
        run: str,
        *,
        at: int,
        id: str | None = None,
        say: str | None = None,
        secrets: Mapping[str, str] | None = None,
    ) -> RunHandle[Any]:
        """The blocking form of `AsyncClient.fork`, which starts a copy of a run and returns its handle."""
        return self.handle(finish(self._twin.fork(run, at=at, id=id, say=say, secrets=secrets)))

    def enqueue(
        self,
        function: str | Callable[..., Any],
        /,
        *args: Any,
        kwargs: Mapping[str, Any] | None = None,
        queue: str = "default",
        id: str | None = None,
        delay: Delay | None = None,
        timeout: Seconds | None = 180.0,
        attempts: int = 1,
        keep_for: Seconds | None = None,
        again: bool = False,
    ) -> JobHandle:
        """The blocking form of `AsyncClient.enqueue`, which enqueues a job and returns its handle."""
        enqueueing = self._twin.enqueue(
            function, *args, kwargs=kwargs, queue=queue, id=id, delay=delay, timeout=timeout, attempts=attempts,
            keep_for=keep_for, again=again,
        )  # fmt: skip
        return self.job(finish(enqueueing))

    def job(self, id: str) -> JobHandle:
        """Return the handle of the job `id`, without checking that the job exists.

        Args:
            id: The job's id.
        """
        return self._twin.job(id)._as(JobHandle, blocks=True)

    runs = blocking(AsyncClient.runs)
    delete = blocking(AsyncClient.delete)
    unfinished = blocking(AsyncClient.unfinished)
    dismiss = blocking(AsyncClient.dismiss)
    erase = blocking(AsyncClient.erase)
    schedule = blocking(AsyncClient.schedule)
    schedules = blocking(AsyncClient.schedules)
    unschedule = blocking(AsyncClient.unschedule)
    pause_schedule = blocking(AsyncClient.pause_schedule)
    resume_schedule = blocking(AsyncClient.resume_schedule)
    trigger = blocking(AsyncClient.trigger)
    backfill = blocking(AsyncClient.backfill)
    count = blocking(AsyncClient.count)
    info = blocking(AsyncClient.info)
    wait = blocking(AsyncClient.wait)
    journal = blocking(AsyncClient.journal)
    send = blocking(AsyncClient.send)
    cancel = blocking(AsyncClient.cancel)
    resume = blocking(AsyncClient.resume)
    reopen = blocking(AsyncClient.reopen)
    questions = blocking(AsyncClient.questions)
    approve = blocking(AsyncClient.approve)
    deny = blocking(AsyncClient.deny)
    settle = blocking(AsyncClient.settle)
    read = blocking(AsyncClient.read)

    def stream(self, id: str, after: str | None = None) -> Generator[StreamEvent, None, None]:
        """Like `RunHandle.stream`, for the run `id`.

        Args:
            id: The run's id.
        """
        return self.handle(id).stream(after)

    def watch(self, id: str, *, after: int = 0) -> Iterator[dict[str, Any]]:
        """Yield the entries of a run's journal, also new ones, until the run is over.

        Args:
            id: The run's id.
            after: Leave out the entries up to this number.
        """
        while page := finish(self._twin._call("run.journal", run=id, after=after, wait=True)):
            yield from page
            after = page[-1]["number"]

    def map(self, name: str) -> Map:
        """Return a fenced map.

        Args:
            name: The map's name. A map that was never written is empty.
        """
        return Map(self._twin.map(name))

    def close(self) -> None:
        """Give up all locks and runs, and end the child. A later request starts another one."""
        self._child.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


_default = Client()


def default_client() -> Client:
    """Return the client of all calls that are given none."""
    return _default


def set_default_client(client: Client | None) -> None:
    """Replace the default client.

    Args:
        client: The new one. None makes a client that reads the environment again.
    """
    global _default
    _default = client or Client()
