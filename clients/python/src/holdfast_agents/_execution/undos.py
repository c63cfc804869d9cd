"""The workflows that undo one effect for an operator. Each worker serves those of the tools that it has imported."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from typing import Any

from .._values.encoding import hints, restored
from ..runs import Run, SyncRun
from ..steps import Step
from ..tools import Tool, undos
from ..workflows import Workflow

_PREFIX: str = "holdfast.undo/"


def undo_workflows() -> list[Workflow[..., None]]:
    return [_workflow(name, undo) for name, undo in undos.items()]


def _workflow(name: str, undo: Callable[..., Any]) -> Workflow[..., None]:
    function: Callable[..., Any] = undo.function if isinstance(undo, Tool) else undo

    def step(effect: Mapping[str, Any]) -> Step:
        known: Mapping[str, Any] = hints(function)
        arguments: dict[str, Any] = {
            key: restored(known.get(key, Any), value) for key, value in effect["arguments"].items()
        }
        made = Step(undo, **arguments).options(name=f"undo {name}")
        made._is_undo = True
        made._undone_result = effect["result"]
        # The engine compares these names with the versions that the effect has left.
        if effect["names"] and not made._rules.writes:
            return made.options(writes=lambda: effect["names"])
        return made

    def blocking(run: SyncRun, effect: dict[str, Any]) -> None:
        run.perform(step(effect))

    async def waiting(run: Run, effect: dict[str, Any]) -> None:
        await run.perform(step(effect))

    return Workflow(waiting if inspect.iscoroutinefunction(function) else blocking, name=_PREFIX + name)
