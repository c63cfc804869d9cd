"""Compares a Markdown table of figures with that of an earlier run, and marks the figures that did not repeat."""

import math
import re
from collections import Counter
from dataclasses import dataclass

TOLERANCE: float = 0.1
MARK: str = "†"
FIGURE: re.Pattern[str] = re.compile(r"(\d[\d,]*(?:\.\d+)?)(?: m?s\b)?")

# The names of a row, and how many rows up to it have the same names.
RowKey = tuple[tuple[str, ...], int]


@dataclass(frozen=True)
class Comparison:
    table: str
    largest_difference: float
    """As a share of the larger figure."""


def rows(table: str) -> dict[RowKey, tuple[int, list[str]]]:
    """Each row's line and cells. Names identify a row, because some tables are sorted by their figures."""
    lines = table.split("\n")
    names = lines[1].count("---")
    seen: Counter[tuple[str, ...]] = Counter()
    found: dict[RowKey, tuple[int, list[str]]] = {}
    for number, line in enumerate(lines):
        if number > 1 and line.startswith("| "):
            cells = line[2:-2].split(" | ")
            name = tuple(cells[:names])
            seen[name] += 1
            found[name, seen[name]] = (number, cells)
    return found


def difference(cell: str, other: str) -> float:
    """Compares the first figures of two cells. A figure that only one of them has did not repeat at all."""
    figures = [float(match[1].replace(",", "")) if (match := FIGURE.search(text)) else 0 for text in (cell, other)]
    return 0 if math.isclose(*figures) else 1 - min(figures) / max(figures)


def compare(table: str, earlier: str) -> Comparison:
    """The text of `table` begins with the table. Any further lines stay as they are."""
    lines, before, largest = table.split("\n"), rows(earlier), 0.0
    for key, (number, cells) in rows(table).items():
        for column in range(len(key[0]), len(cells)):
            share = difference(cells[column], before[key][1][column] if key in before else "")
            largest = max(largest, share)
            if round(share, 2) > TOLERANCE:
                cells[column] = FIGURE.sub(rf"\g<0>{MARK}", cells[column], count=1)
        lines[number] = f"| {' | '.join(cells)} |"
    return Comparison("\n".join(lines), largest)
