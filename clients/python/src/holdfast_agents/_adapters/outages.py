"""Waits out the outage of a model. The engine decides what an outage is, and how long to wait."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from .._blocking import finish
from ..emitting import Part
from ..errors import storable
from .failures import Probe, Verdict, facts_of, retry_after, verdict_on
from .masks import masked
from .tool_steps import digest, own_step

_LONGEST_REASON: int = 300
# A replay has no error, and needs none, because the journal has the reason of a pause from its first execution.
_last_errors: WeakKeyDictionary[hf.Run, dict[str, str]] = WeakKeyDictionary()


class ModelOutage(Exception):
    """Ends the step of a request. The step records the `pause`, so each execution makes the same next steps."""

    def __init__(self, message: str, pause: int) -> None:
        super().__init__(message)
        self.pause: int = pause


@dataclass(frozen=True)
class Outage:
    """The pauses since the model's last answer."""

    pauses: int = 0
    waited: int = 0

    def after(self, pause: int) -> Outage:
        return Outage(self.pauses + 1, self.waited + pause)

    async def next_pause(self, run: hf.Run, error: Exception, verdict: Verdict, blocks: bool) -> int | None:
        """None if the run should fail. A caller that executes its own run gets the error, and decides for itself."""
        if run._execution.is_attached or verdict != "outage":
            return None
        fields: dict[str, Any] = {"pauses": self.pauses, "waited": self.waited, "retry_after": retry_after(error)}
        pause: int | None = await run._execution.owner.connection.call(blocks, "run.outage", **fields)
        return pause


async def request_step(
    run: hf.Run,
    next_key: Callable[[], str],
    request: Callable[[], Awaitable[Any]],
    *,
    waits: bool = True,
    blocks: bool = False,
    probe: Probe | None = None,
    change: Mapping[str, str] | None = None,
) -> tuple[str, Any]:
    """Makes a request to a model a step, and another one after each pause. Returns the last key and the answer.

    With `blocks`, neither this nor `request` suspends. `change` is that of a `Conversation`.
    """
    outage: Outage = Outage()

    async def ask() -> Any:
        try:
            return await request()
        except Exception as error:
            verdict: Verdict = await verdict_on(run, error, blocks, probe)
            if not waits or (pause := await outage.next_pause(run, error, verdict, blocks)) is None:
                raise
            await announce(run, key, pause, error, blocks)
            raise ModelOutage(f"{type(error).__name__}: {error}", pause) from error

    performer, function = (run.sync._twin, lambda: finish(ask())) if blocks else (run, ask)
    while True:
        key: str = next_key()
        try:
            # The clients of models make their quick retries by themselves.
            options: dict[str, Any] = {"name": "model", "key": key, "effect": "pure", "attempts": 1}
            return key, await own_step(performer, "request", function, change, **options)
        except (ModelOutage, hf.StepFailed) as failure:
            recorded = failure.__cause__ if isinstance(failure, hf.StepFailed) else failure
            if not isinstance(recorded, ModelOutage):
                raise
        await wait(run, key, recorded.pause, blocks)
        outage = outage.after(recorded.pause)


async def announce(run: hf.Run, key: str, pause: int, error: Exception, blocks: bool) -> None:
    """Tells the readers of the stream that the run waits. They are customers, so only the pause gets the error."""
    reason = masked(run, f"{type(error).__name__}: {error}").partition("\n")[0][:_LONGEST_REASON]
    _last_errors[run] = {"reason": storable(reason), "cause": f"{type(error).__name__} {facts_of(error)[0]['status']}"}
    part: Part = _part(run, key).__enter__()
    part.emit("waiting", {"for": "model", "seconds": pause})
    await part._close(None, blocks)


async def wait(run: hf.Run, key: str, pause: int, blocks: bool) -> None:
    """Parks the run. The pause lasts longer while other runs find the model still away."""
    sleeper = run.sync._twin if blocks else run
    await sleeper._wait("sleep", "model outage", f"{key}/pause", seconds=pause, outage=_last_errors.get(run, {}))
    with _part(run, key):
        pass  # Entering the part takes its announcement back.


def _part(run: hf.Run, key: str) -> Part:
    return Part(run, f"outage:{digest(key)[:12]}")
