"""Runs chaos.yml on each mistake and each repair, and prints how often the check has complained."""

import argparse
import ast
import json
import os
import subprocess
import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

FOLDER: Path = Path(__file__).parent
ROW: str = "{:<16}{:>15}{:>16}{:>12}{:>13}"
TimedOutcome = tuple[str, float]


def job_names() -> list[str]:
    """Reads the names without importing the jobs, which need a store. A follow-up job has no docstring."""
    module = ast.parse((FOLDER / "mistakes.py").read_text())
    return [node.name for node in module.body if isinstance(node, ast.FunctionDef) and ast.get_docstring(node)]


def outcome(job: str, seed: int, reports: Path | None) -> str:
    """Returns "complaint" if the check has complained, "pass" if all has held, and otherwise "other"."""
    command = ["holdfast", "chaos", "run", str(FOLDER / "chaos.yml"), "--seed", str(seed), "--json"]
    if reports:
        command += ["--report", str(reports / f"{job}-{seed}")]
    run = subprocess.run(command, env=os.environ | {"JOB": job}, capture_output=True, text=True)
    if run.returncode == 0:
        return "pass"
    results = json.loads(run.stdout or "{}").get("results", [])
    verdicts = {row["guarantee"]: row["verdict"] for result in results for row in result["judgements"]}
    if verdicts.get("the application's data is right") == "invalid":
        return "complaint"
    print(f"{job}, seed {seed}: {run.stderr.strip() or verdicts}", file=sys.stderr)
    return "other"


def timed_outcome(job: str, seed: int, reports: Path | None) -> TimedOutcome:
    start = time.monotonic()
    return outcome(job, seed, reports), time.monotonic() - start


def print_row(name: str, mistakes: list[Future[TimedOutcome]], repairs: list[Future[TimedOutcome]]) -> bool:
    """Returns whether each run has found the mistake, and each repair has passed."""
    found = sum(run.result()[0] == "complaint" for run in mistakes)
    passed = sum(run.result()[0] == "pass" for run in repairs)
    outcomes, seconds = zip(*(run.result() for run in mistakes + repairs), strict=True)
    shares = (f"{count} of {len(mistakes)}" for count in (found, passed))
    print(ROW.format(name, *shares, outcomes.count("other"), f"{max(seconds):.0f} s"), flush=True)
    return found == passed == len(mistakes)


def main() -> None:
    names = job_names()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"default: all of {', '.join(names)}")
    parser.add_argument("--seeds", type=int, default=10, help="the number of runs of each function (default: 10)")
    parser.add_argument("--at-once", type=int, default=4, help="the number of runs side by side (default: 4)")
    parser.add_argument("--report", type=Path, help="keep the reports in this directory")
    options = parser.parse_args()
    if unknown := set(options.jobs) - set(names):
        parser.error(f"there is no job {min(unknown)}: choose from {', '.join(names)}")
    if min(options.seeds, options.at_once) < 1:
        parser.error("--seeds and --at-once must be at least 1")

    print(ROW.format("job", "mistake found", "repair passed", "no verdict", "longest run"), flush=True)
    seeds = range(1, options.seeds + 1)
    with ThreadPoolExecutor(options.at_once) as pool:
        runs = {
            (name, module): [pool.submit(timed_outcome, f"{module}.{name}", seed, options.report) for seed in seeds]
            for name in options.jobs or names
            for module in ("mistakes", "repairs")
        }
        try:
            rows = [print_row(name, runs[name, "mistakes"], runs[name, "repairs"]) for name in options.jobs or names]
        finally:
            pool.shutdown(cancel_futures=True)
    sys.exit(0 if all(rows) else 1)


if __name__ == "__main__":
    main()
