"""The questions of runs."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Literal


@dataclass(frozen=True)
class Question:
    """A question that waits for a person."""

    id: str
    run: str
    tool: str
    arguments: Any
    reason: Literal["permission", "unknown", "operator"]
    """Whether the call needs permission, has begun and may have taken effect, or was stopped by a switch or a cap. A
    customer may answer only the first kind."""
    message: str
    asked: int
    """Microseconds since 1970. An answer counts for this question only, and for no later one about the same call."""

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> Question:
        return cls(**{name: fields[name] for name in cls.__dataclass_fields__})
