"""Tells how many cores the suites may use, and whether they leave some idle."""

import math
import os
import time
from contextlib import suppress
from pathlib import Path

CPU_QUOTA: Path = Path("/sys/fs/cgroup/cpu.max")
CPU_TIMES: Path = Path("/proc/stat")
SAMPLE_SECONDS: float = 0.5
SPARE_CORES: float = 0.25
"""With so many idle cores, a further suite can start."""


def usable_cores() -> int:
    """A container may see all cores of its host, and have a quota of a few."""
    cores = len(os.sched_getaffinity(0))
    with suppress(OSError, ValueError):
        quota, period = map(int, CPU_QUOTA.read_text().split())
        cores = min(cores, math.ceil(quota / period))
    return cores


def idle_seconds() -> float:
    """How long our cores have had nothing to do, or have waited for a disk, since the machine started."""
    ours = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = [line.split() for line in CPU_TIMES.read_text().splitlines()]
    return sum(int(row[4]) + int(row[5]) for row in rows if row[0] in ours) / os.sysconf("SC_CLK_TCK")


class IdleGauge:
    def __init__(self) -> None:
        self.since: float = time.monotonic()
        self.idle: float = idle_seconds()

    def has_room(self) -> bool:
        """Says yes at most once for each sample, so that the next one includes the load that this answer allows."""
        if (span := time.monotonic() - self.since) < SAMPLE_SECONDS:
            return False
        before = self.idle
        self.since += span
        self.idle = idle_seconds()
        return (self.idle - before) / span >= SPARE_CORES
