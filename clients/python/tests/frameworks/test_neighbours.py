"""Workflows behave the same beside the libraries that patch threads and event loops, in either order."""

import json
import sys

import pytest
from support import PATIENCE

ORDERS = [(neighbour, order) for neighbour in ("sentry", "opentelemetry") for order in ("before", "after")]


@pytest.mark.parametrize(("neighbour", "order"), [*ORDERS, ("uvloop", "before"), ("gevent", "before")])
def test_workflows_beside(launch, neighbour, order):
    process = launch(sys.executable, "neighbour.py", neighbour, order)
    output = process.communicate(timeout=PATIENCE)[0]
    assert process.returncode == 0, output
    outcomes, calls, parallel = json.loads(output.splitlines()[-1])
    assert outcomes == [["a", "b", "c", "d"], "failed", ["e", "f", "late"], "cancelled"], output
    assert parallel == [[1, 2, 3]] * 6, output
    assert calls == ["a", "b", "c", "cleaned", "d", "e", "f", "refund", "refund", "refused"], output
