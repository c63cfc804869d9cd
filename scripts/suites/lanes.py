"""Runs several suites at a time, because most tests wait for servers, leases and timers."""

import os
import re
import signal
import subprocess
import time
from collections import deque
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from .catalog import Suite

LANES: int = 4
CLEANUP_SECONDS: int = 30
LONGEST_SECONDS: int = 30 * 60


@dataclass
class Report:
    passed: list[str] = field(default_factory=list)
    failed: list[str] = field(default_factory=list)
    left_out: list[str] = field(default_factory=list)


class RunningSuite:
    def __init__(self, suite: Suite, logs: Path) -> None:
        self.name: str = suite.name
        self.log: Path = logs / (re.sub(r"[^\w.]+", "-", suite.name) + ".log")
        self.began: float = time.monotonic()
        command = ["nice", "-n", "4" if suite.is_heavy else "0", *suite.command]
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
        has_passed = self.process.returncode == 0 and not self.is_overdue
        (report.passed if has_passed else report.failed).append(self.name)
        if not has_passed:
            print(self.log.read_text(errors="replace"))
        progress = f"[{len(report.passed) + len(report.failed):3}/{total}]"
        seconds = time.monotonic() - self.began
        print(f"{progress} {'passed' if has_passed else 'FAILED'} {seconds:5.0f} s  {self.name}", flush=True)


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


def run(suites: list[Suite], logs: Path, deadline: float) -> Report:
    """A suite that has not ended at the deadline, a Unix time, is left out. One that hangs fails."""
    logs.mkdir(parents=True, exist_ok=True)
    report = Report()
    waiting = deque(suites)
    running: list[RunningSuite] = []
    try:
        while (waiting or running) and time.time() < deadline:
            while waiting and len(running) < LANES:
                running.append(RunningSuite(waiting.popleft(), logs))
            time.sleep(0.2)
            stop([one for one in running if one.is_overdue])
            for one in [one for one in running if one.process.poll() is not None]:
                running.remove(one)
                one.conclude(report, len(suites))
    finally:
        stop(running)
    for one in running:
        print(f"\n{one.name} was cut off here:\n{one.log.read_text(errors='replace')[-1000:]}")
    report.left_out = [one.name for one in running] + [suite.name for suite in waiting]
    return report
