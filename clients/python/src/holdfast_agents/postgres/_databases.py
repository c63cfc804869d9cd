"""Declares tools that are transactions."""

from __future__ import annotations

import functools
import inspect
import logging
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any, ClassVar, Concatenate, ParamSpec, Protocol, TypeVar, overload

from .. import _outboxes, _strict_reads
from .._blocking import finish
from .._durations import Seconds
from .._execution.recording import setting
from .._rules import Approve, Names, Recheck
from .._values.encoding import read_signature, set_annotations
from ..errors import Invalid, Unavailable
from ..retries import Retry
from ..tools import Tool
from ._committed_runs import CommittedRuns
from ._connections import Connections
from ._drivers import is_of
from ._isolation import MODES, Isolation
from ._links import Driver
from ._psycopg import PsycopgDriver
from ._readers import Reader
from ._strict import StrictReads
from ._transactions import Transactions
from ._writes import Writer

P = ParamSpec("P")
T = TypeVar("T")
MustRead = bool | Tool[..., Any] | Sequence[Tool[..., Any]]
_log: logging.Logger = logging.getLogger("holdfast_agents")
_THIRTY_DAYS: float = 30 * 86_400.0
_open: ContextVar[tuple[BaseDatabase, Any] | None] = ContextVar("holdfast_transaction", default=None)
"""The database whose function is running, and that function's connection or session."""


@dataclass(frozen=True, kw_only=True)
class _UntilAnswered(Retry):
    """The key's row knows whether a transaction has committed, so it is worth waiting for the database."""

    _key_lifetime: ClassVar[float | None] = _THIRTY_DAYS


class _Declares(Protocol):
    def __call__(self, function: Callable[Concatenate[Any, P], T], /) -> Tool[P, T]: ...


class _DeclaresPlain(Protocol):
    def __call__(self, function: Callable[P, T], /) -> Tool[P, T]: ...


