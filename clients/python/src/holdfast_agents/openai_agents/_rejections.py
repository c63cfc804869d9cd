"""Stores a guardrail's tripwire as the outcome of its run, so that a repeated request is rejected in the same way."""

from __future__ import annotations

from typing import Any

from agents import (
    Agent,
    GuardrailFunctionOutput,
    InputGuardrail,
    InputGuardrailResult,
    InputGuardrailTripwireTriggered,
    OutputGuardrail,
    OutputGuardrailResult,
    OutputGuardrailTripwireTriggered,
    ToolGuardrailFunctionOutput,
    ToolInputGuardrail,
    ToolInputGuardrailTripwireTriggered,
    ToolOutputGuardrail,
    ToolOutputGuardrailTripwireTriggered,
)

import holdfast_agents as hf

from .._adapters.contract import run_result
from ._outputs import restored, stored
from ._table import reachable

# By the attribute in which an agent or a tool lists such guardrails.
_KINDS: dict[str, tuple[Any, Any]] = {
    "input_guardrails": (InputGuardrailTripwireTriggered, InputGuardrail),
    "output_guardrails": (OutputGuardrailTripwireTriggered, OutputGuardrail),
    "tool_input_guardrails": (ToolInputGuardrailTripwireTriggered, ToolInputGuardrail),
    "tool_output_guardrails": (ToolOutputGuardrailTripwireTriggered, ToolOutputGuardrail),
}
TRIPWIRES: tuple[type[Exception], ...] = tuple(error for error, _ in _KINDS.values())
_REJECTED: str = run_result(None, {"rejection": {}})["details"].removesuffix("}}")
"""The beginning of the details of a rejected run."""


def is_rejected(info: hf.RunInfo) -> bool:
    """The run may also be a workflow, with any result."""
    result: Any = info.result if info.status == "completed" else None
    return isinstance(result, dict) and str(result.get("details")).startswith(_REJECTED)


def stored_rejection(error: Exception) -> dict[str, Any]:
    """The rejected output is left out, because callers and pages read a run's result."""
    result: Any = getattr(error, "guardrail_result", error)
    kind: str = next(name for name, (tripwire, _) in _KINDS.items() if isinstance(error, tripwire))
    return {"kind": kind, "name": result.guardrail.get_name(), "info": stored(result.output.output_info)}


def restored_rejection(rejection: dict[str, Any], root: Agent[Any]) -> Exception:
    kind, name, info = rejection["kind"], rejection["name"], restored(rejection["info"])
    tripwire, guardrail_class = _KINDS[kind]
    verdict: Any = GuardrailFunctionOutput(info, tripwire_triggered=True)
    if kind.startswith("tool_"):
        verdict = ToolGuardrailFunctionOutput.raise_exception(info)
    known = (
        (agent, guardrail)
        for agent in reachable(root)
        for owner in (agent, *agent.tools)
        for guardrail in getattr(owner, kind, None) or ()
        if guardrail.get_name() == name
    )
    # The guardrail may be that of a RunConfig, or gone after a deployment.
    agent, guardrail = next(known, (root, guardrail_class(lambda *arguments: verdict, name=name)))
    error: Exception
    if kind == "input_guardrails":
        error = tripwire(InputGuardrailResult(guardrail, verdict))
    elif kind == "output_guardrails":
        error = tripwire(OutputGuardrailResult(guardrail, None, agent, verdict))
    else:
        error = tripwire(guardrail, verdict)
    return error
