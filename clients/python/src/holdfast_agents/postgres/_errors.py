"""What an error of PostgreSQL means for another attempt."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from ..errors import Unavailable
from ._drivers import causes, is_of, sqlstate

_RACES: frozenset[str] = frozenset({"40001", "40P01"})
# The connection has failed, the server has too many, or it stops or starts.
_OUTAGES: tuple[str, ...] = ("08", "53300", "57P")
# The transaction has waited too long for a lock, or has idled too long.
_TIMEOUTS: frozenset[str] = frozenset({"55P03", "25P03"})


def is_race(error: BaseException) -> bool:
    """Whether the transaction has lost a deadlock or could not be serialized. The function may have wrapped that."""
    return sqlstate(error) in _RACES or error.__context__ is not None and sqlstate(error.__context__) in _RACES


def is_outage(error: BaseException) -> bool:
    if state := sqlstate(error):
        return state.startswith(_OUTAGES)
    return any(
        getattr(cause, "connection_invalidated", False)
        or is_of(cause, "psycopg", "OperationalError")
        or is_of(cause, "psycopg2", "OperationalError", "InterfaceError")
        or is_of(cause, "sqlalchemy.exc", "TimeoutError")
        for cause in causes(error)
    )


def sqlstates(error: BaseException | None) -> set[str]:
    """Those of the error, and of the errors during whose handling it was raised."""
    states: set[str] = set()
    for _ in range(20):
        if error is None:
            break
        states.add(sqlstate(error))
        error = error.__context__
    return states


def was_cut_off(error: BaseException) -> bool:
    return sqlstate(error) in _TIMEOUTS


@contextmanager
def timeouts_as_outages() -> Iterator[None]:
    """For a block in which Holdfast checks reads. A migration or a pause there says nothing about the call."""
    try:
        yield
    except Exception as error:
        if not was_cut_off(error):
            raise
        reason = str(error).partition("\n")[0]
        raise Unavailable(f"the reads could not be checked in time: {reason}") from error
