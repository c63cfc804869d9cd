"""Lets a served graph wait for a model that is away, when no retry or fallback of the graph has helped.

A request of a graph is no step, so the thread's map counts the pauses.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable
from dataclasses import asdict, dataclass

import holdfast_agents as hf

from .._adapters import failures, outages
from .._adapters.outages import Outage
from ._probe import probe_after


@dataclass(frozen=True)
class _Pause:
    number: int
    """Counts all pauses of the invocation, so that each has a key of its own."""
    seconds: int
    task: str
    """The task whose model is away. The failure of another task begins another outage."""
    pauses: int
    waited: int


class GraphOutage:
    def __init__(self, run: hf.Run, entries: hf.Map, key: str) -> None:
        self.key: str = key
        self.errors: list[tuple[BaseException, str]] = []
        """What models have raised in this execution, each with its task."""
        self._run: hf.Run = run
        self._entries: hf.Map = entries
        self._latest: _Pause | None = None

    def load(self, text: str | None) -> None:
        self._latest = None if text is None else _Pause(**json.loads(text))

    async def wait(self, blocks: bool) -> None:
        """Returns at once if the latest pause is over."""
        if self._latest is not None:
            await outages.wait(self._run, f"{self.key}#{self._latest.number}", self._latest.seconds, blocks)

    async def plan_pause(self, error: Exception, on_refusal: Callable[[], None], blocks: bool) -> bool:
        """Returns whether the graph should begin again, after `wait`. The error must be that of a model."""
        causes: list[BaseException] = list(failures.causes(error))
        if (found := next((each for each in self.errors if each[0] in causes), None)) is None:
            return False
        raised, task = found
        probe = probe_after(raised, lambda: _call(on_refusal, blocks), blocks)
        verdict: failures.Verdict = await failures.verdict_on(self._run, error, blocks, probe)
        latest: _Pause = self._latest or _Pause(0, 0, task, 0, 0)
        outage: Outage = Outage(latest.pauses, latest.waited) if latest.task == task else Outage()
        if (seconds := await outage.next_pause(self._run, error, verdict, blocks)) is None:
            return False
        pause: _Pause = _Pause(latest.number + 1, seconds, task, **asdict(outage.after(seconds)))

        def store() -> None:
            self._entries.write(put={self.key: json.dumps(asdict(pause))}, token=self._run.token)

        await _call(store, blocks)
        await outages.announce(self._run, f"{self.key}#{pause.number}", seconds, error, blocks)
        return True


async def _call(function: Callable[[], None], blocks: bool) -> None:
    if blocks:
        function()
    else:
        await asyncio.to_thread(function)
