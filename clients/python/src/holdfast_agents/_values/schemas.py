"""Writes type hints as JSON Schema, for a model."""

from __future__ import annotations

import dataclasses
import datetime
import enum
import typing
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Literal
from uuid import UUID

from ..errors import Invalid
from .encoding import DICTIONARIES, LISTS, UNIONS, hints, is_record, needs_pydantic, pydantic_adapter

_SCALARS: dict[Any, dict[str, Any]] = {
    Any: {},
    type(None): {"type": "null"},
    str: {"type": "string"},
    Path: {"type": "string"},
    int: {"type": "integer"},
    float: {"type": "number"},
    bool: {"type": "boolean"},
    Decimal: {"anyOf": [{"type": "number"}, {"type": "string"}]},
    UUID: {"type": "string", "format": "uuid"},
    datetime.datetime: {"type": "string", "format": "date-time"},
    datetime.date: {"type": "string", "format": "date"},
    datetime.time: {"type": "string", "format": "time"},
}


def schema(hint: Any, what: str, above: tuple[Any, ...] = ()) -> dict[str, Any]:
    """Return a schema without references. A type that contains itself is any object the second time."""
    origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
    if origin is Annotated:
        notes = [note for note in parts[1:] if isinstance(note, str)]
        inner = _of_pydantic(hint) if needs_pydantic(hint) else schema(parts[0], what, above)
        return inner | {"description": " ".join(notes)} if notes else inner
    if needs_pydantic(hint):
        return _of_pydantic(hint)
    if origin in _SCALARS:
        return dict(_SCALARS[origin])
    if origin in UNIONS:
        return {"anyOf": [schema(part, what, above) for part in parts]}
    if origin is Literal:
        return _choice(list(parts))
    if isinstance(origin, type) and issubclass(origin, enum.Enum):
        return _choice([member.value for member in origin])
    if origin is tuple and parts and parts[-1] is not ...:
        items = [schema(part, what, above) for part in parts]
        return {"type": "array", "items": {"anyOf": items}, "minItems": len(items), "maxItems": len(items)}
    if origin in LISTS:
        return {"type": "array", "items": schema(parts[0] if parts else Any, what, above)}
    if origin in DICTIONARIES:
        return {"type": "object", "additionalProperties": schema(parts[1] if parts else Any, what, above)}
    if is_record(origin):
        return {"type": "object"} if origin in above else _of_record(origin, what, (*above, origin))
    raise Invalid(f"{what} has the type {hint!r}, which a model cannot write as JSON")


def _choice(values: list[Any]) -> dict[str, Any]:
    kinds = {type(value) for value in values}
    return (_SCALARS.get(kinds.pop(), {}) if len(kinds) == 1 else {}) | {"enum": values}


def _of_record(kind: Any, what: str, above: tuple[Any, ...]) -> dict[str, Any]:
    known = hints(kind)
    if dataclasses.is_dataclass(kind):
        fields = [field for field in dataclasses.fields(kind) if field.init]
        known = {field.name: known.get(field.name, Any) for field in fields}
        required = [
            field.name
            for field in fields
            if field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
        ]
    else:
        known, required = typing.get_type_hints(kind), sorted(kind.__required_keys__)
    properties = {name: schema(hint, f"{what}.{name}", above) for name, hint in known.items()}
    return {"type": "object", "properties": properties, "required": required}


def _of_pydantic(hint: Any) -> dict[str, Any]:
    whole = pydantic_adapter(hint).json_schema()
    definitions = whole.pop("$defs", {})

    def inlined(node: Any, above: tuple[str, ...]) -> Any:
        if isinstance(node, list):
            return [inlined(item, above) for item in node]
        if not isinstance(node, dict):
            return node
        members = {key: inlined(item, above) for key, item in node.items() if key != "$ref"}
        if "$ref" not in node:
            return members
        name = node["$ref"].rpartition("/")[2]
        return ({"type": "object"} if name in above else inlined(definitions[name], (*above, name))) | members

    return dict(inlined(whole, ()))
