"""scripts/suites, which decides what CI runs."""

import math
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from support import state

sys.path.append(str(ROOT := Path(__file__).parents[3]))
from scripts.suites import catalog, lanes, orphans, rotation  # noqa: E402

pytestmark = pytest.mark.skipif(sys.version_info < (3, 11), reason="the scripts use Debian's Python")


def shell(name, line):
    return catalog.Suite(name, ["sh", "-c", line], (f"{name}/",))


def test_each_file_of_the_package_is_in_one_slow_suite(monkeypatch):
    monkeypatch.chdir(ROOT)
    files = [Path(word) for suite in catalog.python_suites() for word in suite.command[2:]]
    assert sorted(files) == sorted(Path(__file__).resolve().parent.rglob("test_*.py"))


def test_changed_folders_come_first_and_each_other_suite_gets_its_turn():
    suites = [shell(str(number), "") for number in range(20)]
    orders = [[suite.name for suite in rotation.ordered(suites, ["7/a.swift"], str(commit))] for commit in range(10)]
    assert {order[0] for order in orders} == {"7"}
    assert len({name for order in orders for name in order[:10]}) == 20


def test_a_failure_is_shown_and_stops_no_other_suite(tmp_path, capsys):
    suites = [shell("bad", "echo the cause; exit 3"), shell("killed", "kill -9 $$")]
    report = lanes.run(suites + [shell(str(number), "true") for number in range(6)], tmp_path, math.inf)
    assert (sorted(report.failed), len(report.passed), report.left_out) == (["bad", "killed"], 6, [])
    assert "the cause" in capsys.readouterr().out


def test_the_deadline_ends_the_running_suites_and_names_all_that_are_left(tmp_path, monkeypatch):
    (pids := tmp_path / "pids").touch()
    clock = SimpleNamespace(**vars(lanes.time) | {"time": lambda: len(pids.read_text().split())})
    monkeypatch.setattr(lanes, "time", clock)
    report = lanes.run([shell(name, f"echo $$ >>{pids}; exec sleep 600") for name in "abcdef"], tmp_path, lanes.LANES)
    assert report == lanes.Report(left_out=list("abcdef"))
    assert [state(pid) for pid in pids.read_text().split()] == ["X"] * lanes.LANES


def test_a_suite_that_hangs_fails(tmp_path, monkeypatch):
    monkeypatch.setattr(lanes, "LONGEST_SECONDS", 0)
    assert lanes.run([shell("hangs", "sleep 600")], tmp_path, math.inf) == lanes.Report(failed=["hangs"])


@pytest.mark.parametrize(
    ("path", "source", "is_orphan"),
    [
        ("Tests/Base/KnownTests/A.swift", "@Test func a() {}", False),
        ("Tests/Base/NewTests/A.swift", "@Test func a() {}", True),
        ("Tests/Base/KnownTests/A.swift", "@Suite(.enabled(if: isLong)) struct A {\n@Test func a() {} }", True),
        ("Tests/Base/KnownTests/A.swift", "@Suite(.disabled()) struct A {\n@Test func a() {} }", True),
        ("clients/python/tests/new/test_a.py", "def test_a(): ...", False),
        ("clients/python/tests/a_tests.py", "def test_a(): ...", True),
        ("Examples/new/test_a.py", "def test_a(): ...", True),
        ("Tests/Proof/KnownRaces/test_a.py", "def test_whose_runner_no_longer_names_it(): ...", True),
    ],
)
def test_a_suite_that_nothing_runs_is_found(path, source, is_orphan):
    files = {"Package.swift": 'tests("KnownTests", [])', path: source}
    assert (path in orphans.orphans([path], lambda name: files.get(name, ""))) == is_orphan
