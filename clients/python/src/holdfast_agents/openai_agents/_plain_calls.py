"""Keeps the SDK's own Runner, outside of any run, from skipping the rules of a tool in silence."""

from __future__ import annotations

from typing import Any
from weakref import WeakKeyDictionary

from agents import Agent, FunctionTool, UserError

from .._adapters.tables import needs_run
from .._rules import NO_RULES, CallRules
from ..tools import rules_of
from ._table import reachable

tables: WeakKeyDictionary[object, dict[str, CallRules]] = WeakKeyDictionary()
"""The table of each DurableRunner."""


def check_plain_call(root: Agent[Any]) -> None:
    for tool in (tool for agent in reachable(root) for tool in agent.tools if isinstance(tool, FunctionTool)):
        name: str = tool.qualified_name
        declared = [table.get(name, NO_RULES) for table in list(tables.values())]
        if any(map(needs_run, [rules_of(getattr(tool, "__wrapped__", None)), *declared])):
            raise UserError(f"the SDK's own Runner skips the approval, lock or writes of {name!r}: use a DurableRunner")
