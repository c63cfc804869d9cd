"""Follows the README from top to bottom in one folder, after scripts/test-first-steps.sh has run its `pip install`."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

README = (Path(__file__).parents[3] / "README.md").read_text()
EXAMPLES = re.findall(r"Save\sthis\sas\s`(\S+)`,\sand\srun\s`(.+?)`.*?```python\n(.*?)```", README, re.DOTALL)
# The first two blocks build and install. ReadmeTests.swift runs the example in Swift.
_, _, JOB, COMMANDS = re.findall(r"```sh\n(.*?)```", README, re.DOTALL)


@pytest.fixture
def run(tmp_path):
    """Runs a line in a shell that names no server and no API key."""
    variables = {name: value for name, value in os.environ.items() if not re.match("HOLDFAST_|OPENAI_|DATABASE_", name)}

    def run(line, status=0):
        ended = subprocess.run(
            line, shell=True, cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=500
        )
        assert status in (ended.returncode, None), f"{line}\n{ended.stdout}\n{ended.stderr}"
        return ended.stdout

    yield run
    run("holdfast cluster down", status=None)


@pytest.mark.parametrize("breaks_servers", [False, True], ids=["short", "whole"])
def test_each_example_works_after_those_above_it(breaks_servers, run, tmp_path):
    assert len(EXAMPLES) == README.count("```py")
    for name, _, code in EXAMPLES:
        (tmp_path / name).write_text(code)
    agent, clerks, race = [command for _, command, _ in EXAMPLES]

    assert "1 finished, 0 failed" in run(f"({JOB}) 2>&1")
    assert run(agent) == "refunding order 7\nDone.\nDone.\n"
    assert run(clerks) == "the order has changed\nrefunds: 1\n"
    assert "RaceFound: Expired lease" in run(race, status=1)
    if breaks_servers:
        *_, benchmark = [run(line) for line in COMMANDS.splitlines()]
        page = (tmp_path / "locks.html").read_text()
        assert all(name in page for name in ("redis-py", "pottery", "holdfast"))
        assert "without optimisation" in benchmark and "without optimisation" in page

    assert run(agent) == "Done.\nDone.\n"
    assert run(clerks) == "the order has changed\nrefunds: 1\n"
    assert json.loads(run("holdfast cluster doctor --json --fail-on error"))["optimised"] is False
