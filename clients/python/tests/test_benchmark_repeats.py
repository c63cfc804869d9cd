"""The published tables mark each figure that a second run did not confirm."""

import runpy
from pathlib import Path

import pytest

compare = runpy.run_path(str(Path(__file__).parents[3] / "Benchmarks/report/repeatability.py"))["compare"]


def table(*rows):
    return "\n".join(["| contestant | rate | p99 |", "|---|--:|--:|", *(f"| {row} |" for row in rows)])


def test_figures_within_a_tenth_stay_unmarked():
    latest = table("rq 3.0 | 1,000 | –") + "\n\nA note with 3 figures."
    found = compare(latest, table("rq 3.0 | 900 | –"))
    assert found.table == latest
    assert found.largest_difference == pytest.approx(0.1)


def test_a_figure_that_differs_gets_its_mark_after_its_unit():
    found = compare(table("a | at least 1,000 | 4.00 ms (0.50)"), table("a | 2,000 | 3.00 ms (0.50)"))
    assert found.table == table("a | at least 1,000† | 4.00 ms† (0.50)")
    assert found.largest_difference == pytest.approx(0.5)


def test_rows_are_matched_by_name_and_then_by_order():
    latest = table("b | 5 | 1 s", "a | 10 | 2 s", "a | 70 | 3 s")
    assert compare(latest, table("a | 10 | 2 s", "a | 70 | 3 s", "b | 5 | 1 s")).table == latest


def test_a_figure_that_the_earlier_run_lacks_is_marked():
    found = compare(table("a | 10 | 2 s", "b | 5 | –"), table("a | 10 | –"))
    assert found.table == table("a | 10 | 2 s†", "b | 5† | –")