class _Declared:
    """A user's function without its first parameter."""

    def __init__(self, database: BaseDatabase, function: Callable[..., Any], name: str) -> None:
        signature = read_signature(function, with_types=True)
        parameters = list(signature.parameters.values())
        if any(one.kind not in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY) for one in parameters):
            raise Invalid(f"the transaction {name} can take only arguments with names")
        if database._passes_handle and not parameters:
            raise Invalid(f"the transaction {name} must take its connection or session as its first argument")
        self._database, self._function = database, function
        self._handle = parameters[0].name if database._passes_handle else None
        self.signature = signature.replace(parameters=parameters[bool(self._handle) :])
        self.transact: Callable[[Mapping[str, Any]], Any]

    def invoke(self, handle: Any, arguments: Mapping[str, Any]) -> Any:
        keywords = {self._handle: handle, **arguments} if self._handle else arguments

        async def invoke_async() -> Any:
            with setting(_open, (self._database, handle)):
                return await self._function(**keywords)

        if inspect.iscoroutinefunction(self._function):
            return invoke_async()
        with setting(_open, (self._database, handle)):
            return self._function(**keywords)

    def call(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        arguments = self.signature.bind(*args, **kwargs).arguments
        # A transaction that calls another one stays one transaction.
        if (outer := _open.get()) is not None and outer[0] is self._database:
            return self.invoke(outer[1], arguments)
        work = self.transact(arguments)
        return work if inspect.iscoroutinefunction(self._function) else finish(work)

    def as_function(self) -> Callable[..., Any]:
        """Frameworks read the signature, the hints and the docstring of this."""

        def blocking(*args: Any, **kwargs: Any) -> Any:
            return self.call(args, kwargs)

        async def waiting(*args: Any, **kwargs: Any) -> Any:
            return await self.call(args, kwargs)

        outer: Any = waiting if inspect.iscoroutinefunction(self._function) else blocking
        functools.update_wrapper(outer, self._function)
        outer.__signature__ = self.signature
        hints = {name: parameter.annotation for name, parameter in self.signature.parameters.items()}
        hints["return"] = self.signature.return_annotation
        set_annotations(outer, {name: hint for name, hint in hints.items() if hint is not inspect.Signature.empty})
        return outer  # type: ignore[no-any-return]


class BaseDatabase:
    _passes_handle: ClassVar[bool]

    def __init__(self, driver: Driver, strict: bool, setup: Callable[[Any], Any] | None) -> None:
        self._driver = driver
        self._strict = strict
        self._readers: dict[str, Reader] = {}
        self._connections = Connections(driver, setup)
        strict_reads = StrictReads(self._connections, self._readers)
        self._transactions = Transactions(self._connections, strict_reads)
        self._committed_runs = CommittedRuns(driver)
        _outboxes.register(self._committed_runs)
        if strict:
            _strict_reads.register(strict_reads)
        if inspect.iscoroutinefunction(setup):
            self._require_kind(setup, "setup")

    def _read(
        self, function: Any, name: str | None, compare: Sequence[str], strict: bool | None, browsing: bool, **rules: Any
    ) -> Any:
        if function is None:
            return functools.partial(self._read, name=name, compare=compare, strict=strict, browsing=browsing, **rules)
        name = name or function.__name__
        if strict and not self._strict:
            raise Invalid(f"the read {name} cannot be strict, because its database has strict=False")
        if browsing and (strict is False or not self._strict):
            raise Invalid(f"the read {name} has browsing=True, which needs a strict database and replaces strict=False")
        declared = self._declared(function, name)
        known = self._readers.get(name)
        if known is not None and _origin(known.function) != _origin(function):
            raise Invalid(f"this database has two reads named {name}: give one of them another name=…")
        compared = [compare] if isinstance(compare, str) else list(compare)
        is_strict = self._strict and strict is not False
        reader = self._readers[name] = Reader(name, function, declared.invoke, compared, is_strict, browsing)
        declared.transact = functools.partial(self._transactions.read, reader)
        if rules["timeout"] is None:  # Any policy would also repeat the attempts that exceed the user's own limit.
            rules["retry"] = Retry(total_time=_THIRTY_DAYS, on=Unavailable)
        return Tool(declared.as_function(), name=name, effect="pure", tags=_tags(is_strict), **rules)

    def _write(
        self, function: Any, name: str | None, must_read: MustRead, isolation: Isolation | None, **rules: Any
    ) -> Any:
        if function is None:
            return functools.partial(self._write, name=name, must_read=must_read, isolation=isolation, **rules)
        name = name or function.__name__
        if isolation is not None and isolation not in MODES:
            raise Invalid(f"the isolation of {name} must be one of {', '.join(map(repr, MODES))}, not {isolation!r}")
        rules |= {"must_read": _required_readers(name, must_read), "tags": _tags(self._strict)}
        declared = self._declared(function, name)
        writer = Writer(name, function, declared.invoke, self._readers, self._strict, isolation)
        declared.transact = functools.partial(self._transactions.write, writer)
        retry = _UntilAnswered(total_time=_THIRTY_DAYS)
        tool = Tool(declared.as_function(), name=name, effect="idempotent", retry=retry, **rules)
        tool._counts_rows = True
        return tool

    def _declared(self, function: Callable[..., Any], name: str) -> _Declared:
        if isinstance(function, Tool):
            raise Invalid(f"{name} has @hf.tool already: give its rules to read or write instead")
        self._require_kind(function, name)
        return _Declared(self, function, name)

    def _require_kind(self, function: Callable[..., Any], name: str) -> None:
        blocks = not inspect.iscoroutinefunction(function)
        if self._driver.blocks is None:
            self._driver.blocks = blocks
        # A write repeats reads on its own connection.
        if self._driver.blocks != blocks:
            kind = "a plain function" if self._driver.blocks else "an async function"
            raise Invalid(f"{name} must be {kind}, because this database's connections are of that kind")

    @contextmanager
    def _joined(self, connection: Any) -> Iterator[None]:
        link = self._driver.link(connection)
        link.is_joined = True
        earlier, self._connections.joined = self._connections.joined, link
        try:
            yield
        finally:
            self._connections.joined = earlier


class Database(BaseDatabase):
    """Declares tools that are transactions of psycopg or SQLAlchemy. Each gets its connection or session first.

    Pass it to `hf.serve` too, so that the worker relays what `start` and `send` write in your transactions.

    Args:
        source: For SQLAlchemy, an engine or a `sessionmaker`, blocking or async. For psycopg, a URL or a pool of
            `psycopg_pool`. With a URL, the first tool decides whether all are blocking or async.
        strict: True checks every read of an author before each of its effects. False checks a read only if a write
            touches the same rows or tables.
        setup: Gets the connection at the beginning of each transaction of a tool, to set a tenant or a role.
    """

    _passes_handle = True

    def __init__(self, source: Any, *, strict: bool = True, setup: Callable[[Any], Any] | None = None) -> None:
        if isinstance(source, str) or is_of(source, "psycopg_pool", "ConnectionPool", "AsyncConnectionPool"):
            super().__init__(PsycopgDriver(source), strict, setup)
        elif (
            is_of(source, "sqlalchemy", "Engine")
            or is_of(source, "sqlalchemy.orm", "sessionmaker")
            or is_of(source, "sqlalchemy.ext.asyncio", "AsyncEngine", "async_sessionmaker")
        ):
            from ._sqlalchemy import SQLAlchemyDriver

            super().__init__(SQLAlchemyDriver(source), strict, setup)
        else:
            raise Invalid(
                f"a Database needs a URL, a pool of psycopg, or an engine or a sessionmaker of SQLAlchemy, not a "
                f"{type(source).__name__}: each step opens its own transaction. For Django use DjangoDatabase"
            )

    @overload
    def read(self, function: Callable[Concatenate[Any, P], T], /) -> Tool[P, T]: ...
    @overload
    def read(
        self,
        *,
        name: str | None = None,
        compare: Sequence[str] = (),
        timeout: Seconds | None = None,
        reads: Names = (),
        recheck: Recheck = False,
        strict: bool | None = None,
        browsing: bool = False,
    ) -> _Declares: ...
    def read(
        self,
        function: Callable[..., Any] | None = None,
        *,
        name: str | None = None,
        compare: Sequence[str] = (),
        timeout: Seconds | None = None,
        reads: Names = (),
        recheck: Recheck = False,
        strict: bool | None = None,
        browsing: bool = False,
    ) -> Any:
        """Declare a pure tool that reads in one snapshot. A later write commits only if that is still true.

        Args:
            function: It returns plain data, and no objects of the ORM. It may be called again inside a write.
            name: The name that the model sees; the function's by default.
            compare: The fields of the result that count when the read is repeated; all by default. Leave out those
                that differ each time, such as an age. In a list they are the fields of each item.
            timeout: The seconds after which an attempt is given up; 600 as a step.
            reads: Declared names, for a write of other stores that rests on this read.
            recheck: Repeats this read before each write of those names. A strict read needs no such option.
            strict: False has the read checked only by a write that touches the same rows or tables.
            browsing: True for a list, a search or a report. The read then counts only for the writes that name it in
                `must_read`.
        """
        return self._read(function, name, compare, strict, browsing, timeout=timeout, reads=reads, recheck=recheck)

    @overload
    def write(self, function: Callable[Concatenate[Any, P], T], /) -> Tool[P, T]: ...
    @overload
    def write(
        self,
        *,
        name: str | None = None,
        approve: Approve = False,
        approve_within: Seconds | None = None,
        timeout: Seconds | None = None,
        turn: Seconds | None = None,
        writes: Names = (),
        must_read: MustRead = False,
        isolation: Isolation | None = None,
        undo: Callable[..., Any] | None = None,
    ) -> _Declares: ...
    def write(
        self,
        function: Callable[..., Any] | None = None,
        *,
        name: str | None = None,
        approve: Approve = False,
        approve_within: Seconds | None = None,
        timeout: Seconds | None = None,
        turn: Seconds | None = None,
        writes: Names = (),
        must_read: MustRead = False,
        isolation: Isolation | None = None,
        undo: Callable[..., Any] | None = None,
    ) -> Any:
        """Declare a tool that commits once, and only if its author's reads are still true.

        An exception rolls the transaction back, and refuses the call.

        Args:
            function: It may be called several times before one call commits, so it must have no other effect.
            name: The name that the model sees; the function's by default.
            approve: True, or rules such as {"cents": {"minimum": 10_000}} for calls that need a person's permission.
            approve_within: The seconds after which a question without an answer counts as denied.
            timeout: The seconds after which another attempt begins; 600 as a step.
            turn: The seconds for which a run keeps the rows after a conflict, to read and write again; 60 by default.
            writes: Declared names that the call changes too, for tools that read them in another way.
            must_read: The reads that the author must have made, with the write's values for the arguments that they
                share. True accepts any read that is not browsing, or with `writes` a read of those names.
            isolation: The level of the transaction; "serializable" by default. In a strict database, a function that
                takes locks runs at the connection's own level.
            undo: Takes a call back, as for `hf.tool`. It is usually another function with this decorator.
        """
        rules = {"approve": approve, "approve_within": approve_within, "timeout": timeout, "turn": turn}
        return self._write(function, name, must_read, isolation, writes=writes, undo=undo, **rules)

    @contextmanager
    def joined(self, connection: Any) -> Iterator[None]:
        """For tests only: in this block, all steps are savepoints of a transaction that the test rolls back.

        Args:
            connection: The test's connection of psycopg, or the `Connection` to which its session is bound.
        """
        with self._joined(connection):
            yield

    def close(self) -> None:
        """Close the idle connections that were opened with the URL. An engine or a pool stays open."""
        if isinstance(self._driver, PsycopgDriver):
            self._driver.close()


class DjangoDatabase(BaseDatabase):
    """Declares tools that are transactions of Django. They are plain functions that use the models.

    Pass it to `hf.serve` too, so that the worker relays what `start` and `send` write in your transactions.

    Args:
        using: The database's alias in the settings.
        strict: Whether every read is checked, as for `Database`.
        setup: Gets Django's connection at the beginning of each transaction of a tool, to set a tenant or a role.
    """

    _passes_handle = False

    def __init__(
        self, using: str = "default", *, strict: bool = True, setup: Callable[[Any], Any] | None = None
    ) -> None:
        from ._django import DjangoDriver

        self._django = DjangoDriver(using)
        super().__init__(self._django, strict, setup)

    @overload
    def read(self, function: Callable[P, T], /) -> Tool[P, T]: ...
    @overload
    def read(
        self,
        *,
        name: str | None = None,
        compare: Sequence[str] = (),
        timeout: Seconds | None = None,
        reads: Names = (),
        recheck: Recheck = False,
        strict: bool | None = None,
        browsing: bool = False,
    ) -> _DeclaresPlain: ...
    def read(
        self,
        function: Callable[..., Any] | None = None,
        *,
        name: str | None = None,
        compare: Sequence[str] = (),
        timeout: Seconds | None = None,
        reads: Names = (),
        recheck: Recheck = False,
        strict: bool | None = None,
        browsing: bool = False,
    ) -> Any:
        """Like `Database.read`."""
        return self._read(function, name, compare, strict, browsing, timeout=timeout, reads=reads, recheck=recheck)

    @overload
    def write(self, function: Callable[P, T], /) -> Tool[P, T]: ...
    @overload
    def write(
        self,
        *,
        name: str | None = None,
        approve: Approve = False,
        approve_within: Seconds | None = None,
        timeout: Seconds | None = None,
        turn: Seconds | None = None,
        writes: Names = (),
        must_read: MustRead = False,
        isolation: Isolation | None = None,
        undo: Callable[..., Any] | None = None,
    ) -> _DeclaresPlain: ...
    def write(
        self,
        function: Callable[..., Any] | None = None,
        *,
        name: str | None = None,
        approve: Approve = False,
        approve_within: Seconds | None = None,
        timeout: Seconds | None = None,
        turn: Seconds | None = None,
        writes: Names = (),
        must_read: MustRead = False,
        isolation: Isolation | None = None,
        undo: Callable[..., Any] | None = None,
    ) -> Any:
        """Like `Database.write`."""
        rules = {"approve": approve, "approve_within": approve_within, "timeout": timeout, "turn": turn}
        return self._write(function, name, must_read, isolation, writes=writes, undo=undo, **rules)

    @contextmanager
    def joined(self) -> Iterator[None]:
        """For tests only: in this block, all steps are savepoints of this thread's transaction, as in a `TestCase`."""
        with self._django.shared_connection() as connection, self._joined(connection):
            yield


def _tags(is_strict: bool) -> Any:
    """The rule `tags` in the words of the protocol."""
    return "strict" if is_strict else True


def _required_readers(name: str, must_read: MustRead) -> bool | list[str]:
    if isinstance(must_read, bool):
        return must_read
    tools = must_read if isinstance(must_read, Sequence) else [must_read]
    if not all(isinstance(tool, Tool) and tool.effect == "pure" and tool.tags for tool in tools):
        raise Invalid(f"must_read of {name} takes True, or functions that have the decorator `read`")
    return [tool.name for tool in tools]


def _origin(function: Callable[..., Any]) -> tuple[str, str]:
    return function.__module__, function.__qualname__
