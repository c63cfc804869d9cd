"""Each rule of a call holds in each way to call a function, or is refused before any effect."""

import dataclasses
import inspect

import pytest
from framework_agents import BUILDERS

import holdfast_agents as hf
from holdfast_agents._adapters.tables import ToolOptions
from holdfast_agents._rules import CallRules

from . import cells, outside, rules, ways

ROWS = [field.name for field in dataclasses.fields(CallRules) if not field.name.startswith("_")]


@pytest.fixture(scope="module")
def job_worker(world):
    world.launch("worker", ways.QUEUE, "--python", "grid.outside")


@pytest.mark.filterwarnings("error:.*skips its approval")
@pytest.mark.parametrize(("row", "way"), cells.chosen(ROWS, list(ways.WAYS), rules.REFUSED))
def test_a_rule_holds_or_is_refused(row, way, world, job_worker, name, tmp_path):
    cell = rules.Cell(world, row, way, name, tmp_path)
    if way in rules.REFUSED.get(row, ()):
        with pytest.raises(hf.Invalid, match=row):
            getattr(rules, row)(cell)
        assert cell.calls() == []
    else:
        getattr(rules, row)(cell)


def test_each_rule_has_its_row_and_its_keyword_everywhere():
    assert all(callable(getattr(rules, row, None)) for row in ROWS)
    assert set(inspect.signature(hf.Tool).parameters) == {"function", "name", "undo", *ROWS}
    own = {"self", "name", "key", "arguments", "undo", "returns"}
    assert set(inspect.signature(hf.Step.options).parameters) == {*own, *ROWS}
    assert set(ToolOptions.__annotations__) == {
        row for row in ROWS if "langgraph_table" not in rules.REFUSED.get(row, ())
    }


def test_the_reference_says_where_a_rule_is_refused():
    assert cells.table("rule", ways.TITLES, rules.REFUSED) in cells.REFERENCE.read_text()


@pytest.mark.parametrize("framework", ["langgraph", "pydantic_ai", "openai_agents"])
def test_a_table_cannot_weaken_a_tool(framework, world, name):
    act = hf.tool(approve=True)(outside.act)
    with pytest.raises(hf.Invalid, match="remove one"):
        BUILDERS[framework]([act], {"act": {"approve": {"cents": {"minimum": 1000}}}})(f"Do act:{name}", name)
    assert world.calls_for(name) == []
