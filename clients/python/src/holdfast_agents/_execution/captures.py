"""Describes what a step works on beside its JSON arguments, in a way that is the same in every process.

It reads stored attributes and calls no property, so describing a row asks no database.
"""

from __future__ import annotations

import contextlib
import dataclasses
import dis
import enum
import functools
import hashlib
import inspect
import os
import types
from collections.abc import Mapping
from typing import Any

from .._values.columns import table_of
from .._values.encoding import COLLECTIONS, PLAIN, SCALARS, TEXTUAL, is_model, to_json

_NAMING: tuple[str, ...] = ("id", "uuid", "name")
_DEEPEST: int = 6
_MOST_VALUES: int = 500


def digest(value: Any) -> str:
    return hashlib.blake2b(ascii(value).encode(), digest_size=8).hexdigest()


def is_json(value: Any) -> bool:
    """Whether arguments have neither fields with defaults nor objects of which the journal shows only the type."""
    if isinstance(value, dict):
        return SCALARS.issuperset(map(type, value)) and is_json([*value.values()])
    if isinstance(value, COLLECTIONS):
        if SCALARS.issuperset(map(type, value)):
            return True
        table = table_of(list(value))
        return all(map(is_json, table.columns if table is not None and table.kind in (dict, list, tuple) else value))
    return value is None or isinstance(value, (str, int, float, enum.Enum, *TEXTUAL))


def essence(value: Any, opaque: list[Any]) -> Any:
    """Return arguments without the fields that have their defaults, and collect the objects without a JSON form."""
    if type(value) in SCALARS:
        return int(value) if type(value) is float and value.is_integer() else value
    if type(value) is dict or isinstance(value, Mapping):
        members = {key if type(key) is str else ascii(essence(key, opaque)): item for key, item in value.items()}
        return {name: essence(members[name], opaque) for name in sorted(members)}
    if isinstance(value, (list, tuple)):
        return [essence(item, opaque) for item in value]
    if isinstance(value, (set, frozenset)):
        inner: list[Any] = []
        items = sorted((essence(item, inner) for item in value), key=ascii)
        opaque += [value] if inner else []
        return items
    if is_model(type(value)):
        return type(value).__name__, essence(
            value.model_dump(mode="json", by_alias=True, exclude_defaults=True), opaque
        )
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        return type(value).__name__, essence(_attributes(value), opaque)
    if is_json(value):
        return essence(_exactly(to_json(value, "an argument", lenient=True)), opaque)
    opaque.append(value)
    return (type(value).__name__,)


def _exactly(data: Any) -> Any:
    """An instance of a subclass of `str`, `int` or `float` as one of that class."""
    for kind, convert in ((str, str.__str__), (int, int), (float, float)):
        if isinstance(data, kind):
            return convert(data)
    return data


def captures(function: Any) -> tuple[Any, dict[str, Any]]:
    """Return the function behind a method or a partial, and the values that it brings along, by their names."""
    if type(function) is types.FunctionType:
        return function, _variables(function)
    if isinstance(function, functools.partial):
        inner, captured = captures(function.func)
        given = {f"argument {number}": value for number, value in enumerate(function.args, 1)}
        return inner, captured | given | function.keywords
    if isinstance(function, type):
        return function, {}
    owner = getattr(function, "__self__", function)
    inner = getattr(function, "__func__", function)
    return inner, {} if owner is None or isinstance(owner, types.ModuleType) else {"self": owner}


def _variables(function: types.FunctionType) -> dict[str, Any]:
    code, variables = function.__code__, {}
    if function.__closure__:
        # Steps change these, and replay does not.
        assigned = _assigned(code)
        for name, cell in zip(code.co_freevars, function.__closure__, strict=True):
            if name not in assigned:
                with contextlib.suppress(ValueError):  # It has no value yet.
                    variables[name] = cell.cell_contents
    is_local = code.co_flags & inspect.CO_NESTED or code.co_name == "<lambda>"
    if is_local and (function.__defaults__ or function.__kwdefaults__):  # As in `lambda order=order: …`.
        defaults = zip(
            reversed(code.co_varnames[: code.co_argcount]), reversed(function.__defaults__ or ()), strict=False
        )
        variables |= dict(defaults) | (function.__kwdefaults__ or {})
    return variables


@functools.lru_cache(1000)
def _assigned(code: types.CodeType) -> frozenset[str]:
    return frozenset(one.argval for one in dis.get_instructions(code) if one.opname == "STORE_DEREF")


def called_names(function: Any, captured: dict[str, Any]) -> list[str]:
    """What stands in for the name of a lambda or a partial: the names of the functions that it calls."""
    if (name := getattr(function, "__name__", type(function).__name__)) != "<lambda>":
        return [name]
    local = (value.__name__ for value in captured.values() if isinstance(value, (types.FunctionType, types.MethodType)))
    return sorted({*function.__code__.co_names, *local})


def origin(function: Any) -> str:
    """Tells functions of one name apart."""
    if type(function) is not types.FunctionType:
        return str(getattr(function, "__qualname__", type(function).__qualname__))
    return _origin(function.__code__, function.__code__.co_filename, function.__qualname__)


@functools.lru_cache(1000)
def _origin(code: types.CodeType, path: str, name: str) -> str:
    # A script's module has two names, and its folder may change with each deployment.
    folder, file = os.path.split(path)
    place = os.path.basename(folder) if file == "__init__.py" else file
    if code.co_name != "<lambda>":
        return digest([place, name])
    return digest([sorted(code.co_names), [value for value in code.co_consts if type(value) in (str, int, float)]])


