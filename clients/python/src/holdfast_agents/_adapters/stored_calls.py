"""Stores how a framework's agent was called, so that a worker can make the same call.

The input of such a run is a short form for people. It must stay as it is, because it is a part of the run's identity.
The call therefore goes into the run's settings, which are not.
"""

from __future__ import annotations

import inspect
import json
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

import holdfast_agents as hf

from .._execution import recording

Factory = Callable[[hf.Run], Any]
"""Makes an argument for each execution of a run on a worker. It may be `async`."""

INPUT: str = "input"
# A graph encodes a photo of 10 MiB in Base64 twice.
_LONGEST_VALUE: int = 20 << 20


@dataclass
class StoredCall:
    framework: str
    is_started: bool = False
    """Whether the run was started for the workers. It then gets all their factories, and its thread's conversation."""
    is_streamed: bool = False
    """Whether the caller reads the framework's own stream."""
    values: dict[str, Any] = field(default_factory=dict)
    lacking: list[str] = field(default_factory=list)
    """The names of the arguments that the caller has given, but that are not stored."""
    details: dict[str, Any] = field(default_factory=dict)
    """Facts for the adapter itself."""

    def keep(self, name: str, value: Any, secrets: Mapping[str, str] | None) -> None:
        """Store an argument, if it is plain JSON of a bounded size and has none of the run's secrets."""
        text: str = _as_json(value)
        has_secret: bool = any(json.dumps(secret)[1:-1] in text for secret in (secrets or {}).values() if secret)
        if 0 < len(text) <= _LONGEST_VALUE and not has_secret:
            self.values[name] = value
        else:
            self.lacking.append(name)

    def text(self) -> str:
        """Raises `Invalid` for a run that is meant for the workers, but that none of them could execute."""
        if self.is_started and INPUT in self.lacking:
            raise hf.Invalid("the input cannot be stored for a worker: keep it below 20 MiB, and leave secrets out")
        if self.is_started and self.lacking:
            raise hf.Invalid(
                f"{self.lacking[0]!r} cannot be stored for a worker: leave it out, and let the worker make it with "
                f"served({self.lacking[0]}=lambda run: …)"
            )
        return json.dumps({name: value for name, value in vars(self).items() if value}, separators=(",", ":"))

    @classmethod
    def read(cls, run: hf.Run, framework: str) -> StoredCall | None:
        """Returns None for a run of an earlier release, whose arguments only its caller knows."""
        if (text := run._execution.event["settings"]) is None:
            # A schedule or `client.start` knows only the agent's name. Earlier releases gave each graph's run a thread.
            is_new: bool = run.thread is None if run.checkpoints else run.patched("holdfast: started by name")
            return cls(framework, is_started=True) if is_new else None
        call: StoredCall = cls(**json.loads(text))
        if call.framework != framework:
            raise refusal(run, f"it belongs to an agent of {call.framework}", "give each agent a name of its own")
        return call

    @classmethod
    async def for_worker(
        cls, run: hf.Run, framework: str, factories: Mapping[str, Factory]
    ) -> tuple[StoredCall, dict[str, Any]]:
        """Returns the call and what the factories have made for it. Stops the run unharmed if something is missing."""
        if (call := cls.read(run, framework)) is None:
            raise refusal(run, "it has no stored arguments", "begin new runs with the adapter's own start")
        if INPUT in call.lacking:
            raise refusal(run, "its input is not stored", "keep inputs below 20 MiB, and leave secrets out")
        if missing := [name for name in call.lacking if name not in factories]:
            remedy: str = f"serve the agent with served({missing[0]}=lambda run: …) and resume the run"
            raise refusal(run, f"its argument {missing[0]!r} is not stored", remedy)
        made: dict[str, Any] = {}
        for name, factory in factories.items():
            # An argument that the caller has not given could change the steps that it has recorded.
            if name in call.lacking or (call.is_started and name not in call.values):
                # Only workers call factories, so a step in one would be missing from the caller's executions.
                with recording.setting(recording.current, None):
                    value: Any = factory(run)
                    made[name] = await value if inspect.iscoroutine(value) else value
        return call, made


def _as_json(value: Any) -> str:
    """Empty for a value that would not come back equal."""
    try:
        text: str = json.dumps(value)
    except (TypeError, ValueError, RecursionError):
        return ""
    return text if json.loads(text) == value else ""


def refusal(run: hf.Run, cause: str, remedy: str) -> hf.Suspended:
    return run._execution.diverge(
        f"this process cannot continue the run {run.id}, because {cause}: {remedy}. Its steps are kept, and the call "
        "that began it can continue it under the same id"
    )


def check_factories(factories: Mapping[str, object], known: Collection[str]) -> None:
    for name, factory in factories.items():
        if name not in known:
            raise TypeError(f"a run has no argument {name!r}: factories can make {', '.join(sorted(known))}")
        if not callable(factory):
            raise TypeError(f"{name!r} must be a function of the run: write {name}=lambda run: …")
