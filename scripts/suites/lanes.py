"""Runs suites side by side, as many as the cores can serve."""

import math
import os
import re
import resource
import subprocess
import sys
import time
from collections import deque
from dataclasses import dataclass, field
from pathlib import Path

from . import tally
from .catalog import Suite
from .cores import IdleGauge

LONGEST_SECONDS: int = 30 * 60
MOST_PER_CORE: int = 4
"""Suites that wait may all wake at once, and their tests have time limits."""
REAPER: Path = Path(__file__).with_name("reaper.py")


@dataclass
class Report:
    passed: list[str] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)
    unfinished: list[str] = field(default_factory=list)
    tests: tally.Tally = field(default_factory=tally.Tally)


def cpu_seconds() -> float:
    """The CPU time of all children that have ended. That of a suite includes its servers."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


class RunningSuite:
    def __init__(self, suite: Suite, logs: Path) -> None:
        self.suite: Suite = suite
        self.log: Path = logs / (re.sub(r"[^\w.]+", "-", suite.name) + ".log")
        self.began: float = time.monotonic()
        self.cpu_seconds: float = 0
        self.is_overdue: bool = False
        command = [sys.executable, "-IS", str(REAPER), str(os.getpid())]
        if suite.lane == "patient":
            # The programs that tests start would give a lock node half a second, which a busy machine can outlast.
            command += ["env", "HOLDFAST_NODE_TIMEOUT=5s"]
        command += ["nice", "-n", "4" if suite.lane == "heavy" else "0", *suite.command]
        with self.log.open("w") as log:
            self.process: subprocess.Popen[bytes] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT, process_group=0
            )

    def has_ended(self) -> bool:
        """Cuts the suite off when it is overdue."""
        before = cpu_seconds()
        if not self.is_overdue and time.monotonic() - self.began > LONGEST_SECONDS:
            self.is_overdue = True
            self.process.terminate()
        status = self.process.poll()
        self.cpu_seconds = cpu_seconds() - before
        return status is not None

    def conclude(self, report: Report, total: int) -> None:
        output = self.log.read_text(errors="replace")
        tests = tally.count(output) or tally.Tally()
        has_passed = self.process.returncode == 0 and not self.is_overdue
        if self.suite.needs_tests and not tests.ran:
            has_passed = False
        (report.passed if has_passed else report.failed).append(self.suite.name)
        report.tests += tests
        if not has_passed:
            print("\n".join(tally.swift_issues(output)) or output)
        progress = f"[{len(report.passed) + len(report.failed):3}/{total}]"
        times = f"{time.monotonic() - self.began:5.0f} s, {self.cpu_seconds:3.0f} s of CPU"
        name = self.suite.name if tests == tally.Tally() else f"{self.suite.name} ({tests})"
        print(f"{progress} {'passed' if has_passed else 'FAILED'} {times}  {name}", flush=True)


def may_start(suite: Suite, running: list[RunningSuite], cores: int, gauge: IdleGauge) -> bool:
    if not running:
        return True
    if "alone" in [suite.lane, *(one.suite.lane for one in running)]:
        return False
    if len(running) < cores:
        return True
    # Slow suites may race the clock, so only patient ones share a core.
    is_patient = suite.lane == "patient" and all(one.suite.lane == "patient" for one in running)
    return is_patient and len(running) < cores * MOST_PER_CORE and gauge.has_room()


def run(suites: list[Suite], logs: Path, cores: int, deadline: float = math.inf) -> Report:
    """A suite that has not ended at the deadline, a monotonic time, is unfinished. One that hangs fails."""
    logs.mkdir(parents=True, exist_ok=True)
    report = Report()
    waiting = deque(sorted(suites, key=lambda suite: suite.lane != "alone"))
    running: list[RunningSuite] = []
    gauge = IdleGauge()
    try:
        while (waiting or running) and time.monotonic() < deadline:
            while waiting and may_start(waiting[0], running, cores, gauge):
                running.append(RunningSuite(waiting.popleft(), logs))
            time.sleep(0.1)
            for one in [one for one in running if one.has_ended()]:
                running.remove(one)
                one.conclude(report, len(suites))
    finally:
        for one in running:
            one.process.terminate()
        for one in running:
            one.process.wait()
    for one in running:
        print(f"\n{one.suite.name} was cut off here:\n{one.log.read_text(errors='replace')[-1000:]}")
    report.unfinished = [one.suite.name for one in running] + [suite.name for suite in waiting]
    return report
