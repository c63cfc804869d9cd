"""Functions with the rules for calling them: for agents, and as steps of workflows."""

from __future__ import annotations

import functools
import inspect
import typing
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Generic, Literal, ParamSpec, TypeVar, overload

from . import calls
from ._collisions import warn
from ._durations import Seconds
from ._execution import recording
from ._rules import NO_RULES, Approve, CallRules, Names, Recheck, listed
from ._undo import Undo
from ._values.encoding import Mismatch, from_json, signature_of, to_json
from ._values.schemas import schema
from .errors import Invalid, Refused
from .look_ups import LookUp
from .retries import Exceptions, Retry

P = ParamSpec("P")
T = TypeVar("T")
Effect = Literal["pure", "idempotent", "unprotected", "unprotected-fail", "unprotected-repeat"]
"""Tells Holdfast whether it may repeat a call whose outcome is unknown."""
# With these, `inspect` takes a tool for its function, and sees whether that is `async`.
_FUNCTION_ATTRIBUTES: tuple[str, ...] = ("__code__", "__defaults__", "__kwdefaults__", "__globals__", "__annotations__")
undos: dict[str, Undo] = {}
"""The undo of each tool of this process that has one, by the tool's name."""
effect_names: set[str] = set()
"""The names of the tools of this process that have an effect."""


class _RunningJob:
    """The job of this process. It is no context variable, which a job's threads would lack."""

    admit: typing.ClassVar[Callable[[Tool[..., Any]], None] | None] = None
    """Raises if the job cannot keep a tool's rules."""


