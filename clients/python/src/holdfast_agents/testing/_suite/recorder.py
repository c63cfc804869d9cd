"""Notes what the operations of a test send, and keeps a fork and the data of those that the host chooses."""

from __future__ import annotations

import base64
import contextlib
import pickle
import re
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from os import getpid
from typing import Any

from ...errors import Invalid
from .._race_host import Message, RaceHost
from .copies import Obstacle, Query, Rows, query_through, read_keys, redis_server, variables_of
from .fork import Channel, Fork
from .isolation import REDIS_DATABASES
from .replay import Replay
from .setting import Call, Setting
from .sites import Project
from .tape import Tape

_MOST_COMMANDS: int = 1000
# Other statements, such as SET TRANSACTION, may have to come before any query.
_DATA_STATEMENT: re.Pattern[str] = re.compile(
    r"(\s|\(|/\*.*?\*/|--[^\n]*\n)*(SELECT|INSERT|UPDATE|DELETE|WITH|MERGE|CALL|TRUNCATE)", re.I | re.S
)
_INSERT: re.Pattern[str] = re.compile(r"\bINSERT\b", re.I)


@dataclass(eq=False)
class Recording:
    """One call of an operation. Its adapter sets the name, and the input and the answer of a request."""

    kind: str
    number: int
    name: str | None
    repeat: Callable[[], object]
    fork: Fork | None = None
    input: int | None = None
    """Two calls with the same value are one request."""
    answer: str | None = None
    has_failed: bool = False
    obstacle: str | None = None
    statements: list[str] = field(default_factory=list)
    redis_commands: list[str] = field(default_factory=list)
    database: dict[str, str] | None = None
    rows: Rows | None = None
    query: Query | None = None
    inserted: set[tuple[str, str]] = field(default_factory=set)
    """The tables and keys of the rows that the call has made."""
    redis_server: object = None
    keys: dict[int, list[Message]] = field(default_factory=dict)
    tape: Tape = field(default_factory=Tape)

    @property
    def needs_data(self) -> bool:
        return self.fork is not None and self.obstacle is None


@dataclass
class Chosen:
    """A fork with its races. Each race has a message for the fork, and a snapshot for the host."""

    fork: Fork
    races: list[tuple[Message, Message]]
    is_similar: bool


