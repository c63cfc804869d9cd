"""The headline figures of the README. Tests/Project/FirstSteps runs its code."""

import re
from pathlib import Path

ROOT: Path = Path(__file__).parents[3]


def test_each_figure_is_in_the_table_that_it_links_to() -> None:
    sections = (ROOT / "docs/evidence/benchmarks.md").read_text().split("\n## ")
    tables = {section.partition("\n")[0].lower().replace(" ", "-"): section for section in sections}
    rows = re.findall(r"^\|.*benchmarks\.md#([\w-]+)\)(.*)", (ROOT / "README.md").read_text(), re.MULTILINE)
    assert len(rows) == 5
    for anchor, cells in rows:
        for figure in re.findall(r"\*\*(.+?)\*\*", cells):
            assert f"| {figure} " in tables[anchor], f"copy the new figures of #{anchor} into README.md"


def test_the_race_is_the_one_that_the_guide_tests() -> None:
    race = re.findall(r"```python\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)[-1]
    assert race in (ROOT / "docs/verify/races.md").read_text()
