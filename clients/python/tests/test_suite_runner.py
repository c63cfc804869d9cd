"""scripts/suites, which decides what CI runs."""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from support import eventually, state

sys.path.append(str(ROOT := Path(__file__).parents[3]))
from scripts.suites import catalog, cores, lanes, orphans, tally  # noqa: E402

pytestmark = pytest.mark.skipif(sys.version_info < (3, 11), reason="the scripts use Debian's Python")


def shell(name, line, **options):
    return catalog.Suite(name, ["sh", "-c", line], **options)


def test_each_file_of_the_package_is_in_one_slow_suite(monkeypatch):
    monkeypatch.chdir(ROOT)
    one_half, other_half, *others = catalog.python_suites()
    assert one_half.command == [*other_half.command[:-1], f"not ({other_half.command[-1]})"]
    files = [Path(word) for suite in [one_half, *others] for word in suite.command if word.endswith(".py")]
    assert sorted(files) == sorted(Path(__file__).resolve().parent.rglob("test_*.py"))


def test_nothing_runs_beside_a_suite_that_races_real_time(tmp_path):
    events = tmp_path / "events"
    suites = [
        shell(name, f"echo {name} >>{events}; sleep 0.3; echo {name} >>{events}", lane=lane)
        for name, lane in zip("abcde", ["slow", "alone", "heavy", "alone", "slow"], strict=True)
    ]
    assert len(lanes.run(suites, tmp_path, 4).passed) == 5
    assert events.read_text().split()[:4] == list("bbdd")


@pytest.mark.parametrize(("quota", "usable"), [("max 100000", 16), ("150000 100000", 2), ("10000 100000", 1)])
def test_the_quota_of_a_container_limits_the_lanes(quota, usable, tmp_path, monkeypatch):
    (tmp_path / "cpu.max").write_text(quota)
    monkeypatch.setattr(cores, "CPU_QUOTA", tmp_path / "cpu.max")
    monkeypatch.setattr(cores.os, "sched_getaffinity", lambda _: range(16))
    assert cores.usable_cores() == usable


def test_only_idle_time_of_our_own_cores_makes_room(tmp_path, monkeypatch):
    def has_room(seconds, ours, foreign):
        clock.monotonic = lambda: seconds
        times.write_text(f"cpu 0 0 0 {ours + foreign} 0\ncpu0 0 0 0 {foreign} 0\ncpu1 0 0 0 {ours} 0\nintr 7\n")
        return gauge.has_room()

    (times := tmp_path / "stat").write_text("cpu1 0 0 0 0 0")
    monkeypatch.setattr(cores, "CPU_TIMES", times)
    monkeypatch.setattr(cores, "time", clock := SimpleNamespace(monotonic=lambda: 0))
    monkeypatch.setattr(cores.os, "sched_getaffinity", lambda _: [1])
    gauge = cores.IdleGauge()
    samples = [(1, 5, 100), (2, 105, 100), (2, 105, 100), (3, 110, 200)]
    assert [has_room(*sample) for sample in samples] == [False, True, False, False]


@pytest.mark.parametrize(
    ("lane", "running", "is_idle", "starts"),
    [
        ("patient", ["patient"], False, True),
        ("patient", ["patient"] * 2, False, False),
        ("patient", ["patient"] * 7, True, True),
        ("patient", ["patient"] * 8, True, False),
        ("patient", ["patient", "slow"], True, False),
        ("slow", ["patient"] * 2, True, False),
        ("patient", ["alone"], True, False),
    ],
)
def test_only_patient_suites_share_two_cores_and_only_while_these_idle(lane, running, is_idle, starts):
    others = [SimpleNamespace(suite=shell("", "", lane=one)) for one in running]
    assert lanes.may_start(shell("", "", lane=lane), others, 2, SimpleNamespace(has_room=lambda: is_idle)) == starts


def test_each_swift_test_is_in_one_part(monkeypatch):
    tests = [f"M.Suite{number // 7}/test{number}(_:)" for number in range(200)]
    tests += ["M.Suite1/Inner/a()", "M.free()", "M.free2(_:)", "MN.Suite1/a()"]
    monkeypatch.setattr(catalog, "list_tests", lambda _: tests)
    monkeypatch.setattr(catalog, "find_tagged", lambda _: [])
    suites = catalog.swift_suites("tests")
    filters = [suite.command[suite.command.index("--filter") + 1] for suite in suites]
    assert [suite.name for suite in suites] == ["M-1", "M-2", "M-3", "MN"]
    assert sorted(test for one in filters for test in tests if re.match(one, test)) == sorted(tests)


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


def with_server(pids, then):
    """A suite whose server has a session of its own, has lost its parent, and ignores SIGTERM."""
    return f"""(setsid sh -c 'trap "" TERM; echo $$ >{pids}; exec sleep 600' &)
        until [ -s {pids} ]; do sleep 0.01; done; {then}"""


@pytest.mark.parametrize("end", ["true", "kill -9 $$"])
def test_no_server_outlives_its_suite(end, tmp_path):
    lanes.run([shell("suite", with_server(tmp_path / "pid", end))], tmp_path, 1)
    assert state(int((tmp_path / "pid").read_text())) == "X"


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_no_server_outlives_the_runner(number, tmp_path):
    line = with_server(tmp_path / "pid", f"touch {tmp_path}/ready; sleep 600")
    code = f"""from scripts.suites.lanes import *
run([Suite("suite", ["sh", "-c", {line!r}])], Path({str(tmp_path)!r}), 1)"""
    with subprocess.Popen([sys.executable, "-c", code], cwd=ROOT, stderr=subprocess.DEVNULL) as runner:
        eventually((tmp_path / "ready").exists)
        runner.send_signal(number)
    eventually(lambda: state(int((tmp_path / "pid").read_text())) == "X")


def test_a_suite_that_does_not_end_when_it_is_told_to_is_killed(tmp_path):
    line = with_server(tmp_path / "pid", 'trap "" TERM; kill $PPID; sleep 600')
    code = f"""from scripts.suites import reaper
reaper.CLEANUP_SECONDS = 1
print(reaper.main("{os.getpid()}", "sh", "-c", {line!r}))"""
    assert subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True) == "137\n"
    assert state(int((tmp_path / "pid").read_text())) == "X"


def test_swiftpm_gets_the_same_variables_from_make_and_from_pip(tmp_path):
    def received(**variables):
        variables = os.environ | variables | {"SWIFT": str(swift)}
        return sorted(subprocess.check_output([ROOT / "scripts/swift-build.sh"], env=variables, text=True).split("\n"))

    (swift := tmp_path / "swift").write_text("#!/bin/sh\nexec env\n")
    swift.chmod(0o755)
    from_pip = received(PATH=f"/pip-build-env/bin:{os.environ['PATH']}", PYTHONPATH="/pip-build-env", VIRTUAL_ENV="/v")
    assert from_pip == received(MAKELEVEL="1")
    read = re.findall(r'environment\["(\w+)"\]', (ROOT / "Package.swift").read_text())
    assert read and {f"{name}=1" for name in read} <= set(received(**dict.fromkeys(read, "1")))


def test_the_script_explains_itself():
    assert "scripts/test.sh --slow" in subprocess.check_output([ROOT / "scripts/test.sh", "--help"], text=True)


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