class Tool(Generic[P, T]):
    """A function with its rules, made by `@hf.tool`. In a run's code, each call of it is a step."""

    # The class body must have no annotations: since Python 3.14 they would hide the type hints of the function.

    def __init__(
        self,
        function: Callable[P, T],
        *,
        name: str | None = None,
        effect: Effect = "unprotected",
        lock: Names = (),
        approve: Approve = False,
        approve_within: Seconds | None = None,
        timeout: Seconds | None = None,
        reads: Names = (),
        writes: Names = (),
        recheck: Recheck = False,
        must_read: bool = False,
        commutative: bool = False,
        turn: Seconds | None = None,
        attempts: int | None = None,
        retry: Retry | None = None,
        look_up: LookUp | None = None,
        tags: bool = False,
        refusals: Exceptions = (),
        undo: Callable[..., Any] | None = None,
    ) -> None:
        functools.update_wrapper(self, function)
        self.function, self.name = function, name or function.__name__
        self.__name__ = self.name  # Frameworks show this one to the model.
        self.effect, self.approve, self.approve_within, self.timeout = effect, approve, approve_within, timeout
        self.locks, self.reads, self.writes = listed(lock), listed(reads), listed(writes)
        self.recheck, self.must_read, self.turn = recheck, must_read, turn
        self.commutative, self.tags, self.refusals = commutative, tags, refusals
        self.attempts, self.retry, self.look_up = attempts, retry, look_up
        self._has_named_effect = False
        self._counts_rows: bool | None = None
        self._parameters = signature_of(function.__func__ if isinstance(function, classmethod) else function).parameters
        if effect not in typing.get_args(Effect):
            raise Invalid(f"the effect of {self.name} must be one of {', '.join(typing.get_args(Effect))}")
        self._rules.check_arguments(self.name, self._parameters)
        self.undo: Callable[..., Any] | None = undo
        if undo is not None:
            self._declare_undo(undo)
        if effect != "pure":
            effect_names.add(self.name)

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> T:
        if (recorder := recording.active()) is not None:
            return typing.cast(T, recorder.call(self, args, kwargs))
        if (outer := calls.current.get()) is not None and outer._skips_rules and self._rules.is_guarded:
            self._report_skipped_rules(outer.name)
        if (admit := _RunningJob.admit) is not None and (outer is None or outer._connect is None):
            admit(self)
        if self.effect != "pure" or self._rules.is_guarded:
            recording.check_unrecorded(self.name)
        if outer is None or outer._connect is None or self.effect == "pure":
            return self.function(*args, **kwargs)
        work = functools.partial(self.function, *args, **kwargs)
        return typing.cast(T, outer._findings.watch.call(self.name, outer.name, work, self.undo is not None))

    @overload
    def __get__(self, instance: None, owner: type | None = None) -> Tool[P, T]: ...
    @overload
    def __get__(self, instance: object, owner: type | None = None) -> Tool[..., T]: ...
    def __get__(self, instance: object, owner: type | None = None) -> Tool[..., T]:
        """Binds a method as Python does. Frameworks accept only what `inspect.isroutine` does, such as descriptors."""
        scope: str = getattr(self.function, "__qualname__", "").rpartition(".")[0]
        # A class may also hold a tool that was defined outside of it, and takes no `self`.
        is_method: bool = scope != "" and not scope.endswith("<locals>") and hasattr(self.function, "__get__")
        if not is_method or (function := self.function.__get__(instance, owner)) is self.function:
            return self
        bound: Tool[..., T] = object.__new__(type(self))
        parameters = signature_of(function).parameters
        vars(bound).update(vars(self), function=function, __wrapped__=function, _parameters=parameters)
        return bound

    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any:
            return getattr(self.function, name) if name in _FUNCTION_ATTRIBUTES else object.__getattribute__(self, name)

    def _declare_undo(self, undo: Callable[..., Any]) -> None:
        if self.effect == "pure" or not callable(undo):
            raise Invalid(f"the undo of {self.name} must be a function, and belongs to a tool with an effect")
        if next(iter(self._parameters), None) in ("self", "cls"):
            raise Invalid(f"{self.name} is a method, and no worker would have the object for its undo: use a function")
        declared = Undo(self.name, self.function, undo)
        if _origin(undos.get(self.name, declared).function) != _origin(undo):
            raise Invalid(f"two tools named {self.name} have different undos: give one of them another name=…")
        undos[self.name] = self._declared_undo = declared
        self._undo_name = self.name
        self._undo_commutes = isinstance(undo, Tool) and undo.commutative

    def _report_skipped_rules(self, outer: str) -> None:
        if outer == self.name:
            raise Invalid(
                f"{self.name} was not called, because a wrapper or its toolset hides its approval, lock, reads or "
                "writes: pass the function with @hf.tool itself, or repeat its rules in the step or the table"
            )
        # The replay of a run with plain calls has no recorder.
        if recording.current.get() is not None:
            raise Invalid(
                f"{self.name} was not called, because it would skip its approval, lock, reads or writes inside the "
                f"step {outer}: call it between steps, or give that step the same rules"
            )
        warn(f"{self.name} skips its approval, lock, reads or writes inside the step {outer}: call it between steps")

    @functools.cached_property
    def _hints(self) -> dict[str, Any]:
        return typing.get_type_hints(self.function, include_extras=True)

    @property
    def _rules(self) -> CallRules:
        rules = CallRules.declared(vars(self) | {"lock": self.locks, "_tool": self})
        # The program refuses `reads` without an effect, whose author has most likely forgotten "pure".
        return replace(rules, effect=self.effect) if self._has_named_effect and not rules.effect else rules

    def _describe(self) -> dict[str, Any]:
        if not (description := inspect.getdoc(self.function)):
            raise Invalid(f"the tool {self.name} needs a docstring, which tells the model what it does")
        return {
            "name": self.name,
            "description": description,
            "parameters": [self._describe_parameter(parameter) for parameter in self._parameters.values()],
            **self._rules.fields(),
        }

    def _describe_parameter(self, parameter: inspect.Parameter) -> dict[str, Any]:
        what = f"the argument {parameter.name} of the tool {self.name}"
        if parameter.kind not in (parameter.POSITIONAL_OR_KEYWORD, parameter.KEYWORD_ONLY):
            raise Invalid(f"{what} must be one that can be given by its name")
        if parameter.name not in self._hints:
            raise Invalid(f"{what} needs a type hint")
        described = schema(self._hints[parameter.name], what)
        if parameter.default is not parameter.empty:
            described["default"] = to_json(parameter.default, f"the default of {what}")
        return {"name": parameter.name, "schema": described, "required": parameter.default is parameter.empty}

    def _keywords(self, arguments: dict[str, Any]) -> dict[str, Any]:
        try:
            return {name: from_json(self._hints[name], value, name) for name, value in arguments.items()}
        except Mismatch as error:
            raise Refused(f"the arguments do not fit {self.name}: {error}") from None


