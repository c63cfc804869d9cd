"""All suites that `make test` leaves out. They are found in the tree, so a new one needs no entry here."""

from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from .tags import find_tagged, swift_tests

PYTHON_TESTS: Path = Path("clients/python/tests")
PYTHON_SUBJECTS: tuple[str, ...] = ("clients/python/src/", "Sources/Runs/", "Sources/Hosts/", "Examples/")


@dataclass(frozen=True)
class Suite:
    name: str
    command: list[str]
    subjects: tuple[str, ...] = ()
    """The beginnings of the paths that it tests, and of its own."""
    is_heavy: bool = True


SCRIPTS: list[Suite] = [
    Suite("chaos-smoke", ["scripts/chaos.sh", "smoke", "--quiet"], ("Sources/", "chaos/"), is_heavy=False),
    Suite("api-docs", ["scripts/api-docs.sh", "--check"], ("Sources/",)),
    Suite("other-servers", ["scripts/other-servers.sh", "short"], ("Sources/Redis/", "Sources/Runs/")),
    Suite("other-frameworks", ["scripts/test-frameworks.sh", "--short"], ("clients/python/",)),
]


def swift_suites(program: str) -> list[Suite]:
    return [
        Suite(
            one.prefix[:-1],
            swift_tests(program, "--no-parallel", "--filter", f"^{one.pattern}"),
            (f"Sources/{one.path.parts[1]}/", str(Path(*one.path.parts[:3]))),
            is_heavy=one.tag == "heavy",
        )
        for one in find_tagged(program)
        if one.tag != "alone"
    ]


def python_suites() -> list[Suite]:
    """The import of the frameworks takes seconds, so their files share a process if their names begin alike."""
    groups: dict[str, list[Path]] = defaultdict(list)
    for path in sorted(PYTHON_TESTS.rglob("test_*.py")):
        letters = path.name.removeprefix("test_")[:2] if "frameworks" in path.parts else ""
        groups[f"{path.parent.relative_to(PYTHON_TESTS.parent)}/test_{letters}*.py"].append(path)
    return [
        Suite(
            name,
            ["scripts/python-tests.sh", "--slow", *(str(path.resolve()) for path in paths)],
            (*PYTHON_SUBJECTS, f"{paths[0].parent}/"),
        )
        for name, paths in groups.items()
    ]


def slow_suites(program: str) -> list[Suite]:
    known_races = Suite(
        "known-races",
        ["scripts/known_races.py", "--holdfast", str(Path(program).with_name("holdfast"))],
        ("Sources/Proof/HoldfastRaces/", "Tests/Proof/KnownRaces/"),
    )
    return [*python_suites(), *SCRIPTS, known_races, *swift_suites(program)]
