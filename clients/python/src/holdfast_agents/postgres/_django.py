"""Transaction steps with Django, whose `execute_wrapper` tells the statements, and `post_init` the loaded rows."""

from __future__ import annotations

import importlib
import threading
from collections.abc import AsyncIterator, Iterator
from contextlib import AbstractAsyncContextManager, ExitStack, asynccontextmanager, contextmanager
from contextvars import ContextVar
from typing import Any

from .. import runs
from .._collisions import warn
from .._execution.recording import setting
from .._strict_reads import open_transaction
from . import _statements
from ._drivers import Statement, execute, is_of
from ._errors import spoils_connection
from ._keepalives import bounded_silence
from ._links import Body, Driver, Link, Mode, entered
from ._watch import Watch

_db: Any = importlib.import_module("django.db")
_transaction: Any = importlib.import_module("django.db.transaction")
_made: ContextVar[list[Any] | None] = ContextVar("holdfast_django_objects", default=None)
_main_connections: dict[str, Any] = {}
_OWN_BLOCK: str = "holdfast"


class _PrimaryRouter:
    """Lets a strict transaction read where it would write, because a replica is outside of it."""

    def db_for_read(self, model: Any, **hints: Any) -> str | None:
        return None if open_transaction.get() is None else str(_db.router.db_for_write(model, **hints))


_PRIMARY = _PrimaryRouter()


class DjangoLink(Link):
    @property
    def driver_connection(self) -> Any:
        return self.connection.connection

    async def set_up(self, setup: Body) -> None:
        with _using(self.connection):
            setup(self.connection)

    def savepoint(self) -> AbstractAsyncContextManager[Any]:
        return entered(self._atomic())

    async def run(self, *statements: str) -> None:
        if is_of(self.driver_connection, "psycopg", "Connection"):
            # Django's cursor cannot be told not to prepare them.
            execute(self.driver_connection, Statement("; ".join(statements)))
        else:
            await super().run(*statements)

    def count_hooks(self) -> int:
        return len(self.connection.run_on_commit)

    async def roll_back_to(self, savepoint: str, hooks: int) -> None:
        self.connection.set_rollback(False)
        del self.connection.run_on_commit[hooks:]
        await super().roll_back_to(savepoint, hooks)

    async def call(self, body: Body, watch: Watch | None, writes: bool, may_roll_back: bool = False) -> Any:
        if open_transaction.get() is not None and (routers := _db.router.routers) and _PRIMARY not in routers:
            _db.router.routers = [_PRIMARY, *routers]
        with _using(self.connection), ExitStack() as wrappers:
            for connection in _db.connections.all():
                if connection.vendor == "postgresql":
                    wrappers.enter_context(connection.execute_wrapper(_note_statement))
            return body(None) if watch is None else self._call_watched(body, watch)

    def _call_watched(self, body: Body, watch: Watch) -> Any:
        made: list[Any] = []

        def note_rows() -> None:
            # An object is marked as loaded only after its `post_init`, and one that is saved only after its INSERT.
            for instance in made:
                if not instance._state.adding and instance._state.db == self.connection.alias:
                    self._note(instance, watch)
            made.clear()

        def note_statement(execute: Any, text: Any, parameters: Any, many: bool, context: Any) -> Any:
            note_rows()
            result = execute(text, parameters, many, context)
            watch.note_statement(str(text), context["cursor"].rowcount, len(context["cursor"].description or ()))
            return result

        with setting(_made, made), self.connection.execute_wrapper(note_statement):
            try:
                return body(None)
            finally:
                note_rows()

    def _note(self, instance: Any, watch: Watch) -> None:
        model, connection = instance._meta.concrete_model._meta, self.connection
        fields = getattr(model, "pk_fields", [model.pk])
        key = {one.column: one.get_db_prep_value(getattr(instance, one.attname), connection) for one in fields}
        # psycopg's own classes of integers tell their size.
        key = {column: int(value) if isinstance(value, int) else value for column, value in key.items()}
        watch.note_row(connection.ops.quote_name(model.db_table), key, len(model.local_concrete_fields))

    @contextmanager
    def _atomic(self) -> Iterator[None]:
        block = _transaction.atomic(self.connection.alias)
        # With this mark Django allows `durable=True` directly inside. The step commits before anybody sees its result.
        block._from_testcase = _OWN_BLOCK
        with _using(self.connection), block:
            yield


