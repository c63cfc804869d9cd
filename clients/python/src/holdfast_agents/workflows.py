"""Workflows: named functions that this process executes, or any worker that serves them."""

from __future__ import annotations

import asyncio
import functools
import inspect
import itertools
import sys
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, Concatenate, Generic, Protocol, cast, overload

from ._blocking import finish, refuse_running_loop
from ._client.options import Definition, Order, RunOptions
from ._execution.captures import digest
from ._execution.greenlets import own_event_loop
from ._inputs import arguments_of
from ._typing import P, T, runs, runs_async, starts, starts_async
from ._values.encoding import Mismatch, from_text, hints, signature_of, to_json, to_text
from ._values.results import hinted_json
from .client import Client, OnBusy, default_client
from .durable import attach
from .errors import Invalid, NotStorable, OtherRequest
from .handles import AsyncRunHandle, RunHandle
from .limits import Limits
from .reports import RunInfo
from .retries import Exceptions, check_exceptions
from .runs import Run, SyncRun

# Released workflows may have parameters with these names, so a parameter comes before the option.
_YIELDING_OPTIONS: tuple[str, ...] = ("labels", "limits", "budget", "delay")
_SENDING_OPTIONS: frozenset[str] = frozenset({"thread", "context", "secrets", "labels", "limits", "budget", "client"})


