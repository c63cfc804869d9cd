"""Repeats operations in a fork of their test, as often as the host asks for it."""

# In the fork, the application works as in production:
#
# - Transactions commit, so Django's `on_commit` runs. Rows of Django among a task's arguments are loaded anew.
# - An override of a FastAPI dependency that holds a session is dropped. Each call has its own sessions, pools and
#   event loop.
# - Django's cache in memory and the files are rewound before each run, and a mock's list of side effects before each
#   call. Requests and programs get the replies of the first call.
#
# The operation must give its test's status when it runs alone, and must send a write. Otherwise there is no verdict.

from __future__ import annotations

import asyncio
import contextlib
import functools
import gc
import inspect
import logging
import signal
import sys
import threading
import warnings
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass, field
from typing import Any

from .._race_callers import Caller, current_part
from .._race_host import Message
from .._race_results import Results
from . import isolation
from .effects import Effects
from .sites import Project
from .tape import FileState, Tape


@dataclass
class Call:
    """An operation, with what its first call has got from outside."""

    repeat: Callable[[], object]
    tape: Tape


@dataclass
class Setting:
    """What an adapter gets in a fork, to make the application behave as in production."""

    objects: list[Any]
    effects: Effects
    directory: str
    """The only folder in which the fork may write."""
    calls: dict[str, Call] = field(default_factory=dict)
    """What each caller of the present race repeats."""
    before_run: list[Callable[[], None]] = field(default_factory=list)
    before_call: list[Callable[[], None]] = field(default_factory=list)
    after_call: list[Callable[[], None]] = field(default_factory=list)
    changed_files: Callable[[], list[Message]] = list
    # With these statuses a server refuses a request on purpose.
    refusals: list[object] = field(default_factory=lambda: [502, 503, 504])
    guesses: list[str] = field(default_factory=list)
    """The reads of this run that have got an old reply, although a write may have changed it."""
    obstacle: str | None = None

    def instances(self, *classes: Any) -> list[Any]:
        wanted: tuple[Any, ...] = tuple(filter(None, classes))
        return [one for one in self.objects if issubclass(type(one), wanted)]

    def refuse(self, obstacle: str) -> str:
        """Leave the race without a verdict, even if the application catches the error."""
        self.obstacle = self.obstacle or obstacle
        return obstacle

    def tape(self) -> Tape:
        """Return the replies for the present caller. In another order, it may make the requests of its rival."""
        first, second = (self.calls[part].tape for part in ("ba" if current_part.get() == "b" else "ab"))
        return first if first is second else Tape(first.exchanges + second.exchanges, first.programs + second.programs)

    def files_before(self) -> dict[str, FileState]:
        return self.calls["b"].tape.files | self.calls["a"].tape.files


class Replay:
    def __init__(self, project: Project, send: Callable[[Message], None]) -> None:
        self._project: Project = project
        self._send: Callable[[Message], None] = send
        self._sites: dict[str, Message | None] = {}
        self._loops: dict[str, asyncio.AbstractEventLoop] = {}
        self._calls: dict[str, threading.Event] = {}
        self._has_database: bool = False

    def prepare(self, twins: Message, adapters: list[Callable[[Setting], None]]) -> None:
        def check_database() -> None:
            if not self._has_database:
                obstacle: str = "it uses PostgreSQL only when it is repeated, so its rows were not copied"
                raise ConnectionRefusedError(self._setting.refuse(obstacle))

        objects: list[Any] = gc.get_objects()
        gc.freeze()
        gc.enable()
        directory: str = twins["directory"]
        isolation.forbid_network()
        isolation.lead_to_postgres(directory, twins["databaseURL"], check_database)
        isolation.lead_to_redis(directory)
        logging.disable()
        warnings.simplefilter("ignore")
        # A command may install handlers, which Python allows only on the main thread.
        signal.signal = lambda *_: signal.SIG_DFL
        self._setting: Setting = Setting(objects, Effects(self._project, directory, self.note_command), directory)
        for adapter in adapters:
            adapter(self._setting)
        self._results: Results = Results(self._setting.refusals)
        self._callers: dict[str, Caller] = {part: Caller(part, self._loop(part)) for part in ("a", "b")}
        isolation.refuse_outside_calls(directory, self._setting.refuse)

    def begin(self, first: Call, second: Call, *, has_database: bool) -> None:
        """The questions that follow belong to the race of these two calls."""
        self._setting.calls.update(a=first, b=second)
        self._setting.obstacle = None
        self._has_database = has_database

    def note_command(self) -> None:
        self._sites[current_part.get()] = self._project.present_site()

    def handle(self, question: Message) -> None:
        def answer(**result: Any) -> None:
            self._send({"id": question["id"], "result": result})

        if "locate" in question:
            site: Message | None = self._sites.get(question["locate"])
            answer(site=site, value=site and f"{site['file'].rpartition('/')[2]}:{site['line']}  {site['code']}")
        elif "crash" in question:
            self._setting.effects.crashed.add(question["crash"])
            self._callers[question["crash"]].stop()
            answer()
        elif "loseReply" in question:
            self._setting.effects.loses_reply = True
            answer()
        elif (part := question["perform"]) == "setup":
            self._reset()
            answer()
        elif part == "observe":
            setting: Setting = self._setting
            guess: str | None = next(iter(setting.guesses), None)
            answer(error=setting.obstacle, effects=setting.effects.seen, files=setting.changed_files(), guess=guess)
        else:
            self._calls[part] = threading.Event()
            self._callers[part].call(self._call, then=functools.partial(self._conclude, answer, self._calls[part]))

    def _loop(self, part: str) -> asyncio.AbstractEventLoop:
        """Each caller has a loop of its own, so that a blocking call in a coroutine does not stop the other one."""
        if part not in self._loops:
            self._loops[part] = asyncio.SelectorEventLoop()
        return self._loops[part]

    def _reset(self) -> None:
        for part, ended in self._calls.items():
            if not ended.is_set():
                self._callers[part].stop()
                ended.wait()
        self._setting.effects.reset()
        self._setting.guesses.clear()
        for rewind in self._setting.before_run:
            rewind()

    def _call(self) -> object:
        for prepare in self._setting.before_call:
            prepare()
        result: object = None
        try:
            result = self._setting.calls[current_part.get()].repeat()
            if inspect.iscoroutine(result):
                return self._loop(current_part.get()).run_until_complete(self._await(result))
            return result
        finally:
            if not inspect.iscoroutine(result):
                self._clean_up()

    async def _await(self, call: Any) -> object:
        try:
            return await call
        finally:
            # A session with an asynchronous driver can be closed only within SQLAlchemy's greenlet.
            if (tools := sys.modules.get("sqlalchemy.util")) and "sqlalchemy.ext.asyncio" in sys.modules:
                await tools.greenlet_spawn(self._clean_up)
            else:
                self._clean_up()

    def _clean_up(self) -> None:
        for clean_up in self._setting.after_call:
            # A crash has closed the connections.
            with contextlib.suppress(Exception):
                clean_up()

    def _conclude(self, answer: Callable[..., None], ended: threading.Event, outcome: Future[object]) -> None:
        ended.set()
        if (error := outcome.exception()) is None:
            answer(**self._results.of_answer(outcome.result()))
        else:
            answer(**self._results.of_error(error), site=self._project.site_of(error))
