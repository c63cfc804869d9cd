"""Compares the table of effects with the agents' tools, so that no rule is skipped in silence."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from agents import Agent, FunctionTool, Handoff, RunContextWrapper

import holdfast_agents as hf

from .._adapters.tool_steps import ToolOptions, check_tool_names
from .._rules import is_guarded


@dataclass(frozen=True)
class Table:
    rules: dict[str, ToolOptions]
    unmatched: set[str]
    """The names that may belong to tools which appear only while the agents run."""

    def options(self, tool: FunctionTool) -> ToolOptions:
        return self.rules.get(tool.qualified_name, {"effect": "delegate"} if tool._is_agent_tool else {})

    def meet(self, names: set[str]) -> None:
        """Refuses a tool without an entry while an approval or a lock has met no tool, and may be meant for it."""
        self.unmatched.difference_update(names)
        guarded = [name for name in self.unmatched if is_guarded(self.rules[name])]
        if guarded and (unnamed := names - self.rules.keys()):
            raise hf.Invalid(
                f"the table of effects names {min(guarded)!r}, but not the tool {min(unnamed)!r}. Correct the name. "
                f"If it belongs to a tool that appears later, add {', '.join(sorted(unnamed))} to the table"
            )


async def checked_table(rules: dict[str, ToolOptions], root: Agent[Any], context: Any, outer: Table | None) -> Table:
    """Raises `hf.Invalid` for a name that can match no tool. The rules of an outer runner hold here too."""
    agents = list(reachable(root))
    names = {tool.qualified_name for agent in agents for tool in agent.tools if isinstance(tool, FunctionTool)}
    unmatched = rules.keys() - (outer.rules.keys() if outer else set())
    for agent in agents:
        if agent.mcp_servers and unmatched - names:
            names |= {tool.name for tool in await agent.get_mcp_tools(RunContextWrapper(context))}
    unmatched -= names
    if unmatched and not any(_may_have_other_tools(agent, rules) for agent in agents):
        check_tool_names(unmatched, names)
    if outer is None:
        return Table(rules, unmatched)
    return Table(outer.rules | rules, (outer.unmatched | unmatched) - names)


def reachable(agent: Agent[Any], seen: set[int] | None = None) -> Iterator[Agent[Any]]:
    """The agent, and those that it hands off to or uses as tools, as far as the SDK tells."""
    seen = set() if seen is None else seen
    if id(agent) in seen:
        return
    seen.add(id(agent))
    yield agent
    for other in (*map(_target, agent.handoffs), *(getattr(tool, "_agent_instance", None) for tool in agent.tools)):
        if isinstance(other, Agent):
            yield from reachable(other, seen)


def _target(handoff: Agent[Any] | Handoff[Any, Any]) -> object:
    return handoff if isinstance(handoff, Agent) else handoff._agent_ref and handoff._agent_ref()


def _may_have_other_tools(agent: Agent[Any], rules: dict[str, ToolOptions]) -> bool:
    functions = [tool for tool in agent.tools if isinstance(tool, FunctionTool) and not tool._is_agent_tool]
    return (
        any(rules.get(tool.qualified_name, {}).get("effect") == "delegate" for tool in functions)
        or any(_target(handoff) is None for handoff in agent.handoffs)
        or any(callable(getattr(server, "tool_filter", None)) for server in agent.mcp_servers)
        or getattr(agent.get_all_tools, "__func__", None) is not Agent.get_all_tools
    )
