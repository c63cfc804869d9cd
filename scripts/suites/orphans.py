"""Finds the tests that nothing runs."""

import ast
import re
from collections.abc import Callable
from pathlib import PurePath

from .catalog import PYTHON_TESTS

RUNNERS: dict[str, str] = {
    "Examples/support": "clients/python/tests/frameworks/test_support_example.py",
    "Tests/Proof/KnownRaces": "scripts/known_races.py",
    "Tests/Proof/SuiteRaces": "clients/python/tests/races/test_race_suite.py",
    "Tests/Support/Examples/test_shop.py": "Tests/Integrations/HoldfastMCPTests/ShopExampleTests.swift",
    "Tests/Project/Docker": "scripts/test-docker.sh",
    "Tests/Project/FirstSteps": "scripts/test-first-steps.sh",
    "Tests/Project/Upgrade/test_upgrade.py": "scripts/test-upgrade.sh",
}
"""Python's tests outside the package, each with the file that runs them."""

OUTSIDE_CI: dict[str, str] = {
    "Tests/Project/Docker": "make test-docker builds images, and needs root",
    "Tests/Project/Install": "make test-install builds the packages, and needs root",
    "RealModelTests, ToolChoiceTests": "make test-llm needs a language model",
}

# `make setup` installs the programs that suites ask for, and `make test-llm` names a model.
SWITCHED_OFF: re.Pattern[str] = re.compile(
    r"@Suite\((?:(?!struct).)*\.(?:disabled|enabled(?!\(if: (?:\w+\.(?:is|are)Installed|RealModel\.url)))", re.DOTALL
)


def swift_problem(path: PurePath, read: Callable[[str], str]) -> str | None:
    source = read(str(path))
    if not re.search(r"^\s*@Test\b", source, re.MULTILINE):
        return None
    if not set(path.parts) & set(re.findall(r'\btests\(\s*"(\w+)"', read("Package.swift"))):
        return "its folder is no test target of Package.swift"
    if SWITCHED_OFF.search(source):
        return "its suite is switched off; let it run with fewer seeds or a smaller size"
    return None


def python_problem(path: PurePath, read: Callable[[str], str]) -> str | None:
    source = read(str(path))
    # Some programs have tests in a string.
    names = [getattr(node, "name", "") for node in ast.parse(source).body] if "def test_" in source else []
    if not any(name.startswith(("test_", "Test")) for name in names):
        return None
    if not path.name.startswith("test_"):
        return "pytest collects only files whose names begin with test_"
    has_runner = any(path.is_relative_to(place) and place in read(runner) for place, runner in RUNNERS.items())
    if not has_runner and not path.is_relative_to(PYTHON_TESTS):
        return f"move it to {PYTHON_TESTS}, or name the file that runs it in scripts/suites/orphans.py"
    return None


def orphans(paths: list[str], read: Callable[[str], str]) -> dict[str, str]:
    """Returns each such file with the reason."""
    checks = {".swift": swift_problem, ".py": python_problem}
    return {
        str(path): problem
        for path in map(PurePath, paths)
        if path.suffix in checks and (problem := checks[path.suffix](path, read))
    }
