"""Repeats each search, and keeps its report for scripts/known_races.py."""

import json

import pytest
from holdfast_agents.testing import RaceFound, use_race_servers
from holdfast_agents.testing.plugin import holdfast_race  # noqa: F401

use_race_servers()


def pytest_addoption(parser):
    parser.addoption("--runs", type=int, default=1)
    parser.addoption("--reports", default="/dev/stdout")


@pytest.fixture
def search(holdfast_race, pytestconfig):  # noqa: F811
    def repeat(*callers, **options):
        for _ in range(pytestconfig.option.runs):
            try:
                report = holdfast_race(*callers, **options)
            except RaceFound as found:
                report = found.report
            with open(pytestconfig.option.reports, "a") as file:
                print(json.dumps(report.details), file=file)
        assert not report.details["findings"], report.text

    return repeat
