"""Tells a step that cleans up from one that would go on with a cancelled run's work."""

from __future__ import annotations

import ast
import asyncio
import functools
import linecache
import sys
from types import CodeType, FrameType

from ..errors import Suspended

# The frames of a run's code end at the first frame of these modules.
_ROOTS: tuple[str, ...] = ("asyncio.events", "holdfast_agents.durable")


def is_cleaning_up() -> bool:
    """Whether the caller handles the exception that ends its run, or stands in a `finally` block.

    The second case matters if the cancellation comes when the `try` block has just ended without an exception.
    """
    if _ends_run(sys.exc_info()[1]):
        return True
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and (module := frame.f_globals.get("__name__", "")) not in _ROOTS:
        if not module.startswith("holdfast_agents."):
            code: CodeType = frame.f_code
            # A function that is defined inside such a block does not stand in it.
            blocks = (lines for lines in _finally_blocks(code.co_filename) if lines.start > code.co_firstlineno)
            if any(frame.f_lineno in lines for lines in blocks):
                return True
        frame = frame.f_back
    return False


def _ends_run(error: BaseException | None) -> bool:
    if error is None:
        return False
    members: tuple[BaseException, ...] = getattr(error, "exceptions", ())
    return isinstance(error, Suspended | asyncio.CancelledError) or any(map(_ends_run, (*members, error.__context__)))


@functools.cache
def _finally_blocks(file: str) -> list[range]:
    try:
        tree: ast.Module = ast.parse("".join(linecache.getlines(file)))
    except (SyntaxError, ValueError):
        return []
    blocks: list[list[ast.stmt]] = [block for node in ast.walk(tree) if (block := getattr(node, "finalbody", None))]
    return [range(block[0].lineno, (block[-1].end_lineno or 0) + 1) for block in blocks]
