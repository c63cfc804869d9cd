"""Measures each subject twice beside its peers, and rewrites its chart and table in docs/evidence/benchmarks.md.

A subject that fails keeps its old figures, and the others are still measured. The medians stay in .build/bench-report.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import docs_page
import repeatability
from comparison import report_of

ROOT: Path = Path(__file__).resolve().parents[2]
PEERS: Path = ROOT / "Benchmarks/peers"
RESULTS: Path = ROOT / ".build/bench-report"
SUBJECTS: list[str] = [
    "locks", "fairness", "jobs", "runs-one-server", "runs", "runs-delayed", "growth", "serving", "agents", "replicas",
    "python", "transactions", "capacity",
]  # fmt: skip


def sync_time() -> float:
    """The median seconds for a small append and its sync, on the disk that the servers use."""
    times: list[float] = []
    with tempfile.TemporaryFile(buffering=0) as file:
        for _ in range(200):
            began = time.perf_counter()
            file.write(bytes(256))
            os.fdatasync(file)
            times.append(time.perf_counter() - began)
    return statistics.median(times)


def result(name: str, *command: object) -> dict[str, Any]:
    """Run a benchmark, and return what it writes with --json."""
    path = RESULTS / f"{name}.json"
    subprocess.run([*map(str, command), "--json", str(path)], check=True)
    written: dict[str, Any] = json.loads(path.read_text())
    return written


def medians(name: str, table: str, *command: object) -> list[dict[str, Any]]:
    """Run a comparison, and return the rows of one of its tables."""
    rows: list[dict[str, Any]] = result(name, *command)[table]
    return rows


def subjects(options: argparse.Namespace) -> dict[str, tuple[Callable[[], Any], str]]:
    """For each subject, what measures it and its method."""
    holdfast, seconds = options.programs / "holdfast", options.seconds
    length = ["--seconds", seconds, "--rounds", options.rounds]
    bench = [options.programs / "holdfast-bench", "--brief", *length]

    def synced_and_not(name: str, option: str, peers: Path) -> list[docs_page.Row]:
        subprocess.run([peers, "setup"], check=True)
        command = [*bench, name, option, peers, "--fsync"]
        runs = (medians(f"{name}-{fsync}", name, *command, fsync) for fsync in ("always", "never"))
        rows: list[docs_page.Row] = docs_page.with_unsynced(*runs)
        return rows

    def locks() -> Any:
        return docs_page.locks(synced_and_not("locks", "--peers", PEERS / "run.sh"))

    def fairness() -> Any:
        return docs_page.fairness(medians("fairness", "services", PEERS / "services.sh", holdfast, *length))

    def jobs() -> Any:
        return docs_page.jobs(synced_and_not("jobs", "--job-peers", PEERS / "jobs.sh"))

    def agents() -> Any:
        command = [PEERS / "agents.sh", holdfast, "--steps", options.steps, "--rounds", options.rounds]
        return docs_page.agents(medians("agents", "agents", *command))

    def python() -> Any:
        return docs_page.python(medians("python", "python", PEERS / "python.sh", holdfast, *length))

    def capacity() -> Any:
        command = [ROOT / "Benchmarks/capacity/run.sh", holdfast, "--seconds", seconds]
        return docs_page.capacity(options.docs, result("capacity", *command))

    def plain(name: str, *command: object) -> Callable[[], Any]:
        return lambda: docs_page.plain(result(name, *command))

    def rounds(turn: str) -> str:
        return f"{options.rounds} rounds of {turn}"

    replicas = [PEERS / "store.sh", holdfast, "--steps", options.steps, "--rounds", options.rounds]
    runs = [PEERS / "runs.sh", holdfast, *length]
    transactions = [PEERS / "transactions.sh", holdfast, "--steps", options.steps, "--rounds", options.rounds]
    serving = [ROOT / "Benchmarks/serving/run.sh", holdfast, "--conversations", options.conversations]
    return {
        "capacity": (capacity, f"one search each, with stages of {seconds:g} s"),
        "locks": (locks, rounds(f"{seconds:g} s")),
        "fairness": (fairness, rounds(f"{3 * seconds:g} s")),
        "jobs": (jobs, rounds(f"about {seconds:g} s")),
        "runs-one-server": (plain("runs-one-server", *runs, "--one-server"), rounds(f"{seconds:g} s")),
        "runs": (plain("runs", *runs), rounds(f"{seconds:g} s")),
        "runs-delayed": (plain("runs-delayed", *runs, "--delay", "1ms"), rounds(f"{seconds:g} s")),
        "growth": (plain("growth", PEERS / "growth.sh", holdfast), "one round"),
        "serving": (plain("serving", *serving), "one round"),
        "agents": (agents, rounds(f"{options.steps} steps")),
        "replicas": (plain("replicas", *replicas), rounds(f"20,000 jobs or {options.steps} steps")),
        "python": (python, rounds(f"50 turns, 500 jobs or {seconds:g} s")),
        "transactions": (plain("transactions", *transactions), rounds(f"up to {options.steps} steps")),
    }


def software_sentence(machine: dict[str, Any]) -> str:
    swift = subprocess.run(["swift", "--version"], capture_output=True, text=True).stdout.split()[2]
    python, system = sys.version.split()[0], machine.get("system", "Linux")
    return f"The latest run used {system}, {machine['server']}, Swift {swift} and Python {python}."


def main() -> int:
    parser = argparse.ArgumentParser(prog="Benchmarks/report.sh", description=__doc__)
    parser.add_argument("programs", type=lambda path: Path(path).resolve(), help="folder of the optimised programs")
    parser.add_argument("--seconds", type=float, default=1, help="of each contestant in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--steps", type=int, default=200, help="of each agent")
    parser.add_argument("--conversations", type=int, default=200, help="that stream tokens at once")
    parser.add_argument("--only", nargs="+", choices=SUBJECTS, default=SUBJECTS)
    parser.add_argument("--docs", type=Path, default=ROOT / "docs", help="a copy of docs to rewrite instead")
    options = parser.parse_args()
    for program in ["holdfast", "holdfast-bench"] if {"locks", "jobs"} & set(options.only) else ["holdfast"]:
        if not os.access(options.programs / program, os.X_OK):
            parser.error(f"there is no program {program} in {options.programs}")
    os.environ.update(HOLDFAST_NODES="", HOLDFAST_DIR="")
    machine = report_of(options.programs / "holdfast", "bench", "locks", "--seconds", "0.1", "--json")["machine"]
    if not machine["optimised"] and options.docs.resolve() == ROOT / "docs":
        parser.error("holdfast was built without optimisation; to try it out, give a copy of docs with --docs")
    RESULTS.mkdir(parents=True, exist_ok=True)
    docs_page.replace(options.docs, "software", software_sentence(machine))
    # Each table names its hardware, because --only leaves tables from other machines on the page.
    processor = re.sub(r"\((R|TM)\)| Processor| CPU| @", "", machine.get("processor", "unknown processor"))
    origin = f"{machine['date']}, {processor}, {machine['cores']} cores"
    failed: list[str] = []
    for name, (measure, method) in subjects(options).items():
        if name not in options.only:
            continue
        began = time.monotonic()
        try:
            disk = f"{sync_time() * 1000:.2f} ms for one sync"
            earlier, latest = measure(), measure()
            repeat = repeatability.compare(latest.table, earlier.table)
            caption = f"*{origin}, {disk}: {method}, repeated within {repeat.largest_difference:.0%}.*"
            docs_page.write(options.docs, name, docs_page.Section(latest.chart, repeat.table), caption)
        except subprocess.CalledProcessError:
            failed.append(name)
        print(f"== {name} took {time.monotonic() - began:.0f} s\n", file=sys.stderr)
    if failed:
        print(f"These subjects failed and keep their old figures: --only {' '.join(failed)}", file=sys.stderr)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
