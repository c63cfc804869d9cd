"""Frameworks read the type hints of a decorated tool. `make test-first-steps` runs this on the newest Python too."""

import functools
import typing

import agents
import pydantic_ai
import pytest
from langchain_core import tools

import holdfast_agents as hf
from holdfast_agents import postgres


def find(order: int, note: str = "") -> int:
    """Finds an order."""
    return order


def find_in(db, order: int, note: str = "") -> int:
    """Finds an order."""
    return order


class Orders:
    @hf.tool(effect="pure")
    def find(self, order: int, note: str = "") -> int:
        """Finds an order."""
        return order


def wrapped(tool):
    return functools.wraps(tool)(lambda *args, **kwargs: tool(*args, **kwargs))


SHOP = postgres.Database("postgresql:///unused")
TOOLS = {
    "tool": lambda: hf.tool(effect="pure")(find),
    "method": lambda: Orders().find,
    "read": lambda: SHOP.read(find_in),
    "write": lambda: SHOP.write(find_in),
}
SCHEMAS = {
    "pydantic_ai": lambda tool: pydantic_ai.Tool(tool).function_schema.json_schema,
    "langchain": lambda tool: tools.tool(tool).tool_call_schema.model_json_schema(),
    "openai_agents": lambda tool: agents.function_tool(tool).params_json_schema,
}


@pytest.mark.parametrize("wrap", [lambda tool: tool, wrapped], ids=["bare", "wrapped"])
@pytest.mark.parametrize("kind", TOOLS)
def test_a_tool_has_the_hints_of_its_function(kind, wrap):
    tool = wrap(TOOLS[kind]())
    assert typing.get_type_hints(tool) == {"order": int, "note": str, "return": int}
    for framework, schema in SCHEMAS.items():
        types = {name: one["type"] for name, one in schema(tool)["properties"].items()}
        assert types == {"order": "integer", "note": "string"}, framework