def _origin(function: Callable[..., Any]) -> tuple[str, str]:
    """Is the same for a function that is declared again, as in a notebook."""
    return getattr(function, "__module__", ""), getattr(function, "__qualname__", "")


def tool_behind(function: object) -> Tool[..., Any] | None:
    """Find the tool behind partials, and behind decorators that use `functools.wraps`."""
    for _ in range(100):
        if function is None or isinstance(function, Tool):
            return function
        function = function.func if isinstance(function, functools.partial) else getattr(function, "__wrapped__", None)
    return None


def rules_of(function: object, table: CallRules = NO_RULES) -> CallRules:
    """The rules that `@hf.tool` gives a function, with those that a table adds."""
    if (declared := tool_behind(function)) is None:
        return table
    return declared._rules.extended(table, declared.name)


@overload
def tool(function: Callable[P, T], /) -> Tool[P, T]: ...
@overload
def tool(
    *,
    name: str | None = None,
    effect: Effect = "unprotected",
    lock: Names = (),
    approve: Approve = False,
    approve_within: Seconds | None = None,
    timeout: Seconds | None = None,
    reads: Names = (),
    writes: Names = (),
    recheck: Recheck = False,
    must_read: bool = False,
    commutative: bool = False,
    turn: Seconds | None = None,
    attempts: int | None = None,
    retry: Retry | None = None,
    look_up: LookUp | None = None,
    tags: bool = False,
    refusals: Exceptions = (),
    undo: Callable[..., Any] | None = None,
) -> Callable[[Callable[P, T]], Tool[P, T]]: ...
def tool(function: Callable[..., Any] | None = None, /, **rules: Any) -> Any:
    """Declare a tool. Its docstring and type hints tell the model what it does and takes.

    Its rules hold in agent files, in the agents of frameworks, in `run.step` and `run.job`, and when a workflow calls
    it directly, which is a step too. Inside a step and outside a run, a call is a plain one. In an agent file, each
    argument needs a type hint. Describe an argument with `Annotated[str, "text"]`.

    Args:
        function: A plain or `async` function.
        name: The name that the model sees; the function's by default.
        effect: Decides what follows an unknown outcome. A "pure" or "idempotent" call is repeated. For "unprotected" a
            person is asked. "unprotected-fail" fails instead, and "unprotected-repeat" may repeat the effect.
            The agents of frameworks do not take "unprotected-fail".
        lock: Locks such as "order/{order}", which are held during the call.
        approve: True, or rules such as {"cents": {"minimum": 10_000}} for the calls that need a person's permission.
        approve_within: The seconds after which a question without an answer counts as denied.
        timeout: The seconds after which the outcome of an attempt is unknown; 600 as a step, 60 in an agent file.
        reads: The names that a pure call reads, such as "order/{order}", or "order/*" for a list. For a call with an
            effect, further names that must be unchanged. `Step.options` has all forms of names.
        writes: The names that a call changes. It is not made if one has changed since the run read it.
        recheck: Repeats this read before a write, and compares these fields of its result, or all of it if True.
        must_read: Whether a write of a name that the run has not read is refused.
        commutative: Whether the write is right in any order, as "add 5" is. It is then compared with no read.
        turn: The seconds for which a run keeps the names after a conflict, to read and write again; 60 by default.
        attempts: How often a call with an unknown outcome is tried at most, if its effect allows that.
        retry: The pauses between these attempts, their total time, and the exceptions that they follow.
        look_up: Asks the other side about a call with an unknown outcome, before a person is asked.
        tags: Whether the function finds its names while it runs, with `hf.call().report_tag` and `tags`.
        refusals: The exceptions which, like `Refused`, say that the function has done nothing.
        undo: Takes a call back. It gets the same arguments, and the result as `hf.call().result`. An operator calls it
            through `client.effects`, and a workflow that fails or is cancelled calls it as the `undo` of its step.
    """

    def declare(function: Callable[..., Any]) -> Tool[..., Any]:
        declared = Tool(function, **rules)
        declared._has_named_effect = "effect" in rules
        return declared

    return declare if function is None else declare(function)
