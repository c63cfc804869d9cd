"""Describes what a caller of a race has returned or raised, so that the host can judge it."""

from __future__ import annotations

import dis
import enum
import numbers
from collections.abc import Iterable
from types import TracebackType

from ..errors import LeaseLost
from ._race_host import Message

# Libraries derive their own refusals from these, so only the types themselves count.
_MISTAKES: frozenset[type[BaseException]] = frozenset(
    {AttributeError, NameError, RecursionError, TypeError, UnboundLocalError, ZeroDivisionError}
)
_LONGEST_TEXT: int = 10_000
_DEEPEST_ANSWER: int = 6


class Results:
    """`refusals` are the classes of errors, and the answers, that the test expects."""

    def __init__(self, refusals: Iterable[object]) -> None:
        self._errors: list[type[BaseException]] = [LeaseLost]  # A fence refuses with it.
        self._answers: set[str] = set()
        for refusal in refusals:
            if isinstance(refusal, type) and issubclass(refusal, BaseException):
                self._errors.append(refusal)
            elif isinstance(refusal, BaseException) or callable(refusal):
                raise TypeError(f"a refusal must be the class of an error, or an answer such as 409, not {refusal!r}")
            else:
                self._answers.add(_text(refusal))

    def of_answer(self, answer: object) -> Message:
        text: str = _text(answer)
        is_refusal: bool = text in self._answers
        if (status := _status(answer)) is not None and status >= 500:
            return {"error": f"HTTP {status}", "errorType": text, "isRefusal": is_refusal, "isBug": status == 500}
        return {"value": None if answer is None else text[:_LONGEST_TEXT], "isRefusal": is_refusal}

    def of_error(self, error: BaseException) -> Message:
        kind: type[BaseException] = type(error)
        return {
            "error": f"{kind.__name__}: {error}"[:_LONGEST_TEXT].removesuffix(": "),
            "errorType": f"{kind.__module__}.{kind.__qualname__}",
            "isRefusal": isinstance(error, tuple(self._errors)),
            "isBug": kind in _MISTAKES or (kind in (IndexError, KeyError) and not _is_raised_on_purpose(error)),
        }


def _is_raised_on_purpose(error: BaseException) -> bool:
    """Tell `raise KeyError(name)` from a subscript that has failed."""
    last: TracebackType | None = error.__traceback__
    while last is not None and last.tb_next is not None:
        last = last.tb_next
    return last is None or last.tb_frame.f_code.co_code[last.tb_lasti] == dis.opmap["RAISE_VARARGS"]


def _status(answer: object) -> int | None:
    """The responses of Django, Flask, Starlette, requests and httpx have these two attributes."""
    try:
        status: object = getattr(answer, "status_code", None) if hasattr(answer, "headers") else None
    except Exception:  # A `__getattr__` may raise anything, and the caller has not failed.
        return None
    return int(status) if isinstance(status, int) else None


def _text(answer: object, depth: int = 0) -> str:
    """Of other objects than plain values only the class counts, because their `repr` may send a query."""
    if isinstance(answer, enum.IntEnum):
        return str(answer.value)
    if answer is None or isinstance(answer, (numbers.Number, str, bytes, enum.Enum)):
        return repr(answer)
    if depth < _DEEPEST_ANSWER:
        if isinstance(answer, (list, tuple)):
            return f"[{', '.join(_text(item, depth + 1) for item in answer)}]"
        if isinstance(answer, (set, frozenset)):
            return f"{{{', '.join(sorted(_text(item, depth + 1) for item in answer))}}}"
        if isinstance(answer, dict):
            items: list[str] = [f"{_text(name, depth + 1)}: {_text(item, depth + 1)}" for name, item in answer.items()]
            return f"{{{', '.join(sorted(items))}}}"
    return str(_status(answer) or f"<{type(answer).__name__}>")
