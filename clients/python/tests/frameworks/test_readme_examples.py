"""Follows the README from top to bottom in one folder. `make test-install` does the same with the wheel."""

import os
import re
import shutil
import sys
from contextlib import closing
from pathlib import Path

from test_embedded import Project

from holdfast_agents._program import find_program

ROOT: Path = Path(__file__).parents[4]
BLOCKS = re.findall(r"```(\w+)\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
# The first block builds and runs the tests, and ReadmeTests.swift runs the one in Swift.
_, AGENT, CLERKS, RACE, _, COMMANDS = [text for _, text in BLOCKS]


def install(prefix):
    """The program finds its adapters and scenarios where the packages put them."""
    shutil.copytree(ROOT / "chaos", prefix / "share/holdfast/chaos")
    (prefix / "bin").mkdir()
    shutil.copy(find_program(), prefix / "bin")
    return prefix / "bin"


def test_each_example_works_after_those_above_it(postgres_server, tmp_path, tmp_path_factory):
    with postgres_server.connect() as connection:
        connection.execute("CREATE DATABASE readme")
    variables = {
        "DATABASE_URL": f"postgresql://postgres@/readme?host={postgres_server.directory}&port=5432",
        "PATH": f"{Path(sys.executable).parent}:{install(tmp_path_factory.mktemp('prefix'))}:{os.environ['PATH']}",
        # The installed package registers its plugin itself.
        "PYTEST_PLUGINS": "holdfast_agents.testing.plugin",
    }
    with closing(Project(tmp_path)) as project:

        def run(line, status=0):
            child = project.start(*line.split(), **variables)
            output, errors = child.communicate(timeout=500)
            assert child.returncode == status, f"{line}\n{output}\n{errors}"
            return output

        (tmp_path / "clerks.py").write_text(CLERKS)
        assert run("python clerks.py") == "the order has changed\nrefunds: 1\n"
        (tmp_path / "test_bank.py").write_text(RACE)
        assert "RaceFound: Expired lease" in run("pytest", status=1)
        for line in COMMANDS.splitlines():
            run(line)
        assert all(name in (tmp_path / "locks.html").read_text() for name in ("redis-py", "pottery", "holdfast"))
        assert run("python clerks.py") == "refunds: 1\n"


def test_the_agent_refunds_once_for_a_repeated_request(cluster, scripted):
    refunds = []

    def find_order(order: str) -> str:
        """Looks an order up."""
        return order

    def refund(order: str) -> None:
        """Refunds an order."""
        refunds.append(order)

    scripted([{"calls": [{"tool": "refund", "arguments": {"order": "7"}}]}, {"say": "Done."}])
    for _ in range(2):
        exec(AGENT.replace("ticket-17", "readme-17"), {"find_order": find_order, "refund": refund})
    assert refunds == ["7"]


def test_the_race_is_the_one_that_the_guide_tests() -> None:
    assert RACE in (ROOT / "docs/verify/application-races.md").read_text()
