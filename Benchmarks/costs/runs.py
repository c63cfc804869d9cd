"""Counts what a run and a step cost Python, Redis and the engine under Valgrind, and fails above their budgets.

Each count is the difference between a process that does the work and one that only warms up. The store syncs each
write, and grants the locks too. Usage: runs.py OPTIMISED_PROGRAM [python] [redis] [engine]
"""

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

WORKS: tuple[str, ...] = ("a run", "a step", "a step under a lock")
# For each of the works. They are the measured counts, with room for the timers that fire more often on a slower
# machine.
BUDGETS: dict[tuple[str, str], tuple[int, ...]] = {
    ("redis", "instructions"): (2_000_000, 400_000, 700_000),
    ("python", "instructions"): (1_100_000, 640_000, 770_000),
    ("engine", "instructions"): (1_500_000, 1_130_000, 1_620_000),
    ("engine", "allocations"): (530, 400, 610),
}
REPEATS: int = 300
HERE = Path(__file__).resolve().parent
PACKAGE: Path = HERE.parents[1] / "clients/python/src"


def counted(program: str, part: str, folder: Path) -> Path:
    """A script that executes the program under Valgrind. Only DHAT counts allocations, and it is far slower."""
    dhat = ["--tool=dhat", "--num-callers=2", f"--dhat-out-file={folder}/profile.%p"]
    cachegrind = ["--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={folder}/profile.%p"]
    options = [f"--log-file={folder}/log.%p", "--child-silent-after-fork=yes"]
    command = ["valgrind", *(dhat if part == "engine" else cachegrind), *options, program]
    script = folder / part
    script.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    script.chmod(0o700)
    return script


def read(profile: Path) -> dict[str, int]:
    text = profile.read_text()
    if summary := re.search(r"^summary: (\d+)", text, re.MULTILINE):
        return {"instructions": int(summary[1])}
    heap = json.loads(text)
    return {"instructions": heap["te"], "allocations": sum(place["tbk"] for place in heap["pps"])}


def totals(part: str, work: str, repeats: int, tools: Path) -> dict[str, int]:
    """Only one part runs under Valgrind. If all were slow, the engine would write the end of each step by itself."""
    with tempfile.TemporaryDirectory() as name:
        folder, holdfast = Path(name), str(tools / "holdfast")
        programs = {"python": sys.executable, "redis": "redis-server", "engine": holdfast}
        programs[part] = str(counted(programs[part], part, folder))
        variables = os.environ | {
            "HOLDFAST_DIR": str(folder / "cluster"),
            "HOLDFAST_PROGRAM": programs["engine"],
            "HOLDFAST_REDIS_SERVER": programs["redis"],
            "LD_PRELOAD": str(tools / "sigsuspend.so"),
            "PYTHONHASHSEED": "0",
            "PYTHONPATH": str(PACKAGE),
        }

        def execute(*command: str) -> None:
            subprocess.run(command, env=variables, check=True, stdout=subprocess.DEVNULL)

        execute(holdfast, "cluster", "up", "--nodes", "0", "--store-fsync", "always")
        try:
            execute(programs["python"], str(HERE / "run_work.py"), work, str(repeats))
        finally:
            execute(holdfast, "cluster", "down")
        # Other processes have only asked the program for its version.
        return max(map(read, folder.glob("profile.*")), key=lambda counts: counts["instructions"])


def main(built: str, parts: list[str]) -> int:
    is_over = False
    with tempfile.TemporaryDirectory() as name:
        tools = Path(name)
        # Debian 12's Valgrind gives up on the information that Swift writes for debuggers.
        subprocess.run(["strip", "--strip-debug", "-o", tools / "holdfast", built], check=True)
        subprocess.run(["clang", "-shared", "-fPIC", "-o", tools / "sigsuspend.so", HERE / "sigsuspend.c"], check=True)
        # Otherwise the first process that is counted would compile the modules.
        subprocess.run([sys.executable, "-m", "compileall", "-q", PACKAGE], check=True)
        for part in parts:
            start = totals(part, WORKS[0], 0, tools)
            for index, work in enumerate(WORKS):
                for what, total in totals(part, work, REPEATS, tools).items():
                    count, budget = (total - start[what]) / REPEATS, BUDGETS[part, what][index]
                    is_over |= count > budget
                    verdict = f"{'OVER' if count > budget else 'within'} {budget:,}"
                    print(f"{work:20} {part:7} {what:13} {count:>11,.0f}  {verdict}", flush=True)
    return int(is_over)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:] or ["redis", "python", "engine"]))
