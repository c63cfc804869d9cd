#!/usr/bin/env python3
"""Reads the list of all tests, and prints each tag with the filter that chooses its tests.

Swift Testing cannot filter by tags, so this finds those of Tests/Support/TestTags in the sources. It fails if a test
has two tags, or a tag marks no test.

    .build/debug/holdfastPackageTests.xctest --testing-library swift-testing --list-tests | scripts/test-lanes.py Tests
"""

import re
import sys
from collections import defaultdict
from pathlib import Path

TAGGED: re.Pattern[str] = re.compile(r"[(\s]\.tags\(\.([^)]*)\).*?\b(struct|class|func) (\w+)", re.DOTALL)


def tagged_lanes(folder: Path, tests: list[str]) -> dict[str, str]:
    patterns: dict[str, list[str]] = defaultdict(list)
    for path in sorted(folder.glob("*/*/**/*.swift")):
        module, source = path.relative_to(folder).parts[1], path.read_text(encoding="utf-8")
        for found in TAGGED.finditer(source):
            tag, kind, name = found.groups()
            suites = re.findall(r"\b(?:struct|class|extension) (\w+Tests)\b", source[: found.start()])
            pattern = rf"{module}\.{''.join(suites[-1:])}/{name}\(" if kind == "func" else rf"{module}\.{name}/"
            if not tag.isalnum() or not any(re.match(pattern, test) for test in tests):
                sys.exit(f"{path}: {name} must have one tag, and be a top-level suite or a test of one named …Tests")
            patterns[tag].append(pattern)
    return {tag: "|".join(own) for tag, own in patterns.items()}


def main() -> None:
    tests = sys.stdin.read().splitlines()
    lanes = tagged_lanes(Path(sys.argv[1]), tests)
    for test in tests:
        if len(tags := [tag for tag, pattern in lanes.items() if re.match(pattern, test)]) > 1:
            sys.exit(f"{test} would run twice, as {' and '.join(tags)}: tag either a suite or its tests")
    for tag, pattern in lanes.items():
        print(tag, f"^({pattern})")


if __name__ == "__main__":
    main()
