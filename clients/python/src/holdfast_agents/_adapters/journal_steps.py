"""Reads from a journal how far each step has come."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any


@dataclass
class JournalStep:
    name: str
    key: str
    arguments: Any
    is_own: bool
    """Whether an adapter has made the step for itself, as for a request to a model."""
    is_approved: bool = False
    has_begun: bool = False
    end: dict[str, Any] | None = None

    @property
    def is_denied(self) -> bool:
        return self.end is not None and bool(self.end.get("denied"))


def journal_steps(journal: list[dict[str, Any]]) -> list[JournalStep]:
    places: dict[str, JournalStep] = {}
    position = index = 0
    for entry in journal:
        kind, data = entry["kind"], entry["data"]
        if kind == "planned":
            position += 1
            index = 0
        if kind in ("planned", "joined"):
            for step in data["steps"]:
                is_own: bool = "role" in (step.get("echo") or {})
                arguments: Any = json.loads(step["arguments"])
                places[f"{position}:{index}"] = JournalStep(step["tool"], step["id"], arguments, is_own)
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
            known.end = None
        elif kind == "ended":
            known.end = data
    return list(places.values())
