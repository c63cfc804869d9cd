"""Compares a value with what comes back from the store, before the run depends on it."""

from __future__ import annotations

import contextlib
import dataclasses
import enum
import functools
import logging
from collections.abc import Iterator, Mapping
from typing import Any

from .columns import FEWEST_ROWS, Column, attribute, only_type, table_of
from .encoding import (
    PLAIN,
    SCALARS,
    TEXTUAL,
    TIMES,
    Mismatch,
    Place,
    dumped,
    is_model,
    is_unvalidated,
    model_members,
    models_from_json,
    spelled,
    to_json,
)
from .hints import generic_parts

_MODEL_MEMBERS: tuple[str, ...] = ("__dict__", "__pydantic_extra__")
_DUMP_OPTIONS: tuple[dict[str, bool], ...] = (
    {"by_alias": True},
    {"by_alias": True, "round_trip": True},
    {"by_alias": False, "round_trip": True},
)


def check(value: Any, back: Any, what: str, *, warns: bool = True) -> None:
    """Raise `Mismatch` if something is lost. Warn if a value only comes back as JSON, because no hint names its type.

    A message names types and places, but no values: they may be secret.
    """
    for place, before, after, is_json_form in _differences(value, back, what):
        if is_json_form:
            if warns:
                _warn(what, before.__qualname__, after.__name__)
        elif before is after:
            raise Mismatch(f"{spelled(place)} would come back with another value")
        else:
            raise Mismatch(
                f"{spelled(place)} is a {before.__qualname__}, and would come back as a {after.__qualname__}"
            )


@functools.lru_cache(1000)
def _warn(what: str, kind: str, plain: str) -> None:
    # A filter could turn `warnings.warn` into an exception, in a step that has had its effect.
    message = "%s has a %s, which comes back as a %s because no type hint names it: add a hint, or return JSON"
    logging.getLogger("holdfast_agents").warning(message, what, kind, plain)


def readably_dumped(models: Column) -> list[Any]:
    """Write models of one class, each in the first form from which Pydantic reads an equal one, if there is any."""
    kind = type(models[0])
    if is_unvalidated(kind):
        return list(map(model_members, models))
    for options in _DUMP_OPTIONS:
        data = [model.model_dump(mode="json", **options) for model in models]
        with contextlib.suppress(Mismatch):
            check(models, models_from_json(kind, data, ""), "", warns=False)
            return data
        if len(models) > 1:
            return [readably_dumped([model])[0] for model in models]
    return dumped(models)


def _differences(value: Any, back: Any, place: Place) -> Iterator[tuple[Place, type, type, bool]]:
    """Yield the place, both types, and whether the second value is just the JSON form of the first."""
    kind = type(value)
    is_same: bool = kind is type(back) or is_model(kind) and generic_parts(kind)[0] is generic_parts(type(back))[0]
    if is_same and (fields := _fields(value)) is not None:
        others = _fields(back) or {}
        for name, item in fields.items():
            yield from _differences(item, others.get(name, ...), (place, ".{}", name))
    elif isinstance(value, Mapping) and isinstance(back, Mapping) and value.keys() == back.keys():
        for key, item in value.items():
            yield from _differences(item, back[key], (place, "[{!r}]", key))
    elif isinstance(value, Mapping) and isinstance(back, Mapping) and len(value) == len(back):
        others = {_as_key(key): (key, item) for key, item in back.items()}
        for key, item in value.items():
            other_key, other = others.get(_as_key(key), (..., ...))
            if type(other_key) is str and type(key) is not str:
                yield place, type(key), str, True
            yield from _differences(item, other, (place, "[{!r}]", key))
    elif isinstance(value, (list, tuple)) and isinstance(back, (list, tuple)) and len(value) == len(back):
        if isinstance(value, tuple) and isinstance(back, list):
            yield place, kind, list, True
        if len(value) >= FEWEST_ROWS and _are_same(value, back):
            return
        for index, (item, other) in enumerate(zip(value, back, strict=True)):
            yield from _differences(item, other, (place, "[{}]", index))
    elif kind in PLAIN and type(back) not in (kind, type(...)):
        pass  # The hint has asked for this conversion.
    elif isinstance(value, TIMES) and isinstance(back, TIMES):
        # In the hour that repeats in autumn, `==` is false for times in different zones.
        if value.isoformat() != back.isoformat():
            yield place, kind, type(back), False
    elif value != back and not (kind is type(back) and value != value):
        is_plain = type(back) in PLAIN and kind not in PLAIN
        yield place, kind, type(back), is_plain and to_json(value, place, lenient=True, dump=readably_dumped) == back


def _are_same(values: Column, others: Column) -> bool:
    """Whether it is certain that `_differences` finds nothing between any two of these."""
    types = list(map(type, values))
    if types != list(map(type, others)):
        return False
    kinds = set(types)
    if all(kind in SCALARS or issubclass(kind, (enum.Enum, *TEXTUAL)) for kind in kinds):
        has_times = any(issubclass(kind, TIMES) for kind in kinds)
        return _with_times_as_texts(values) == _with_times_as_texts(others) if has_times else [*values] == [*others]
    if is_model(only_type(values)):
        return all(_are_same(attribute(values, name), attribute(others, name)) for name in _MODEL_MEMBERS)
    table, other = table_of(values), table_of(others)
    if table is None or other is None:
        return False
    return table == other and all(map(_are_same, table.columns, other.columns))


def _with_times_as_texts(values: Column) -> list[Any]:
    return [value.isoformat() if isinstance(value, TIMES) else value for value in values]


def _as_key(key: Any) -> str:
    return str(to_json(key, "a key", lenient=True))


def _fields(value: Any) -> dict[str, Any] | None:
    if is_model(type(value)):
        return dict(value)
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    return None