class DjangoDriver(Driver):
    blocks = True
    nests_transactions = True

    def __init__(self, alias: str) -> None:
        self._alias = alias
        importlib.import_module("django.db.models.signals").post_init.connect(_note_object)
        importlib.import_module("django.db.backends.signals").connection_created.connect(_note_connection)
        if importlib.import_module("django.conf").settings.configured and alias in _db.connections:
            _note_connection(_db.connections[alias])

    @asynccontextmanager
    async def transaction(self, mode: Mode) -> AsyncIterator[Link]:
        _warn_in_test(self._alias)
        usual = _db.connections[self._alias]
        # A framework calls its tools in threads of its own, whose connections no request or worker closes.
        is_unowned = usual.connection is None and (run := runs.current.get()) is not None and run.checkpoints
        # Under ATOMIC_REQUESTS the thread's connection would commit only after the step.
        is_taken = usual.in_atomic_block or not usual.get_autocommit()
        connection = _db.connections.create_connection(self._alias) if is_taken else usual
        try:
            if is_taken:
                connection.set_autocommit(True)
            with ExitStack() as bounds:
                bounds.enter_context(bounded_silence(first := connection.connection))
                async with (link := DjangoLink(connection, blocks=True)).savepoint():
                    if connection.connection is not first:  # Django's health check has replaced it.
                        bounds.enter_context(bounded_silence(connection.connection))
                    await link.set_level(mode)
                    connection.on_commit(lambda: setattr(link, "has_committed", True))
                    connection.on_commit(link.note_end)
                    # The later commit hooks are the application's own work.
                    connection.on_commit(bounds.close)
                    yield link
        except Exception as error:
            if spoils_connection(error):
                connection.close()
            raise
        finally:
            if is_taken or connection.errors_occurred and connection.connection and not connection.is_usable():
                connection.close()
            elif is_unowned:
                connection.close_if_unusable_or_obsolete()

    def for_caller(self, blocks: bool) -> Driver | None:
        return None if _is_in_test(self._alias) else self

    def link(self, connection: Any) -> Link:
        return DjangoLink(connection, blocks=True)

    @contextmanager
    def shared_connection(self) -> Iterator[Any]:
        """The connection of this thread, for steps in any thread."""
        connection = _db.connections[self._alias]
        connection.inc_thread_sharing()
        try:
            yield connection
        finally:
            connection.dec_thread_sharing()


@contextmanager
def _using(connection: Any) -> Iterator[None]:
    """Let the models of this thread use the connection."""
    usual = _db.connections[connection.alias]
    _db.connections[usual.alias] = connection
    try:
        yield
    finally:
        _db.connections[usual.alias] = usual


def _note_connection(connection: Any, **_: Any) -> None:
    if threading.current_thread() is threading.main_thread() and connection.alias in _db.connections:
        _main_connections[connection.alias] = _db.connections[connection.alias]


def _is_in_test(alias: str) -> bool:
    blocks = getattr(_main_connections.get(alias), "atomic_blocks", ())
    return any(block._from_testcase is True for block in blocks)


def _warn_in_test(alias: str) -> None:
    if _is_in_test(alias):
        warn(
            "this tool has its own transaction, so it cannot see the rows of your test, and the test does not roll its "
            "writes back. Put the call under `with database.joined():`, or use django_db(transaction=True)"
        )


def _note_statement(execute: Any, text: Any, parameters: Any, many: bool, context: Any) -> Any:
    _statements.note(text, context["connection"].connection)
    return execute(text, parameters, many, context)


def _note_object(instance: Any, **_: Any) -> None:
    if (made := _made.get()) is not None:
        made.append(instance)
