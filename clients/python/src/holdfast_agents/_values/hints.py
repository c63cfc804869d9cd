"""Answers what a type hint allows, and finds classes by their recorded names without importing anything."""

from __future__ import annotations

import dataclasses
import functools
import sys
import typing
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Annotated, Any, Literal, TypeVar

from .encoding import COLLECTIONS, PLAIN, UNIONS, aliased, hints, is_named_tuple, is_record, needs_pydantic

T = TypeVar("T")
Classes = frozenset[type]
Test = Callable[[Any], bool]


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
    return _test(hint)(value)


@_by_hint
def _test(hint: Any) -> Test:
    hint = aliased(hint)
    origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
    if origin is Annotated:
        is_validated = needs_pydantic(hint)
        return lambda value: not (is_validated and type(value) in PLAIN) and fits(parts[0], value)
    if origin in UNIONS:
        return lambda value: any(fits(part, value) for part in parts)
    if origin is Literal:
        return lambda value: value in parts
    if hint is Any or not _has_instances(origin):
        return lambda value: not is_record(origin) or isinstance(value, dict) and _members_fit(origin, value)
    if dataclasses.is_dataclass(origin):
        names = [field.name for field in dataclasses.fields(origin)]
        kind: Any = origin
        return lambda value: isinstance(value, kind) and _members_fit(kind, {one: getattr(value, one) for one in names})
    if not parts:
        kinds = (int, float) if origin is float else origin
        return lambda value: isinstance(value, kinds)
    if issubclass(origin, Mapping) and len(parts) == 2:
        keys, items = _all(parts[0]), _all(parts[1])
        return lambda value: isinstance(value, origin) and keys(value) and items(value.values())
    if origin is tuple and parts[-1] is not ...:
        return lambda value: isinstance(value, tuple) and len(parts) == len(value) and all(map(fits, parts, value))
    each = _all(parts[0])
    return lambda value: isinstance(value, origin) and (not isinstance(value, COLLECTIONS) or each(value))


def _all(hint: Any) -> Test:
    if hint is Any:
        return lambda _: True
    exact = {hint} if isinstance(hint, type) and hint in PLAIN else set()
    return lambda values: exact.issuperset(map(type, values)) or all(map(_test(hint), values))


def _members_fit(kind: Any, members: dict[str, Any]) -> bool:
    known = _field_hints(kind)
    return all(fits(known.get(name, Any), item) for name, item in members.items())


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
