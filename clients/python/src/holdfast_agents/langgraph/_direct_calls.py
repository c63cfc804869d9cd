"""Makes a step of each call that a node's own code makes to a function with `@hf.tool`."""

from __future__ import annotations

from typing import Any

import holdfast_agents as hf

from .._blocking import finish, is_awaited
from .._execution.implicit_steps import CheckpointedCode
from .._values.encoding import to_json
from ._invocation import Invocation
from ._table import tool_rules
from ._tools import result_for_code, step_of_call


class NodeCode(CheckpointedCode):
    """The call gets its key from the node's task, as when the node invokes a tool of LangChain."""

    def __init__(self, invocation: Invocation) -> None:
        self._invocation: Invocation = invocation

    def call(self, tool: hf.Tool[..., Any], args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        rules = tool_rules(tool.name, tool, None, has_defaults=False)
        if rules.effect == "pure" and not rules.is_guarded:
            return tool.function(*args, **kwargs)
        plain: hf.Step = hf.Step(tool, *args, **kwargs)
        plain._function = tool  # The tool notes what its function returns.
        named = plain._named(with_defaults=True)
        arguments = to_json(named, f"the arguments of {tool.name}", lenient=True)
        step = step_of_call(self._invocation, tool.name, None, arguments, rules, named.copy)

        def function(edited: Any, blocks: bool = False) -> Any:
            return (plain if edited is None else plain._edited(arguments, edited))._call(blocks)

        async def perform() -> Any:
            return result_for_code(tool.name, await step.aperform(function))

        if is_awaited(tool.function):
            return perform()
        return result_for_code(tool.name, step.perform(lambda edited: finish(function(edited, blocks=True))))
