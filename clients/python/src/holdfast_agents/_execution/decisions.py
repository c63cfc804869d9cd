"""Tells an exception with which a workflow has decided to end from one that has only happened to it."""

from __future__ import annotations

from .._logs import warn_once
from ..errors import RequestRefused, StepFailed, is_refused
from ..retries import Exceptions


def is_decision(error: BaseException, refusals: Exceptions) -> bool:
    if isinstance(error, (RequestRefused, refusals)) or is_refused(error):
        return True
    if isinstance(error, StepFailed):
        return error._is_decided or isinstance(error.__cause__, refusals)
    # A task group raises the exceptions of all its tasks.
    members: object = getattr(error, "exceptions", None)
    return isinstance(members, tuple) and len(members) > 0 and all(is_decision(one, refusals) for one in members)


def warn_of_missing_refusals(workflow: str) -> None:
    warn_once(
        f"any exception undoes the steps of the workflow {workflow!r}, also a bug or a missing package. Name those "
        "that should, as in @hf.workflow(refusals=OutOfStock) or refusals=(); refusals=Exception keeps this rule"
    )