class Workflow(Generic[P, T]):
    """A function whose first argument is its run: a `Run` if it is `async`, and otherwise a `SyncRun`.

    One further argument is the run's input. Several are stored as an object with their names.

    Args:
        function: The workflow's code.
        name: The name under which workers know the workflow; that of the function by default.
        checkpoints: Whether the code resumes from checkpoints of its own, and so may skip steps. Each step then needs
            a `key`, and none can have an `undo`.
        width: The most steps of a run that execute at the same time; eight by default.
        limits: How many runs execute at once, how often they begin, and their deadline.
        moved_from: The modules that had this function before. Without `name`, a run belongs to its workflow's module.
        refusals: The exceptions that end a run and undo its steps, beside `Refused` and the refusals of its steps. Any
            other exception parks the run.
    """

    @overload
    def __init__(
        self,
        function: Callable[Concatenate[Any, P], Awaitable[T]],
        *,
        name: str | None = None,
        checkpoints: bool = False,
        width: int | None = None,
        limits: Limits | None = None,
        moved_from: str | Sequence[str] = (),
        refusals: Exceptions = (),
    ) -> None: ...
    @overload
    def __init__(
        self,
        function: Callable[Concatenate[Any, P], T],
        *,
        name: str | None = None,
        checkpoints: bool = False,
        width: int | None = None,
        limits: Limits | None = None,
        moved_from: str | Sequence[str] = (),
        refusals: Exceptions = (),
    ) -> None: ...
    def __init__(
        self,
        function: Callable[..., Any],
        *,
        name: str | None = None,
        checkpoints: bool = False,
        width: int | None = None,
        limits: Limits | None = None,
        moved_from: str | Sequence[str] = (),
        refusals: Exceptions = (),
    ) -> None:
        self.__doc__ = function.__doc__
        self.function, self.name, self.checkpoints = function, name or function.__name__, checkpoints
        self.width, self.limits = width, limits
        check_exceptions(f"'refusals' of the workflow {self.name}", refusals)
        self._refusals: Exceptions = refusals
        former = (moved_from,) if isinstance(moved_from, str) else tuple(moved_from)
        self._origin = Definition(module=None if name else _module_of(function), moved_from=former)
        self._blocks = not inspect.iscoroutinefunction(function)
        parameters = list(signature_of(function).parameters.values())
        if not parameters or any(one.kind not in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY) for one in parameters):
            raise Invalid(f"the workflow {self.name} must take its run, and then only arguments with names")
        self._signature = inspect.Signature(parameters[1:])

    @starts
    def start(
        self,
        /,
        *args: Any,
        id: str | None = None,
        thread: str | None = None,
        on_busy: OnBusy = "reject",
        context: Mapping[str, str] | None = None,
        secrets: Mapping[str, str] | None = None,
        client: Client | None = None,
        **kwargs: Any,
    ) -> RunHandle[T]:
        """Start a run for the workers that serve this workflow, and return its handle, which is also its id.

        Args:
            *args: The workflow's arguments.
            id: The run's id; a random one by default. The same request starts it once; another raises `OtherRequest`.
            thread: The conversation that the run belongs to. It has one active run at a time.
            on_busy: If the thread has an active run, "reject" raises `ThreadBusy`, "queue" waits for that run,
                "interrupt" cancels it, and "replace" also makes the conversation forget it.
            context: Values for the run's steps and tools, such as the customer.
            secrets: Like `context`, but kept out of the journal.
            client: The client, if not the default one.
            **kwargs: The workflow's keyword arguments, and the options below. If a parameter has the name of one of
                those, it gets the keyword, unless you pass its argument by position.

        Keyword Args:
            labels: Names and values by which `client.runs` and the dashboard find the run.
            delay: The run begins after so many seconds, after this `timedelta`, or at this `datetime`.
            limits: How many runs execute at once, how often they begin, and the run's deadline.
            budget: The tokens and the cost that the run's models may use.
            transaction: A connection or session of PostgreSQL with an open transaction. The run begins if that commits.
        """
        return finish(self._start(args, kwargs, RunOptions.among(locals()), blocks=True))

    @starts_async
    async def start_async(
        self,
        /,
        *args: Any,
        id: str | None = None,
        thread: str | None = None,
        on_busy: OnBusy = "reject",
        context: Mapping[str, str] | None = None,
        secrets: Mapping[str, str] | None = None,
        client: Client | None = None,
        **kwargs: Any,
    ) -> AsyncRunHandle[T]:
        """Like `start`, for asyncio."""
        return (await self._start(args, kwargs, RunOptions.among(locals()), blocks=False)).aio

    def send(
        self,
        name: str,
        data: Any = None,
        /,
        *,
        thread: str,
        args: Sequence[Any] = (),
        key: str | None = None,
        **options: Any,
    ) -> RunHandle[T]:
        """Send an event to the thread's active run, which is started first if there is none. Returns that run.

        If such a run returns with unread events of a name that it has waited for, a new run gets them. So the code can
        return when `receive` times out, and loses no event.

        Args:
            name: The name under which `run.receive` gets the event.
            data: Its content, which must have a form in JSON.
            thread: Has one active run at a time. A run of another workflow there raises `ThreadBusy`.
            args: The arguments of a new run.
            key: For seven days, the thread gets only the first event with this name and key, such as the id of a
                webhook. A repeated call returns the run that has got the event.
            **options: For a new run: `context`, `secrets`, `labels`, `limits` and `budget`; and `client`.
        """
        return finish(self._send(name, data, args, key, options | {"thread": thread}, blocks=True))

    async def send_async(
        self,
        name: str,
        data: Any = None,
        /,
        *,
        thread: str,
        args: Sequence[Any] = (),
        key: str | None = None,
        **options: Any,
    ) -> AsyncRunHandle[T]:
        """Like `send`, for asyncio."""
        return (await self._send(name, data, args, key, options | {"thread": thread}, blocks=False)).aio

    def handle(self, id: str, *, client: Client | None = None) -> RunHandle[T]:
        """Return the handle of a run of this workflow, without checking that the run exists.

        Args:
            id: The run's id.
            client: The client, if not the default one.
        """
        return (client or default_client()).handle(id)._reading(self._result_of)

    @runs
    def run(self, /, *args: Any, **keywords: Any) -> Any:
        """Execute a run in this process, and return its result. The same call after a crash takes it up.

        In the code of another workflow, a run without an `id` is a child of that one.

        Args:
            *args: The workflow's arguments.
            **keywords: Its keyword arguments; the options of `start`; and `patience`, `reopen` and
                `cancel_with_caller`, as `hf.run_async` has them.
        """
        if not self._blocks:
            with own_event_loop():
                refuse_running_loop(f"{self.name}.run", f"{self.name}.run_async")
                return asyncio.run(self.run_async(*args, **keywords))
        return self._result(finish(attach(self._order_of_run(args, keywords), self._code, blocks=True)))

    @runs_async
    async def run_async(self, /, *args: Any, **keywords: Any) -> Any:
        """Like `run`. A blocking workflow runs in a thread, and goes on there if the caller is cancelled."""
        order = self._order_of_run(args, keywords)
        return self._result(await attach(order, self._code, blocks=False, in_thread=self._blocks))

    @property
    def _definition(self) -> Definition:
        names = tuple(self._signature.parameters)
        return replace(
            self._origin, parameters=names, checkpoints=self.checkpoints, width=self.width, limits=self.limits
        )

    async def _start(
        self, args: tuple[Any, ...], kwargs: dict[str, Any], named: RunOptions, blocks: bool
    ) -> RunHandle[T]:
        given = {name: value for name, value in vars(named).items() if value != getattr(RunOptions, name)}
        options = self._options(args, given) | self._yielding_options(args, kwargs)
        is_argument = "transaction" in list(self._signature.parameters)[len(args) :]
        transaction = None if is_argument else kwargs.pop("transaction", None)
        order = replace(self._order(args, kwargs, RunOptions(**options)), transaction=transaction)
        return (await (named.client or default_client())._start(order, blocks))._reading(self._result_of)

    async def _send(
        self, name: str, data: Any, args: Sequence[Any], key: str | None, options: dict[str, Any], blocks: bool
    ) -> RunHandle[T]:
        if unknown := options.keys() - _SENDING_OPTIONS:
            raise Invalid(f"send takes no {min(unknown)}: its options are {', '.join(sorted(_SENDING_OPTIONS))}")
        order = self._order(tuple(args), {}, RunOptions(**options))
        client = order.options.client or default_client()
        fields = order.fields() | {"event": name, "data": to_json(data, "the event"), "key": key}
        return self.handle(await (client._twin if blocks else client.aio)._call("thread.send", **fields), client=client)

    def _order_of_run(self, args: tuple[Any, ...], keywords: dict[str, Any]) -> Order:
        names = keywords.keys() & RunOptions.__dataclass_fields__.keys() - set(_YIELDING_OPTIONS)
        options = self._options(args, {name: keywords.pop(name) for name in names})
        return self._order(args, keywords, RunOptions(**options, **self._yielding_options(args, keywords)))

    def _order(self, args: tuple[Any, ...], kwargs: dict[str, Any], options: RunOptions) -> Order:
        order = Order(self.name, self._input(args, kwargs), options, self._definition)
        names = list(self._signature.parameters)
        if len(names) > 1 and list(order.input) != names[:1]:
            return order
        first = order.input[names[0]] if len(names) > 1 else order.input
        return replace(order, identity=digest(to_text(first, "the input")))

    def _options(self, args: tuple[Any, ...], options: dict[str, Any]) -> dict[str, Any]:
        """Return the options, and refuse those that the caller may have meant as arguments."""
        for name in sorted(options.keys() & list(self._signature.parameters)[len(args) :]):
            raise Invalid(f"{name!r} is an option of the run and a parameter of {self.name}: pass that by position")
        return options

    def _yielding_options(self, args: tuple[Any, ...], keywords: dict[str, Any]) -> dict[str, Any]:
        """Take these options out of `keywords`, except those that are arguments of the function."""
        unfilled = list(self._signature.parameters)[len(args) :]
        return {name: keywords.pop(name) for name in _YIELDING_OPTIONS if name in keywords and name not in unfilled}

    def _input(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        bound, known = self._signature.bind(*args, **kwargs), hints(self.function)
        if len(self._signature.parameters) <= 1:
            bound.apply_defaults()
        given = {
            name: hinted_json(value, known.get(name, Any), f"the input {name} of {self.name}")
            for name, value in bound.arguments.items()
        }
        return given if len(self._signature.parameters) > 1 else next(iter(given.values()), None)

    def _code(self, run: Run | SyncRun) -> Any:
        event = run._execution.event
        run._execution.declared_refusals = self._refusals
        run._execution.make_input = lambda *args, **kwargs: self._input(args, kwargs)
        try:
            arguments = arguments_of(event["input"], event.get("parameters"), self._signature, hints(self.function))
        except Mismatch as error:
            raise run._execution.diverge(f"this code of {self.name} does not fit the input: {error}") from None
        value = self.function(run, **arguments)
        return self._stored(run, value) if self._blocks else self._stored_later(run, value)

    async def _stored_later(self, run: Run | SyncRun, value: Awaitable[Any]) -> Any:
        return self._stored(run, await value)

    def _stored(self, run: Run | SyncRun, value: Any) -> Any:
        to_json(value, "the result of the run")  # A value without any JSON form fails the run.
        try:
            return hinted_json(value, hints(self.function).get("return", Any), f"the result of {self.name}")
        except NotStorable as error:
            # All steps have succeeded, so there is no reason to undo them.
            raise run._execution.diverge(f"{error}. Nothing was undone: repair the code, and resume the run") from None

    def _result_of(self, info: RunInfo) -> Any:
        if info.name != self.name:
            raise OtherRequest(
                f"the run {info.id} belongs to {info.name}, not to {self.name}: use that workflow's handle"
            )
        return self._result(info.text)

    def _result(self, text: str | None) -> T:
        return cast(T, from_text(text or "", hints(self.function).get("return", Any)))


def _module_of(function: Callable[..., Any]) -> str:
    """The name under which other processes import the function's module, also if this one runs it as a script."""
    module = sys.modules.get(function.__module__)
    if function.__module__ not in ("__main__", "__mp_main__"):
        return function.__module__
    if spec := getattr(module, "__spec__", None):
        return str(spec.name)
    path = Path(getattr(module, "__file__", "__main__")).absolute()
    packages = itertools.takewhile(lambda folder: (folder / "__init__.py").exists(), path.parents)
    return ".".join([*reversed([folder.name for folder in packages]), path.stem])


class _Decorator(Protocol):
    @overload
    def __call__(self, function: Callable[Concatenate[Any, P], Awaitable[T]], /) -> Workflow[P, T]: ...
    @overload
    def __call__(self, function: Callable[Concatenate[Any, P], T], /) -> Workflow[P, T]: ...


@overload
def workflow(function: Callable[Concatenate[Any, P], Awaitable[T]], /) -> Workflow[P, T]: ...
@overload
def workflow(function: Callable[Concatenate[Any, P], T], /) -> Workflow[P, T]: ...
@overload
def workflow(
    *,
    name: str | None = None,
    checkpoints: bool = False,
    width: int | None = None,
    limits: Limits | None = None,
    moved_from: str | Sequence[str] = (),
    refusals: Exceptions = (),
) -> _Decorator: ...
def workflow(function: Callable[..., Any] | None = None, /, **options: Any) -> Any:
    """Declare a workflow. Its code may be executed again, as after a crash, so only its steps may have effects.

    Args:
        function: The workflow's code, whose first argument is its run.

    Keyword Args:
        name: The name under which workers know the workflow; that of the function by default.
        checkpoints: Whether the code resumes from checkpoints of its own, and so may skip steps. Each step then needs
            a `key`, and none can have an `undo`.
        width: The most steps of a run that execute at the same time; eight by default.
        limits: How many runs execute at once, how often they begin, and their deadline.
        moved_from: The modules that had this function before. Without `name`, a run belongs to its workflow's module.
        refusals: The exceptions that end a run and undo its steps, beside `Refused` and the refusals of its steps. Any
            other exception parks the run.
    """
    return functools.partial(Workflow, **options) if function is None else Workflow(function, **options)
