"""Functions with the rules for calling them: for agents, and as steps of workflows."""

from __future__ import annotations

import functools
import inspect
import typing
from collections.abc import Callable
from typing import Any, Generic, Literal, ParamSpec, TypeVar, overload

from ._rules import Approve, Names, Recheck, check_arguments, listed, rule_fields
from ._values.encoding import Mismatch, from_json, to_json
from ._values.schemas import schema
from .errors import Invalid, Refused
from .look_ups import LookUp
from .retries import Retry

P = ParamSpec("P")
T = TypeVar("T")
Effect = Literal["pure", "idempotent", "unprotected", "unprotected-fail", "unprotected-repeat"]
"""Tells Holdfast whether it may repeat a call whose outcome is unknown."""
_RULES: tuple[str, ...] = (
    "name", "approve", "timeout", "reads", "writes", "recheck", "must_read", "turn", "attempts", "retry", "look_up",
)  # fmt: skip


class Tool(Generic[P, T]):
    """A function with its rules, made by `@hf.tool`. Calling it directly follows none of the rules."""

    def __init__(
        self,
        function: Callable[P, T],
        *,
        name: str | None = None,
        effect: Effect = "unprotected",
        lock: Names = (),
        approve: Approve = False,
        timeout: float | None = None,
        reads: Names = (),
        writes: Names = (),
        recheck: Recheck = False,
        must_read: bool = False,
        turn: float | None = None,
        attempts: int | None = None,
        retry: Retry | None = None,
        look_up: LookUp | None = None,
    ) -> None:
        functools.update_wrapper(self, function)
        self.function, self.name = function, name or function.__name__
        self.effect, self.approve, self.timeout = effect, approve, timeout
        self.locks, self.reads, self.writes = listed(lock), listed(reads), listed(writes)
        self.recheck, self.must_read, self.turn = recheck, must_read, turn
        self.attempts, self.retry, self.look_up = attempts, retry, look_up
        self._has_named_effect = False
        self._parameters = inspect.signature(function).parameters
        if effect not in typing.get_args(Effect):
            raise Invalid(f"the effect of {self.name} must be one of {', '.join(typing.get_args(Effect))}")
        check_arguments(self.name, self._options(), self._parameters)

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> T:
        return self.function(*args, **kwargs)

    @functools.cached_property
    def _hints(self) -> dict[str, Any]:
        return typing.get_type_hints(self.function, include_extras=True)

    def _options(self) -> dict[str, Any]:
        """The tool's rules as the options of a step."""
        options = {rule: getattr(self, rule) for rule in _RULES} | {"lock": self.locks}
        # The program refuses `reads` without an effect, whose author has most likely forgotten "pure".
        return options | {"effect": self.effect} if self._has_named_effect or self.effect != "unprotected" else options

    def _describe(self) -> dict[str, Any]:
        if not (description := inspect.getdoc(self.function)):
            raise Invalid(f"the tool {self.name} needs a docstring, which tells the model what it does")
        return {
            "name": self.name,
            "description": description,
            "parameters": [self._describe_parameter(parameter) for parameter in self._parameters.values()],
            "timeout": self.timeout,
            **rule_fields(self._options()),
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


@overload
def tool(function: Callable[P, T], /) -> Tool[P, T]: ...
@overload
def tool(
    *,
    name: str | None = None,
    effect: Effect = "unprotected",
    lock: Names = (),
    approve: Approve = False,
    timeout: float | None = None,
    reads: Names = (),
    writes: Names = (),
    recheck: Recheck = False,
    must_read: bool = False,
    turn: float | None = None,
    attempts: int | None = None,
    retry: Retry | None = None,
    look_up: LookUp | None = None,
) -> Callable[[Callable[P, T]], Tool[P, T]]: ...
def tool(function: Callable[..., Any] | None = None, /, **rules: Any) -> Any:
    """Declare a tool. Its docstring and type hints tell the model what it does and takes.

    In an agent file, each argument needs a type hint, and wrong values are refused before the call. Describe an
    argument with `Annotated[str, "text"]`. A direct call of the function follows none of these rules.

    Args:
        function: A plain or `async` function.
        name: The name that the model sees; the function's by default.
        effect: Decides what follows an unknown outcome. A "pure" or "idempotent" call is repeated. For "unprotected" a
            person is asked. "unprotected-fail" fails instead, and "unprotected-repeat" may repeat the effect.
        lock: Locks such as "order/{order}", which are held during the call.
        approve: True, or rules such as {"cents": {"minimum": 10_000}} for the calls that need a person's permission.
        timeout: The seconds after which the outcome of an attempt is unknown; 600 as a step, 60 in an agent file.
        reads: The names that a pure call reads. For a call with an effect, further names that must be unchanged.
        writes: The names that a call changes. It is not made if one has changed since the run read it.
        recheck: Repeats this read before a write, and compares these fields of its result, or all of it if True.
        must_read: Whether a write of a name that the run has not read is refused.
        turn: The seconds for which a run keeps the names after a conflict, to read and write again; 60 by default.
        attempts: How often a call with an unknown outcome is tried at most, if its effect allows that.
        retry: The pauses between these attempts, their total time, and the exceptions that they follow.
        look_up: Asks the other side about a call with an unknown outcome, before a person is asked.
    """

    def declare(function: Callable[..., Any]) -> Tool[..., Any]:
        declared = Tool(function, **rules)
        declared._has_named_effect = "effect" in rules
        return declared

    return declare if function is None else declare(function)
