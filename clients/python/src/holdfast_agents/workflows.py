"""Workflows: named functions that this process executes, or any worker that serves them."""

from __future__ import annotations

import asyncio
import functools
import importlib
import inspect
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Concatenate, Generic, Protocol, overload

from ._blocking import finish, refuse_running_loop
from ._collisions import warn
from ._execution.threads import in_thread
from ._typing import P, T, runs, runs_async, starts, starts_async
from ._values.encoding import from_json, from_text, hints, to_json
from ._values.results import hinted_json
from .client import Client, OnBusy, default_client
from .durable import Order, attach
from .errors import Invalid, NotStorable, OtherRequest
from .handles import AsyncRunHandle, RunHandle
from .limits import Limits, combined
from .reports import RunInfo
from .runs import Run, SyncRun

# Released workflows may have parameters with these names, so a parameter comes before the option.
_YIELDING_OPTIONS: tuple[str, ...] = ("labels", "limits", "budget")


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
    ) -> None: ...
    def __init__(
        self,
        function: Callable[..., Any],
        *,
        name: str | None = None,
        checkpoints: bool = False,
        width: int | None = None,
        limits: Limits | None = None,
    ) -> None:
        self.__doc__ = function.__doc__
        self.function, self.name, self.checkpoints = function, name or function.__name__, checkpoints
        self.width, self.limits = width, limits
        self._blocks = not inspect.iscoroutinefunction(function)
        parameters = list(inspect.signature(function).parameters.values())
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
        """
        options = {"id": id, "thread": thread, "context": context, "secrets": secrets, "client": client}
        return self.handle(finish(self._start(args, kwargs, options, on_busy, blocks=True)), client=client)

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
        options = {"id": id, "thread": thread, "context": context, "secrets": secrets, "client": client}
        return self.handle(await self._start(args, kwargs, options, on_busy, blocks=False), client=client).aio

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

        Args:
            *args: The workflow's arguments.
            **keywords: Its keyword arguments; the options of `start` except `delay`; and `patience` and `reopen`, as
                `hf.run_sync` has them.
        """
        if not self._blocks:
            refuse_running_loop(f"{self.name}.run", f"{self.name}.run_async")
            return asyncio.run(self.run_async(*args, **keywords))
        return self._result(finish(attach(self._order(args, keywords), self._code, blocks=True)).text)

    @runs_async
    async def run_async(self, /, *args: Any, **keywords: Any) -> Any:
        """Like `run`. A blocking workflow runs in a thread, and goes on there if the caller is cancelled."""
        if self._blocks:
            # Runs that wait for a slot would fill the event loop's own pool.
            return await in_thread(lambda: self.run(*args, **keywords))
        return self._result((await attach(self._order(args, keywords), self._code, blocks=False)).text)

    async def _start(
        self, args: tuple[Any, ...], kwargs: dict[str, Any], options: dict[str, Any], on_busy: OnBusy, blocks: bool
    ) -> str:
        self._warn_of_collisions(args, {name for name, value in options.items() if value is not None})
        client: Client = options.pop("client") or default_client()
        options |= self._yielding_options((*_YIELDING_OPTIONS, "delay"), args, kwargs)
        sender = client._twin if blocks else client.aio
        return await sender.start(self.name, self._input(args, kwargs), on_busy=on_busy, **options)

    def _order(self, args: tuple[Any, ...], keywords: dict[str, Any]) -> Order:
        usual = dict.fromkeys(("id", "thread", "context", "secrets", "client"))
        usual |= {"on_busy": "reject", "patience": 30.0, "reopen": False}
        self._warn_of_collisions(args, keywords.keys() & usual.keys())
        options = {name: keywords.pop(name, value) for name, value in usual.items()}
        options |= self._yielding_options(_YIELDING_OPTIONS, args, keywords)
        return Order(self.name, self._input(args, keywords), checkpoints=self.checkpoints, width=self.width, **options)

    def _yielding_options(
        self, names: tuple[str, ...], args: tuple[Any, ...], keywords: dict[str, Any]
    ) -> dict[str, Any]:
        """Take these options out of `keywords`, except those that are arguments of the function."""
        unfilled = list(self._signature.parameters)[len(args) :]
        options = {name: keywords.pop(name) for name in names if name in keywords and name not in unfilled}
        return options | {"limits": combined(options.get("limits"), self.limits)}

    def _warn_of_collisions(self, args: tuple[Any, ...], options: set[str]) -> None:
        for name in sorted(options.intersection(list(self._signature.parameters)[len(args) :])):
            warn(f"{name!r} is an option of the run, so {self.name} does not get it: pass its argument by position")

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
        known, names, text = hints(self.function), list(self._signature.parameters), run._execution.event["input"]
        if len(names) <= 1:
            given = {name: from_text(text, str if known.get(name) is str else Any) for name in names}
        else:
            given = from_json(dict, from_text(text), "the input")
        value = self.function(
            run, **{name: from_json(known.get(name, Any), value, name) for name, value in given.items()}
        )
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

    def _result(self, text: str | None) -> Any:
        return from_text(text or "", hints(self.function).get("return", Any))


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
    *, name: str | None = None, checkpoints: bool = False, width: int | None = None, limits: Limits | None = None
) -> _Decorator: ...
def workflow(function: Callable[..., Any] | None = None, /, **options: Any) -> Any:
    """Declare a workflow. Its code is executed again after a crash or a wait, so only its steps may have effects.

    Args:
        function: The workflow's code, whose first argument is its run.

    Keyword Args:
        name: The name under which workers know the workflow; that of the function by default.
        checkpoints: Whether the code resumes from checkpoints of its own, and so may skip steps. Each step then needs
            a `key`, and none can have an `undo`.
        width: The most steps of a run that execute at the same time; eight by default.
        limits: How many runs execute at once, how often they begin, and their deadline.
    """
    return functools.partial(Workflow, **options) if function is None else Workflow(function, **options)


def __getattr__(name: str) -> Any:
    # Earlier releases had these two here. Their module imports this one.
    if name in ("serve", "serve_async"):
        return getattr(importlib.import_module(__package__), name)
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
