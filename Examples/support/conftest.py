"""One database serves all tests. Each test gets empty tables, an empty store, and a worker."""

import os
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import holdfast_agents as hf
import pytest
from fastapi.testclient import TestClient
from holdfast_agents.testing import Holdfast
from local_postgres import local_postgres


def pytest_configure(config: pytest.Config) -> None:
    """The shop's modules read these variables when they are imported."""
    servers = ExitStack()
    config.add_cleanup(servers.close)
    os.environ["SHOP_DATABASE"] = os.environ.get("SHOP_TEST_DATABASE") or servers.enter_context(local_postgres())
    os.environ.pop("SHOP_MODEL", None)


@pytest.fixture
def api(holdfast: Holdfast, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[TestClient]:
    import tables
    from app import app
    from worker import SERVED

    monkeypatch.setenv("SHOP_BANK", str(tmp_path / "bank.sqlite"))
    with tables.engine.begin() as connection:
        tables.Table.metadata.drop_all(connection)
        # Holdfast's tables remember the steps of earlier tests, whose runs had the same ids.
        connection.exec_driver_sql("DROP SCHEMA IF EXISTS holdfast CASCADE")
    tables.create()
    with hf.serving(*SERVED):
        yield TestClient(app)
