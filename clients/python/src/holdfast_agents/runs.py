"""A run, as its own code sees it."""

from __future__ import annotations

import functools
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, ParamSpec, Protocol, TypeVar, overload

from . import calls
from ._awaiting import true_only_when_awaited
from ._blocking import blocking, finish
from ._client.options import Order, RunOptions
from ._durations import Seconds, in_seconds
from ._execution.execution import Execution
from ._execution.origins import traced
from ._rules import CallRules, Names
from ._run_values import _ValueSteps
from ._run_view import _View
from ._values.encoding import Mismatch, from_json, from_text, signature_of, to_json
from .client import Client
from .errors import Diverged, Invalid, ReceiveTimeout
from .reports import Answer
from .retries import Retry
from .steps import Step, step_with_options
from .tools import Effect, rules_of

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._typing import Positional, StepOptions

P = ParamSpec("P")
T = TypeVar("T")
T_co = TypeVar("T_co", covariant=True)
_NO_INPUT: Any = object()
_NOT_FOR_JOBS: dict[str, str] = {
    "lock": "declare the name in `writes`, or take hf.lock inside the function",
    "recheck": "call it as a step",
    "look_up": "call it as a step",
    "tags": "call it as a step",
    "refusals": "raise hf.Refused in the function",
}

current: ContextVar[Run | None] = ContextVar("holdfast_run", default=None)


def current_run() -> Run | None:
    """Return the run whose code this is, or None. Blocking code uses its attribute `sync`."""
    return current.get()


class _Child(Protocol[T_co]):
    """A `Workflow`, whose module imports this one."""

    def _order(self, args: tuple[Any, ...], kwargs: dict[str, Any], options: RunOptions) -> Order: ...
    def _result(self, text: str | None) -> T_co: ...


