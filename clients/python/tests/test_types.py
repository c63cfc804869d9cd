"""Type checkers see through tools, steps and workflows, and options that hide a parameter are reported."""

import re
import subprocess
import sys
import warnings
from pathlib import Path

import pytest
from support import PATIENCE

import holdfast_agents as hf

PACKAGE = Path(__file__).parents[1]


@pytest.mark.slow
def test_mypy_finds_exactly_the_wrong_lines():
    program = PACKAGE / "tests/apps/typed.py"
    command = [sys.executable, "-m", "mypy", "--follow-imports=silent", "src/holdfast_agents/__init__.py", program]
    report = subprocess.run(command, cwd=PACKAGE, capture_output=True, text=True, timeout=3 * PATIENCE).stdout
    lines = program.read_text().splitlines()
    wrong = {number for number, line in enumerate(lines, 1) if line.endswith("# wrong")}
    assert {int(number) for number in re.findall(r"typed\.py:(\d+): error", report)} == wrong, report


def get(url, **options):
    return options


def greet(name="you", timeout=None):
    return [name, timeout]


@pytest.mark.parametrize("function", [get, greet])
def test_an_option_that_the_function_could_take_is_refused(client, function):
    with pytest.raises(hf.Invalid, match=r"'timeout' may be an option.*hf\.Step"):
        hf.run_sync("collides", lambda run: run.step(function, "a", timeout=50))


def test_options_and_keywords_that_are_apart_are_not_reported(client):
    def code(run):
        apart = run.perform(hf.Step(get, "a", timeout=5).options(timeout=50))
        return [apart, run.step(greet, "a", name="hello"), run.step(get, "a", effect="pure")]

    with warnings.catch_warnings():
        warnings.simplefilter("error", UserWarning)
        assert hf.run_sync("apart", code) == [{"timeout": 5}, ["a", None], {}]


def test_an_option_of_a_run_that_the_workflow_could_take_is_refused(client, name):
    @hf.workflow
    def show(run, id: str = "none") -> str:
        return id

    with pytest.raises(hf.Invalid, match="'id' is an option of the run"):
        show.run(id=name)
    assert show.run("mine", id=name) == "mine"
