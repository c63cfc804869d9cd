"""Describes a branch by the arguments with which it began, so that its recorded ids and times stay with it.

`asyncio.as_completed`, sets and threads begin their branches in another order in each execution. The description is
only a preference: a step whose branch looks different in a replay gets the next recorded value.
"""

from __future__ import annotations

import functools
import inspect
import itertools
from collections.abc import Iterable
from contextvars import ContextVar
from typing import Any

from .._values.encoding import SCALARS
from .captures import State, digest

_MOST_MEMBERS: int = 20
current: ContextVar[str | None] = ContextVar("holdfast_branch_arguments", default=None)


def enter(work: Iterable[Any]) -> None:
    """Begin a branch in the current context. `work` is its coroutine, or its function and arguments."""
    current.set(digest([current.get(), [_described(value, depth=3) for value in work]]))


def _described(value: Any, depth: int) -> Any:
    if type(value) in SCALARS:
        return None if type(value) is float else value  # A float is often a time.
    if depth == 0:
        return None
    members: Iterable[Any]
    if inspect.iscoroutine(value) and (frame := value.cr_frame) is not None:
        # Other branches may change the containers that this one has only captured.
        shared = frame.f_code.co_freevars
        own = (one for name, one in frame.f_locals.items() if name not in shared or type(one) in SCALARS)
        members = [frame.f_code.co_name, *own]
    elif type(value) is functools.partial:
        members = [*value.args, *value.keywords.values()]
    elif type(value) is dict or issubclass(type(value), (list, tuple)):
        members = value.values() if type(value) is dict else value
    elif callable(value):
        return None
    else:
        state = State(value)
        return state.names or (state.description if state.is_complete else state.texts)
    return [_described(member, depth - 1) for member in list(itertools.islice(members, _MOST_MEMBERS))]
