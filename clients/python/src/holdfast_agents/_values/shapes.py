"""Writes down what the JSON form of a value leaves out, and builds the value again from both.

A shape is None if the JSON says everything. Otherwise it is an object with some of these members:

    float   the number is a whole float, which the program reads as an integer; the member is its sign
    class   "module:name" of a value that is not plain
    items   the shapes of a list's items, or of an object's members in the order of their names; `each` if all are equal
    kinds   the different shapes of a long list's items, in place of `items`; `picks` has each item's index among them
    order   the places of an object's members among their sorted names, because the program sorts them
    keys    the JSON and the shape of each key, in the order of the names, if not all keys are texts
    fields  the shapes of a dataclass's fields, by name
    generic the origin and the arguments of a generic model's class
    unset   the fields that a provider's model did not get; such a model has its members' shapes in `fields`
    value   the shape of an enum's value, or of a model's JSON
    zone, fold   of a time
"""

from __future__ import annotations

import dataclasses
import enum
import functools
import itertools
import math
import operator
import re
import zoneinfo
from collections import Counter, OrderedDict
from collections.abc import Mapping
from typing import Any

from . import generics
from .columns import FEWEST_ROWS, Column, Records, layouts, only_type, representatives, table_of
from .encoding import (
    COLLECTIONS,
    TEXTUAL,
    Mismatch,
    from_json,
    is_model,
    is_named_tuple,
    is_unvalidated,
    model_members,
    models_from_json,
    to_json,
)
from .hints import Classes, allows, class_name, classes_in, find_class, generic_parts
from .round_trip import readably_dumped

Shape = dict[str, Any] | None
_SHAPELESS: frozenset[type] = frozenset({type(None), bool, int, str})
_TEXT: frozenset[type] = frozenset({str})
_ROW_MEMBERS: frozenset[str] = frozenset({"order", "items", "each"})
_OPEN: re.Pattern[str] = re.compile(r"\[(~\w+|NoneType|TypeVar)\]$")
_CONTAINERS: tuple[type, ...] = (tuple, set, frozenset, OrderedDict, Counter)


class ShapeWriter:
    """Writes the classes that `classes` allow. Other values keep their JSON form."""

    def __init__(self, *, compact: bool) -> None:
        self._is_compact: bool = compact
        self.is_plain: bool = True
        """Whether all values so far were JSON themselves."""

    def shape(self, value: Any, data: Any, classes: Classes) -> Shape:
        kind = type(value)
        if kind in _SHAPELESS:
            return None
        if kind is float:
            return {"float": int(math.copysign(1, value))} if value.is_integer() else None
        if kind is list:
            parts = self._items(value, data, classes)
            return (_without_repeats(parts) if self._is_compact else parts) or None
        if kind is dict:
            return self._members(value, data, classes) or None
        self.is_plain = False
        if isinstance(value, (*COLLECTIONS, Mapping)) and not isinstance(value, enum.Enum):
            return self._container(value, data, classes) or None
        if allows(classes, kind) and (details := self._instance(value, data, classes)) is not None:
            return {"class": class_name(kind), **details}
        return (
            self.shape(float(data) if isinstance(data, float) else data, data, classes) if data is not value else None
        )

    def _container(self, value: Any, data: Any, classes: Classes) -> dict[str, Any]:
        kind = type(value)
        if isinstance(value, (set, frozenset)):
            value = sorted(value, key=lambda item: repr(to_json(item, "", dump=readably_dumped)))
        if is_named_tuple(kind) and allows(classes, kind):
            return {"class": class_name(kind), **self._items(value, data, classes | classes_in(kind))}
        parts = self._members(value, data, classes) if isinstance(value, Mapping) else self._items(value, data, classes)
        base = next((base for base in kind.__mro__ if base in _CONTAINERS and allows(classes, base)), None)
        return parts if base is None else {"class": class_name(base), **parts}

    def _instance(self, value: Any, data: Any, classes: Classes) -> Shape:
        if isinstance(value, enum.Enum):
            return _present(value=self.shape(value.value, data, classes_in(object)))
        if is_model(kind := type(value)):
            generic = generics.written(kind) if generic_parts(kind)[0] is not kind else None
            if not is_unvalidated(kind):
                return _present(generic=generic, value=self.shape(data, data, classes))
            members = model_members(value).items()
            fields = _present(**{name: self.shape(item, data[name], classes_in(object)) for name, item in members})
            unset = sorted(type(value).model_fields.keys() - value.model_fields_set)
            return _present(generic=generic, fields=fields) | {"unset": unset}
        if dataclasses.is_dataclass(value):
            classes |= classes_in(type(value))
            fields = {name: self.shape(getattr(value, name), item, classes) for name, item in data.items()}
            return _present(fields=_present(**fields))
        if isinstance(value, TEXTUAL):
            zone = getattr(value, "tzinfo", None)
            return _present(zone=isinstance(zone, zoneinfo.ZoneInfo) and zone.key, fold=getattr(value, "fold", 0))
        return None

    def _items(self, values: Any, data: Any, classes: Classes) -> dict[str, Any]:
        if _SHAPELESS.issuperset(map(type, values)):
            return {}
        shapes = self._shapes(values, data, classes)
        return _present(each=shapes[0]) if shapes.count(shapes[0]) == len(shapes) else {"items": shapes}

    def _shapes(self, values: Column, data: Column, classes: Classes) -> list[Shape]:
        if len(values) < FEWEST_ROWS:
            return [self.shape(value, item, classes) for value, item in zip(values, data, strict=True)]
        kind = only_type(values)
        # The shape of a model is that of its JSON.
        keys = layouts(data if is_model(kind) and not is_unvalidated(kind) else values)
        shapes = {key: self.shape(values[index], data[index], classes) for key, index in representatives(keys).items()}
        return list(map(shapes.__getitem__, keys))

    def _members(self, value: Mapping[Any, Any], data: dict[str, Any], classes: Classes) -> dict[str, Any]:
        parts: dict[str, Any] = {}
        by_name, order = _sorting(tuple(data))
        if order:
            parts["order"] = order
        if not _TEXT.issuperset(map(type, value)):
            self.is_plain = False
            if all(type(key) is str or allows(classes, type(key)) for key in value):
                keys = list(value)
                written = [(keys[index], to_json(keys[index], "a key")) for index in by_name]
                parts["keys"] = [[one, self.shape(key, one, classes)] for key, one in written]
        if _SHAPELESS.issuperset(map(type, value.values())):
            return parts
        values, items = list(value.values()), list(data.values())
        return parts | self._items([values[index] for index in by_name], [items[index] for index in by_name], classes)


