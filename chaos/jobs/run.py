"""Runs chaos.yml on each mistake and each repair, and prints how often the check has complained."""

import argparse
import ast
import json
import os
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path

FOLDER: Path = Path(__file__).parent
ROW: str = "{:<16}{:>15}{:>16}{:>12}{:>13}"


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


def main() -> None:
    names = job_names()
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", metavar="JOB", help=f"default: all of {', '.join(names)}")
    parser.add_argument("--seeds", type=int, default=10, help="the number of runs of each function (default: 10)")
    parser.add_argument("--report", type=Path, help="keep the reports in this directory")
    options = parser.parse_args()
    if unknown := set(options.jobs) - set(names):
        parser.error(f"there is no job {min(unknown)}: choose from {', '.join(names)}")
    if options.seeds < 1:
        parser.error("--seeds must be at least 1")

    print(ROW.format("job", "mistake found", "repair passed", "no verdict", "longest run"), flush=True)
    is_right = True
    for name in options.jobs or names:
        counts: Counter[tuple[str, str]] = Counter()
        longest = 0.0
        for module in ("mistakes", "repairs"):
            for seed in range(1, options.seeds + 1):
                start = time.monotonic()
                counts[module, outcome(f"{module}.{name}", seed, options.report)] += 1
                longest = max(longest, time.monotonic() - start)
        found, passed = counts["mistakes", "complaint"], counts["repairs", "pass"]
        others = counts["mistakes", "other"] + counts["repairs", "other"]
        shares = (f"{count} of {options.seeds}" for count in (found, passed))
        print(ROW.format(name, *shares, others, f"{longest:.0f} s"), flush=True)
        is_right = is_right and found == passed == options.seeds
    sys.exit(0 if is_right else 1)


if __name__ == "__main__":
    main()