class Recorder:
    def __init__(self, host: RaceHost, project: Project, *, is_job: bool = False) -> None:
        self.project: Project = project
        self.is_job: bool = is_job
        """Whether the only operation is the example call of `holdfast verify job`."""
        self.adapters: list[Callable[[Setting], None]] = []
        """They prepare a fork for its races."""
        self.is_late: bool = False
        self._host: RaceHost = host
        self._process: int = getpid()
        self._asking = threading.Lock()
        self._is_copying = threading.local()
        self._test: Message | None = None
        self._obstacle: str | None = None
        self._recordings: list[Recording] = []
        self._active: list[Recording] = []
        self._other_tapes: list[Tape] = []
        self._chosen: list[tuple[Recording, Message, list[Message]]] = []
        self._schemas: dict[str, int] = {}
        self._replay: Replay | None = None

    def ask(self, **request: Any) -> Message:
        with self._asking:
            self._host.send(suite=request)
            return reply_of(self._host.receive())

    @contextlib.contextmanager
    def test(self, name: str, command: str, *, obstacle: str | None = None) -> Iterator[None]:
        """With an obstacle, the operations in the block are only counted."""
        self._test = {"test": name, "command": command}
        self._obstacle = obstacle
        self._recordings = []
        try:
            yield
        finally:
            self._test = None

    def take_chosen(self) -> list[Chosen]:
        """Call it after each test. The caller must discard the forks."""
        chosen, self._chosen = self._chosen, []
        return [
            Chosen(
                recording.fork,
                [self._race(recording, operation, choice) for choice in choices],
                all(choice["isSimilar"] for choice in choices),
            )
            for recording, operation, choices in chosen
            if recording.fork is not None
        ]

    def records(self, kind: str, name: str | None = None) -> bool:
        """Within another operation only a queue's task counts, because it runs by itself in production."""
        if self._test is None or getpid() != self._process or self.is_job:
            return False
        return not self._active or (kind == "queuedTask" and all(outer.name != name for outer in self._active))

    @contextlib.contextmanager
    def operation(self, kind: str, name: str | None, repeat: Callable[[], object]) -> Iterator[Recording]:
        """Record the call in the block. One that is left without a name is not offered to the host."""
        recording = Recording(kind, len(self._recordings) + 1, name, repeat, obstacle=self._obstacle)
        self._recordings.append(recording)
        test: Message = self._test or {}
        try:
            recording.fork = None if self.is_late or recording.obstacle else Fork(self._serve)
        except OSError as error:
            recording.obstacle = f"the test's process could not be forked: {error}"
        self._active.append(recording)
        is_kept: bool = False
        try:
            try:
                yield recording
            except Exception:
                recording.name = recording.name or f"a {kind}"
                recording.has_failed = True
                self._offer(recording, test)
                raise
            is_kept = recording.name is not None and self._offer(recording, test)
        finally:
            self._active.remove(recording)
            recording.query = None
            if recording.fork is not None and not is_kept:
                recording.fork.discard()

    def recordings(self) -> list[Recording]:
        """Return the calls that are running, unless the recorder itself is at work."""
        return [] if not self._active or getpid() != self._process or vars(self._is_copying) else list(self._active)

    def tapes(self) -> list[Tape]:
        return self._other_tapes or [recording.tape for recording in self.recordings()]

    @contextlib.contextmanager
    def taping(self) -> Iterator[Tape]:
        """Keep the outside calls of the block apart from those of the operations."""
        self._other_tapes = [Tape()]
        try:
            yield self._other_tapes[0]
        finally:
            self._other_tapes = []

    def note_step(self) -> list[Recording]:
        """Call it before a command goes to a server. It returns the recordings to which the command belongs."""
        if self._replay is not None:
            self._replay.note_command()
        return self.recordings()

    def note_statement(self, sql: str, vendor: str, connection: Callable[[], tuple[Any, dict[str, Any]]]) -> None:
        """`connection` returns the connection of the DB-API, and its address as `address_of` does."""
        for recording in self.note_step():
            if len(recording.statements) < _MOST_COMMANDS:
                recording.statements.append(sql[:2000])
            if vendor != "postgresql":
                name: str = "SQLite" if vendor == "sqlite" else vendor
                recording.obstacle = (
                    f"its database is {name}, and races need the locks of PostgreSQL. Let its settings name a "
                    "PostgreSQL server"
                )
            elif recording.needs_data and not self.is_job and _DATA_STATEMENT.match(sql):
                with self.copying(recording):
                    opened, address = connection()
                    self.copy_rows(recording, address, query_through(opened))

    def note_redis_commands(self, names: list[str], connection: Any, package: Any) -> None:
        for recording in self.note_step():
            recording.redis_commands += names[: _MOST_COMMANDS - len(recording.redis_commands)]
            if any(owner.__module__.startswith("fakeredis") for owner in type(connection).__mro__):
                recording.obstacle = (
                    "it uses fakeredis, whose commands reach no server. Let the tests connect to a Redis server"
                )
            elif recording.needs_data:
                with self.copying(recording):
                    if recording.redis_server not in (None, server := redis_server(connection)):
                        raise Obstacle(
                            "it uses several Redis servers. Test it with holdfast_race, which has nodes for a Redlock"
                        )
                    recording.redis_server = server
                    if (database := int(connection.db or 0)) not in recording.keys:
                        if any((other - database) % REDIS_DATABASES == 0 for other in recording.keys):
                            raise Obstacle(f"its databases of Redis need numbers below {REDIS_DATABASES}")
                        recording.keys[database] = read_keys(connection, package)

    @contextlib.contextmanager
    def copying(self, recording: Recording) -> Iterator[None]:
        """What the block does belongs to no operation, and its failure only keeps this one from being raced."""
        self._is_copying.now = True
        try:
            yield
        except Obstacle as obstacle:
            recording.obstacle = str(obstacle)
        except Exception as error:  # The test must go on as it would without the flag.
            recording.obstacle = f"its data could not be copied: {type(error).__name__}: {error}"[:300]
        finally:
            del self._is_copying.now

    def copy_rows(self, recording: Recording, address: dict[str, Any], query: Query) -> None:
        variables: dict[str, str] = variables_of(address)
        if recording.database not in (None, variables):
            raise Obstacle("it uses two databases of PostgreSQL, and the copy has only one")
        recording.query = query
        if recording.database is None:
            recording.database = variables
            recording.rows = Rows.read(query)
            if recording.rows.schema not in self._schemas:
                self.ask(schema={"id": len(self._schemas), "variables": variables, "roles": recording.rows.roles})
                self._schemas[recording.rows.schema] = len(self._schemas)

    def _note_insertions(self, recording: Recording) -> None:
        if recording.rows and recording.query and any(map(_INSERT.search, recording.statements)):
            obstacle: str | None = recording.obstacle
            with self.copying(recording):
                recording.inserted = Rows.read(recording.query).keys() - recording.rows.keys()
            recording.obstacle = obstacle

    def _offer(self, recording: Recording, test: Message) -> bool:
        failure: str | None = "it fails in its test" if recording.has_failed else None
        operation: Message = test | {
            "name": recording.name,
            "kind": recording.kind,
            "number": recording.number,
            "input": None if recording.input is None else str(recording.input),
            "answer": recording.answer,
            "statements": recording.statements,
            "redisCommands": recording.redis_commands,
            "obstacle": failure or recording.obstacle,
        }
        choices: list[Message] = self.ask(offer=operation)["races"]
        if not choices or recording.fork is None:
            return False
        self._note_insertions(recording)
        self._chosen.append((recording, operation, choices))
        return True

    def _race(self, recording: Recording, operation: Message, choice: Message) -> tuple[Message, Message]:
        """Two calls begin with the data of the first, and with the rows that the test has added for the second."""
        earlier: Message | None = choice.get("earlier")
        first: Recording = self._recordings[earlier["number"] - 1] if earlier else recording
        rows: Rows | None = first.rows or recording.rows
        if rows and recording.rows and first is not recording:
            between: list[Recording] = self._recordings[first.number - 1 : recording.number - 1]
            inserted = {key for one in between if one.name == first.name for key in one.inserted}
            rows = rows.with_rows_of(recording.rows, unless=inserted)
        tapes: bytes = pickle.dumps((first.tape, recording.tape))
        order: Message = {
            "first": first.number,
            "tapes": base64.b64encode(tapes).decode(),
            "database": rows and rows.settings,
        }
        snapshot: Message = {
            "operation": operation | {"earlier": earlier},
            "isSimilar": choice["isSimilar"],
            "schema": rows and self._schemas[rows.schema],
            "rows": rows.json() if rows else "{}",
            "leftOut": rows.left_out if rows else [],
            "keys": [key for keys in (recording.keys | first.keys).values() for key in keys],
        }
        return order, snapshot

    def _serve(self, channel: Channel) -> None:
        messages: Iterator[Message] = iter(channel)
        twins: Message = next(messages)
        replay = Replay(self.project, channel.send, is_job=self.is_job)
        failure: str | None = None
        try:
            replay.prepare(twins, self.adapters)
            self._replay = replay
        except Exception as error:
            failure = f"its process could not be prepared: {type(error).__name__}: {error}"
        for message in messages:
            if failure is not None:
                if "id" in message:
                    channel.send({"id": message["id"], "result": {"error": failure}})
            elif "id" in message:
                replay.handle(message)
            else:
                tapes: tuple[Tape, Tape] = pickle.loads(base64.b64decode(message["tapes"]))
                first = Call(self._recordings[message["first"] - 1].repeat, tapes[0])
                second = Call(self._recordings[-1].repeat, tapes[1])
                replay.begin(first, second, database=message["database"])


def reply_of(message: Message) -> Message:
    if "error" in message:
        raise Invalid(message["error"])
    reply: Message = message["suite"]
    return reply
