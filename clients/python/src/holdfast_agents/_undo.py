"""Fits the recorded arguments of a tool's call to the parameters of its undo."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from inspect import Parameter
from itertools import chain, repeat, takewhile
from typing import Any, get_origin

from ._values.encoding import hints, restored, signature_of
from .errors import Invalid

_CONTEXTS: frozenset[str] = frozenset({"RunContext", "RunContextWrapper", "ToolContext", "ToolRuntime"})
_FRAMEWORKS: frozenset[str] = frozenset({"agents", "langchain", "langgraph", "pydantic_ai"})
_VARIADIC: tuple[object, ...] = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


class Undo:
    """Raises `Invalid` if no call of the tool could be undone."""

    def __init__(self, name: str, tool: Callable[..., Any], function: Callable[..., Any]) -> None:
        self.function = function
        given = [one for one in signature_of(tool).parameters.values() if not _is_context(tool, one)]
        self._positions = [one.name for one in given if one.kind not in _VARIADIC]
        try:
            self._wanted: Mapping[str, Parameter] = signature_of(function).parameters
        except ValueError:  # Some functions in C have no signature.
            self._wanted = {"values": Parameter("values", Parameter.VAR_POSITIONAL)}
        kinds = {one.kind for one in self._wanted.values()}
        named = [one for one in self._wanted.values() if one.kind not in _VARIADIC]
        missing = [one.name for one in named if one.default is one.empty and one.name not in self._positions]
        self._takes_any = Parameter.VAR_KEYWORD in kinds
        needs_positions = not self._takes_any and bool(kinds & {Parameter.POSITIONAL_ONLY, Parameter.VAR_POSITIONAL})
        is_open = len(self._positions) < len(given)
        self.is_open = is_open or hasattr(tool, "__wrapped__") and "__signature__" not in vars(tool)
        """Whether the tool's signature may not tell its arguments, as with `**keywords` or a decorator."""
        is_renamed = bool(missing) or not self._takes_any and self._wanted.keys().isdisjoint(self._positions)
        self._is_positional = needs_positions or is_renamed and not is_open
        if missing and not is_open and not self._fits_positions():
            raise Invalid(
                f"the undo of {name} needs the argument {missing[0]}, but gets only the recorded arguments of the "
                f"call: {', '.join(self._positions) or 'none'}. The result is in hf.call().result"
            )

    def arguments(self, recorded: Mapping[str, Any], is_json: bool = True) -> tuple[list[Any], dict[str, Any]]:
        """The undo gets them by their names, or in their order if its parameters have other names."""
        known = hints(getattr(self.function, "function", self.function))
        read: Callable[[Any, Any], Any] = restored if is_json else lambda _, value: value
        if self._is_positional:
            values = [recorded[name] for name in takewhile(recorded.__contains__, self._positions)]
            is_variadic = any(one.kind is one.VAR_POSITIONAL for one in self._wanted.values())
            types = chain((known.get(name, Any) for name in self._wanted), repeat(Any) if is_variadic else ())
            return list(map(read, types, values)), {}
        names = [name for name in recorded if self._takes_any or name in self._wanted]
        return [], {name: read(known.get(name, Any), recorded[name]) for name in names}

    def _fits_positions(self) -> bool:
        """A workflow calls the undo with the positional arguments of its step."""
        required = [one for one in self._wanted.values() if one.default is one.empty and one.kind not in _VARIADIC]
        unknown = [one for one in required if one.name not in self._positions]
        return len(required) <= len(self._positions) and all(one.kind is not one.KEYWORD_ONLY for one in unknown)


def _is_context(tool: Callable[..., Any], parameter: Parameter) -> bool:
    """Whether a framework supplies the argument, which no journal has."""
    kind = get_origin(hint := hints(tool).get(parameter.name)) or hint
    return getattr(kind, "__name__", "") in _CONTEXTS and str(kind.__module__).partition(".")[0] in _FRAMEWORKS
