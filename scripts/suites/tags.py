"""Swift Testing cannot filter by tags, so this module finds those of Tests/Support/TestTags in the sources."""

import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, cast

Lane = Literal["alone", "slow", "heavy", "patient"]
"""The first three are the tags. A patient suite races no clock, as all those of `make test`."""
TAGGED: re.Pattern[str] = re.compile(r"[(\s]\.lane\(\.([^)]*)\).*?\b(struct|class|func) (\w+)", re.DOTALL)


@dataclass(frozen=True)
class Tagged:
    """A suite or a single test."""

    tag: Lane
    prefix: str
    """The beginning of the ids of its tests."""

    @property
    def pattern(self) -> str:
        return re.escape(self.prefix)


def swift_tests(program: str, *arguments: str) -> list[str]:
    return [program, "--testing-library", "swift-testing", "--no-parallel", *arguments]


def list_tests(program: str) -> list[str]:
    return subprocess.check_output(swift_tests(program, "--list-tests"), text=True).splitlines()


def find_tagged(tests: list[str]) -> list[Tagged]:
    """Exits if a test has two tags, or if a tag marks no test of the built program."""
    tagged: list[Tagged] = []
    for path in sorted(Path("Tests").glob("*/*/**/*.swift")):
        module = path.parts[2]
        source = path.read_text(encoding="utf-8")
        for found in TAGGED.finditer(source):
            tag, kind, name = found.groups()
            suites = re.findall(r"\b(?:struct|class|extension) (\w+Tests)\b", source[: found.start()])
            prefix = f"{module}.{''.join(suites[-1:])}/{name}(" if kind == "func" else f"{module}.{name}/"
            if not tag.isalnum() or not any(test.startswith(prefix) for test in tests):
                sys.exit(f"{path}: {name} must have one tag, and be a top-level suite or a test of one named …Tests")
            tagged.append(Tagged(cast(Lane, tag), prefix))
    for test in tests:
        if len(tags := [one.tag for one in tagged if test.startswith(one.prefix)]) > 1:
            sys.exit(f"{test} would run twice, as {' and '.join(tags)}: tag either a suite or its tests")
    return tagged
