"""The hooks of pytest that `--races` adds."""

from __future__ import annotations

import os
import shlex
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ...errors import Error
from .._race_host import Message, RaceHost
from . import django, redis, sqlalchemy, starlette, tasks
from .fork import Fork
from .recorder import Recorder, reply_of
from .sites import Project


class SuiteRaces:
    def __init__(self, config: pytest.Config) -> None:
        self._config: pytest.Config = config
        self._passed: list[str] = []
        self._report: Message | None = None
        option: Any = config.option
        # A test may change the working directory.
        paths: dict[str, Any] = {"page": option.races_html, "junit": option.races_junit}
        paths["baseline"] = option.races_baseline or config.rootpath / "races-baseline.json"
        self._files: dict[str, Path] = {name: Path(path).absolute() for name, path in paths.items() if path}
        for path in self._files.values():
            if path.is_dir() or not path.parent.is_dir():
                raise pytest.UsageError(f"--races cannot use {path}: name a file in a folder that exists")
        if option.races_baseline and not option.races_accept and not self._files["baseline"].exists():
            raise pytest.UsageError(f"there is no baseline {option.races_baseline}: write it with --races-accept")
        if not 0 < option.races_budget <= 86_400:
            raise pytest.UsageError("--races-budget must be more than 0 seconds, and at most 86400")
        self._directory: str = tempfile.mkdtemp(prefix="holdfast-")
        config.add_cleanup(lambda: shutil.rmtree(self._directory, ignore_errors=True))
        settings: Message = {
            "directory": self._directory,
            "budget": option.races_budget,
            "baseline": str(self._files["baseline"]),
            "accepts": option.races_accept,
            "acceptsPartial": option.races_accept_partial,
            "replay": option.races_replay,
        }
        try:
            # Without these variables the host starts servers of its own, which it may empty.
            self._host: RaceHost = RaceHost(dict(os.environ, HOLDFAST_TEST_REDIS="", HOLDFAST_TEST_POSTGRES=""))
            config.add_cleanup(self._host.close)
            self._recorder: Recorder = Recorder(self._host, Project(config.rootpath))
            self._recorder.ask(begin=settings)
        except Error as error:
            raise pytest.UsageError(f"--races cannot begin: {error}") from None

    def pytest_collection_finish(self) -> None:
        for adapter in (django, starlette, sqlalchemy, redis, tasks):
            adapter.attach(self._recorder)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Iterator[None]:
        # The name of a test begins at the root folder, and a command at the working directory.
        file: str = os.path.relpath(item.path, self._config.invocation_params.dir)
        test: str = "::".join([file, *item.nodeid.split("::", 1)[1:]])
        settings: str | None = getattr(self._config.option, "ds", None)
        command: list[str] = ["pytest", test, *(["--ds", settings] if settings else []), "--races"]
        with self._recorder.test(item.nodeid, shlex.join(command)):
            yield

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed:
            self._passed.append(report.nodeid)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_protocol(self) -> Iterator[None]:
        """The races come after the test, so that they change no file that it checks and do not count in its timeout."""
        outcome: Any = yield
        while (chosen := self._recorder.take_chosen()) is not None:
            fork, snapshot = chosen
            try:
                if outcome.excinfo is None:
                    self._race(fork, snapshot)
            finally:
                fork.discard()

    def _race(self, fork: Fork, snapshot: Message) -> None:
        twins: Message = {
            "directory": self._directory,
            "databaseURL": self._host.environments(None)["setup"]["DATABASE_URL"],
            "hasDatabase": snapshot["schema"] is not None,
        }
        reply: Message = reply_of(fork.race(self._host, twins, snapshot))
        self._recorder.is_late = reply["isLate"]
        if "text" in reply and (terminal := self._config.pluginmanager.get_plugin("terminalreporter")):
            terminal.write_line(f"races: {reply['text']}")
            terminal.flush()

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        # An interrupted run may have left the host in the middle of a race.
        if exitstatus not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            return
        self._report = self._recorder.ask(finish=self._passed)
        for name, path in self._files.items():
            if name in self._report:
                path.write_text(self._report[name], encoding="utf-8")
        if not self._report["hasPassed"]:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self._report is not None:
            terminalreporter.section("races", red=not self._report["hasPassed"])
            terminalreporter.write_line(self._report["text"])
