"""When a step or a tool is tried again. The program `holdfast` counts and waits; exceptions are judged here."""

from __future__ import annotations

import asyncio
import concurrent.futures
import errno
import socket
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar, Literal

from ._durations import Seconds, keep_seconds
from ._effect_watch import Unbounded
from .errors import Invalid, NotStorable, Refused, RequestRefused, Unavailable, to_answer

Exceptions = type[Exception] | tuple[type[Exception], ...]

_NO_ROUTE: tuple[int, ...] = (errno.EHOSTUNREACH, errno.ENETUNREACH)
# These are one class only since Python 3.11.
_TIMEOUTS: tuple[type[Exception], ...] = (TimeoutError, asyncio.TimeoutError, concurrent.futures.TimeoutError)


@dataclass(frozen=True, kw_only=True)
class Retry:
    """How a call with an unknown outcome is repeated. Unless it is fixed, each pause is random up to its limit.

    Args:
        first_pause: The limit of the first pause, in seconds; 0.1 by default.
        factor: How that limit grows with each attempt; 2 by default.
        longest_pause: The seconds at which the growth ends; 20 by default.
        total_time: The seconds for which the call is tried after its first failure; 120 unless it has `attempts`.
        on: The exceptions after which it is tried again. A call that exceeds its time limit always is.
        never: Exceptions after which it is not, although `on` includes them.
        pause: A fixed pause in seconds, for polling, in place of the first three.
        exhausted: What follows the last attempt of a call with an effect. With "ask", a person is asked. With "fail",
            the step raises `StepFailed`; if the run then fails, the step's own undo is left out. "undo" is like "fail",
            but that undo is made too, and gets the result None.
    """

    first_pause: float | None = None
    factor: float | None = None
    longest_pause: float | None = None
    total_time: float | None = None
    on: Exceptions = Exception
    never: Exceptions = ()
    pause: float | None = None
    exhausted: Literal["ask", "fail", "undo"] = "ask"
    _key_lifetime: ClassVar[float | None] = None
    """For how many seconds the other side remembers an idempotency key, if that is known."""

    if TYPE_CHECKING:

        def __init__(
            self,
            *,
            first_pause: Seconds | None = None,
            factor: float | None = None,
            longest_pause: Seconds | None = None,
            total_time: Seconds | None = None,
            on: Exceptions = Exception,
            never: Exceptions = (),
            pause: Seconds | None = None,
            exhausted: Literal["ask", "fail", "undo"] = "ask",
        ) -> None: ...

    def __post_init__(self) -> None:
        keep_seconds(self, "first_pause", "longest_pause", "total_time", "pause")
        check_exceptions("'on' of a Retry", self.on)
        check_exceptions("'never' of a Retry", self.never)

    @property
    def _names_exceptions(self) -> bool:
        return self.on is not Exception or self.never != ()

    def _fields(self) -> dict[str, Any]:
        names = ("first_pause", "factor", "longest_pause", "total_time", "pause", "exhausted")
        return {name: getattr(self, name) for name in names}


def check_exceptions(name: str, given: object) -> None:
    kinds: tuple[Any, ...] = given if isinstance(given, tuple) else (given,)
    if not all(isinstance(kind, type) and issubclass(kind, Exception) for kind in kinds):
        raise Invalid(f"{name} must be a class of exceptions or a tuple of them, not {given!r}")


def failure_answer(error: Exception, retry: Retry | None, refusals: Exceptions | None) -> dict[str, Any]:
    """Make the `error` of an answer, with what the exception means for another attempt."""
    if isinstance(error, refusals or ()) and not isinstance(error, NotStorable):
        return to_answer(Refused(f"{type(error).__name__}: {error}"))
    if isinstance(error, RequestRefused):  # Another attempt would send the same key, and get the same refusal.
        return to_answer(Refused(str(error)))
    answer: dict[str, Any] = to_answer(error)
    is_excluded = retry is not None and (not isinstance(error, retry.on) or isinstance(error, retry.never))
    # A result that cannot be stored would be the same in another attempt.
    if is_excluded or isinstance(error, NotStorable | Unbounded):
        return answer | {"cause": "permanent"}
    return answer | {"cause": "outage"} if is_outage(error) else answer


def is_outage(error: BaseException) -> bool:
    """HTTP clients and SDKs raise classes of their own, but keep the error of the socket among the causes."""
    seen: set[int] = set()
    left: list[BaseException | None] = [error]
    while left:
        if (one := left.pop()) is None or id(one) in seen:
            continue
        if isinstance(one, (ConnectionError, *_TIMEOUTS, socket.gaierror, Unavailable)):
            return True
        if isinstance(one, OSError) and one.errno in _NO_ROUTE:
            return True
        seen.add(id(one))
        left += [one.__cause__, one.__context__]
    return False
