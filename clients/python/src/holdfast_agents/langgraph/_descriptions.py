"""Describes LangGraph's values as JSON, for people who read a run."""

from __future__ import annotations

from dataclasses import fields, is_dataclass
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

from langchain_core.messages import BaseMessage
from langgraph.types import Command
from pydantic import BaseModel

from .._values.encoding import to_json


def described_input(value: Any, is_answer: bool = False) -> Any:
    """JSON that is the same in every process. LangGraph gives messages random ids, also those of the caller.

    The engine compares it with the input of a stored run, so its form must not change. Of the answer to an interrupt
    it keeps more, because a denial must not pass for the repeat of an approval.
    """
    if isinstance(value, BaseMessage):
        return {"role": value.type, "content": value.content}
    if isinstance(value, Command):
        answer: Any = described_input(value.resume, is_answer=True)
        return {"resume": answer} | described_input({"update": value.update, "goto": value.goto})
    if isinstance(value, BaseModel):
        return described_input(dict(value), is_answer)
    if is_answer and is_dataclass(value):
        return described_input({field.name: getattr(value, field.name) for field in fields(value)}, is_answer)
    if isinstance(value, dict):
        is_message = "role" in value and "content" in value
        parts = [(key, part) for key, part in value.items() if not (is_message and key == "id")]
        return {str(key): described_input(part, is_answer) for key, part in parts}
    if isinstance(value, list | tuple):
        return [described_input(part, is_answer) for part in value]
    if isinstance(value, str | int | float | None):
        return value
    is_plain: bool = isinstance(value, Enum | Decimal | UUID | date | time | timedelta)
    return str(value) if is_answer and is_plain else type(value).__name__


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
