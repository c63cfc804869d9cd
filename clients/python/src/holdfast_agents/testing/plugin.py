"""The plugin for pytest, which pytest loads by itself once the package is installed."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack

import pytest

import holdfast_agents as hf

from ._fixture import Holdfast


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