class Run(_ValueSteps):
    """Records steps, so that each has its effect once although the code may be executed again, as after a crash."""

    def __init__(self, execution: Execution, client: Client, checkpoints: bool, blocks: bool = False) -> None:
        super().__init__(execution, client, checkpoints)
        self._blocks, self.aio = blocks, self

    @functools.cached_property
    def sync(self) -> SyncRun:
        """The same run, for blocking code."""
        return SyncRun(self)

    # Python's types cannot mix options with the function's keywords, so a call with options has only positions.
    @overload
    async def step(self, function: Callable[P, Awaitable[T]], /, *args: P.args, **keywords: P.kwargs) -> T: ...
    @overload
    async def step(self, function: Callable[P, T], /, *args: P.args, **keywords: P.kwargs) -> T: ...
    @overload
    async def step(
        self,
        function: Callable[[Unpack[Positional]], Awaitable[T]],
        /,
        *args: Unpack[Positional],
        **options: Unpack[StepOptions],
    ) -> T: ...
    @overload
    async def step(
        self, function: Callable[[Unpack[Positional]], T], /, *args: Unpack[Positional], **options: Unpack[StepOptions]
    ) -> T: ...
    @overload
    async def step(self, function: Callable[..., Any], /, *args: Any, returns: Any, **keywords: Any) -> Any: ...
    async def step(self, function: Callable[..., Any], /, *args: Any, **keywords: Any) -> Any:  # type: ignore[misc]
        """Call a function once, and return its recorded result from then on.

        If the function itself takes `reads`, `writes`, `recheck`, `must_read`, `commutative`, `turn`, `retry`,
        `refusals` or `look_up`, it gets that keyword. If it may take the name of another option, the call is refused.
        Use `perform` to keep the two apart.

        Args:
            function: A plain or `async` function. A tool brings its own rules.
            *args: The function's arguments.
            **keywords: Those that `Step.options` takes, such as `effect` and `timeout`, are options of the step. All
                others go to the function.

        Raises:
            StepFailed: The function has refused or failed for good, or a person has denied the step.
            Conflict: Another run has changed what this run has read, so the write was not made.
        """
        return await self.perform(step_with_options(function, args, keywords))

    async def perform(self, step: Step[T]) -> T:
        """Like `step`, but with the step's options apart from the function's keywords.

        Args:
            step: Such as `hf.Step(requests.get, url, timeout=5).options(effect="pure")`.
        """
        result: T = (await self._perform([step]))[0]
        return result

    async def all(self, *steps: Step) -> list[Any]:
        """Execute steps at the same time, up to the run's `width`. Raises the first failure when all have ended.

        Args:
            *steps: The steps. Their results come back in this order.
        """
        return await self._perform(list(steps))

    async def _perform(self, steps: list[Step]) -> list[Any]:
        try:
            if calls.current.get() is None:  # Inside a step, nothing is recorded.
                if not self._execution.replay_rules.ignores_declared_rules:
                    steps = [step._with_hidden_rules() for step in steps]
                steps = [step._identified(self._execution.identities) for step in steps]
            return await self._execution.perform(steps, self._blocks)
        except Diverged as error:
            raise self._execution.diverge(str(error)) from None

    @true_only_when_awaited
    async def ask(
        self, name: str, details: Any = None, *, expires: Seconds | None = None, key: str | None = None
    ) -> Answer:
        """Ask a person, and wait for the answer without a process.

        Args:
            name: The title of the question.
            details: A JSON value that the person sees, and may change.
            expires: The seconds after which the answer is no. None waits without a limit.
            key: Identifies the question in place of its details. Asking again with this key gives the same answer.
        """
        fields = await self._wait("question", name, key, arguments=to_json(details, "the details"), expires=expires)
        return Answer(**{name: fields[name] for name in Answer.__dataclass_fields__ if name in fields})

    async def sleep(self, seconds: Seconds, *, name: str = "sleep", key: str | None = None) -> None:
        """Wait, without a worker if that takes more than a second. The first execution decides when it ends.

        Args:
            seconds: How long to wait.
            name: The name in the journal.
            key: Tells this sleep from others with the same name, in branches that begin in a random order.
        """
        await self._wait("sleep", name, key, seconds=max(0.0, in_seconds(seconds)))

    @overload
    async def receive(
        self, name: str, *, timeout: Seconds | None = None, returns: type[T], key: str | None = None
    ) -> T: ...
    @overload
    async def receive(
        self, name: str, *, timeout: Seconds | None = None, returns: Any = None, key: str | None = None
    ) -> Any: ...
    async def receive(
        self, name: str, *, timeout: Seconds | None = None, returns: Any = None, key: str | None = None
    ) -> Any:
        """Wait without a worker for the next event with this name, and return its data. Earlier events have been kept.

        Args:
            name: The name that the sender gives to `send`. `holdfast agent say` sends "message".
            timeout: Seconds after which this raises `ReceiveTimeout`. None sets no limit. The timeout is recorded, so a
                resumed run gets it again. To wait anew, fork the run before this step.
            returns: The type to build from the data. Data that does not fit raises `Invalid`, and is used up.
            key: Tells this wait from others with the same name, in branches that begin in a random order.
        """
        timeout = in_seconds(timeout)
        received: dict[str, Any] = await self._wait("receive", name, key, timeout=timeout and max(0.0, timeout))
        if "data" not in received:
            raise traced(ReceiveTimeout(f"the run {self.id} has got no event {name!r} within {timeout} seconds"))
        try:
            return from_json(returns or Any, received["data"], f"the event {name}")
        except Mismatch as error:
            raise Invalid(str(error)) from None

    async def job(
        self,
        function: str | Callable[..., Any],
        arguments: dict[str, Any] | None = None,
        *,
        queue: str = "default",
        effect: Effect = "unprotected",
        timeout: Seconds | None = None,
        key: str | None = None,
        reads: Names = (),
        writes: Names = (),
        must_read: bool = False,
        commutative: bool = False,
        turn: Seconds | None = None,
        attempts: int | None = None,
        retry: Retry | None = None,
    ) -> Any:
        """Enqueue a job, and wait for its result without a worker.

        Args:
            function: The function, or its name as the queue's workers know it, such as "shop.tasks.mail". A tool
                brings its own rules. It is refused if it has a `lock`, a `recheck`, a `look_up` or `tags`.
            arguments: The function's keyword arguments, as JSON values.
            queue: The queue that gets the job.
            effect: What a second execution would do, as for a step.
            timeout: The seconds for which the job may execute; 180 by default.
            key: Identifies the job in place of its arguments. A second job with this key gets the same result.
            reads: The names of shared state that the job reads. A job that only reads must be pure or idempotent.
            writes: The names of shared state that the job changes. It does not start if one has changed since the run
                read it.
            must_read: Whether a write of a name that the run has not read is refused.
            commutative: Whether the write is right in any order. It is then compared with no read.
            turn: The seconds for which the run keeps the names after a conflict; 60 by default.
            attempts: The most attempts, if the effect allows more than one.
            retry: The pauses between attempts. It cannot name exceptions, since the job raises in another process.
        """
        rules = CallRules.declared(locals())
        name = function if isinstance(function, str) else f"{function.__module__}.{function.__qualname__}"
        is_declared = not self._execution.replay_rules.ignores_declared_rules
        if is_declared and (own := rules_of(function)).given and callable(function):
            rules = own.overridden(rules)
            parameters = signature_of(function).parameters.values() if own.is_guarded else ()
            arguments = {one.name: one.default for one in parameters if one.default is not one.empty} | (
                arguments or {}
            )
        for rule, remedy in _NOT_FOR_JOBS.items():
            if rules.given.get(rule):
                raise Invalid(f"{name} has the rule {rule}, which a job cannot follow: {remedy}")
        if rules.retry is not None and rules.retry._names_exceptions:
            raise Invalid(f"the job {name} raises in another process, so its retry cannot have 'on' or 'never'")
        keywords = to_json(arguments or {}, f"the arguments of {name}")
        fields = rules.fields(lambda: arguments or {})
        fields |= {"function": name, "arguments": keywords, "queue": queue}
        return await self._wait("job", name[-200:], key, **fields)

    @overload
    async def child(self, name: _Child[T], input: Any = None, *more: Any, **keywords: Any) -> T: ...
    @overload
    async def child(
        self,
        name: str,
        input: Any = None,
        *,
        key: str | None = None,
        reads: Names = (),
        writes: Names = (),
        must_read: bool = False,
        commutative: bool = False,
        turn: Seconds | None = None,
        returns: Any = None,
        undo: Callable[..., Any] | None = None,
    ) -> Any: ...
    async def child(
        self,
        name: str | _Child[Any],
        input: Any = _NO_INPUT,
        *more: Any,
        key: str | None = None,
        reads: Names = (),
        writes: Names = (),
        must_read: bool = False,
        commutative: bool = False,
        turn: Seconds | None = None,
        returns: Any = None,
        undo: Any = _NO_INPUT,
        **keywords: Any,
    ) -> Any:
        """Start a run of a workflow or an agent for the workers, and wait for its result without a worker.

        The child's own reads count for this run once the child has completed.

        Args:
            name: The `Workflow`, whose arguments and result keep their types; or a name that workers serve.
            input: The workflow's first argument. With a name, the input: a text, or a value that has a JSON form.
            *more: The workflow's further arguments.
            key: Identifies the child in place of its input. A second child with this key gets the same result.
            reads: The names of shared state that the child reads.
            writes: The names of shared state that the child changes. It does not start if one has changed since the run
                read it.
            must_read: Whether a write of a name that the run has not read is refused.
            commutative: Whether the write is right in any order. It is then compared with no read.
            turn: The seconds for which the run keeps the names after a conflict; 60 by default.
            returns: With a name, the type to build from the result. Without it, the result is JSON.
            undo: Is called with the child's arguments if the child has completed, and this run later fails or is
                cancelled. It reads the child's result from `hf.call().result`. A value that is no function goes to the
                workflow as a keyword. This undo takes the place of the undos of the child's own steps.
            **keywords: The workflow's keyword arguments.
        """
        rules = CallRules.declared(locals())
        args = more if input is _NO_INPUT else (input, *more)
        # No function can be a part of a run's input, so earlier releases had only other values under this name.
        if undo is not _NO_INPUT and not callable(undo) and (undo is not None or _takes_undo(name)):
            keywords["undo"], undo = undo, None
        if isinstance(name, str) and not more and not keywords:
            order = Order(name, args[0] if args else None, RunOptions())
        elif not isinstance(name, str) and hasattr(name, "_order"):
            order = name._order(args, keywords, RunOptions())
        else:
            raise Invalid("run.child takes a function with @hf.workflow and its arguments, or a name and one input")
        request = order.fields()
        fields = rules.fields() | {"agent": order.name, "arguments": {"input": request["input"]}, "request": request}
        if not self._execution.replay_rules.identifies_by_text:
            fields["identity"] = order.identity
        undo_step = None if undo is None or undo is _NO_INPUT else _undo_of_child(order.name, undo, args, keywords)
        text = await self._execution.wait(
            {"kind": "run", "name": order.name, "key": key, **fields}, self._blocks, undo_step
        )
        return from_text(text, returns or Any) if isinstance(name, str) else name._result(text)

    async def check(self) -> None:
        """Raise `Suspended` unless this process still owns the run."""
        await self._execution.check(self._blocks)


