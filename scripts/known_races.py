#!/usr/bin/env python3
"""Searches published releases for their known races with `holdfast_race`, and the releases that repair them.

    scripts/known_races.py               all bugs, once
    scripts/known_races.py --runs 10 rq  the bugs whose names contain "rq", ten times

It installs the releases from PyPI into .build/known-races. The tests are in Tests/Proof/KnownRaces. The exit status is
1 if a bug is missed, if its story changes from run to run, or if a repaired release does not pass.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
COMMON = "pytest==9.2.0 psycopg2-binary==2.9.10 redis==3.5.3 setuptools==75.8.0"


@dataclass(frozen=True)
class Bug:
    test: str
    package: str
    faulty: str
    repaired: str
    dependencies: str = ""


# Tests/README.md describes the bugs.
BUGS = [
    Bug("rq_dependency", "rq", "1.10.1", "1.11.0"),
    Bug("treebeard_children", "django-treebeard", "4.7.1", "5.0.4", "django==5.2.20"),
    Bug(
        "django_q_scheduler",
        "django-q",
        "1.0.2",
        "1.2.1",
        "django==2.2.28 django-picklefield==2.1.1 arrow==0.14.4 blessed==1.20.0",
    ),
    Bug("django_redis_increment", "django-redis", "4.4.3", "4.4.4", "django==2.2.28 redis==2.10.6"),
    Bug("oauth_refresh", "django-oauth-toolkit", "1.2.0", "1.3.2", "django==2.2.28 oauthlib==3.1.0 requests==2.32.3"),
]


def install(packages: str, *options: str) -> str:
    folder = ROOT / ".build/known-races" / packages.replace(" ", "+") / "site-packages"
    if packages and not (folder / "complete").exists():
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile"]
        command = [*pip, "--upgrade", "--no-warn-conflicts", "--target", str(folder), *options, *packages.split()]
        subprocess.run(command, check=True, env=os.environ | {"PIP_ROOT_USER_ACTION": "ignore"})
        (folder / "complete").touch()
    return str(folder)


def judge(holdfast: str, bug: Bug, version: str, runs: int) -> bool:
    """Print the row of one release, and return whether each run has ended as expected."""
    paths = [install(f"{bug.package}=={version}", "--no-deps"), install(bug.dependencies), install(COMMON)]
    variables = {
        "PYTHONPATH": os.pathsep.join([*paths, str(ROOT / "clients/python/src")]),
        "PYTHONPYCACHEPREFIX": str(ROOT / ".build/pycache"),
        "HOLDFAST_PROGRAM": holdfast,
    }
    with tempfile.NamedTemporaryFile("r") as file:
        # -S keeps the machine's own packages out.
        pytest = [sys.executable, "-S", "-m", "pytest", "--quiet", "--tb=short", "-p", "no:cacheprovider"]
        ended = subprocess.run(
            [*pytest, f"test_{bug.test}.py", f"--runs={runs}", f"--reports={file.name}"],
            cwd=ROOT / "Tests/Proof/KnownRaces",
            env=os.environ | variables,
            capture_output=True,
            text=True,
        )
        reports = [json.loads(line) for line in file]
    is_faulty = version == bug.faulty
    right = sum(report["verdict"] == ("invalid" if is_faulty else "valid") for report in reports)
    stories = {
        (finding["interleaving"], *((line["caller"], line["text"].split()[0]) for line in finding["story"]))
        for report in reports
        for finding in report["findings"]
    }
    slowest = max((report["seconds"] for report in reports), default=0)
    row = f"{f'{bug.package} {version}':30}{'fails' if is_faulty else 'passes':10}{f'{right} of {runs}':>8}"
    print(f"{row}{slowest:>8.1f} s  {', '.join(story[0] for story in stories)}", flush=True)
    if right == runs and len(stories) <= 1:
        return True
    print(ended.stdout + ended.stderr, file=sys.stderr)
    return False


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", help="parts of the names of the bugs to search")
    parser.add_argument("--runs", type=int, default=1, help="how often each release is searched")
    parser.add_argument("--holdfast", default=str(ROOT / ".build/debug/holdfast"), help="the program")
    arguments = parser.parse_args()
    chosen = [bug for bug in BUGS if any(part in bug.test for part in arguments.names or [""])]
    if not chosen:
        parser.error(f"no bug has such a name: {', '.join(bug.test for bug in BUGS)}")
    print(f"{'release':30}{'expected':10}{'runs':>8}{'slowest':>10}  interleaving", flush=True)
    holdfast = os.path.abspath(arguments.holdfast)
    results = [judge(holdfast, bug, one, arguments.runs) for bug in chosen for one in (bug.faulty, bug.repaired)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
