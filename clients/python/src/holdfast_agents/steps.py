"""A step that a run's code asks for."""

from __future__ import annotations

import asyncio
import copy
import inspect
from collections.abc import Callable, Sequence
from typing import Any

from ._blocking import awaited
from ._values import hints, restored, signature_of, to_json
from .errors import Invalid
from .tools import Approve, Effect, Tool, check_rules, lock_names

_TIMEOUT = 600.0
OPTIONS = ("name", "key", "effect", "arguments", "approve", "lock", "timeout", "attempts", "undo", "returns")


class Step:
    """A function with its arguments. A tool brings its own effect, lock, approval and time limit."""

    def __init__(self, function: Callable[..., Any], /, *args: Any, **kwargs: Any) -> None:
        self._args, self._kwargs = args, kwargs
        self._options: dict[str, Any] = {"name": getattr(function, "__name__", type(function).__name__)}
        self._function = function
        if isinstance(function, Tool):
            self._function = function.function
            self._options = {
                "name": function.name,
                "effect": function.effect,
                "lock": function.locks,
                "approve": function.approve,
                "timeout": function.timeout,
            }

    def options(
        self,
        *,
        name: str | None = None,
        key: str | None = None,
        effect: Effect | None = None,
        arguments: Any = None,
        approve: Approve | None = None,
        lock: str | Sequence[str] | None = None,
        timeout: float | None = None,
        attempts: int | None = None,
        undo: Callable[..., Any] | None = None,
        returns: Any = None,
    ) -> Step:
        """Return the step with these options. docs/reference/python.md describes them."""
        given = (name, key, effect, arguments, approve, lock, timeout, attempts, undo, returns)
        step = copy.copy(self)
        step._options = self._options | {
            option: value for option, value in zip(OPTIONS, given, strict=True) if value is not None
        }
        return step

    @property
    def name(self) -> str:
        return str(self._options["name"])

    def _undo(self) -> Step | None:
        """The step that undoes this one. It gets the same arguments."""
        if (function := self._options.get("undo")) is None:
            return None
        step = Step(function, *self._args, **self._kwargs)
        return step.options(name=f"undo {self.name}", arguments=self._options.get("arguments"))

    def _describe(self) -> dict[str, Any]:
        options = self._options
        locks, approve = lock_names(options.get("lock", ())), options.get("approve", False)
        # A new parameter with a default must not change the steps of runs that wait, unless a rule may need it.
        bound = self._bound(with_defaults=bool(locks or approve))
        given = options.get("arguments", {"args": self._args, **self._kwargs} if bound is None else bound.arguments)
        arguments = to_json(given, f"the arguments of {self.name}", lenient=True)
        check_rules(self.name, locks, approve, arguments if isinstance(arguments, dict) else {})
        undo = self._undo()
        return {
            "name": self.name,
            "key": options.get("key"),
            "arguments": arguments,
            "effect": options.get("effect"),
            "approve": to_json(approve, "approve"),
            "locks": locks,
            "timeout": options.get("timeout") or _TIMEOUT,
            "attempts": options.get("attempts"),
            "undo": undo and undo._describe(),
        }

    def _bound(self, with_defaults: bool = False) -> inspect.BoundArguments | None:
        try:
            signature = signature_of(self._function)
        except ValueError:  # Some functions in C have no signature.
            return None
        try:
            bound = signature.bind(*self._args, **self._kwargs)
        except TypeError as error:
            raise Invalid(f"the arguments do not fit the step {self.name}: {error}") from None
        if with_defaults:
            bound.apply_defaults()
        return bound

    def _edited(self, asked: Any, arguments: Any) -> Step:
        """The step with the arguments that a person has changed."""
        if "arguments" in self._options or (bound := self._bound()) is None:
            return self
        known = hints(self._function)
        for name, value in arguments.items():
            if name in bound.signature.parameters and (name not in asked or asked[name] != value):
                bound.arguments[name] = restored(known.get(name, Any), value)
        step = copy.copy(self)
        step._args, step._kwargs = bound.args, bound.kwargs
        return step

    async def _call(self, blocks: bool) -> Any:
        if blocks or inspect.iscoroutinefunction(self._function):
            value = self._function(*self._args, **self._kwargs)
        else:
            value = await asyncio.to_thread(self._function, *self._args, **self._kwargs)
        if inspect.isawaitable(value):
            return asyncio.run(awaited(value)) if blocks else await value
        return value

    def _restored(self, value: Any) -> Any:
        if value is None:
            return None
        return restored(self._options.get("returns") or hints(self._function).get("return", Any), value)
