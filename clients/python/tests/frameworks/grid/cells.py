"""Chooses the cells to run, and writes the tables of the reference."""

import os
import random
from pathlib import Path

REFERENCE = Path(__file__).parents[5] / "docs/reference/python.md"


def chosen(rows, columns, refused):
    """All cells with HOLDFAST_ALL_CELLS=1. Otherwise the refused ones, and a seeded third of each row."""
    cells = []
    for row in rows:
        drawn = random.Random(f"{os.environ.get('HOLDFAST_SEED', 0)} {row}").sample(columns, -(-len(columns) // 3))
        for column in columns:
            if os.environ.get("HOLDFAST_ALL_CELLS") or column in drawn or column in refused.get(row, ()):
                cells.append((row, column))
    return cells


def table(heading, titles, refused):
    """The rows that do not work everywhere. Columns with one title must agree."""
    names = list(dict.fromkeys(titles.values()))
    lines = [f"| {heading} | {' | '.join(names)} |", "|---" * (len(names) + 1) + "|"]
    for row, columns in refused.items():
        cells = {(title, "refused" if column in columns else "works") for column, title in titles.items()}
        assert len(cells) == len(names), f"the columns of one title differ in the row {row}"
        lines.append(f"| `{row}` | {' | '.join(dict(cells)[name] for name in names)} |")
    return "\n".join(lines)
