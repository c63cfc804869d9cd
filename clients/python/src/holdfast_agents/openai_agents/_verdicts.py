"""Lets a tool's output guardrails judge the very value that the tool has returned, and records their verdicts with it.

Not every value comes back from the journal. A guardrail that got its text instead would let data through.
"""

from __future__ import annotations

import functools
from typing import Any

from agents import (
    Agent,
    FunctionTool,
    ToolGuardrailFunctionOutput,
    ToolOutputGuardrail,
    ToolOutputGuardrailData,
    UserError,
)
from agents.tool_context import ToolContext

from ._callbacks import tool_guardrail_output
from ._outputs import restored, stored
from ._scope import replayable_scope


class Verdicts:
    """The verdicts on the calls of one tool, from the end of each step until the SDK asks for them."""

    def __init__(self, agent: Agent[Any], tool: FunctionTool) -> None:
        self._agent: Agent[Any] = agent
        self._guardrails: list[ToolOutputGuardrail[Any]] = list(tool.tool_output_guardrails or ())
        self._waiting: dict[str, list[Any]] = {}

    async def judge(self, context: ToolContext[Any], output: Any) -> list[Any]:
        """Runs inside the tool's step. Like the SDK, it stops at the first guardrail that objects."""
        verdicts: list[Any] = []
        for guardrail in self._guardrails:
            try:
                verdict = await guardrail.run(ToolOutputGuardrailData(context, self._agent, output))
            except Exception:  # The tool's outcome is known all the same. The SDK asks this guardrail again.
                break
            name: str = guardrail.get_name()
            verdicts.append({"name": name, "behavior": verdict.behavior, "info": stored(verdict.output_info)})
            if verdict.behavior["type"] != "allow":
                break
        return verdicts

    def expect(self, context: ToolContext[Any], verdicts: list[Any], has_value: bool) -> None:
        """`has_value` tells whether the SDK gets the tool's own value, or an equal one."""
        names: list[str] = [guardrail.get_name() for guardrail in self._guardrails]
        if [verdict["name"] for verdict in verdicts] != names[: len(verdicts)]:
            verdicts = []  # A deployment has changed the guardrails.
        is_judged: bool = len(verdicts) == len(names) or any(each["behavior"]["type"] != "allow" for each in verdicts)
        if not is_judged and not has_value:
            raise UserError(
                f"the guardrail {names[len(verdicts)]!r} has not judged the result of {context.tool_name!r}, of which "
                "only the text is left: cancel the run"
            )
        self._waiting[context.tool_call_id] = verdicts

    def guardrails(self) -> list[ToolOutputGuardrail[Any]]:
        """They take the place of the tool's own."""
        return [
            ToolOutputGuardrail(functools.partial(self._answer, index), guardrail.get_name())
            for index, guardrail in enumerate(self._guardrails)
        ]

    async def _answer(self, index: int, data: ToolOutputGuardrailData) -> ToolGuardrailFunctionOutput:
        if index >= len(verdicts := self._waiting.get(data.context.tool_call_id, [])):
            guardrail = self._guardrails[index]
            if (scope := replayable_scope()) is None:
                return await guardrail.run(data)
            return await tool_guardrail_output(scope, guardrail.get_name(), data, lambda: guardrail.run(data))
        return ToolGuardrailFunctionOutput(restored(verdicts[index]["info"]), verdicts[index]["behavior"])
