"""Reads the input of a workflow, which a release with other parameters may have written.

The input of a workflow with one parameter is that argument itself, and otherwise an object with the arguments' names.
So a run also records the parameters of the code that has written its input.
"""

from __future__ import annotations

import inspect
from collections.abc import Mapping, Sequence
from typing import Any

from ._values.encoding import Mismatch, from_json, from_text


def arguments_of(
    text: str, written_for: Sequence[str] | None, signature: inspect.Signature, hints: Mapping[str, Any]
) -> dict[str, Any]:
    """Raises `Mismatch` if the code does not fit the input. `written_for` is None after a start by name."""
    names = list(signature.parameters)
    if written_for is None:
        written_for = names if len(names) <= 1 or isinstance(from_text(text), dict) else names[:1]
    elif len(written_for) == len(names) == 1:  # The only parameter may have been renamed.
        written_for = names
    if len(written_for) <= 1:
        given = {name: from_text(text, str if hints.get(name) is str else Any) for name in written_for}
    else:
        given = from_json(dict, from_text(text), "the input")
    try:
        signature.bind(**given)
    except TypeError as error:
        raise Mismatch(str(error)) from None
    return {name: from_json(hints.get(name, Any), value, name) for name, value in given.items()}
