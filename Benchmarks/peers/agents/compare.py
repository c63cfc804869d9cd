"""Prints what a step of a durable agent costs here, in LangGraph, DBOS and Temporal, one after the other in each round.

Each of them keeps its state on the disk. The model answers at once and the tool does nothing.
"""

import argparse
import json
import re
import shutil
import subprocess
import sys
from contextlib import ExitStack
from functools import partial
from importlib.metadata import version
from pathlib import Path

import local_servers
from comparison import medians, milliseconds, report_of, show

HERE: Path = Path(__file__).parent
# Its steps take so long that more of them would take minutes.
TEMPORAL_STEPS: int = 50


def run(command: list[str]) -> dict[str, float]:
    """Run a contestant and return its figures in microseconds: the median, early and late step."""
    report = report_of(*command)
    if "step_us" in report:
        return {"p50_us": report["step_us"]["p50"], "early_us": report["early_us"], "late_us": report["late_us"]}
    return {name: float(value) for name, value in report.items()}


def contestants(holdfast: str, steps: int, stack: ExitStack) -> dict[str, list[str]]:
    """Start the servers, and return the command of each contestant."""

    def script(name: str, steps: int = steps) -> list[str]:
        return [sys.executable, str(HERE / f"{name}_steps.py"), "--steps", str(steps)]

    own = [holdfast, "bench", "agents", "--json", "--steps", str(steps)]
    # The servers of `holdfast cluster up`. Their lock nodes switch the witness on.
    usual = [*own, "--nodes", "5"]
    database = stack.enter_context(local_servers.postgresql())
    commands = {
        "Holdfast, agent": usual,
        "Holdfast, graph": [*usual, "--graph"],
        f"LangGraph {version('langgraph')}, SQLite": script("langgraph"),
        f"DBOS {version('dbos')}, SQLite": script("dbos"),
        f"DBOS {version('dbos')}, PostgreSQL": [*script("dbos"), "--database", database],
    }
    if not shutil.which("temporal"):
        print("Temporal is left out: install its command line, or micromamba", file=sys.stderr)
        return commands
    address = stack.enter_context(local_servers.temporal(on_disk=True))
    server = re.search(r"Server ([\d.]+)", subprocess.check_output(["temporal", "--version"], text=True))
    name = f"Temporal {server[1]}" if server else "Temporal"
    return commands | {f"{name}, development server": [*script("temporal", TEMPORAL_STEPS), "--address", address]}


def main() -> None:
    """Run all contestants in turn and print one table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--steps", type=int, default=500)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--json", type=Path, help="also write the medians to this file")
    arguments = parser.parse_args()
    with ExitStack() as stack:
        commands = contestants(arguments.holdfast, arguments.steps, stack)
        found = medians({name: partial(run, command) for name, command in commands.items()}, arguments.rounds)
    best = min(figures["p50_us"] for name, figures in found.items() if not name.startswith("Holdfast"))
    table: list[list[str]] = [[f"a step of {arguments.steps}", "median", "first 24", "last 24", "of best peer"]]
    for name, figures in found.items():
        table.append([name, *map(milliseconds, figures.values()), f"{figures['p50_us'] / best:.2f}"])
    show(table)
    if arguments.json:
        rows = [{"name": name, "figures": figures} for name, figures in found.items()]
        arguments.json.write_text(json.dumps({"agents": rows}))


if __name__ == "__main__":
    main()
