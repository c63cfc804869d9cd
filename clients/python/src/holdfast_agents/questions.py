"""The questions of runs."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, Literal


@dataclass(frozen=True)
class Question:
    """A question that waits for a person."""

    id: str
    """A later question about the same call has another one."""
    run: str
    tool: str
    arguments: Any
    reason: Literal["permission", "unknown"]
    """Whether the call needs permission, or your staff must decide: usually because it has begun and may have taken
    effect. A customer may answer only the first kind."""
    message: str
    asked: int
    """Microseconds since 1970."""
    is_for_operator: bool = False
    """Whether a switch, a cap or a read has stopped the call. Its `reason` is then "unknown"; `message` says more."""

    @classmethod
    def _read(cls, fields: dict[str, Any]) -> Question:
        return cls(**{name: fields[name] for name in cls.__dataclass_fields__})
