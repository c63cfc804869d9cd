"""Runs suites side by side, as many as the cores can serve."""

import math
import os
import re
import signal
import subprocess
import time
from collections import deque
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from . import tally
from .catalog import Suite

CLEANUP_SECONDS: int = 30
LONGEST_SECONDS: int = 30 * 60
CPU_QUOTA: Path = Path("/sys/fs/cgroup/cpu.max")


@dataclass
class Report:
    passed: list[str] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)
    unfinished: list[str] = field(default_factory=list)
    tests: tally.Tally = field(default_factory=tally.Tally)


def usable_cores() -> int:
    """A container may see all cores of its host, and have a quota of a few."""
    cores = len(os.sched_getaffinity(0))
    with suppress(OSError, ValueError):
        quota, period = map(int, CPU_QUOTA.read_text().split())
        cores = min(cores, math.ceil(quota / period))
    return cores


class RunningSuite:
    def __init__(self, suite: Suite, logs: Path) -> None:
        self.suite: Suite = suite
        self.log: Path = logs / (re.sub(r"[^\w.]+", "-", suite.name) + ".log")
        self.began: float = time.monotonic()
        command = ["nice", "-n", "4" if suite.lane == "heavy" else "0", *suite.command]
        with self.log.open("w") as log:
            self.process: subprocess.Popen[bytes] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT, process_group=0
            )

    @property
    def is_overdue(self) -> bool:
        return time.monotonic() - self.began > LONGEST_SECONDS

    def send(self, number: signal.Signals) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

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
        seconds = time.monotonic() - self.began
        name = self.suite.name if tests == tally.Tally() else f"{self.suite.name} ({tests})"
        print(f"{progress} {'passed' if has_passed else 'FAILED'} {seconds:5.0f} s  {name}", flush=True)


def stop(running: list[RunningSuite]) -> None:
    """Gives the suites time to stop their servers."""
    for one in running:
        one.send(signal.SIGTERM)
    deadline = time.monotonic() + CLEANUP_SECONDS
    for one in running:
        with suppress(subprocess.TimeoutExpired):
            one.process.wait(deadline - time.monotonic())
        one.send(signal.SIGKILL)
        one.process.wait()


def may_start(suite: Suite, running: list[RunningSuite], width: int) -> bool:
    lanes = [suite.lane, *(one.suite.lane for one in running)]
    return len(lanes) <= (1 if "alone" in lanes else width)


def run(suites: list[Suite], logs: Path, width: int, deadline: float = math.inf) -> Report:
    """A suite that has not ended at the deadline, a monotonic time, is unfinished. One that hangs fails."""
    logs.mkdir(parents=True, exist_ok=True)
    report = Report()
    waiting = deque(sorted(suites, key=lambda suite: suite.lane != "alone"))
    running: list[RunningSuite] = []
    try:
        while (waiting or running) and time.monotonic() < deadline:
            while waiting and may_start(waiting[0], running, width):
                running.append(RunningSuite(waiting.popleft(), logs))
            time.sleep(0.1)
            stop([one for one in running if one.is_overdue])
            for one in [one for one in running if one.process.poll() is not None]:
                running.remove(one)
                one.conclude(report, len(suites))
    finally:
        stop(running)
    for one in running:
        print(f"\n{one.suite.name} was cut off here:\n{one.log.read_text(errors='replace')[-1000:]}")
    report.unfinished = [one.suite.name for one in running] + [suite.name for suite in waiting]
    return report
