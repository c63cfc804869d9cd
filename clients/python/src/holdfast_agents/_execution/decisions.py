"""Tells an exception with which a workflow has decided to end from one that has only happened to it."""

from __future__ import annotations

import asyncio
import traceback

from .._values.hints import class_name
from ..errors import Error, ReceiveTimeout, RequestRefused, ResultTimeout, StepFailed, is_refused
from ..retries import Exceptions


def is_decision(error: BaseException, refusals: Exceptions) -> bool:
    if isinstance(error, (RequestRefused, refusals)) or is_refused(error) or is_timeout(error):
        return True
    if isinstance(error, StepFailed) and isinstance(error.__cause__, refusals):
        return True
    if isinstance(error, Error):
        return error._is_decided or any(_is_among(name, refusals) for name in error._error_types)
    # A task group raises the exceptions of all its tasks.
    members: object = getattr(error, "exceptions", None)
    return isinstance(members, tuple) and len(members) > 0 and all(is_decision(one, refusals) for one in members)


def is_timeout(error: BaseException) -> bool:
    """Whether a limit that the code has set has ended a wait. The `TimeoutError` of a socket is an outage."""
    if isinstance(error, (ReceiveTimeout, ResultTimeout)):
        return True
    modules = [frame.f_globals.get("__name__") for frame, _ in traceback.walk_tb(error.__traceback__)]
    return isinstance(error, asyncio.TimeoutError) and modules[-1:] in (["asyncio.tasks"], ["asyncio.timeouts"])


def error_types(error: BaseException) -> list[str]:
    """The classes by which another run may find the exception among its refusals."""
    if isinstance(error, Error) and error._error_types:
        return list(error._error_types)
    if isinstance(error, StepFailed) and error.__cause__ is not None:
        error = error.__cause__
    return [class_name(base) for base in type(error).__mro__ if issubclass(base, Exception)]


def _is_among(name: str, refusals: Exceptions) -> bool:
    if isinstance(refusals, tuple):
        return any(_is_among(name, one) for one in refusals)
    module, _, path = name.partition(":")
    # A class of a script has another module in a process that imports the script.
    is_same_module = module == refusals.__module__ or "__main__" in (module, refusals.__module__)
    return is_same_module and path == refusals.__qualname__
