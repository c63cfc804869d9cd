"""Stops a run at a named step, as a crash would, without ending the process."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Literal

import holdfast_agents as hf


class _Crash(BaseException):
    """It is no Exception, so that no handler of the application or its framework takes it for a failure."""


@contextmanager
def crash_at(step: str, when: Literal["before", "after"] = "after", *, occurrence: int = 1) -> Iterator[None]:
    """Ends the block when it reaches a step, and leaves the run as a crash would. Fails if the block never gets there.

    Args:
        step: The name of a step or a tool, or "model".
        when: "before" is just before the step's function is called. "after" is when it has returned, but its result
            is not recorded.
        occurrence: Which execution of the step within the block crashes, counted from 1.
    """
    if when not in ("before", "after"):
        raise ValueError(f'a crash happens "before" or "after" a step, not {when!r}')
    if occurrence < 1:
        raise ValueError(f"occurrences are counted from 1, not from {occurrence}")
    reached: list[str] = []

    def has_crashed() -> bool:
        return reached.count(step) >= occurrence

    def hook(point: str, call: hf.Call) -> None:
        if point == when:
            reached.append(call.name)
        if has_crashed():  # Steps that run at the same time get no further either.
            raise _Crash(f"the test crashed the run {when} the step {step!r}")

    remove = hf.add_step_hook(hook)
    try:
        yield
    except BaseException as error:
        if not _is_crash(error):
            raise
    finally:
        remove()
    if not has_crashed():
        steps = ", ".join(reached) or "none"
        raise AssertionError(f"occurrence {occurrence} of the step {step!r} was not reached. The steps were: {steps}")


def _is_crash(error: BaseException) -> bool:
    # Task groups wrap it in an exception group.
    return isinstance(error, _Crash) or any(_is_crash(member) for member in getattr(error, "exceptions", ()))
