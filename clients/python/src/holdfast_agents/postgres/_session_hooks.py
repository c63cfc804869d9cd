"""Holds back the commit events of a SQLAlchemy session, whose own commit only releases a savepoint."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from typing import Any

import sqlalchemy


class _Intercepted:
    """Stands in for the listeners of one event. Listeners can still be added and removed through it."""

    def __init__(self, session: Any, event: str, receive: Callable[..., None]) -> None:
        self.real: Any = getattr(session.dispatch, event).for_modify(session.dispatch)
        self._receive = receive
        setattr(session.dispatch, event, self)

    def __call__(self, *arguments: Any) -> None:
        self._receive(*arguments)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.real, name)


class SessionHooks:
    def __init__(self, session: Any) -> None:
        self._session = session
        self._has_committed = False
        self._ended: list[Any] = []
        self._after_commit = _Intercepted(session, "after_commit", self._note_commit).real
        # Applications clear their pending tasks in this event, so it must follow the other one.
        self._after_end = _Intercepted(session, "after_transaction_end", self._note_end).real

    @property
    def are_pending(self) -> bool:
        return self._has_committed and bool(self._after_commit)

    def reload(self) -> None:
        """The function's own commit has expired the objects that the listeners would have seen."""
        for instance in list(self._session.identity_map.values()):
            if expired := sqlalchemy.inspect(instance).expired_attributes:
                with contextlib.suppress(sqlalchemy.exc.InvalidRequestError):  # Its row was deleted.
                    self._session.refresh(instance, set(expired))

    def fire(self, has_committed: bool) -> None:
        (self._after_commit if has_committed else self._session.dispatch.after_rollback)(self._session)
        for transaction in self._ended:
            self._after_end(self._session, transaction)

    def _note_commit(self, session: Any) -> None:
        self._has_committed = True

    def _note_end(self, session: Any, transaction: Any) -> None:
        if self.are_pending:
            self._ended.append(transaction)
        else:
            self._after_end(session, transaction)
