"""Runs the slow suites, and checks that every test has a command. Call it in the root of the checkout.

Examples:
  python3 -m scripts.suites check
  python3 -m scripts.suites slow .build/debug/holdfastPackageTests.xctest KillTests frameworks/test_w
"""

import argparse
import math
import shlex
import signal
import sys
from pathlib import Path

from . import lanes
from .catalog import slow_suites
from .orphans import OUTSIDE_CI, orphans
from .rotation import changed_paths, git, ordered
from .tags import find_tagged

LOGS: Path = Path(".build/suite-logs")


def check(options: argparse.Namespace) -> int:
    paths = [path for path in git("ls-files", "--cached", "--others", "--exclude-standard") if Path(path).exists()]
    found = orphans(paths, lambda path: Path(path).read_text(encoding="utf-8"))
    for path, problem in found.items():
        print(f"{path}: nothing runs these tests: {problem}", file=sys.stderr)
    return 1 if found else 0


def filters(options: argparse.Namespace) -> int:
    tagged = find_tagged(options.program)
    for chosen in ([one for one in tagged if one.tag == "alone"], tagged):
        print(f"^({'|'.join(one.pattern for one in chosen)})")
    return 0


def slow(options: argparse.Namespace) -> int:
    suites = slow_suites(options.program)
    if unknown := [name for name in options.names if not any(name in suite.name for suite in suites)]:
        print(f"No suite has '{unknown[0]}' in its name. There are:", *(suite.name for suite in suites), sep="\n  ")
        return 2
    if options.names:
        suites = [suite for suite in suites if any(name in suite.name for name in options.names)]
    if options.until < math.inf:
        suites = ordered(suites, changed_paths(), git("rev-parse", "HEAD")[0])
    report = lanes.run(suites, LOGS, options.until)
    if not options.names:
        print("\nThese have their own commands:", *(f"{name}: {why}" for name, why in OUTSIDE_CI.items()), sep="\n  ")
    if report.left_out:
        print("\nLeft out for lack of time:", *report.left_out, sep="\n  ")
    if report.failed:
        print(f"\nTo repeat what has failed: scripts/test.sh --slow {shlex.join(report.failed)}")
    print(f"\n{len(report.passed)} of {len(suites)} slow suites passed, and {len(report.failed)} failed; see {LOGS}.")
    return 0 if report.passed and not report.failed else 1


def main() -> int:
    parser = argparse.ArgumentParser("suites", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    built = argparse.ArgumentParser(add_help=False)
    built.add_argument("program", help="the built Swift tests")
    commands = parser.add_subparsers(required=True)
    commands.add_parser("check", help="fail on a test that nothing runs").set_defaults(run=check)
    command = commands.add_parser("filters", parents=[built], help="print the filters of `alone` and of all tags")
    command.set_defaults(run=filters)
    command = commands.add_parser("slow", parents=[built], help="run the slow suites")
    command.add_argument("names", nargs="*", help="run only the suites whose names contain one of these")
    command.add_argument("--until", type=int, default=math.inf, help="leave out what has not ended at this Unix time")
    command.set_defaults(run=slow)
    options = parser.parse_args()
    # Programs that the tests interrupt would inherit an ignored SIGINT.
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        return int(options.run(options))
    except KeyboardInterrupt:
        return 130


sys.exit(main())
