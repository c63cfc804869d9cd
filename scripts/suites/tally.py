"""Reads from the output of Swift Testing and of pytest how many tests have run, and which have failed."""

import re
from dataclasses import dataclass

SWIFT_SUMMARY: re.Pattern[str] = re.compile(r"Test run with (\d+) tests? .*(?:passed|failed) after ")
SWIFT_SKIPPED: re.Pattern[str] = re.compile(r"^\W+Test .* skipped\b", re.MULTILINE)
SWIFT_PROGRESS: re.Pattern[str] = re.compile(r"\W+(?:Test|Suite) .*(?:started|passed|failed|skipped)")
PYTEST_SUMMARY: re.Pattern[str] = re.compile(r"^(?:\d+ \w+(?:, )?)+ in [\d.]+s\b", re.MULTILINE)
LINES_OF_AN_ISSUE: int = 12


@dataclass(frozen=True)
class Tally:
    ran: int = 0
    skipped: int = 0

    def __add__(self, other: "Tally") -> "Tally":
        return Tally(self.ran + other.ran, self.skipped + other.skipped)

    def __str__(self) -> str:
        return f"{self.ran} test{'' if self.ran == 1 else 's'}" + (f", {self.skipped} skipped" if self.skipped else "")


def count(output: str) -> Tally | None:
    """Returns None if there is no summary, as when the process has died."""
    if summaries := SWIFT_SUMMARY.findall(output):
        skipped = len(SWIFT_SKIPPED.findall(output))
        return Tally(sum(map(int, summaries)) - skipped, skipped)
    if summaries := PYTEST_SUMMARY.findall(output):
        numbers = {word: int(number) for number, word in re.findall(r"(\d+) (\w+)", summaries[-1])}
        return Tally(numbers.get("passed", 0) + numbers.get("failed", 0), numbers.get("skipped", 0))
    return None


def swift_issues(output: str) -> list[str]:
    """The beginning of each failure, without the progress of the other tests."""
    lines: list[str] = []
    remaining = 0
    for line in output.splitlines():
        if " recorded an issue " in line:
            remaining = LINES_OF_AN_ISSUE
        elif SWIFT_PROGRESS.match(line):
            remaining = 0
        if remaining:
            lines.append(line)
            remaining -= 1
    return lines
