"""Finds the workflow behind whatever a user gives a worker to serve."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from .errors import Invalid

if TYPE_CHECKING:
    from .workflows import Workflow


def workflow_of(thing: object) -> Workflow[..., Any]:
    """Return the workflow that executes the runs of `thing`. Raises `Invalid` if it has none."""
    from .workflows import Workflow  # That module imports the worker, which imports this one.

    if isinstance(thing, Workflow):
        return thing
    raise Invalid(f"a {type(thing).__name__} cannot be served: pass a function with @hf.workflow")
