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

import gc
import logging
import signal
import warnings
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from .._race_host import Message
from .._race_results import Results
from . import isolation
from .effects import Effects
from .processes import ProcessCallers
from .setting import Call, Setting
from .shared import SharedTables
from .sites import Project
from .threads import ThreadCallers


class Replay:
    def __init__(self, project: Project, send: Callable[[Message], None], *, is_job: bool) -> None:
        self._project: Project = project
        self._send: Callable[[Message], None] = send
        self._is_job: bool = is_job
        self._database: dict[str, str] | None = None

    def prepare(self, twins: Message, adapters: list[Callable[[Setting], None]]) -> None:
        def database_settings() -> dict[str, str]:
            if self._database is None:
                obstacle: str = "it uses PostgreSQL only when it is repeated, so its rows were not copied"
                raise ConnectionRefusedError(self._setting.refuse(obstacle))
            return self._database

        objects: list[Any] = gc.get_objects()
        gc.freeze()
        gc.enable()
        directory: str = twins["directory"]
        isolation.forbid_network()
        isolation.lead_to_postgres(directory, twins["databaseURL"], database_settings)
        isolation.lead_to_redis(directory)
        logging.disable()
        warnings.simplefilter("ignore")
        # A command may install handlers, which Python allows only on the main thread.
        signal.signal = lambda *_: signal.SIG_DFL
        self._setting: Setting = Setting(objects, Effects(self._project, directory), directory)
        for adapter in adapters:
            adapter(self._setting)
        self._results: Results = Results(self._setting.refusals)
        self._callers: ProcessCallers | ThreadCallers = (ProcessCallers if self._is_job else ThreadCallers)(
            self._setting, self._describe
        )

    def begin(self, first: Call, second: Call, *, database: dict[str, str] | None) -> None:
        """The questions that follow belong to the race of these two calls. `database` has its sessions' settings."""
        self._setting.calls.update(a=first, b=second)
        self._database = database

    def note_command(self) -> None:
        self._setting.effects.locate()

    def handle(self, question: Message) -> None:
        def answer(result: Message) -> None:
            self._send({"id": question["id"], "result": result})

        shared: SharedTables = self._setting.effects.shared
        if "locate" in question:
            site: Message | None = shared["sites"].get(question["locate"])
            text: Any = site and f"{site['file'].rpartition('/')[2]}:{site['line']}  {site['code']}"
            answer({"site": site, "value": text})
        elif "crash" in question:
            shared.put("faults", "crash")
            self._callers.crash(question["crash"])
            answer({})
        elif "loseReply" in question:
            self._setting.effects.lose_reply()
            answer({})
        elif "passTime" in question:
            answer({"delay": self._setting.pass_time(question["passTime"])})
        elif (part := question["perform"]) == "setup":
            self._callers.end_all()
            self._setting.effects.reset()
            for rewind in self._setting.before_run:
                rewind()
            answer({})
        elif part == "observe":
            answer(
                {
                    "error": next(iter(shared["obstacles"].values()), None),
                    "effects": list(shared["effects"].values()),
                    "files": self._setting.changed_files(),
                    "guess": next(iter(shared["guesses"]), None),
                }
            )
        else:
            self._callers.start(part, answer)

    def _describe(self, outcome: Future[object]) -> Message:
        if (error := outcome.exception()) is None:
            return self._results.of_answer(outcome.result())
        return self._results.of_error(error) | {"site": self._project.site_of(error)}