@functools.lru_cache(64)
def _sorting(names: tuple[str, ...]) -> tuple[list[int], list[int]]:
    """The places of the names in their sorted order, and the way back unless they are sorted. Rows share this."""
    places = list(range(len(names)))
    by_name = sorted(places, key=names.__getitem__)
    return by_name, [] if by_name == places else sorted(places, key=by_name.__getitem__)


def _distinct(shapes: Column) -> dict[int, Any]:
    """Each shape by its identity. Rows that are alike share one object."""
    return dict(zip(map(id, shapes), shapes, strict=True))


def _without_repeats(parts: dict[str, Any]) -> dict[str, Any]:
    """Rows have few shapes. Written once for each row, these would be nearly as large as the rows themselves."""
    shapes: list[Shape] = parts.get("items", [])
    kinds = _distinct(shapes)
    if len(shapes) < FEWEST_ROWS or 2 * len(kinds) > len(shapes):
        return parts
    places = dict(zip(kinds, itertools.count()))
    return {"kinds": list(kinds.values()), "picks": list(map(places.__getitem__, map(id, shapes)))}


def _present(**members: Any) -> dict[str, Any]:
    return {name: member for name, member in members.items() if member}


def rebuilt(data: Any, shape: Shape, classes: Classes) -> Any:
    """Build the value that had this shape. Raises `Mismatch` if today's classes cannot hold it."""
    if not shape:
        return data
    if "float" in shape:
        return math.copysign(data, shape["float"])
    if "class" not in shape:
        return _parts(data, shape, classes)
    return _instances([data], [shape], classes)[0]


def _rebuilt_items(items: Column, shapes: Column, classes: Classes) -> Column:
    if not any(shapes):
        return items
    if len(items) >= FEWEST_ROWS and all(shapes):
        if "class" in shapes[0] and _agree(shapes, "class") and _agree(shapes, "generic"):
            return _instances(items, shapes, classes)
        are_plain = _ROW_MEMBERS.issuperset(itertools.chain.from_iterable(shapes))
        if are_plain and _agree(shapes, "order") and isinstance(table := table_of(items), Records):
            return _rows(table, shapes, classes)
    return [rebuilt(item, shape, classes) if shape else item for item, shape in zip(items, shapes, strict=True)]


def _agree(shapes: Column, member: str) -> bool:
    return operator.countOf(map(dict.get, shapes, itertools.repeat(member)), shapes[0].get(member)) == len(shapes)


def _rows(table: Records, shapes: Column, classes: Classes) -> Column:
    """`_parts` of dictionaries whose keys have one order."""
    names = sorted(table.names)
    columns = dict(zip(table.names, table.columns, strict=True))
    kinds = _distinct(shapes)
    parts = {key: shape.get("items") or [shape.get("each")] * len(names) for key, shape in kinds.items()}
    for name, column in zip(names, zip(*map(parts.__getitem__, map(id, shapes)), strict=True), strict=True):
        columns[name] = _rebuilt_items(columns[name], column, classes)
    ordered = [names[index] for index in shapes[0].get("order", range(len(names)))]
    return Records(dict, ordered, []).joined([columns[name] for name in ordered])


