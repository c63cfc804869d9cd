"""The suites of each tier. They are found in the tree, so a new one needs no entry here."""

import json
import subprocess
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path

from .tags import Lane, find_tagged, list_tests, swift_tests

PYTHON_TESTS: Path = Path("clients/python/tests")
PYTHON_PARTS: int = 6
"""Each part of the usual Python tests starts its own servers, and short parts keep all lanes busy."""

SHORT_LIST: tuple[str, ...] = ("tests/frameworks/test_do", "LuaTests.")
"""CI runs the slow suites whose names contain one of these, the tests that run alone, and `newest_release_suite`."""

NEWEST_SAMPLES: Path = Path("Tests/Released/Interface/SAMPLES")
"""`make record-release` writes the name of the release's folder here."""

SIMULATE: list[str] = ["scripts/simulate.sh", "--built", "--jobs", "1"]


@dataclass(frozen=True)
class Suite:
    name: str
    command: list[str]
    lane: Lane = "slow"
    needs_tests: bool = False
    """Whether it fails unless its output has a summary with at least one test."""


def usual_suites(program: str) -> list[Suite]:
    """The suites of `make test`. Large ones come first, so that no lane works alone for long at the end."""
    tests = list_tests(program)
    tagged = find_tagged(tests)
    prefixes = tuple(one.prefix for one in tagged)
    modules = Counter(test.partition(".")[0] for test in tests if not test.startswith(prefixes))
    # These have few tests, but each one starts programs, or reads all releases.
    modules["HoldfastCommandsTests"] = len(tests) + 1
    modules["ReleasedTests"] = len(tests)
    skipped = f"^({'|'.join(one.pattern for one in tagged)})"
    swift = [
        Suite(module, swift_tests(program, "--filter", f"^{module}\\.", "--skip", skipped), needs_tests=True)
        for module, _ in modules.most_common()
    ]
    files = [str(path.resolve()) for path in sorted(PYTHON_TESTS.glob("test_*.py"))]
    python = [
        Suite(f"python-{part + 1}", ["scripts/python-tests.sh", "--core", *files[part::PYTHON_PARTS]], needs_tests=True)
        for part in range(PYTHON_PARTS)
    ]
    models = Suite("models", ["env", "JOBS=1", "docs/model/run.sh", "--short"])
    return [swift[0], models, *python, Suite("simulation", [*SIMULATE, "--seeds", "5", "--twice"]), *swift[1:]]


def tagged_suites(program: str) -> list[Suite]:
    return [
        Suite(one.prefix[:-1], swift_tests(program, "--filter", f"^{one.pattern}"), one.tag)
        for one in find_tagged(list_tests(program))
    ]


def python_suites() -> list[Suite]:
    """The import of the frameworks takes seconds, so their files share a process if their names begin alike.

    Those of the releases take minutes each, so they are spread over the lanes.
    """
    groups: dict[str, list[Path]] = defaultdict(list)
    for path in sorted(PYTHON_TESTS.rglob("test_*.py")):
        stem = path.name.removeprefix("test_")
        letters = "" if "frameworks" not in path.parts else stem[:10] if stem.startswith("released") else stem[:2]
        groups[f"{path.parent.relative_to(PYTHON_TESTS.parent)}/test_{letters}*.py"].append(path)
    return [
        Suite(name, ["scripts/python-tests.sh", "--slow", *(str(path.resolve()) for path in paths)], "heavy")
        for name, paths in groups.items()
    ]


def newest_release_suite() -> Suite:
    """Each release adds over a minute of Python's samples, so CI opens only those of the newest."""
    name = "tests/frameworks/test_released"
    files = [str(path.resolve()) for path in sorted(PYTHON_TESTS.parent.glob(f"{name}_*.py"))]
    command = ["scripts/python-tests.sh", "--slow", *files, "-k", NEWEST_SAMPLES.read_text().strip()]
    return Suite(name, command, "heavy", needs_tests=True)


def simulation_suites(program: str) -> list[Suite]:
    """One for each scenario, because all together take longer than a suite may."""
    usage = json.loads(subprocess.check_output([Path(program).with_name("simulator"), "--experimental-dump-help"]))
    return [
        Suite(f"simulation-{kind}/{scenario}", [*SIMULATE, scenario, *options], "heavy")
        for kind, options in {"search": ["--seeds", "300"], "mutants": ["--mutants"]}.items()
        for scenario in usage["command"]["arguments"][0]["allValues"]
    ]


def slow_suites(program: str) -> list[Suite]:
    holdfast = str(Path(program).with_name("holdfast"))
    return [
        *python_suites(),
        Suite("tests/alone", ["scripts/python-tests.sh", "--alone"], "alone", needs_tests=True),
        Suite("chaos-smoke", ["scripts/chaos.sh", "smoke", "--quiet"], "alone"),
        Suite("verify-holdfast", [holdfast, "verify", "--adapter", "holdfast"], "alone"),
        *simulation_suites(program),
        Suite("upgrade", ["scripts/test-upgrade.sh"], "heavy", needs_tests=True),
        Suite("api-docs", ["scripts/api-docs.sh", "--check"], "heavy"),
        Suite("other-servers", ["scripts/other-servers.sh", "short"], "heavy"),
        Suite("other-frameworks", ["scripts/test-frameworks.sh", "--short"], "heavy"),
        Suite("known-races", ["scripts/known_races.py", "--holdfast", holdfast], "heavy"),
        *tagged_suites(program),
    ]
