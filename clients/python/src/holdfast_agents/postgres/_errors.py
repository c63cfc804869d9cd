"""What an error of PostgreSQL means for another attempt."""

from __future__ import annotations

import enum
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from ..calls import current_call
from ..errors import Unavailable
from ._client_errors import is_client_error
from ._drivers import causes, is_of, sqlstate


class Meaning(enum.Enum):
    REFUSAL = enum.auto()
    """The call itself is wrong, or its data forbid it."""
    RACE = enum.auto()
    OUTAGE = enum.auto()
    """The server cannot work now."""
    STANDBY = enum.auto()
    """A server that takes no writes says this to Holdfast's first statement. Later it is the function's mistake."""
    TIMEOUT = enum.auto()
    """An outage, unless the user has set that limit for the function."""
    MISFIT = enum.auto()
    """The code is ahead of its migration, or behind it."""


# The classes are those of appendix A of PostgreSQL's manual. The longest beginning counts. All other classes are
# refusals: they are about the statement (03, 09, 0B to 0Z, 20, 21, 24, 26, 27, 2B to 2F, 34, 38 to 3B, 42, 54, HV, P0),
# its data (22, 23, 44) or its transaction (25).
_MEANINGS: dict[str, Meaning] = {
    "08": Meaning.OUTAGE,  # connection exception
    "0A": Meaning.STANDBY,  # feature not supported, such as SERIALIZABLE on a standby
    "25006": Meaning.STANDBY,  # read-only transaction
    "25P03": Meaning.OUTAGE,  # idle in a transaction, as a paused worker is
    "25P04": Meaning.TIMEOUT,  # transaction timeout
    "28": Meaning.OUTAGE,  # invalid authorization, as while a password is replaced
    "3D": Meaning.OUTAGE,  # no such database, as during a restore
    "3F": Meaning.MISFIT,  # no such schema
    "40001": Meaning.RACE,  # serialization failure
    "40003": Meaning.OUTAGE,  # statement completion unknown
    "40P01": Meaning.RACE,  # deadlock
    "42703": Meaning.MISFIT,  # no such column
    "42P01": Meaning.MISFIT,  # no such table
    "53": Meaning.OUTAGE,  # insufficient resources
    "53400": Meaning.REFUSAL,  # the statement exceeds a configured limit
    "55000": Meaning.STANDBY,  # recovery is in progress
    "55P03": Meaning.TIMEOUT,  # lock timeout, or NOWAIT
    "57": Meaning.OUTAGE,  # operator intervention
    "57014": Meaning.TIMEOUT,  # statement timeout
    "58": Meaning.OUTAGE,  # system error
    "72": Meaning.RACE,  # snapshot too old
    "F0": Meaning.OUTAGE,  # configuration file error
    "XX001": Meaning.OUTAGE,  # corrupted data; extensions report wrong arguments as XX000
    "XX002": Meaning.OUTAGE,  # corrupted index
}
_LIBRARIES: frozenset[str] = frozenset({"asyncpg", "django", "psycopg", "psycopg2", "sqlalchemy"})
# The transaction has waited too long for a lock, or has idled too long.
_TIMEOUTS: frozenset[str] = frozenset({"55P03", "25P03"})


class Restart(Exception):
    """The transaction has ended without a commit, and the next try knows better."""


@dataclass
class Progress:
    """How far a transaction has got, which decides whose fault an error is."""

    has_called: bool = False
    """Whether a function of the user has begun."""
    own_timeout: float | None = None
    """The monotonic time from which Holdfast's own lock timeout can end a statement."""

    def must_wait(self, error: BaseException) -> bool:
        """Whether a step waits although the server answers, because a migration or a failover is under way."""
        meaning = meaning_of(error)
        if meaning is Meaning.MISFIT:
            # A model may have written the SQL, and no migration would bring the column that it has made up.
            if (call := current_call()) is not None and call._findings.is_by_model:
                return False
            # Code that has made an exception of its own from this one has expected it.
            return type(error).__module__.partition(".")[0] in _LIBRARIES
        if not self.has_called:
            return meaning in (Meaning.STANDBY, Meaning.TIMEOUT)
        return was_cut_off(error) and self.own_timeout is not None and time.monotonic() >= self.own_timeout


def meaning_of(error: BaseException) -> Meaning:
    state = sqlstate(error)
    # A migration has changed the columns of a prepared statement, which a new connection prepares again.
    sources = (getattr(getattr(cause, "diag", None), "source_function", None) for cause in causes(error))
    if state == "0A000" and "RevalidateCachedQuery" in sources:
        return Meaning.OUTAGE
    return _MEANINGS.get(state) or _MEANINGS.get(state[:2], Meaning.REFUSAL)


def spoils_connection(error: BaseException) -> bool:
    """A connection to a former primary stays open, and would never take a write again."""
    return meaning_of(error) in (Meaning.STANDBY, Meaning.OUTAGE)


def is_race(error: BaseException) -> bool:
    """Whether the transaction has lost a deadlock or could not be serialized. The function may have wrapped that."""
    return Meaning.RACE in (meaning_of(error), meaning_of(error.__context__ or error))


def is_refusal(error: BaseException) -> bool:
    """Whether the error would end the step."""
    is_passing = isinstance(error, Unavailable) or is_race(error) or is_outage(error)
    return not is_passing and meaning_of(error) is Meaning.REFUSAL


def is_outage(error: BaseException) -> bool:
    if sqlstate(error):
        return meaning_of(error) is Meaning.OUTAGE
    return not is_client_error(error) and any(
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
