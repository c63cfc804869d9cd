"""Functions with the rules for calling them: for agents, and as steps of workflows."""

from __future__ import annotations

import functools
import inspect
import re
import typing
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Generic, Literal, ParamSpec, TypeVar, overload

from ._schemas import schema
from ._values import Mismatch, from_json, to_json
from .errors import Invalid, Refused

P = ParamSpec("P")
T = TypeVar("T")
Effect = Literal["pure", "idempotent", "unprotected", "unprotected-fail", "unprotected-repeat"]
Approve = bool | Mapping[str, Mapping[str, Any]]


class Tool(Generic[P, T]):
    """A function with its rules. Calling it directly calls only the function, without lock and approval."""

    def __init__(
        self,
        function: Callable[P, T],
        *,
        name: str | None = None,
        effect: Effect = "unprotected",
        lock: str | Sequence[str] = (),
        approve: Approve = False,
        timeout: float | None = None,
    ) -> None:
        functools.update_wrapper(self, function)
        self.function, self.name = function, name or function.__name__
        self.effect, self.approve, self.timeout = effect, approve, timeout
        self.locks = lock_names(lock)
        self._parameters = inspect.signature(function).parameters
        if effect not in typing.get_args(Effect):
            raise Invalid(f"the effect of {self.name} must be one of {', '.join(typing.get_args(Effect))}")
        check_rules(self.name, self.locks, approve, self._parameters)

    def __call__(self, *args: P.args, **kwargs: P.kwargs) -> T:
        return self.function(*args, **kwargs)

    @functools.cached_property
    def _hints(self) -> dict[str, Any]:
        return typing.get_type_hints(self.function, include_extras=True)

    def _describe(self) -> dict[str, Any]:
        if not (description := inspect.getdoc(self.function)):
            raise Invalid(f"the tool {self.name} needs a docstring, which tells the model what it does")
        return {
            "name": self.name,
            "description": description,
            "parameters": [self._describe_parameter(parameter) for parameter in self._parameters.values()],
            "effect": self.effect,
            "locks": self.locks,
            "approve": to_json(self.approve, "approve"),
            "timeout": self.timeout,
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


def lock_names(lock: str | Sequence[str]) -> list[str]:
    return [lock] if isinstance(lock, str) else list(lock)


def check_rules(name: str, locks: list[str], approve: Approve, arguments: Mapping[str, Any]) -> None:
    """Refuse a rule about an argument that does not exist, because it would protect nothing."""
    used = [field for lock in locks for field in re.findall(r"\{([^{}]*)\}", lock)]
    for argument in used + ([] if isinstance(approve, bool) else list(approve)):
        if argument not in arguments:
            raise Invalid(f"a rule of {name} names '{argument}', but its arguments are: {', '.join(arguments)}")


@overload
def tool(function: Callable[P, T], /) -> Tool[P, T]: ...
@overload
def tool(
    *,
    name: str | None = None,
    effect: Effect = "unprotected",
    lock: str | Sequence[str] = (),
    approve: Approve = False,
    timeout: float | None = None,
) -> Callable[[Callable[P, T]], Tool[P, T]]: ...
def tool(function: Callable[..., Any] | None = None, /, **rules: Any) -> Any:
    """Declare a tool. Its docstring and type hints tell the model what it does and takes.

    `effect` says what a second call does. `lock` names locks such as "order/{order}", which are held during the call.
    `approve` is True, or rules such as {"cents": {"minimum": 10_000}} for the calls that need a person's permission.
    """
    return functools.partial(Tool, **rules) if function is None else Tool(function)
