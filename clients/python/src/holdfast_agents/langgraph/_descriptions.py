"""Describes LangGraph's values as JSON, for people who read a run."""

from __future__ import annotations

from typing import Any

from langchain_core.messages import BaseMessage
from langgraph.types import Command
from pydantic import BaseModel

from .._values.encoding import to_json


def described_input(value: Any) -> Any:
    """JSON that is the same in every process. LangGraph gives messages random ids, also those of the caller.

    The engine compares it with the input of a stored run, so its form must not change.
    """
    if isinstance(value, BaseMessage):
        return {"role": value.type, "content": value.content}
    if isinstance(value, Command):
        return described_input({"resume": value.resume, "update": value.update, "goto": value.goto})
    if isinstance(value, BaseModel):
        return described_input(dict(value))
    if isinstance(value, dict):
        is_message = "role" in value and "content" in value
        return {str(key): described_input(part) for key, part in value.items() if not (is_message and key == "id")}
    if isinstance(value, list | tuple):
        return [described_input(part) for part in value]
    return value if isinstance(value, str | int | float | None) else type(value).__name__


def readable(value: Any) -> Any:
    """The text of a message, and other values as JSON."""
    if isinstance(value, BaseMessage):
        return str(value.text)
    if isinstance(value, Command):
        return readable(value.update)
    if isinstance(value, dict):
        return {str(key): readable(part) for key, part in value.items()}
    if isinstance(value, list | tuple):
        return [readable(part) for part in value]
    try:
        return to_json(value, "the value", lenient=True)
    except (TypeError, ValueError):
        return type(value).__name__
