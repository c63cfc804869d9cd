"""Tells the engine who asks for a call, and lets it repeat that agent's reads before a write."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from pydantic import TypeAdapter
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._execution.branches import below
from .._rules import CallRules
from .._values.encoding import hints, signature_of
from .cohorts import Cohorts


@dataclass(frozen=True)
class Reader:
    """A tool with `reads`."""

    rules: CallRules
    read: Callable[[Any], Any]
    """Calls the tool with these arguments, and gives what `ToolStep.compared` would. It may be `async`."""


@dataclass(frozen=True)
class Author:
    """A conversation with a model, or a node's own code."""

    path: str = ""
    readers: Callable[[], Mapping[str, Reader]] | None = None
    """Gives the reading tools of a model by their names. It is None for code."""


@dataclass(frozen=True)
class SharedState:
    """The facts that a framework's call needs for its `lock`, `reads` and `writes`."""

    author: Author = field(default_factory=Author)
    values: Callable[[], Mapping[str, Any]] | None = None
    """Gives the arguments as the tool gets them, validated and with their defaults."""
    compared: Callable[[Any], Any] | None = None
    """Takes what the step's function returned, and gives the JSON that is the same when nothing has changed."""

    def prepare(self, step: hf.Step, rules: CallRules, values: Mapping[str, Any]) -> hf.Step:
        """`values` has all arguments that the names need."""
        fields: dict[str, Any] = {"author": self.author.path}
        step._values = lambda: values
        if needed := {name: values[name] for name in rules.name_arguments}:
            fields["name_values"] = as_json(needed)
        if self.author.readers is not None:
            readers: Mapping[str, Reader] = {} if rules.effect == "pure" else self.author.readers()
            fields["readers"] = {name: _described(reader.rules) for name, reader in readers.items()}
            step._reread = lambda name, arguments: _repeating(name, readers[name], arguments)
        return step._with_fields(**fields)


def conversation_path(run: hf.Run, name: str, outer: str | None) -> str:
    """`outer` is the path of the conversation that has started this one.

    The agent of an adapter's own run is the run's first author, because it goes on in the thread's next run.
    """
    if outer is None and run._execution.event.get("framework"):
        return ""
    return Cohorts.of(run).begin(below(run._execution.branches.path(name) if outer is None else outer, name))


def validated(function: Any, arguments: Mapping[str, Any], names: list[str]) -> dict[str, Any]:
    """The arguments of these names by the function's hints and defaults. Wrong ones stay: their call is refused."""
    values: dict[str, Any] = dict(arguments)
    parameters = signature_of(function).parameters if callable(function) else {}
    for name in filter(parameters.__contains__, names):
        if name in arguments:
            with contextlib.suppress(TypeError, ValueError):
                values[name] = TypeAdapter(hints(function).get(name, Any)).validate_python(arguments[name])
        elif parameters[name].default is not parameters[name].empty:
            values[name] = getattr(parameters[name].default, "default", parameters[name].default)
    return values


def as_json(value: Any) -> Any:
    return to_jsonable_python(value, bytes_mode="base64", fallback=str)


def _described(rules: CallRules) -> dict[str, Any]:
    # Nothing is known of a function's names, so this one stands for them.
    reads: list[str] = [name if isinstance(name, str) else "$function" for name in rules.names("reads")]
    fields: dict[str, Any] = CallRules(effect="pure", reads=reads, timeout=rules.timeout, tags=rules.tags).fields()
    return fields | ({"recheck": as_json(rules.recheck)} if rules.recheck else {})


def _repeating(name: str, reader: Reader, arguments: Any) -> hf.Step:
    step: hf.Step = hf.Step(reader.read, arguments).options(name=name, arguments=arguments, returns=Any)
    step._rules = reader.rules
    return step
