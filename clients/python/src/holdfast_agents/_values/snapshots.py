"""Finds the places at which an object has changed in memory, without copying or storing the object."""

from __future__ import annotations

import dataclasses
import enum
import itertools
import re
import sys
import sysconfig
import types
from collections import deque
from collections.abc import Container, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from .encoding import COLLECTIONS, SCALARS, TEXTUAL, is_model

Path = tuple[str | int, ...]
_DEEPEST: int = 8
_WIDEST: int = 1000
_SECRET_NAME: re.Pattern[str] = re.compile(r"(password|secret|token|credentials?|api_?key|authorization)$", re.I)
_LIBRARIES: tuple[str, ...] = tuple({sysconfig.get_path(name) for name in ("stdlib", "purelib", "platlib")})


@dataclass
class Snapshot:
    value: Any
    size: int = 0
    """The length of a collection. Of a very long one, nothing else is watched."""
    parts: dict[Any, Snapshot] = field(default_factory=dict)
    has_names: bool = False
    """Whether each part can be changed by itself, under its key or as an attribute."""
    is_secret: bool = False

    @classmethod
    def of(cls, value: Any, most: int | None = None) -> Snapshot:
        """With `most`, the parts of an object are looked at only while fewer values than that have been."""
        return cls._guarded(value, (), itertools.count(sys.maxsize if most is None else most, -1))

    @classmethod
    def _guarded(cls, value: Any, outer: tuple[int, ...], left: Iterator[int]) -> Snapshot:
        """`outer` has the ids of the objects around this one."""
        try:
            return cls._of(value, outer, left)
        except Exception:  # A proxy may raise when it is looked at, and must not fail the tool.
            return cls(value)

    @classmethod
    def _of(cls, value: Any, outer: tuple[int, ...], left: Iterator[int]) -> Snapshot:
        snapshot: Snapshot = cls(value)
        room: int = next(left)
        if room <= 0 or is_scalar(value) or _is_row(value) or len(outer) > _DEEPEST or id(value) in outer:
            return snapshot
        parts: dict[Any, Any]
        if isinstance(value, (dict, deque, *COLLECTIONS)):
            snapshot.size = len(value)
            if snapshot.size > min(room, _WIDEST):
                return snapshot
            parts = dict(value) if isinstance(value, dict) else dict(enumerate(list(value)))
            snapshot.has_names = isinstance(value, dict) and {str, int}.issuperset(map(type, parts))
        else:
            has_fields: bool = is_record(value)
            parts = _attributes(value) if has_fields or not outer or not _is_of_library(type(value)) else {}
            # An inner object of another kind may be a client or a connection, so it is watched but never taken apart.
            snapshot.has_names = has_fields or not outer
        hidden: set[str] = _hidden_fields(value)
        for name, part in parts.items():
            snapshot.parts[name] = cls._guarded(part, (*outer, id(value)), left)
            snapshot.parts[name].is_secret = name in hidden or isinstance(name, str) and bool(_SECRET_NAME.search(name))
        return snapshot

    @property
    def has_secret(self) -> bool:
        return self.is_secret or any(part.has_secret for part in self.parts.values())

    def objects(self) -> Iterator[Any]:
        """Yields this value and those in it that can be changed."""
        is_fixed: bool = is_scalar(self.value) or isinstance(self.value, (tuple, frozenset))
        if not is_fixed and (self.parts or self.has_names or isinstance(self.value, (dict, deque, *COLLECTIONS))):
            yield self.value
        for part in self.parts.values():
            yield from part.objects()

    def changed_among(self, ids: Container[int], later: Snapshot, path: Path = ()) -> Iterator[Path]:
        """Yields the paths of the outermost objects with these ids whose content has changed."""
        if self.value is not later.value:
            return
        if id(self.value) not in ids:
            for name in self.parts.keys() & later.parts.keys():
                yield from self.parts[name].changed_among(ids, later.parts[name], (*path, name))
        elif not self._equals(later):
            yield path

    def changes(
        self, later: Snapshot, path: Path = (), ignored: Container[int] = ()
    ) -> Iterator[tuple[Path, Any, Snapshot | None]]:
        """Yields the path, the object around it and the new value of each change. None stands for a deletion.

        `ignored` has the ids of objects whose content does not count.
        """
        if id(later.value) in ignored:
            return
        if not (self.has_names and later.has_names and self.value is later.value) or later.is_secret:
            if not self._equals(later, ignored):
                yield path, later.value, later
            return
        for name in self.parts.keys() - later.parts.keys():
            yield (*path, name), later.value, None
        for name, part in later.parts.items():
            if name in self.parts and self.parts[name].value is part.value:
                yield from self.parts[name].changes(part, (*path, name), ignored)
            elif name not in self.parts or not self.parts[name]._equals(part):
                yield (*path, name), later.value, part

    def _equals(self, other: Snapshot, ignored: Container[int] = ()) -> bool:
        one, two = self.value, other.value
        if one is two and id(one) in ignored:
            return True
        is_same: bool = one is two or type(one) is type(two) and is_scalar(one) and one == two
        if not is_same or self.size != other.size or self.parts.keys() != other.parts.keys():
            return False
        return all(part._equals(other.parts[name], ignored) for name, part in self.parts.items())


def is_scalar(value: Any) -> bool:
    return type(value) in SCALARS or isinstance(value, (bytes, enum.Enum, type, types.ModuleType, *TEXTUAL))


def _is_row(value: Any) -> bool:
    """The database keeps the objects of SQLAlchemy and Django. Their next commit would write a restored old value."""
    attributes: Mapping[str, Any] = getattr(value, "__dict__", {})
    return "_sa_instance_state" in attributes or "_state" in attributes and hasattr(type(value), "_meta")


def is_record(value: Any) -> bool:
    return dataclasses.is_dataclass(value) or is_model(type(value)) or isinstance(value, types.SimpleNamespace)


def _attributes(value: Any) -> dict[str, Any]:
    found: dict[str, Any] = dict(getattr(value, "__dict__", {}))
    for kind in type(value).__mro__:
        slots = (name for name, member in vars(kind).items() if isinstance(member, types.MemberDescriptorType))
        found |= {name: getattr(value, name) for name in slots if not name.startswith("__") and hasattr(value, name)}
    if is_model(type(value)):
        return found | (value.__pydantic_extra__ or {}) | (value.__pydantic_private__ or {})
    if _is_of_library(type(value)):  # A client changes its private attributes whenever it is used.
        return {name: part for name, part in found.items() if not name.startswith("_")}
    return found


def _hidden_fields(value: Any) -> set[str]:
    """A class keeps a field out of its `repr` if it is a secret."""
    if dataclasses.is_dataclass(value):
        return {each.name for each in dataclasses.fields(value) if not each.repr}
    fields: Mapping[str, Any] = type(value).model_fields if is_model(type(value)) else {}
    return {name for name, each in fields.items() if not each.repr}


def _is_of_library(kind: type) -> bool:
    file: str | None = getattr(sys.modules.get(kind.__module__), "__file__", None)
    return kind.__module__ in sys.builtin_module_names or is_library_file(file)


def is_library_file(file: str | None) -> bool:
    return (file or "").startswith(_LIBRARIES)