def _takes_undo(child: object) -> bool:
    parameters = signature_of(function).parameters if callable(function := getattr(child, "function", None)) else {}
    return any(name == "undo" or one.kind is one.VAR_KEYWORD for name, one in parameters.items())


def _undo_of_child(name: str, undo: Callable[..., Any], args: tuple[Any, ...], keywords: dict[str, Any]) -> Step:
    step = Step(undo, *args, **keywords).options(name=f"undo {name}")
    step._is_undo = step._is_undo_of_child = True
    return step


class SyncRun(_View):
    """The blocking form of `Run`, which is its attribute `aio`."""

    def __init__(self, run: Run) -> None:
        super().__init__(run._execution, run.client, run.checkpoints)
        self.aio, self.sync = run, self
        self._twin = Run(run._execution, run.client, run.checkpoints, blocks=True)

    @overload
    def step(self, function: Callable[P, Awaitable[T]], /, *args: P.args, **keywords: P.kwargs) -> T: ...
    @overload
    def step(self, function: Callable[P, T], /, *args: P.args, **keywords: P.kwargs) -> T: ...
    @overload
    def step(
        self,
        function: Callable[[Unpack[Positional]], Awaitable[T]],
        /,
        *args: Unpack[Positional],
        **options: Unpack[StepOptions],
    ) -> T: ...
    @overload
    def step(
        self, function: Callable[[Unpack[Positional]], T], /, *args: Unpack[Positional], **options: Unpack[StepOptions]
    ) -> T: ...
    @overload
    def step(self, function: Callable[..., Any], /, *args: Any, returns: Any, **keywords: Any) -> Any: ...
    def step(self, function: Callable[..., Any], /, *args: Any, **keywords: Any) -> Any:  # type: ignore[misc]
        """The blocking form of `Run.step`.

        Args:
            function: A plain or `async` function. A tool brings its own rules.
            *args: The function's arguments.
            **keywords: Those that `Step.options` takes, such as `effect` and `timeout`, are options of the step. All
                others go to the function.
        """
        return self.perform(step_with_options(function, args, keywords))

    def perform(self, step: Step[T]) -> T:
        """Like `step`, but with the step's options apart from the function's keywords.

        Args:
            step: Such as `hf.Step(requests.get, url, timeout=5).options(effect="pure")`.
        """
        return finish(self._twin.perform(step))

    @overload
    def receive(self, name: str, *, timeout: Seconds | None = None, returns: type[T], key: str | None = None) -> T: ...
    @overload
    def receive(
        self, name: str, *, timeout: Seconds | None = None, returns: Any = None, key: str | None = None
    ) -> Any: ...
    def receive(self, name: str, *, timeout: Seconds | None = None, returns: Any = None, key: str | None = None) -> Any:
        """The blocking form of `Run.receive`."""
        return finish(self._twin.receive(name, timeout=timeout, returns=returns, key=key))

    @overload
    def child(self, name: _Child[T], input: Any = None, *more: Any, **keywords: Any) -> T: ...
    @overload
    def child(
        self,
        name: str,
        input: Any = None,
        *,
        key: str | None = None,
        reads: Names = (),
        writes: Names = (),
        must_read: bool = False,
        commutative: bool = False,
        turn: Seconds | None = None,
        returns: Any = None,
        undo: Callable[..., Any] | None = None,
    ) -> Any: ...
    def child(self, *more: Any, **keywords: Any) -> Any:
        """The blocking form of `Run.child`."""
        return finish(self._twin.child(*more, **keywords))

    all = blocking(Run.all)
    ask = blocking(Run.ask)
    sleep = blocking(Run.sleep)
    job = blocking(Run.job)
    check = blocking(Run.check)
    now = blocking(Run.now)
    random = blocking(Run.random)
    uuid = blocking(Run.uuid)
    publish = blocking(Run.publish)
    next_event = blocking(Run.next_event)
    reply = blocking(Run.reply)
    refuse = blocking(Run.refuse)