def primary_key(value: Any) -> Any:
    """The class and the key of a stored row of Django, SQLAlchemy or anything with an attribute `pk`; else None."""
    if type(value) in PLAIN:
        return None
    try:
        stored = object.__getattribute__(value, "__dict__")  # A lazy proxy does not notice this.
    except AttributeError:
        return None
    if type(stored) is not dict or issubclass(type(value), type):
        return None
    if "_sa_instance_state" in stored:
        key = stored["_sa_instance_state"].identity
    elif hasattr(type(value), "_meta") and hasattr(stored.get("_state"), "adding"):
        key = None if stored["_state"].adding else value.pk
    else:
        key = stored.get("pk")
    return None if key is None else (type(value).__name__, State(key).description)


class State:
    """The public state of a value, as far as a bounded walk gets.

    Attributes:
        description: Plain values, whose `ascii` is the same for equal states.
        texts: The texts and ids among an object's attributes. They change less often than its numbers and lists.
        names: Those of them that are meant to name it.
        is_complete: Whether values with the same description are sure to be interchangeable.
    """

    def __init__(self, value: Any) -> None:
        self.is_complete: bool = True
        self._left: int = _MOST_VALUES
        try:
            self.description: Any = self._walk(value, 0)
        except Exception:  # A proxy may raise for any question, and another thread may be changing the object.
            self.description, self.is_complete = (type(value).__name__, None), False
        members = self.description[1] if isinstance(self.description, tuple) else None
        members = members if isinstance(members, dict) else {}
        if type(value) is dict:
            members = {name: value.get(name) for name in _NAMING}
        self.names: dict[str, Any] = {name: one for name in _NAMING if type(one := members.get(name)) in (str, int)}
        self.texts: dict[str, Any] = self.names | {name: one for name, one in members.items() if type(one) is str}

    def _walk(self, value: Any, depth: int) -> Any:
        self._left -= 1
        if type(value) in SCALARS:
            return value
        if isinstance(value, (str, int, float, enum.Enum, *TEXTUAL)):
            return str(to_json(value, "a value", lenient=True))
        if isinstance(value, (bytes, bytearray)):
            return hashlib.blake2b(value, digest_size=8).hexdigest()
        if isinstance(value, (type, types.ModuleType)):
            return value.__name__
        if (key := primary_key(value)) is not None:
            return key
        if depth < _DEEPEST and self._left > 0 and (parts := self._parts(value, depth + 1)) is not None:
            return type(value).__name__, parts
        self.is_complete = False
        return type(value).__name__, None

    def _parts(self, value: Any, depth: int) -> Any:
        if isinstance(value, (list, tuple, set, frozenset, dict)) and len(value) > self._left:
            return None
        if isinstance(value, (list, tuple)):
            return [self._walk(item, depth) for item in value]
        if isinstance(value, (set, frozenset)):
            return sorted((self._walk(item, depth) for item in value), key=ascii)
        if isinstance(value, dict):
            return sorted(
                ((self._walk(key, depth), self._walk(item, depth)) for key, item in [*value.items()]), key=ascii
            )
        if isinstance(value, (types.FunctionType, types.MethodType, types.BuiltinFunctionType, functools.partial)):
            function, captured = captures(value)
            return [origin(function), self._parts(captured, depth)]
        # A run has another token in each execution.
        if type(value).__module__.startswith("holdfast_agents.") or (attributes := _attributes(value)) is None:
            return None
        public = {name: item for name, item in attributes.items() if not name.startswith("_")}
        self.is_complete &= len(public) == len(attributes)
        return {name: self._walk(item, depth) for name, item in sorted(public.items())}


def are_equal(value: Any, other: Any) -> bool:
    """Whether two objects are equal, or all their attributes are, the private ones too."""
    try:
        return bool(value is other or value == other or (own := _attributes(value)) and own == _attributes(other))
    except (TypeError, ValueError):  # An array has no single answer.
        return False


def _attributes(value: Any) -> dict[str, Any] | None:
    """The stored attributes, without the fields that have their defaults: a deployment may have added those."""
    if dataclasses.is_dataclass(value):
        fields = {field.name: (field, getattr(value, field.name, None)) for field in dataclasses.fields(value)}
        return {name: item for name, (field, item) in fields.items() if not _is_default(field, item)}
    if is_model(type(value)):
        fields = type(value).model_fields
        return {name: item for name, item in value if name not in fields or not _is_default(fields[name], item)}
    slots = [name for kind in type(value).__mro__ for name, member in vars(kind).items() if _is_slot(member)]
    if not slots and not hasattr(value, "__dict__"):
        return None
    return {name: getattr(value, name, None) for name in slots} | dict(getattr(value, "__dict__", {}))


def _is_slot(member: Any) -> bool:
    return type(member) is types.MemberDescriptorType


def _is_default(field: Any, value: Any) -> bool:
    # Other factories read a clock or draw a number.
    factory = field.default_factory
    is_constant = isinstance(factory, type) and (
        factory in (dict, *COLLECTIONS) or dataclasses.is_dataclass(factory) or is_model(factory)
    )
    default = factory() if is_constant else field.default
    return type(default) is type(value) and (default is value or (default == value) is True)
