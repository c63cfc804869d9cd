"""Prints what the commit barrier costs jobs, and what a step with barrier and witness costs beside DBOS.

DBOS runs on PostgreSQL with one synchronous standby. The contestants take turns in each round.
"""

import argparse
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import local_servers
from comparison import report_of, show

HERE = Path(__file__).parent


@contextmanager
def postgresql() -> Iterator[str]:
    """Start a primary and a synchronous standby that listen only on socket files, and give the primary's URL."""
    # PostgreSQL refuses to run as root.
    user = "nobody" if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory() as directory, ExitStack() as servers:
        if user:
            shutil.chown(directory, user)

        def run(*command: str) -> None:
            subprocess.run(command, check=True, stdout=subprocess.DEVNULL, user=user, cwd=directory)

        def start(name: str, options: str) -> None:
            run("pg_ctl", "start", "-D", name, "-l", f"{name}.log", "-o", f"-k {directory} -h '' {options}")
            servers.callback(run, "pg_ctl", "stop", "-D", name, "-m", "immediate")

        run("initdb", "-D", "primary", "-U", "bench", "--no-sync")
        start("primary", "-p 5432 -c synchronous_standby_names='*'")
        run("pg_basebackup", "-h", directory, "-p", "5432", "-U", "bench", "-D", "standby", "-R", "-c", "fast")
        start("standby", "-p 5433")
        yield f"postgresql://bench@/postgres?host={directory}&port=5432"


def main() -> None:
    """Run all contestants in turn, and print the medians and their ratios."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--steps", type=int, default=500)
    parser.add_argument("--jobs", type=int, default=20_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    arguments = parser.parse_args()
    holdfast, steps = arguments.holdfast, ["--steps", str(arguments.steps)]
    rounds: list[list[float]] = []
    for number in range(arguments.rounds):
        print(f"round {number + 1} of {arguments.rounds}", file=sys.stderr)
        with local_servers.holdfast(holdfast, "--nodes", "0", "--replicas", "2") as cluster:
            jobs = [holdfast, "bench", "jobs", "--json", "--jobs", str(arguments.jobs), "--redis"]
            rates = [report_of(*jobs, cluster.store + option)["drain_per_s"] for option in ("", "&replicas=0")]
        own = report_of(holdfast, "bench", "agents", "--json", "--replicas", "2", "--nodes", "3", *steps)
        with postgresql() as database:
            peer = report_of(sys.executable, str(HERE / "dbos_steps.py"), "--database", database, *steps)
        rounds.append([*rates, own["step_us"]["p50"], peer["p50_us"]])
    guarded, plain, step, dbos = (statistics.median(column) for column in zip(*rounds, strict=True))
    table: list[list[str]] = [
        ["work", "Holdfast", "beside", "ratio"],
        ["jobs a second, with and without the barrier", f"{guarded:,.0f}", f"{plain:,.0f}", f"{guarded / plain:.2f}"],
        ["a step with an effect, beside DBOS", f"{step / 1000:.2f} ms", f"{dbos / 1000:.2f} ms", f"{step / dbos:.2f}"],
    ]
    show(table, arguments.json)


if __name__ == "__main__":
    main()
