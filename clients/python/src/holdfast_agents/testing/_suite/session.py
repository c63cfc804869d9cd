"""The hooks of pytest that `--races` adds."""

from __future__ import annotations

import os
import re
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ...errors import Error
from .._race_host import Message
from .races import Races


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
        settings: Message = {
            "budget": option.races_budget,
            "baseline": str(self._files["baseline"]),
            "accepts": option.races_accept,
            "acceptsPartial": option.races_accept_partial,
            "replay": option.races_replay,
            "ignored": option.races_ignore,
        }
        try:
            self._races: Races = Races(config.rootpath, settings, self._tell)
        except Error as error:
            raise pytest.UsageError(f"--races cannot begin: {error}") from None
        config.add_cleanup(self._races.close)

    def pytest_collection_finish(self) -> None:
        self._races.attach()

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> Iterator[None]:
        with self._races.recorder.test(item.nodeid, "", obstacle="a fixture makes the call. Make it in a test"):
            yield

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Iterator[None]:
        # The name of a test begins at the root folder, and a command at the working directory.
        file: str = os.path.relpath(item.path, self._config.invocation_params.dir)
        test: str = "::".join([file, *item.nodeid.split("::", 1)[1:]])
        settings: str | None = getattr(self._config.option, "ds", None)
        command: list[str] = ["pytest", test, *(["--ds", settings] if settings else []), "--races"]
        with self._races.recorder.test(item.nodeid, shlex.join(command)):
            yield

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed:
            self._passed.append(report.nodeid)

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_protocol(self) -> Iterator[None]:
        """The races come after the test, so that they change no file that it checks and do not count in its timeout."""
        outcome: Any = yield
        if outcome.excinfo is None:
            self._races.race_chosen()

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtestloop(self) -> Iterator[None]:
        outcome: Any = yield
        if outcome.excinfo is None:
            self._races.race_similar()

    def _tell(self, progress: str) -> None:
        if terminal := self._config.pluginmanager.get_plugin("terminalreporter"):
            terminal.write_line(f"races: {progress}")
            terminal.flush()

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        # An interrupted run may have left the host in the middle of a race.
        if exitstatus not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED):
            return
        self._report = self._races.recorder.ask(finish=self._passed)
        for name, path in self._files.items():
            if name in self._report:
                path.write_text(self._report[name], encoding="utf-8")
        if not self._report["hasPassed"]:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        if self._report is not None:
            terminalreporter.section("races", red=not self._report["hasPassed"])
            terminalreporter.write_line(self._report["text"])
        if advice := self._advice_for_django():
            terminalreporter.write_line(advice)

    def _advice_for_django(self) -> str | None:
        """A suite that is written for `manage.py test` fails to load in pytest, or has no tests there."""
        manage: Path = self._config.invocation_params.dir / "manage.py"
        is_set_up: bool = "django.conf" in sys.modules and sys.modules["django.conf"].settings.configured
        if not manage.is_file() or (is_set_up and self._passed):
            return None
        named = re.search(r"""DJANGO_SETTINGS_MODULE["'], *["']([\w.]+)""", manage.read_text(errors="replace"))
        return (
            "A suite for Django's own runner needs pytest-django, its settings and the names of its files:\n"
            "  pip install pytest-django\n"
            f"  pytest --races --ds {named[1] if named else 'SETTINGS'} -o python_files='test*.py'"
        )
