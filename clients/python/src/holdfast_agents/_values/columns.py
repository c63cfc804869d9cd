"""Takes many values of one kind apart by columns, so that the loops over them run in C."""

from __future__ import annotations

import bisect
import dataclasses
import datetime
import enum
import itertools
import math
import operator
from collections.abc import Hashable, Iterable, Mapping, Sequence
from decimal import Decimal
from typing import Any
from uuid import UUID

Column = Sequence[Any]
FEWEST_ROWS: int = 8
"""Fewer values are quicker one by one."""
_NO_RECORDS: tuple[type, ...] = (enum.Enum, str, int, float, Mapping, list, tuple, set, frozenset)
_UNIFORM: frozenset[type] = frozenset({type(None), bool, int, str, UUID, Decimal, datetime.date})


@dataclasses.dataclass
class Records:
    """Dictionaries with the same keys in the same order, or instances of one dataclass."""

    kind: type
    names: list[str]
    columns: list[Column] = dataclasses.field(compare=False)

    def joined(self, columns: list[Column]) -> list[Any]:
        """Returns new dictionaries with these columns."""
        rows = list(map(dict.copy, itertools.repeat(dict.fromkeys(self.names), len(columns[0]))))
        for name, column in zip(self.names, columns, strict=True):
            for row, cell in zip(rows, column, strict=True):
                row[name] = cell
        return rows

    def locate(self, column: int, index: int) -> tuple[int, str, Any]:
        """Returns the row of a cell, and the format and the key that name the cell in it."""
        return index, "[{!r}]" if self.kind is dict else ".{}", self.names[column]


@dataclasses.dataclass
class Lists:
    """Lists, or tuples. One column has the items of all."""

    kind: type
    lengths: list[int]
    columns: list[Column] = dataclasses.field(compare=False)

    def joined(self, columns: list[Column]) -> list[Any]:
        bounds = itertools.pairwise(itertools.accumulate(self.lengths, initial=0))
        return [columns[0][start:end] for start, end in bounds]

    def locate(self, column: int, index: int) -> tuple[int, str, Any]:
        starts = list(itertools.accumulate(self.lengths, initial=0))
        row = bisect.bisect_right(starts, index) - 1
        return row, "[{}]", index - starts[row]


def only_type(values: Column) -> type | None:
    kinds = set(map(type, values))
    return kinds.pop() if len(kinds) == 1 else None


def table_of(values: Column) -> Records | Lists | None:
    """None if the values are few, or not alike."""
    if len(values) < FEWEST_ROWS or (kind := only_type(values)) is None:
        return None
    if kind is dict:
        return _dictionaries(values)
    if kind is list or kind is tuple:
        # If values contain themselves, a list appears many times, and each level would multiply the column's length.
        if len(set(map(id, values))) < len(values):
            return None
        return Lists(kind, list(map(len, values)), [list(itertools.chain.from_iterable(values))])
    if dataclasses.is_dataclass(kind) and not issubclass(kind, _NO_RECORDS):
        names = [field.name for field in dataclasses.fields(kind)]
        return Records(kind, names, [attribute(values, name) for name in names]) if names else None
    return None


def attribute(values: Column, name: str) -> Column:
    return list(map(operator.attrgetter(name), values))


def layouts(values: Column) -> list[Hashable]:
    """Values with equal layouts have the same types and keys throughout, and so the same shape; see shapes.py."""
    traits = _traits(values)
    return list(zip(*traits, strict=True)) if traits else [()] * len(values)


def representatives(keys: list[Hashable]) -> dict[Hashable, int]:
    """The index of one occurrence of each key."""
    return dict(zip(keys, itertools.count()))


def _traits(values: Column) -> list[Iterable[Hashable]]:
    """Columns of all that may differ between the layouts of the values."""
    kind = only_type(values)
    if kind in _UNIFORM:
        return []
    if kind is float:
        return [map(float.is_integer, values), map(math.copysign, itertools.repeat(1), values)]
    if (table := table_of(values)) is None:
        return [map(_layout, values)]
    traits = [trait for column in table.columns for trait in _traits(column)]
    if isinstance(table, Records):
        return traits
    return [table.joined([tuple(zip(*traits, strict=True))]) if traits else table.lengths]


def _layout(value: Any) -> Any:
    kind = type(value)
    if kind in _UNIFORM:
        return kind
    if kind is float:
        return value.is_integer(), math.copysign(1, value)
    if kind is datetime.datetime:
        return type(value.tzinfo), getattr(value.tzinfo, "key", None), value.fold
    return id(value)


def _dictionaries(rows: Column) -> Records | None:
    names = list(rows[0])
    keys = list(itertools.chain.from_iterable(rows))
    if len(keys) != len(names) * len(rows) or only_type(keys) is not str or keys != names * len(rows):
        return None
    cells = list(itertools.chain.from_iterable(map(dict.values, rows)))
    return Records(dict, names, [cells[index :: len(names)] for index in range(len(names))])
