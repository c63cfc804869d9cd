"""The suites of each tier. They are found in the tree, so a new one needs no entry here."""

import json
import re
import subprocess
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path

from .tags import Lane, find_tagged, list_tests, swift_tests

PYTHON_TESTS: Path = Path("clients/python/tests")
PYTHON_PARTS: int = 6
"""Each part of the usual Python tests starts its own servers, and short parts keep all lanes busy."""

USUAL_PART_SIZE: int = 80
PART_SIZES: dict[str, int] = {"ReleasedTests": 3, "HoldfastCommandsTests": 25, "HoldfastLocksTests": 50}
"""These modules have longer tests, which read all releases, start programs, or wait for leases."""

RELEASED: str = "tests/frameworks/test_released*.py"
HALF_OF_SAMPLES: str = "python-one-server or python-partitions or python-embedded or encrypted"
"""Two processes share each release's samples evenly, so a further release adds half as much time."""

SHORT_LIST: tuple[str, ...] = (RELEASED, "first-steps", "tests/frameworks/test_do", "LuaTests.")
"""CI runs the suites that run alone, and those whose names contain one of these. These must bear a busy machine."""

SIMULATE: list[str] = ["scripts/simulate.sh", "--built", "--jobs", "1"]


@dataclass(frozen=True)
class Suite:
    name: str
    command: list[str]
    lane: Lane = "slow"
    needs_tests: bool = False
    """Whether it fails unless its output has a summary with at least one test."""


def swift_parts(tests: list[str], size: int) -> list[list[str]]:
    """Groups the types of a module's tests into parts of about `size` tests. A type's tests may share servers."""
    parts: list[list[str]] = []
    room = 0
    for name, count in Counter(re.split(r"[/(]", test)[0] for test in tests).items():
        if room <= 0:
            parts.append([])
            room = size
        parts[-1].append(name)
        room -= count
    return parts


def swift_suites(program: str) -> list[Suite]:
    """The Swift tests of `make test`. A process runs its tests one after the other, so large modules get several."""
    tests = list_tests(program)
    tagged = find_tagged(tests)
    prefixes = tuple(one.prefix for one in tagged)
    modules: dict[str, list[str]] = defaultdict(list)
    for test in sorted(tests):
        if not test.startswith(prefixes):
            modules[test.partition(".")[0]].append(test)
    suites: list[Suite] = []
    for module in sorted(modules, key=lambda name: (name not in PART_SIZES, -len(modules[name]))):
        parts = swift_parts(modules[module], PART_SIZES.get(module, USUAL_PART_SIZE))
        for number, types in enumerate(parts, 1):
            # The program tries each expression on every test's id, so they are kept short.
            names = "|".join(name.partition(".")[2] for name in types)
            command = swift_tests(program, "--filter", f"^{module}\\.({names})[/(]")
            if slow := [one.pattern for one in tagged if one.prefix.partition("/")[0] in types]:
                command += ["--skip", f"^({'|'.join(slow)})"]
            suites.append(Suite(f"{module}-{number}" if len(parts) > 1 else module, command, "patient", True))
    return suites


def usual_suites(program: str) -> list[Suite]:
    """The suites of `make test`. Long ones come first, so that none works alone at the end."""
    files = [str(path.resolve()) for path in sorted(PYTHON_TESTS.glob("test_*.py"))]
    core = ["scripts/python-tests.sh", "--core"]
    python = [
        Suite(f"python-{part + 1}", [*core, *files[part::PYTHON_PARTS]], "patient", needs_tests=True)
        for part in range(PYTHON_PARTS)
    ]
    models = Suite("models", ["env", "JOBS=1", "docs/model/run.sh", "--short"], "patient")
    simulation = Suite("simulation", [*SIMULATE, "--seeds", "5", "--twice"], "patient")
    return [*python, simulation, models, *swift_suites(program)]


def tagged_suites(program: str) -> list[Suite]:
    return [
        Suite(one.prefix[:-1], swift_tests(program, "--filter", f"^{one.pattern}"), one.tag)
        for one in find_tagged(list_tests(program))
    ]


def python_suites() -> list[Suite]:
    """The import of the frameworks takes seconds, so their files share a process if their names begin alike."""
    groups: dict[str, list[str]] = defaultdict(list)
    for path in sorted(PYTHON_TESTS.rglob("test_*.py")):
        stem = path.name.removeprefix("test_")
        letters = "" if "frameworks" not in path.parts else "released" if stem.startswith("released") else stem[:2]
        groups[f"{path.parent.relative_to(PYTHON_TESTS.parent)}/test_{letters}*.py"].append(str(path.resolve()))
    slow = ["scripts/python-tests.sh", "--slow"]
    released = groups.pop(RELEASED)
    halves = [
        Suite(f"{RELEASED}-{number}", [*slow, *released, "-k", words], "heavy", needs_tests=True)
        for number, words in enumerate([f"not ({HALF_OF_SAMPLES})", HALF_OF_SAMPLES], 1)
    ]
    return [*halves, *(Suite(name, [*slow, *paths], "heavy") for name, paths in groups.items())]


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
        Suite("first-steps", ["scripts/test-first-steps.sh", "--short"], needs_tests=True),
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
