"""Runs the suites of a tier, and checks that every test has a command. Call it in the root of the checkout.

Examples:
  python3 -m scripts.suites check
  python3 -m scripts.suites slow .build/debug/holdfastPackageTests.xctest SoakTests frameworks/test_w
"""

import argparse
import math
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from . import lanes, tally
from .catalog import SHORT_LIST, Suite, slow_suites, usual_suites
from .cores import usable_cores
from .orphans import OUTSIDE_CI, orphans

LOGS: Path = Path(".build/suite-logs")


def check(options: argparse.Namespace) -> int:
    listing = ["git", "-c", "core.quotePath=false", "ls-files", "--cached", "--others", "--exclude-standard"]
    paths = [path for path in subprocess.check_output(listing, text=True).splitlines() if Path(path).exists()]
    found = orphans(paths, lambda path: Path(path).read_text(encoding="utf-8"))
    for path, problem in found.items():
        print(f"{path}: nothing runs these tests: {problem}", file=sys.stderr)
    return 1 if found else 0


def summary(options: argparse.Namespace) -> int:
    output = options.log.read_text(errors="replace")
    if issues := tally.swift_issues(output):
        print("\nFailures:", *issues, sep="\n")
    tests = tally.count(output)
    if tests is None:
        print(f"The test process died before its summary, with status {options.status}.", file=sys.stderr)
    elif tests == tally.Tally():
        print("No test matched.", file=sys.stderr)
    else:
        return int(options.status)
    return int(options.status) or 1


def run(suites: list[Suite], repetition: str, minutes: float = math.inf) -> int:
    began = time.monotonic()
    # The build has counted too, because this process has replaced the script that ran it.
    cpu_before = lanes.cpu_seconds()
    cores = usable_cores()
    print(f"Running {len(suites)} suites on {cores} cores. Their output is in {LOGS}.", flush=True)
    report = lanes.run(suites, LOGS, cores, began + minutes * 60)
    if report.unfinished:
        print(f"\nThese had not ended after {minutes:g} minutes:", *report.unfinished, sep="\n  ")
    if report.failed:
        print(f"\nTo repeat what has failed: {repetition} {shlex.join(report.failed)}")
    has_passed = len(report.passed) == len(suites)
    cpu = lanes.cpu_seconds() - cpu_before
    skipped = f" {report.tests.skipped} more were skipped." if report.tests.skipped else ""
    print(
        f"\nTest run with {report.tests.ran} tests in {len(suites)} suites {'passed' if has_passed else 'failed'}",
        f"after {time.monotonic() - began:.0f} seconds, with {cpu:.0f} seconds of CPU time.{skipped}",
    )
    return 0 if has_passed else 1


def chosen(suites: list[Suite], names: Sequence[str]) -> list[Suite]:
    """The suites whose names contain one of these, or all without names. Exits if a name chooses nothing."""
    if unknown := [name for name in names if not any(name in suite.name for suite in suites)]:
        print(f"No suite has '{unknown[0]}' in its name. There are:", *(suite.name for suite in suites), sep="\n  ")
        sys.exit(2)
    return [suite for suite in suites if not names or any(name in suite.name for name in names)]


def usual(options: argparse.Namespace) -> int:
    return run(chosen(usual_suites(options.program), options.names), "scripts/test.sh --usual")


def short(options: argparse.Namespace) -> int:
    suites = slow_suites(options.program)
    alone = [suite for suite in suites if suite.lane == "alone"]
    patient = [replace(suite, lane="patient") for suite in chosen(suites, SHORT_LIST)]
    return run([*alone, *patient], "scripts/test.sh --slow", options.minutes)


def slow(options: argparse.Namespace) -> int:
    if not options.names:
        print("These have their own commands:", *(f"{name}: {why}" for name, why in OUTSIDE_CI.items()), sep="\n  ")
    return run(chosen(slow_suites(options.program), options.names), "scripts/test.sh --slow")


def main() -> int:
    parser = argparse.ArgumentParser("suites", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    built = argparse.ArgumentParser(add_help=False)
    built.add_argument("program", help="the built Swift tests")
    named = argparse.ArgumentParser(add_help=False, parents=[built])
    named.add_argument("names", nargs="*", help="run only the suites whose names contain one of these")
    commands = parser.add_subparsers(required=True)
    commands.add_parser("check", help="fail on a test that nothing runs").set_defaults(run=check)
    commands.add_parser("usual", parents=[named], help="run the suites of `make test`").set_defaults(run=usual)
    commands.add_parser("slow", parents=[named], help="run the slow suites").set_defaults(run=slow)
    command = commands.add_parser("short", parents=[built], help="run the slow suites of CI")
    command.add_argument("--minutes", type=float, default=math.inf, help="fail if they have not ended by then")
    command.set_defaults(run=short)
    command = commands.add_parser("summary", help="repeat the failures of Swift tests, and fail if none has run")
    command.add_argument("log", type=Path, help="their output")
    command.add_argument("status", type=int, help="their exit status")
    command.set_defaults(run=summary)
    options = parser.parse_args()
    # Programs that the tests interrupt would inherit an ignored SIGINT.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        return int(options.run(options))
    except KeyboardInterrupt:
        return 130


sys.exit(main())
