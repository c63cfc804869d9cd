"""The plugin for pytest, which pytest loads by itself once the package is installed."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

import holdfast_agents as hf

from ._fixture import Holdfast
from ._race import Race
from ._race_client import CallersClient


@pytest.fixture
def holdfast(monkeypatch: pytest.MonkeyPatch) -> Iterator[Holdfast]:
    """An empty cluster, which the test and its child processes use by default; scripted models, crashes and a clock."""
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
    with ExitStack() as resources:

        def connect(environments: dict[str, dict[str, str]]) -> None:
            for name, value in environments["setup"].items():
                monkeypatch.setenv(name, value)
            client: hf.Client = resources.enter_context(CallersClient(environments))
            resources.callback(hf.set_default_client, hf.default_client())
            hf.set_default_client(client)

        yield Race(connect)
