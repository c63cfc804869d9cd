"""Answers what a type hint allows, and finds classes by their recorded names without importing anything."""

from __future__ import annotations

import dataclasses
import functools
import itertools
import sys
import typing
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Annotated, Any, Literal, TypeVar

from .columns import Column, attribute
from .encoding import COLLECTIONS, PLAIN, UNIONS, aliased, hints, is_named_tuple, is_record, needs_pydantic

T = TypeVar("T")
Classes = frozenset[type]
Test = Callable[[Column], bool]
"""Whether all these values fit a hint."""


def _by_hint(read: Callable[[Any], T]) -> Callable[[Any], T]:
    """Read a property of each hint once."""
    remembered = functools.lru_cache(1000)(read)

    def get(hint: Any) -> T:
        try:
            return remembered(hint)
        except TypeError:  # A hint need not be hashable.
            return read(hint)

    return get


@_by_hint
def classes_in(hint: Any) -> Classes:
    """All classes that a hint mentions, also in the fields of dataclasses. Pydantic looks after those of models."""
    found: set[type] = set()
    seen: dict[int, Any] = {}
    left: list[Any] = [hint]
    while left:
        if id(hint := aliased(left.pop())) in seen or hint is Any:
            continue
        seen[id(hint)] = hint
        origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
        if origin is Annotated:
            left.append(parts[0])
            continue
        left += map(type, parts) if origin is Literal else parts
        if is_record(origin) or is_named_tuple(origin):
            left += hints(origin).values()
        if (generic := generic_parts(origin)[0]) is not origin:
            left.append(generic)
        if origin not in UNIONS and _has_instances(origin):
            found.add(origin)
    return frozenset(found)


def generic_parts(hint: Any) -> tuple[Any, tuple[Any, ...]]:
    """The origin and the arguments of a hint. Pydantic makes a subclass for each use of a generic model."""
    if (found := getattr(hint, "__pydantic_generic_metadata__", None)) and found["origin"] is not None:
        return found["origin"], found["args"]
    return typing.get_origin(hint) or hint, typing.get_args(hint)


def _has_instances(hint: Any) -> bool:
    """A `TypedDict` and most protocols are classes that `issubclass` refuses."""
    try:
        issubclass(type, hint)
    except TypeError:
        return False
    return isinstance(hint, type)


def allows(classes: Classes, kind: type) -> bool:
    """Whether the class is among these, or derives from one. The hint `str` asks for a text, and not for an enum."""
    return kind in classes or any(base not in PLAIN and issubclass(kind, base) for base in classes)


def fits(hint: Any, value: Any) -> bool:
    """Whether the value is of the hinted type already, so that the hint asks for no conversion."""
    return _test(hint)([value])


def _all_fit(hint: Any, values: Column) -> bool:
    """A hint may contain itself, so its parts are read only when there are values for them."""
    return not values or _test(hint)(values)


@_by_hint
def _test(hint: Any) -> Test:
    hint = aliased(hint)
    origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
    if origin is Annotated:
        is_validated = needs_pydantic(hint)
        return lambda values: (not is_validated or PLAIN.isdisjoint(map(type, values))) and _all_fit(parts[0], values)
    if origin in UNIONS:
        return lambda values: _fit_union(parts, values)
    if origin is Literal:
        return lambda values: all(value in parts for value in values)
    if hint is Any or not _has_instances(origin):
        if not is_record(origin):
            return lambda _: True
        return lambda values: _are(dict, values) and _members_fit(origin, values)
    if dataclasses.is_dataclass(origin):
        kind: Any = origin
        return lambda values: _are(kind, values) and _fields_fit(kind, values)
    if not parts:
        return functools.partial(_are, (int, float) if origin is float else origin)
    if issubclass(origin, Mapping) and len(parts) == 2:
        return lambda values: (
            _are(origin, values)
            and _items_fit(parts[0], values)
            and _items_fit(parts[1], (value.values() for value in values))
        )
    if origin is tuple and parts[-1] is not ...:
        return lambda values: (
            _are(tuple, values)
            and set(map(len, values)) == {len(parts)}
            and all(map(_all_fit, parts, zip(*values, strict=True)))
        )
    return lambda values: (
        _are(origin, values) and _items_fit(parts[0], (value for value in values if isinstance(value, COLLECTIONS)))
    )


def _are(kinds: Any, values: Column) -> bool:
    return all(map(isinstance, values, itertools.repeat(kinds)))


def _items_fit(hint: Any, collections: Iterable[Iterable[Any]]) -> bool:
    return hint is Any or _all_fit(hint, list(itertools.chain.from_iterable(collections)))


def _fit_union(parts: tuple[Any, ...], values: Column) -> bool:
    """Values of one type mostly fit the same part."""
    by_type: dict[type, list[Any]] = {}
    for value in values:
        by_type.setdefault(type(value), []).append(value)
    return all(
        any(_all_fit(part, alike) for part in parts)
        or len(alike) > 1
        and all(any(fits(part, value) for part in parts) for value in alike)
        for alike in by_type.values()
    )


def _fields_fit(kind: Any, values: Column) -> bool:
    known = _field_hints(kind)
    names = (field.name for field in dataclasses.fields(kind))
    return all(_all_fit(known.get(name, Any), attribute(values, name)) for name in names)


def _members_fit(kind: Any, values: Column) -> bool:
    known = _field_hints(kind).items()
    return all(_all_fit(hint, [value[name] for value in values if name in value]) for name, hint in known)


_field_hints = _by_hint(hints)


def class_name(kind: type) -> str:
    return f"{kind.__module__}:{kind.__qualname__}"


def find_class(name: str, classes: Classes) -> type | None:
    """The class of a recorded name, if it is loaded and one of `classes` allows it.

    It may have moved to another module, as one in `__main__` does when a worker imports the script.
    """
    if (kind := _only(kind for kind in classes if class_name(kind) == name)) is not None:
        return kind
    if (kind := _loaded(name)) is not None and allows(classes, kind):
        return kind
    module, _, path = name.partition(":")
    namesakes = [kind for kind in _descendants(classes - PLAIN) if kind.__qualname__ == path]
    # A class inside a function has no name in its module.
    if same := [kind for kind in namesakes if kind.__module__ == module]:
        return same[-1]
    return _only(kind for kind in namesakes if kind in classes or "__main__" in (module, kind.__module__))


def _loaded(name: str) -> type | None:
    module, _, path = name.partition(":")
    found: Any = sys.modules.get(module)
    for part in path.split("."):
        # `getattr` would make a lazy module import the name.
        found = getattr(found, "__dict__", {}).get(part)
    return found if isinstance(found, type) else None


def _descendants(classes: Iterable[type]) -> Iterator[type]:
    left, seen = list(classes), set[int]()
    for kind in left:
        if id(kind) not in seen:
            seen.add(id(kind))
            left += type.__subclasses__(kind)
            yield kind


def _only(kinds: Iterable[type]) -> type | None:
    found = list(kinds)
    return found[0] if len(found) == 1 else None
