"""The Python code of docs/python/limits-and-schedules.md."""

import re
from pathlib import Path

from holdfast_agents.testing.plugin import holdfast  # noqa: F401

GUIDE = (Path(__file__).parents[3] / "docs/python/limits-and-schedules.md").read_text()


def test_a_limited_workflow_runs_and_gets_a_schedule(holdfast):  # noqa: F811
    exec("".join(re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL)), {})
    assert [(each.name, each.workflow) for each in holdfast.client.schedules()] == [("nightly", "report")]
