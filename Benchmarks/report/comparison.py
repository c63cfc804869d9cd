"""Lets contestants take turns, and reports the medians of their rounds."""

import json
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

Figures = dict[str, float]


def report_of(*command: object, **variables: str) -> Any:
    """Run a command with these further variables, and return the JSON that it prints."""
    return json.loads(subprocess.check_output([*map(str, command)], env=os.environ | variables))


def medians(contestants: Mapping[str, Callable[[], Figures]], rounds: int) -> dict[str, Figures]:
    """Measure each contestant once in each round, so that other work on the machine slows all of them alike."""
    if rounds < 1:
        sys.exit("--rounds must be at least 1")
    found: dict[str, list[Figures]] = {name: [] for name in contestants}
    for number in range(rounds):
        for name, measure in contestants.items():
            print(f"round {number + 1} of {rounds}: {name}", file=sys.stderr)
            found[name].append(measure())
    return {
        name: {key: statistics.median(one[key] for one in results) for key in results[0]}
        for name, results in found.items()
    }


def milliseconds(microseconds: float) -> str:
    value = microseconds / 1000
    return f"{value:,.{2 if value < 10 else 1 if value < 100 else 0}f} ms"


def show(table: list[list[str]], path: Path | None = None, note: str = "") -> None:
    """Print a table whose first row has the titles. With `path`, also write it there for docs_page.plain."""
    first, *widths = (max(map(len, column)) for column in zip(*table, strict=True))
    for name, *cells in table:
        print(name.ljust(first), *map(str.rjust, cells, widths), sep="  ")
    print(note, flush=True)
    if path:
        path.write_text(json.dumps({"table": table, "note": note}))