def _instances(items: Column, shapes: Column, classes: Classes) -> list[Any]:
    """All shapes name the same class."""
    try:
        kind = _class(shapes[0], classes)
        if is_model(kind) and "unset" not in shapes[0]:
            return _models(kind, items, shapes, classes)
        if not (is_model(kind) or issubclass(kind, enum.Enum)) and dataclasses.is_dataclass(kind):
            return _dataclasses(kind, items, shapes, classes | classes_in(kind))
        return [_instance(kind, item, shape, classes) for item, shape in zip(items, shapes, strict=True)]
    except Mismatch:
        raise
    except Exception as error:  # The class may run any code.
        raise Mismatch(f"{shapes[0]['class'].partition(':')[2]} does not accept it: {error!r}") from None


def _class(shape: dict[str, Any], classes: Classes) -> Any:
    """Each execution must get the same class, whether or not its process has made that use of a generic one yet."""
    name: str = shape["class"]
    if "generic" in shape and name not in map(class_name, classes):
        return generics.read(shape["generic"], classes)
    # Earlier releases wrote only the name. Without real arguments, the generic class reads the same value.
    return find_class(name, classes) or generics.read([_OPEN.sub("", name)], classes)


def _instance(kind: Any, data: Any, shape: dict[str, Any], classes: Classes) -> Any:
    if issubclass(kind, enum.Enum):
        return kind(rebuilt(data, shape.get("value"), classes_in(object)))
    if is_model(kind):
        return _unvalidated(kind, data, shape)
    if issubclass(kind, TEXTUAL):
        value = from_json(kind, data, kind.__qualname__)
        if "zone" in shape:
            value = value.replace(tzinfo=zoneinfo.ZoneInfo(shape["zone"]))
        return value.replace(fold=1) if "fold" in shape else value
    if is_named_tuple(kind):
        return kind(*_parts(data, shape, classes | classes_in(kind)))
    if kind in _CONTAINERS:
        return kind(_parts(data, shape, classes))
    raise Mismatch(f"{kind.__qualname__} is no longer a class that can be stored")


def _unvalidated(kind: Any, data: dict[str, Any], shape: dict[str, Any]) -> Any:
    """The package leaves unset fields out when the model is sent back to its provider."""
    shapes, names = shape.get("fields", {}), {field.alias or name: name for name, field in kind.model_fields.items()}
    values = {name: rebuilt(item, shapes.get(name), classes_in(object)) for name, item in data.items()}
    model = kind.construct()
    vars(model).update({names[alias]: value for alias, value in values.items() if alias in names})
    extra = {name: value for name, value in values.items() if name not in names}
    object.__setattr__(model, "__pydantic_extra__", extra)
    model.model_fields_set.update({names[alias] for alias in values if alias in names} - set(shape["unset"]))
    return model


def _models(kind: Any, items: Column, shapes: Column, classes: Classes) -> list[Any]:
    values = _rebuilt_items(items, [shape.get("value") for shape in shapes], classes)
    models = models_from_json(kind, values, kind.__qualname__)
    fields = set(kind.model_fields)
    for data, model in zip(items, models, strict=True):
        if isinstance(data, dict) and (unset := fields - model.model_fields_set):
            _refuse_renaming(kind, data.keys() - fields - model.model_dump(by_alias=True).keys(), unset)
    return models


def _dataclasses(kind: Any, items: Column, shapes: Column, classes: Classes) -> list[Any]:
    fields = {field.name: field for field in dataclasses.fields(kind)}
    computed = {name for name, field in fields.items() if not field.init}
    instances: list[Any] = []
    for data, shape in zip(items, shapes, strict=True):
        if data.keys() == fields.keys():
            values = dict(data)
        else:
            _refuse_renaming(kind, data.keys() - fields.keys(), fields.keys() - data.keys())
            values = {name: item for name, item in data.items() if name in fields}
        for name, part in shape.get("fields", {}).items():
            if name in values:
                values[name] = rebuilt(values[name], part, classes)
        given = {name: item for name, item in values.items() if name not in computed} if computed else values
        instances.append(instance := kind(**given))
        # `__post_init__` has changed these values once already.
        for name, item in values.items():
            object.__setattr__(instance, name, item)
    return instances


def _refuse_renaming(kind: type, gone: set[str], new: set[str]) -> None:
    """A class may gain fields with defaults, or lose fields. If it does both, a value may silently become a default."""
    if gone and new:
        raise Mismatch(f"{kind.__qualname__} has lost the field {min(gone)} and gained {min(new)}")


def _parts(data: Any, shape: dict[str, Any], classes: Classes) -> Any:
    names = sorted(data) if isinstance(data, dict) else None
    if names is not None and len(shape) == 1 and "order" in shape:
        return {names[index]: data[names[index]] for index in shape["order"]}
    items = data if names is None else [data[name] for name in names]
    if "kinds" in shape:
        items = _rebuilt_items(items, list(map(shape["kinds"].__getitem__, shape["picks"])), classes)
    elif "each" in shape or "items" in shape:
        items = _rebuilt_items(items, shape.get("items") or [shape["each"]] * len(items), classes)
    if names is None:
        return items
    if "keys" in shape:
        names = [rebuilt(key, part, classes) for key, part in shape["keys"]]
    return {names[index]: items[index] for index in shape.get("order", range(len(names)))}
