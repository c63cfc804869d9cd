"""What a scripted model reads and answers. Turns have the form of the scripts in agent files."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, TypedDict


class Turn(TypedDict, total=False):
    calls: list[dict[str, Any]]
    """Each has a `tool`, and may have `arguments`."""
    say: str
    expect: str
    """Text that the latest result of a tool must contain."""


@dataclass
class Message:
    role: str
    """One of "system", "user", "assistant" and "tool"."""
    text: str = ""
    calls: list[dict[str, Any]] = field(default_factory=list)
    """The assistant's calls, each with `id`, `tool` and `arguments`."""
    call_id: str | None = None
    """The call that a tool's message answers."""


Script = Sequence[Turn] | Callable[[list[Message]], Turn]
"""Turns, of which the number of the assistant's earlier messages selects one; or a function of the conversation."""


def check(script: Script) -> None:
    for index, turn in enumerate(() if callable(script) else script):
        if unknown := sorted(turn.keys() - Turn.__annotations__.keys()):
            raise ValueError(f"turn {index + 1} has the unknown key {unknown[0]!r}: use calls, say and expect")
        if any("tool" not in call or call.keys() - {"tool", "arguments"} for call in turn.get("calls", ())):
            raise ValueError(f"a call in turn {index + 1} must have the key tool, and may have the key arguments")


def next_turn(script: Script, messages: list[Message]) -> Turn:
    results = {message.call_id: message.text for message in messages if message.role == "tool"}
    for call in (call for message in messages for call in message.calls):
        if call["id"] not in results:  # Real models refuse this too.
            raise ValueError(f"the conversation has no result for the call {call['id']} of {call['tool']}")
    if callable(script):
        turn = script(messages)
    else:
        index = sum(message.role == "assistant" for message in messages)
        if index >= len(script):
            raise ValueError(f"the model was asked for turn {index + 1}, but its script has only {len(script)}")
        turn = script[index]
    latest = next((message.text for message in reversed(messages) if message.role == "tool"), "")
    if turn.get("expect", "") not in latest:
        raise ValueError(f"the script expects {turn['expect']!r} in the latest result of a tool, which is {latest!r}")
    return turn
