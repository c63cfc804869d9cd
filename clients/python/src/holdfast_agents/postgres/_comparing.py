"""Picks the part of a result that `compare` names, and finds where two results differ."""

from __future__ import annotations

from typing import Any


def compared(result: Any, paths: list[str]) -> Any:
    """A result that lacks one of the fields, such as None for "not found", is compared as a whole."""
    try:
        return [_field(result, path) for path in paths] or result
    except (KeyError, TypeError):
        return result


def has_unnamed_items(result: Any) -> bool:
    return isinstance(result, list) and any(item is not None and not isinstance(item, dict) for item in result)


def differing_field(first: Any, second: Any, paths: list[str]) -> str:
    """The path of a field that counts and differs. It is empty if the results have no fields."""
    if paths and compared(first, paths) is not first:
        return next((path for path in paths if compared(first, [path]) != compared(second, [path])), "")
    if isinstance(first, list) and isinstance(second, list):
        pairs = zip(first, second, strict=False)
        return next((differing_field(one, other, []) for one, other in pairs if one != other), "")
    if isinstance(first, dict) and isinstance(second, dict):
        for name in first:
            if first[name] != second.get(name):
                return f"{name}.{differing_field(first[name], second.get(name), [])}".removesuffix(".")
    return ""


def _field(value: Any, path: str) -> Any:
    if isinstance(value, list):
        return [_field(item, path) for item in value]
    name, _, rest = path.partition(".")
    return _field(value[name], rest) if rest and path not in value else value[path]
