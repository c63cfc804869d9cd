"""scripts/suites, which decides what CI runs."""

import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from support import state

sys.path.append(str(ROOT := Path(__file__).parents[3]))
from scripts.suites import catalog, lanes, orphans, tally  # noqa: E402

pytestmark = pytest.mark.skipif(sys.version_info < (3, 11), reason="the scripts use Debian's Python")


def shell(name, line, **options):
    return catalog.Suite(name, ["sh", "-c", line], **options)


def test_each_file_of_the_package_is_in_one_slow_suite(monkeypatch):
    monkeypatch.chdir(ROOT)
    files = [Path(word) for suite in catalog.python_suites() for word in suite.command[2:]]
    assert sorted(files) == sorted(Path(__file__).resolve().parent.rglob("test_*.py"))


def test_nothing_runs_beside_a_suite_that_races_real_time(tmp_path):
    events = tmp_path / "events"
    suites = [
        shell(name, f"echo {name} >>{events}; sleep 0.3; echo {name} >>{events}", lane=lane)
        for name, lane in zip("abcde", ["slow", "alone", "heavy", "alone", "slow"], strict=True)
    ]
    assert len(lanes.run(suites, tmp_path, 4).passed) == 5
    assert events.read_text().split()[:4] == list("bbdd")


@pytest.mark.parametrize(("quota", "cores"), [("max 100000", 16), ("150000 100000", 2), ("10000 100000", 1)])
def test_the_quota_of_a_container_limits_the_lanes(quota, cores, tmp_path, monkeypatch):
    (tmp_path / "cpu.max").write_text(quota)
    monkeypatch.setattr(lanes, "CPU_QUOTA", tmp_path / "cpu.max")
    monkeypatch.setattr(lanes.os, "sched_getaffinity", lambda _: range(16))
    assert lanes.usable_cores() == cores


def test_tests_are_counted_and_a_suite_without_any_fails(tmp_path):
    outputs = {
        "swift": '➜ Test a() skipped: "why"\n✔ Test run with 3 tests in 1 suite passed after 0.1 seconds.',
        "python": "...s\n3 passed, 1 skipped, 2 deselected in 61.5s (0:01:01)",
        "empty": "✔ Test run with 0 tests in 0 suites passed after 0.1 seconds.",
        "silent": "",
    }
    report = lanes.run([shell(name, f"echo '{text}'", needs_tests=True) for name, text in outputs.items()], tmp_path, 1)
    assert report == lanes.Report(["swift", "python"], ["empty", "silent"], tests=tally.Tally(ran=5, skipped=2))


def test_a_failure_is_shown_and_stops_no_other_suite(tmp_path, capsys):
    suites = [shell("bad", "echo the cause; exit 3"), shell("killed", "kill -9 $$")]
    report = lanes.run(suites + [shell(str(number), "true") for number in range(6)], tmp_path, 2)
    assert (sorted(report.failed), len(report.passed), report.unfinished) == (["bad", "killed"], 6, [])
    assert "the cause" in capsys.readouterr().out


def test_the_deadline_ends_the_running_suites_and_names_all_that_are_left(tmp_path, monkeypatch):
    (pids := tmp_path / "pids").touch()
    clock = SimpleNamespace(**vars(lanes.time) | {"monotonic": lambda: len(pids.read_text().split())})
    monkeypatch.setattr(lanes, "time", clock)
    report = lanes.run([shell(name, f"echo $$ >>{pids}; exec sleep 600") for name in "abcdef"], tmp_path, 4, 4)
    assert report == lanes.Report(unfinished=list("abcdef"))
    assert [state(pid) for pid in pids.read_text().split()] == ["X"] * 4


def test_a_suite_that_hangs_fails(tmp_path, monkeypatch):
    monkeypatch.setattr(lanes, "LONGEST_SECONDS", 0)
    assert lanes.run([shell("hangs", "sleep 600")], tmp_path, 1) == lanes.Report(failed=["hangs"])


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
