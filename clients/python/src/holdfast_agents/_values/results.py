"""Stores the results of steps, and the input and the result of a workflow, so that they come back as they were."""

from __future__ import annotations

import contextlib
import dataclasses
from typing import Any

from ..errors import NotStorable
from .encoding import Mismatch, from_json, is_model, to_json
from .hints import classes_in, fits
from .round_trip import check, readably_dumped
from .shapes import Shape, ShapeWriter, rebuilt

# The function has returned something that its hint converts, such as a dict for a model.
_CONVERTED: dict[str, Any] = {"converted": True}
_REMEDY: str = "return only what the code needs, in a form that its class can read back"


def record(value: Any, hint: Any, what: str, *, compact: bool = False) -> tuple[Any, Shape]:
    """Return a step's result as JSON, and its shape. Raises `NotStorable` if it would not come back equal.

    Equal values can have different `compact` shapes, so these must not be compared or go into a digest.
    """
    data = to_json(value, what, dump=readably_dumped)
    if value is None or type(value) in (str, int, bool) and (hint is Any or hint is type(value)):
        return data, None
    is_fitting = fits(hint, value)
    if not is_fitting:
        with contextlib.suppress(Mismatch):
            check(value, from_json(hint, data, what), what, warns=False)
            return data, _CONVERTED
    writer, classes = ShapeWriter(compact=compact), classes_in(hint)
    shape = writer.shape(value, data, classes)
    if not writer.is_plain:
        try:
            check(value, back := rebuilt(data, shape, classes), what)
        except Mismatch as error:
            raise NotStorable(f"{what} cannot be recorded: {error}; {_REMEDY}") from None
        is_fitting = fits(hint, back)
    if not is_fitting:
        return data, {**(shape or {}), "unfit": True}
    # An empty shape says that the value is plain, although its hint may allow a class.
    return data, shape or (None if hint is Any or hint is type(data) else {})


def replay(data: Any, shape: Shape, hint: Any) -> Any:
    """Return the result that `record` has written. Raises `Mismatch` if today's code cannot have it."""
    if shape is None:
        return _guessed(data, hint)
    if shape == _CONVERTED:
        return from_json(hint, data, "it")
    value = rebuilt(data, shape, classes_in(hint))
    # A value that did fit its hint, and no longer does, has met a deployment.
    return value if "unfit" in shape or fits(hint, value) else _guessed(data, hint)


def _guessed(data: Any, hint: Any) -> Any:
    """Read a result without a shape: a plain one, one that a person gave, or one of an earlier release."""
    if data is None:
        return None
    try:
        return from_json(hint, data, "it")
    except Mismatch:
        # Code that expects a class would fail on a dict, and its run would be undone.
        has_class = any(is_model(kind) or dataclasses.is_dataclass(kind) for kind in classes_in(hint))
        if has_class and isinstance(data, (dict, list)):
            raise
        return data


def hinted_json(value: Any, hint: Any, what: str) -> Any:
    """Return an input or a result of a workflow as JSON. It is stored without a shape, so its hint must suffice."""
    data = to_json(value, what, dump=readably_dumped)
    try:
        back = from_json(hint, data, what)
    except Mismatch as error:
        if not fits(hint, value):
            return data
        raise NotStorable(f"{what} cannot be read back: {error}; {_REMEDY}") from None
    try:
        if back is not data or data is not value:
            check(value, back, what)
    except Mismatch as error:
        advice = "name each class in the hint, give those of a union different fields, and leave secrets out"
        raise NotStorable(f"{what} cannot be recorded: {error}; {advice}") from None
    return data
