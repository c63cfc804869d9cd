"""The plugin for pytest, which pytest loads by itself once the package is installed.

Every run of pytest pays for what this module imports, so it imports `holdfast_agents` only when it is used.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from holdfast_agents.testing import Holdfast, Race


def pytest_addoption(parser: pytest.Parser) -> None:
    add = parser.getgroup("races", "races of the suite's requests and tasks (Holdfast)").addoption
    add(
        "--races",
        action="store_true",
        help="Race each request and task that writes against itself, on copies of its data in PostgreSQL and Redis. "
        "Example: pytest --races --races-html races.html",
    )
    add("--races-budget", type=float, default=3600, metavar="SECONDS", help="The time for all races. Default: 3600.")
    add(
        "--races-baseline",
        metavar="FILE",
        help="The findings that do not fail the run. Default: races-baseline.json in the root folder, if it exists. "
        "Write a path outside the project after an equals sign, or pytest takes it for a test.",
    )
    add("--races-accept", action="store_true", help="Write this run's findings to the baseline.")
    add("--races-accept-partial", action="store_true", help="Pass although the time did not last for all races.")
    add(
        "--races-ignore",
        action="append",
        metavar="NAME",
        help="A table, TABLE.COLUMN or an effect that is not compared. A star stands for any text. Repeat it for more.",
    )
    add("--races-html", metavar="FILE", help="Write the report as a page.")
    add("--races-junit", metavar="FILE", help="Write the report as JUnit XML.")
    add("--races-replay", metavar="NAME", help="Run only the interleaving that a finding names, such as 1:a3b1.")


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> Iterator[None]:
    option: Any = config.option
    # One process must see all calls to choose among them, and many projects have `-n auto` in their settings.
    if getattr(option, "races", False) and hasattr(option, "numprocesses"):
        option.numprocesses = 0
    yield


def pytest_sessionstart(session: pytest.Session) -> None:
    option: Any = session.config.option
    if option.races and not option.collectonly:
        # Without the flag, no framework is imported and nothing is patched.
        from holdfast_agents.testing._suite.session import SuiteRaces

        session.config.pluginmanager.register(SuiteRaces(session.config))
    elif not option.races and (option.races_accept or option.races_replay or option.races_html or option.races_junit):
        raise pytest.UsageError("the options that begin with --races- need --races")


@pytest.fixture
def holdfast(monkeypatch: pytest.MonkeyPatch) -> Iterator[Holdfast]:
    """An empty cluster, which the test and its child processes use by default; scripted models, crashes and a clock."""
    import holdfast_agents as hf
    from holdfast_agents.testing import Holdfast

    with ExitStack() as resources:
        # Each test has its own cluster, because the lock nodes also remember the ids of runs.
        cluster = resources.enter_context(hf.LocalCluster(nodes=3))
        # They would win, and may name production.
        for name in ("HOLDFAST_NODES", "HOLDFAST_STORE", "HOLDFAST_ARCHIVE"):
            monkeypatch.delenv(name, raising=False)
        for name, value in cluster.environment.items():
            monkeypatch.setenv(name, value)
        monkeypatch.setenv("HOLDFAST_TEST_CLOCK", os.path.join(cluster.directory, "clock"))
        yield Holdfast(cluster, hf.default_client(), resources, monkeypatch.setenv)


@pytest.fixture
def holdfast_race(monkeypatch: pytest.MonkeyPatch) -> Iterator[Race]:
    """Searches the races of two callers, on test servers whose addresses are in REDIS_URL and DATABASE_URL."""
    import holdfast_agents as hf
    from holdfast_agents.testing import Race
    from holdfast_agents.testing._race_client import CallersClient

    with ExitStack() as resources:

        def connect(environments: dict[str, dict[str, str]]) -> None:
            for name, value in environments["setup"].items():
                monkeypatch.setenv(name, value)
            client: hf.Client = resources.enter_context(CallersClient(environments))
            resources.callback(hf.set_default_client, hf.default_client())
            hf.set_default_client(client)

        yield Race(connect)
