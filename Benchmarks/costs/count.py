"""Counts the instructions, allocations and system calls of a lock cycle and of a job, and fails above their budgets.

Each count is the difference between a long and a short run under Valgrind, so the start of the program cancels out.
Counts depend on the machine far less than times do. Usage: count.py OPTIMISED_PROGRAM
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

NAMES: tuple[str, ...] = ("instructions", "allocations", "system calls")
# The measured counts, with room for the timers that fire more often on a slower machine.
BUDGETS: dict[str, tuple[int, ...]] = {"a lock cycle": (200_000, 38, 34), "a job": (180_000, 80, 2)}


def totals(command: list[str], unit: str, folder: Path) -> list[float]:
    """The number of operations of one run, and its counts."""
    profile, log = folder / "profile.json", folder / "valgrind.log"
    options = ["--tool=dhat", "--num-callers=2", "--trace-syscalls=yes", "--child-silent-after-fork=yes"]
    files = [f"--dhat-out-file={profile}", f"--log-file={log}"]
    variables = {**os.environ, "LD_PRELOAD": str(folder / "sigsuspend.so")}
    report = json.loads(subprocess.check_output(["valgrind", *options, *files, *command, "--json"], env=variables))
    heap = json.loads(profile.read_text())
    # A call that blocks has a second line for its end, and reading the clock is a system call only under Valgrind.
    call = r"SYSCALL\[[0-9,]+\]\([0-9]+\) (?!\.\.\.|sys_clock_gettime)"
    calls = len(re.findall(call, log.read_text(errors="replace")))
    return [report[unit], heap["te"], sum(place["tbk"] for place in heap["pps"]), calls]


def each(command: list[str], sizes: tuple[str, str], unit: str, folder: Path) -> list[float]:
    short, long = (totals([*command, size], unit, folder) for size in sizes)
    return [(more - less) / (long[0] - short[0]) for less, more in zip(short[1:], long[1:], strict=True)]


def main(built: str) -> int:
    with tempfile.TemporaryDirectory() as name:
        folder, servers = Path(name), ["--dir", f"{name}/cluster"]
        # Debian 12's Valgrind gives up on the information that Swift writes for debuggers.
        program = f"{name}/holdfast"
        subprocess.run(["strip", "--strip-debug", "-o", program, built], check=True)
        repair = Path(__file__).with_name("sigsuspend.c")
        subprocess.run(["clang", "-shared", "-fPIC", "-o", folder / "sigsuspend.so", repair], check=True)
        subprocess.run([program, "cluster", "up", *servers], check=True, stdout=subprocess.DEVNULL)
        try:
            status = subprocess.check_output([program, "cluster", "status", "--json", *servers], text=True)
            store = next(member["url"] for member in json.loads(status)["members"] if member["role"] != "node")
            locks = [program, "bench", "locks", *servers, "--seconds"]
            jobs = [program, "bench", "jobs", "--redis", store, "--jobs"]
            counts = {
                "a lock cycle": each(locks, ("2", "12"), "cycles", folder),
                "a job": each(jobs, ("4000", "24000"), "jobs", folder),
            }
        finally:
            subprocess.run([program, "cluster", "down", *servers], check=True, stdout=subprocess.DEVNULL)
    is_over = False
    for work, measured in counts.items():
        for what, count, budget in zip(NAMES, measured, BUDGETS[work], strict=True):
            is_over |= count > budget
            print(f"{work:13} {what:13} {count:>11,.1f}  {'OVER' if count > budget else 'within'} {budget:,}")
    return int(is_over)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
