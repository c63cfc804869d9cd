"""A step's change in memory that cannot be stored. A replay that lacks it must not go on."""

from __future__ import annotations

import functools
import logging
import sys
from typing import Any

from .snapshots import is_library_file, is_scalar


def is_global(value: Any) -> bool:
    """Whether a variable of the program's own modules has this object. It is then no part of any run's state."""
    modules = (getattr(module, "__dict__", {}) for module in sys.modules.copy().values())
    own = (names.copy() for names in modules if not is_library_file(names.get("__file__")))
    return not is_scalar(value) and any(other is value for names in own for other in names.values())


def loss(step: str, place: str) -> str:
    return (
        f"the step {step} has changed {place}, which is a secret or no plain data, and so is not stored. A replay "
        "stops there: return the new value, or keep that object in a variable of a module if runs share it"
    )


@functools.lru_cache(1000)
def announce_loss(step: str, place: str) -> None:
    # A filter could turn `warnings.warn` into an exception, in a step that has had its effect.
    logging.getLogger("holdfast_agents").warning("%s", loss(step, place))
