"""The marks with which a graph keeps the text or the calls of a model from its user."""

from __future__ import annotations

from collections.abc import Mapping
from contextvars import ContextVar
from typing import Any

from langchain_core.messages import BaseMessage
from langgraph.constants import TAG_NOSTREAM

import holdfast_agents as hf

HIDDEN_TEXT: str = "holdfast_hidden_text"
HIDDEN_CALLS: str = "holdfast_hidden_calls"
QUOTES_ERROR: str = "holdfast_quotes_error"
"""An answer has these in its `response_metadata`, so that they pass through checkpoints and inner graphs with it."""

shown_run: ContextVar[hf.Run | None] = ContextVar("holdfast_langgraph_shown_run", default=None)
"""The run that a page shows. A run that one of its tools begins inherits the variable."""


def marks_of(details: Mapping[str, Any]) -> dict[str, bool]:
    """`details` are those of a callback. The names in the metadata are those of AG-UI's adapter and of CopilotKit."""
    metadata: Mapping[str, Any] = details.get("metadata") or {}
    tags: list[str] = details.get("tags") or []

    def is_off(name: str) -> bool:
        return not (metadata.get(name, True) and metadata.get(f"copilotkit:{name}", True))

    marks: dict[str, bool] = {
        HIDDEN_TEXT: TAG_NOSTREAM in tags or is_off("emit-messages"),
        HIDDEN_CALLS: is_off("emit-tool-calls"),
    }
    return {name: True for name, is_set in marks.items() if is_set}


def shown_text(message: BaseMessage) -> str:
    return "The model has not answered." if QUOTES_ERROR in message.response_metadata else str(message.text)
