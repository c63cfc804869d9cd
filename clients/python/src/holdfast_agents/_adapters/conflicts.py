"""Gives a workflow the conflict of a write that its agent has left unmade without reading again."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import holdfast_agents as hf

from .._execution.recording import setting
from .tool_steps import StoppedWrites, digest, own_step, stopped_writes


@asynccontextmanager
async def raising_conflicts(run: hf.Run) -> AsyncIterator[None]:
    """Surrounds a conversation. An agent above it may still read again, and the engine judges an agent's own run."""
    outer = stopped_writes.get()
    if outer is not None and outer.run is run or run._execution.event.get("framework"):
        yield
        return
    with setting(stopped_writes, stopped := StoppedWrites(run)):
        yield
    if not stopped.conflicts or not run.patched("holdfast: an ignored conflict is raised"):
        return
    keys: list[str] = sorted(stopped.conflicts)

    async def ignored() -> str | None:
        key: str | None = await run._execution.owner.connection.call(False, "run.conflict", run=run.id, keys=keys)
        return key

    if key := await own_step(run, "bookkeeping", ignored, name="conflicts", key=digest(keys), effect="pure"):
        raise stopped.conflicts[key]
