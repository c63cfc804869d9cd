"""Tells the engine which function a step stands for, whatever name and arguments the journal gives it."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable, Collection
from contextvars import ContextVar
from typing import Any

from ._effect_watch import bound_arguments
from ._execution.identity import CREDENTIAL
from ._execution.recording import setting
from ._values.encoding import to_json
from .errors import NotStorable

enclosing_agents: ContextVar[tuple[str, ...]] = ContextVar("holdfast_enclosing_agents", default=())
"""The names of the frameworks' agents in which this code runs."""


def within_agent(name: str | None) -> contextlib.AbstractContextManager[None]:
    return setting(enclosing_agents, tuple(dict.fromkeys(filter(None, [*enclosing_agents.get(), name]))))


def declared_name(function: Callable[..., Any]) -> str | None:
    """None for a function without a name, and for those with which this package makes its own steps."""
    while isinstance(function, functools.partial):
        function = function.func
    name = getattr(function, "__name__", "<lambda>")
    is_own = str(getattr(function, "__module__", "")).startswith(f"{__package__}.")
    return None if name == "<lambda>" or is_own else name


def further_arguments(function: Callable[..., Any], known: Collection[str]) -> dict[str, Any]:
    """The plain values that a function gets from defaults or a partial. Nobody expects credentials in a journal."""
    found: dict[str, Any] = {}
    for name, value in bound_arguments(function).items():
        if name not in known and (type(value) in (int, float, bool) or not CREDENTIAL.search(name)):
            with contextlib.suppress(NotStorable):
                # Pydantic's Field stands in the place of a default.
                found[name] = to_json(value.default if type(value).__name__ == "FieldInfo" else value, name)
    return found
