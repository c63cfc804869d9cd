"""Reads from a journal how far each step has come."""

from __future__ import annotations

import json
from dataclasses import dataclass, replace
from typing import Any


@dataclass
class JournalStep:
    name: str
    key: str
    arguments: Any
    is_own: bool
    """Whether an adapter has made the step for itself, as for a request to a model."""
    place: str
    is_approved: bool = False
    has_begun: bool = False
    """Whether an attempt has begun that was not rolled back."""
    is_stale: bool = False
    """Whether a conflict has stopped it."""
    end: dict[str, Any] | None = None

    @property
    def is_denied(self) -> bool:
        return self.end is not None and bool(self.end.get("denied"))


def journal_steps(journal: list[dict[str, Any]]) -> list[JournalStep]:
    places: dict[str, JournalStep] = {}
    position = index = 0
    for entry in journal:
        kind, data = entry["kind"], entry["data"]
        if kind == "created":
            for position, copied in enumerate(data.get("steps") or [], start=1):
                for index, step in enumerate(copied):
                    places[f"{position}:{index}"] = _copied(step, f"{position}:{index}")
        elif kind in ("planned", "joined"):
            if kind == "planned":
                position += 1
                index = 0
            for step in data["steps"]:
                places[f"{position}:{index}"] = _planned(step, f"{position}:{index}")
                index += 1
        elif (known := places.get(data.get("call"))) is None:
            continue
        elif kind == "decided":
            known.is_approved = data["verdict"] == "approve"
            # No entry `ended` needs to follow these two answers.
            if data["verdict"] == "settle":
                known.end = {"result": data["result"]}
            elif data["verdict"] == "deny":
                is_unknown: bool = known.has_begun
                known.end = {"failed": data["reason"], "mayHaveTakenEffect": is_unknown, "denied": not is_unknown}
        elif kind == "called":
            known.has_begun = True
            known.is_stale = False
            known.end = None
        elif kind == "conflicted":
            known.is_stale = True
        elif kind == "asked" and any((data.get("control") or {}).get(name) for name in ("rows", "reads", "defect")):
            known.has_begun = False
        elif kind == "ended":
            known.end = data
    return list(places.values())


def _planned(step: dict[str, Any], place: str) -> JournalStep:
    is_own: bool = "role" in (step.get("echo") or {})
    return JournalStep(step["tool"], step["id"], json.loads(step["arguments"]), is_own, place)


def _copied(step: dict[str, Any], place: str) -> JournalStep:
    """A fork begins with steps of its original, each together with its end."""
    has_begun: bool = bool(step.get("mayHaveTakenEffect", True))
    return replace(_planned(step, place), has_begun=has_begun, is_stale="conflict" in step, end=step)
