"""Gives each try of a function its own arguments, because a rollback does not undo what it has done to them."""

from __future__ import annotations

import copy
import dataclasses
from collections import deque
from collections.abc import Mapping
from typing import Any

from ._drivers import is_of

# The contexts of these packages are dataclasses, through which a tool changes its run's state on purpose.
_FRAMEWORKS: frozenset[str] = frozenset({"agents", "holdfast_agents", "langchain", "langgraph", "pydantic_ai"})


def fresh(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Copy containers, dataclasses and models. Other objects, such as clients and the ORM's rows, stay shared."""
    copies: dict[int, Any] = {}
    return {name: _copied(value, copies) for name, value in arguments.items()}


def _copied(value: Any, copies: dict[int, Any]) -> Any:
    if id(value) in copies:
        return copies[id(value)]
    if type(value) is tuple or isinstance(value, tuple) and hasattr(value, "_make"):
        return getattr(value, "_make", tuple)(_copied(item, copies) for item in value)
    if not isinstance(value, (dict, list, deque, set, bytearray)) and not _is_record(value):
        return value
    own: Any = copy.copy(value)
    copies[id(value)] = own
    if isinstance(value, (dict, list, deque)):
        for key, item in list(value.items() if isinstance(value, dict) else enumerate(value)):
            if (copied := _copied(item, copies)) is not item:
                own[key] = copied
    elif dataclasses.is_dataclass(value):
        for field in dataclasses.fields(value):
            if hasattr(value, field.name):
                object.__setattr__(own, field.name, _copied(getattr(value, field.name), copies))
    elif _is_record(value):
        for fields in (vars(own), getattr(own, "model_extra", None) or {}):
            fields.update({name: _copied(item, copies) for name, item in fields.items()})
    return own


def _is_record(value: Any) -> bool:
    if not dataclasses.is_dataclass(type(value)) and not is_of(value, "pydantic", "BaseModel"):
        return False
    packages = {kind.__module__.partition(".")[0] for kind in type(value).__mro__}
    return packages.isdisjoint(_FRAMEWORKS) and not hasattr(value, "_sa_instance_state")
