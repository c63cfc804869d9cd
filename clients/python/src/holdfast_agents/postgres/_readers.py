"""Makes a pure transaction, and repeats it inside a write."""

from __future__ import annotations

import contextlib
import json
import threading
import uuid
from collections import OrderedDict
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from .._values.encoding import Mismatch, hints, signature_of, to_json
from .._values.results import record, replay
from ..calls import current_call
from ..errors import Invalid, NotStorable, storable
from ._arguments import fresh
from ._check import Sighting
from ._client_errors import marking_client_errors
from ._comparing import compared, differing_field, has_unnamed_items
from ._drivers import is_of, sqlstate
from ._errors import Restart, is_outage, is_race
from ._links import Link
from ._reads import MOST_ROWS, Note, digest, read_name, row_tag
from ._statements import Escaped, Statements, TransactionEnded
from ._watch import Watch

_LONGEST_ARGUMENTS: int = 2048
_MOST_KEPT: int = 1024

Invoke = Callable[[Any, Mapping[str, Any]], Any]
"""Calls the user's function with a connection or a session, and with its other arguments."""


@dataclass(frozen=True)
class Outcome:
    value: Any = None
    error: Exception | None = None
    is_volatile: bool = False


class Reader:
    def __init__(
        self, name: str, function: Callable[..., Any], invoke: Invoke, paths: list[str], is_strict: bool, browses: bool
    ) -> None:
        self.name, self.function, self._invoke, self._paths = name, function, invoke, paths
        self.is_strict = is_strict
        self.browses = browses
        self._rolls_back = False
        """Whether the function has once rolled its session back, so that its repetitions need savepoints."""
        self._kept: OrderedDict[str, Mapping[str, Any]] = OrderedDict()
        self._lock: threading.Lock = threading.Lock()

    async def call(
        self, link: Link, arguments: Mapping[str, Any], watch: Watch | None, is_repeated: bool = False
    ) -> Outcome:
        """An error such as "not found" is something that the caller learns. An outage is not."""
        link.progress.has_called = True
        statements = Statements(
            self.name, link.driver_connection, is_strict=self.is_strict, writes=False, is_repeated=is_repeated
        )
        given = arguments if current_call() is None else fresh(arguments)
        may_roll_back = is_repeated and self._rolls_back or link.is_joined and watch is None
        try:
            with statements.watched(), marking_client_errors(link.driver_connection):
                value = await link.call(lambda handle: self._invoke(handle, given), watch, False, may_roll_back)
            return Outcome(value, is_volatile=statements.is_volatile)
        except TransactionEnded:
            if may_roll_back:
                raise Escaped(f"the read {self.name} has ended its transaction: roll back only its session") from None
            self._rolls_back = True
            raise Restart from None
        except Exception as error:
            if is_outage(error) or is_race(error) or link.progress.must_wait(error) or isinstance(error, Escaped):
                raise
            return Outcome(error=error)

    async def tags(
        self, link: Link, arguments: Mapping[str, Any], outcome: Outcome, watch: Watch, may_have_secrets: bool
    ) -> dict[str, str]:
        """Call this in the transaction of the read, so that the digests are those of its snapshot."""
        is_small = sum(map(len, watch.rows.values())) <= MOST_ROWS
        loaded = {table: sorted(keys) for table, keys in watch.rows.items() if is_small and not watch.unshown}
        seen = await self._inspect(link, [{"table": table, "keys": keys} for table, keys in loaded.items()])
        store, rows = seen["store"], dict[str, str]()
        tables = sorted({table for table, _, is_view in seen["tables"] if not is_view})
        are_known = bool(store) and not watch.has_lost_locks
        is_by_rows = (
            are_known
            and tables == sorted({look["table"] or "" for look in seen["looks"]})
            and all(look["rows"] and all(look["rows"]) for look in seen["looks"])
        )
        for keys, look in zip(loaded.values(), seen["looks"], strict=True) if is_by_rows else ():
            for key, state in zip(keys, look["rows"], strict=True):
                rows.update([row_tag(store, (look["table"], key), state[0])])
        stored = self.stored(arguments, _LONGEST_ARGUMENTS)
        is_complete = len(stored) == len(arguments)
        kept = self._keep(arguments) if may_have_secrets or not is_complete else None
        result = self.digest(outcome)
        note = Note(
            self.name, stored, digest(stored), kept, is_complete, tables if are_known else None, is_by_rows, result
        )
        shown = {name: data for name, (data, _) in stored.items()}
        return rows | {read_name(store, self.name, shown, "" if is_complete else kept or ""): note.tag}

    async def repeat(self, link: Link, note: Note, of_write: Mapping[str, Any]) -> Sighting | None:
        """None if the arguments are lost."""
        if (arguments := self._restored(note, of_write)) is None:
            return None
        watch = Watch()
        async with link.read_only():
            outcome = await self.call(link, arguments, watch)
        tables = {_short(table): table for table in note.tables or ()}
        names = {table: tables.get(_short(table)) for table in watch.rows}
        is_by_rows = not watch.unshown and None not in names.values()
        rows = {(names[table] or "", key) for table, keys in watch.rows.items() for key in keys}
        # Release 0.4.0 has compared each list as a whole, whatever `compare` said.
        is_same_whole = self._paths and outcome.error is None and note.digest == digest({"result": self._json(outcome)})
        return Sighting(str(note.digest) if is_same_whole else self.digest(outcome), rows if is_by_rows else None)

    @staticmethod
    async def _inspect(link: Link, wanted: list[dict[str, Any]]) -> Any:
        try:
            return await link.ask("inspect", wanted=wanted)
        except Exception as error:
            # A statement of the function has failed. Its transaction then answers nothing more.
            if sqlstate(error) != "25P02" and not is_of(error, "django.db.transaction", "TransactionManagementError"):
                raise
            return {"store": "", "tables": [], "looks": []}

    def digest(self, outcome: Outcome) -> str:
        if outcome.error is not None:
            return digest({"error": [type(outcome.error).__name__, str(outcome.error)]})
        result = self._json(outcome)
        if self.is_strict and self._paths and has_unnamed_items(result):
            raise Invalid(f"{self.name} has compare, but the items of its list have no fields: return dicts or models")
        return digest({"result": compared(result, self._paths)})

    def text(self, outcome: Outcome) -> str:
        if outcome.error is not None:
            return storable(f"{type(outcome.error).__name__}: {outcome.error}".partition("\n")[0])
        return json.dumps(self._json(outcome), ensure_ascii=False)

    def difference(self, first: Outcome, second: Outcome) -> str:
        return differing_field(self._json(first), self._json(second), self._paths)

    def _json(self, outcome: Outcome) -> Any:
        return to_json(outcome.value, f"the result of {self.name}")

    def restored(self, stored: Mapping[str, Any]) -> dict[str, Any] | None:
        """None if the arguments no longer fit the function's hints."""
        known = hints(self.function)
        try:
            return {name: replay(one[0], one[1], known.get(name, Any)) for name, one in stored.items()}
        except Mismatch:
            return None

    def stored(self, arguments: Mapping[str, Any], room: int) -> dict[str, Any]:
        stored: dict[str, Any] = {}
        for name, value in arguments.items():
            # Such as the context that a framework gives its tools.
            with contextlib.suppress(NotStorable, RecursionError):
                form = list(record(value, hints(self.function).get(name, Any), name))
                if (size := len(json.dumps(form))) <= room:
                    stored[name], room = form, room - size
        return stored

    def _keep(self, arguments: Mapping[str, Any]) -> str:
        key = uuid.uuid4().hex[:12]
        with self._lock:
            self._kept[key] = arguments
            if len(self._kept) > _MOST_KEPT:
                self._kept.popitem(last=False)
        return key

    def _restored(self, note: Note, of_write: Mapping[str, Any]) -> Mapping[str, Any] | None:
        is_unmasked = digest(note.arguments) == note.check
        if not (is_unmasked and note.is_complete) and (kept := self._kept.get(note.kept or "")) is not None:
            return kept
        if not is_unmasked or (arguments := self.restored(note.arguments)) is None:
            return None
        if note.is_complete:
            return arguments
        # Another process has made the read. A framework gives the same context to the write.
        names = signature_of(self.function).parameters
        return {name: value for name, value in of_write.items() if name in names} | arguments


def _short(table: str) -> str:
    return table.rpartition(".")[2].strip('"')
