"""The workflows that undo one effect for an operator. Each worker serves those of the tools that it has imported."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from typing import Any

from .._undo import Undo
from ..runs import Run, SyncRun
from ..steps import Step
from ..tools import undos
from ..workflows import Workflow

_PREFIX: str = "holdfast.undo/"


def undo_workflows() -> list[Workflow[..., None]]:
    return [_workflow(name, undo) for name, undo in undos.items()]


def _workflow(name: str, undo: Undo) -> Workflow[..., None]:
    def step(effect: Mapping[str, Any]) -> Step:
        args, keywords = undo.arguments(effect["arguments"])
        made = Step(undo.function, *args, **keywords).options(name=f"undo {name}")
        made._is_undo = True
        made._undone_result = effect["result"]
        # The engine compares these names with the versions that the effect has left.
        if effect["names"]:
            return made.options(writes=[*made._rules.names("writes"), lambda: effect["names"]])
        return made

    def blocking(run: SyncRun, effect: dict[str, Any]) -> None:
        run.perform(step(effect))

    async def waiting(run: Run, effect: dict[str, Any]) -> None:
        await run.perform(step(effect))

    code = waiting if inspect.iscoroutinefunction(undo.function) else blocking
    # The operator must learn of each failure, and no new code would repair it.
    return Workflow(code, name=_PREFIX + name, refusals=Exception)
