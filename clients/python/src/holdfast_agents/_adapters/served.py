"""Finds the workflow behind whatever a user gives a worker to serve."""

from __future__ import annotations

import functools
from typing import Any

from ..errors import Invalid
from ..workflows import Workflow


@functools.singledispatch
def workflow_of(thing: object) -> Workflow[..., Any]:
    """Return the workflow that executes the runs of `thing`. Raises `Invalid` if it has none.

    Each adapter registers its classes when it is imported, so no framework is imported here.
    """
    if isinstance(thing, Workflow):
        return thing
    raise Invalid(
        f"an object of the class {type(thing).__name__} cannot be served: pass a function with @hf.workflow, "
        "durable(graph), an agent with HoldfastDurability, or DurableRunner(…).served(agent)"
    )
