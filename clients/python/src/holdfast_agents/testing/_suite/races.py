"""The host, the recorder and the forks that `pytest --races` and `holdfast verify job` both need."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from collections import deque
from collections.abc import Callable
from pathlib import Path

from .._race_host import Message, RaceHost
from . import datagrams, django, files, http_clients, mail, mocks, programs, queues, redis, sqlalchemy, starlette, tasks
from .recorder import Chosen, Recorder, reply_of
from .sites import Project

# Each sleeping fork keeps the pages that the tests have changed since.
_MOST_WAITING: int = 32


class Races:
    """`tell` shows a line of progress."""

    def __init__(self, root: Path, settings: Message, tell: Callable[[str], None]) -> None:
        self._tell: Callable[[str], None] = tell
        self._similar: deque[Chosen] = deque()
        with contextlib.ExitStack() as resources:
            self.directory: str = os.path.realpath(tempfile.mkdtemp(prefix="holdfast-"))
            resources.callback(shutil.rmtree, self.directory, ignore_errors=True)
            # Without these variables the host starts servers of its own, which it may empty.
            self._host: RaceHost = RaceHost(dict(os.environ, HOLDFAST_TEST_REDIS="", HOLDFAST_TEST_POSTGRES=""))
            resources.callback(self._host.close)
            self.recorder: Recorder = Recorder(self._host, Project(root), is_job=settings.get("isJob", False))
            self.recorder.ask(begin=settings | {"directory": self.directory})
            self._resources: contextlib.ExitStack = resources.pop_all()

    def attach(self) -> None:
        """Call it when the application has been imported."""
        for adapter in (
            django,
            starlette,
            sqlalchemy,
            redis,
            tasks,
            queues,
            mocks,
            http_clients,
            mail,
            programs,
            files,
            datagrams,
        ):
            adapter.attach(self.recorder)

    def race_chosen(self) -> None:
        """Race the calls of the last test, but keep those for later that are like earlier ones."""
        chosen: list[Chosen] = self.recorder.take_chosen()
        self._similar.extend(one for one in chosen if one.is_similar)
        for one in chosen:
            if not one.is_similar:
                self._race(one)
        while len(self._similar) > _MOST_WAITING:
            self._race(self._similar.popleft())

    def race_similar(self) -> None:
        self.recorder.ask(testsHaveEnded=True)
        while self._similar:
            self._race(self._similar.popleft())

    def close(self) -> None:
        for one in self.recorder.take_chosen() + list(self._similar):
            one.fork.discard()
        self._resources.close()

    def _race(self, chosen: Chosen) -> None:
        twins: Message = {
            "directory": self.directory,
            "databaseURL": self._host.environments(None)["setup"].get("DATABASE_URL", ""),
        }
        try:
            for reply in map(reply_of, chosen.fork.race(self._host, twins, chosen.races)):
                self.recorder.is_late = reply["isLate"]
                if "text" in reply:
                    self._tell(reply["text"])
        finally:
            chosen.fork.discard()
