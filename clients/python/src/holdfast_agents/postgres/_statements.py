"""Sees each statement of a user's function before it is sent, and stops those that would escape the transaction."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from .._execution.recording import setting
from .._logs import warn_once
from .._strict_reads import open_transaction
from ..errors import Error, Invalid
from ._errors import sqlstates
from ._sql_text import ends_transaction

_current: ContextVar[Statements | None] = ContextVar("holdfast_statements", default=None)

_QUOTED: re.Pattern[str] = re.compile(r"""\b[Ee]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|--[^\n]*|/\*.*?\*/""", re.DOTALL)
# pg_locks shows the same for a locking clause as for the check of a foreign key, so only the text tells them apart.
_LOCK: re.Pattern[str] = re.compile(
    r"\bFOR\s+(?:NO\s+KEY\s+|KEY\s+)?(?:UPDATE|SHARE)\b|(?:^|;)\s*LOCK\s|\bpg_(?:try_)?advisory_(?:xact_)?lock",
    re.IGNORECASE,
)
_SESSION_LOCK: re.Pattern[str] = re.compile(r"\bpg_(?:try_)?advisory_lock", re.IGNORECASE)
_VOLATILE: re.Pattern[str] = re.compile(
    r"\b(?:(?:now|random|timeofday|(?:clock|statement|transaction)_timestamp)\s*\(|current_time|localtime)",
    re.IGNORECASE,
)
_REFUSED_COMMIT: str = "HF004"


class Escaped(Invalid):
    """A function has tried something that its transaction cannot cover."""


class TransactionEnded(Error):
    """A function has ended its transaction itself, so a part of its work may have been committed."""

    def __init__(self, name: str) -> None:
        super().__init__(f"{name} has ended its transaction itself: remove COMMIT and ROLLBACK from its SQL")


class Statements:
    """`connection` is that of the driver, which lies below those of the ORMs."""

    def __init__(self, name: str, connection: Any, *, is_strict: bool, writes: bool, is_repeated: bool = False) -> None:
        self.takes_locks: bool = False
        self.is_volatile: bool = False
        """Whether a read has used the server's clock or random numbers."""
        self._name = name
        self._connection = connection
        self._is_strict = is_strict
        self._writes = writes
        self._must_not_end = writes or is_repeated
        self._is_open = True
        self._mistake: Escaped | None = None

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Raises a mistake also if the function has caught it."""
        try:
            with setting(_current, self), setting(open_transaction, self._name if self._is_strict else None):
                yield
        except Exception as error:
            self._raise_mistake(error)
            raise
        finally:
            self._is_open = False
        self._raise_mistake(None)

    def _note(self, text: str, connection: Any) -> None:
        if connection is not self._connection:
            self._report(
                "uses another connection than its own, so those statements are not checked and do not commit with "
                "it: pass its connection or session on, and name no other alias or bind"
            )
        elif self._has_ended:
            raise TransactionEnded(self._name)
        elif not self._writes:
            self.is_volatile |= _VOLATILE.search(text) is not None
            if ends_transaction(text):
                self._report("is a read, and must not end its transaction: remove COMMIT and ROLLBACK from its SQL")
        elif _LOCK.search(code := _QUOTED.sub(" ", text)):
            self.takes_locks = True
            if _SESSION_LOCK.search(code):
                self._report("would release its advisory lock before the commit: use pg_advisory_xact_lock")

    def _report(self, mistake: str) -> None:
        if self._is_strict:
            self._mistake = Escaped(f"the transaction {self._name} {mistake}")
            raise self._mistake
        warn_once(f"the transaction {self._name} {mistake}")

    def _raise_mistake(self, error: Exception | None) -> None:
        if _REFUSED_COMMIT in sqlstates(error):
            raise Escaped(f"the transaction {self._name} was rolled back: remove COMMIT from its SQL") from None
        if self._has_ended:
            raise TransactionEnded(self._name) from None
        if self._mistake is not None:
            raise self._mistake

    @property
    def _has_ended(self) -> bool:
        if not self._must_not_end:
            return False
        if hasattr(self._connection, "is_in_transaction"):  # asyncpg
            return not self._connection.is_closed() and not self._connection.is_in_transaction()
        return hasattr(self._connection, "info") and self._connection.info.transaction_status == 0


def are_watched() -> bool:
    # A task that a function has started may outlive it.
    return (statements := _current.get()) is not None and statements._is_open


def note(query: Any, connection: Any) -> None:
    if (statements := _current.get()) is not None and statements._is_open:
        statements._note(_text(query, connection), connection)


def _text(query: Any, connection: Any) -> str:
    """psycopg also takes bytes, composed SQL and template strings."""
    if isinstance(query, bytes):
        return query.decode(errors="replace")
    if hasattr(query, "as_string"):
        return str(query.as_string(connection))
    return " ".join(getattr(query, "strings", [str(query)]))
