"""Warns where an option and a parameter of the user's function have the same name."""

from __future__ import annotations

import inspect
import warnings


def warn(message: str) -> None:
    """Point at the user's line, however many frames of this package lie between."""
    frame, level = inspect.currentframe(), 1
    while frame is not None and str(frame.f_globals.get("__package__")).partition(".")[0] == __package__:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, stacklevel=level)
