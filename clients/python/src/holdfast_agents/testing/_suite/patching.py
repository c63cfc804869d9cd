"""Reaches into the frameworks that a project has installed."""

from __future__ import annotations

import functools
import importlib
import inspect
from collections.abc import Callable
from types import BuiltinFunctionType, FunctionType, ModuleType
from typing import Any

from .._race_callers import current_part


@functools.cache
def installed(name: str) -> Any:
    """Return the module, or None if the project does not have it."""
    try:
        return importlib.import_module(name)
    except ImportError:
        return None


def replace(owner: Any, name: str, value: Any) -> None:
    """Raise an `AttributeError` if a version lacks the name, because its calls would otherwise pass unseen."""
    getattr(owner, name)
    setattr(owner, name, value)


def wrap(owner: Any, name: str, around: Callable[..., Any]) -> None:
    """Let `around` handle the calls of a function. It gets that function before the arguments."""
    original: Callable[..., Any] = getattr(owner, name)

    def wrapper(*arguments: Any, **named: Any) -> Any:
        return around(original, *arguments, **named)

    async def async_wrapper(*arguments: Any, **named: Any) -> Any:
        return await around(original, *arguments, **named)

    # Frameworks look at a function to see whether they must await it.
    setattr(owner, name, functools.wraps(original)(async_wrapper if inspect.iscoroutinefunction(original) else wrapper))


def rebind(objects: list[Any], replacements: dict[Any, Any]) -> None:
    """Replace functions in all modules and default arguments, also where they were imported by name."""

    def replaced(value: Any) -> Any:
        return replacements.get(value, value) if type(value) in (BuiltinFunctionType, FunctionType) else value

    for one in objects:
        if type(one) is ModuleType:
            vars(one).update({name: new for name, old in list(vars(one).items()) if (new := replaced(old)) is not old})
        elif type(one) is FunctionType and one.__defaults__:
            one.__defaults__ = tuple(map(replaced, one.__defaults__))


def give_each_caller_its_own(shared: Any, make: Callable[[], Any]) -> dict[str, Any]:
    """Turn an object to which the application has references into a stand-in for one object of each caller.

    The callers stand for two processes, which would not share a session or a pool. Returns their objects by caller.
    """
    own: dict[str, Any] = {}

    def target() -> Any:
        if (part := current_part.get()) not in own:
            own[part] = make()
        return own[part]

    members: dict[str, Any] = {
        "__slots__": (),
        "__getattribute__": lambda _, name: getattr(target(), name),
        "__setattr__": lambda _, name, value: setattr(target(), name, value),
    }
    # `with` looks for these in the class.
    if hasattr(type(shared), "__enter__"):
        members["__enter__"] = lambda _: target().__enter__()
        members["__exit__"] = lambda _, *error: target().__exit__(*error)
    shared.__class__ = type(type(shared).__name__, (type(shared),), members)
    return own
