"""Catches a forgotten `await` where it would pass for a yes, as in `if run.ask(…):`."""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable, Coroutine, Generator
from typing import Any, TypeVar, cast

Method = TypeVar("Method", bound=Callable[..., Coroutine[Any, Any, Any]])


class _Pending(Coroutine[Any, Any, Any]):
    """A coroutine without a truth value. A native one is always true."""

    def __init__(self, work: Coroutine[Any, Any, Any], name: str) -> None:
        self._work: Coroutine[Any, Any, Any] = work
        self._name: str = name

    def __bool__(self) -> bool:
        # From Python 3.12 on, the `repr` of a task asks for this.
        if sys._getframe(1).f_globals.get("__package__") == "asyncio":
            return True
        self.close()
        raise TypeError(f"run.{self._name} has no answer yet: write `await run.{self._name}(...)`")

    def __await__(self) -> Generator[Any, Any, Any]:
        return self._work.__await__()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._work, name)

    def send(self, value: Any) -> Any:
        return self._work.send(value)

    def throw(self, *error: Any) -> Any:
        return self._work.throw(*error)

    def close(self) -> None:
        self._work.close()


def true_only_when_awaited(method: Method) -> Method:
    @functools.wraps(method)
    def call(*args: Any, **keywords: Any) -> _Pending:
        return _Pending(method(*args, **keywords), method.__name__)

    return cast(Method, call)
