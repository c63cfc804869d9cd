"""Names the class of a generic Pydantic model, which a new process has not made yet when it reads the value."""

from __future__ import annotations

import typing
from typing import Any, Literal, TypeVar

from .encoding import UNIONS, Mismatch
from .hints import Classes, class_name, classes_in, find_class, generic_parts

_NONE: type = type(None)


def written(hint: Any) -> list[Any] | None:
    """A list of a name and its arguments. None stands for a variable, and for a hint that allows any value."""
    origin, parts = generic_parts(hint)
    if origin is Literal:
        return ["literal", *(part for part in parts if isinstance(part, (str, int)))]
    if origin is typing.Annotated:
        return written(parts[0])
    if origin in UNIONS:
        return ["union", *map(written, parts)]
    if hint is None or hint is _NONE or hint is ...:
        return ["..." if hint is ... else "none"]
    if hint is Any or isinstance(hint, TypeVar) or not isinstance(origin, type):
        return None
    return [class_name(origin), *map(written, parts)]


def read(form: list[Any] | None, classes: Classes) -> Any:
    """Raises `Mismatch` if a class is not loaded, or if `classes` do not allow the outermost one."""
    if form is None:
        return Any
    name, *parts = form
    special: Any = {"literal": Literal, "union": typing.Union, "none": _NONE, "...": ...}.get(name)
    origin: Any = special or find_class(name, classes)
    if origin is None:
        raise Mismatch(f"it has a {name.replace(':', '.')}, which is not imported or which the type hint does not name")
    arguments = parts if name == "literal" else [read(part, classes_in(object)) for part in parts]
    return origin[tuple(arguments)] if any(part is not None for part in parts) else origin
