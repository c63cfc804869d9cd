"""Lets a `ChatOpenAI` behind a `base_url` ask for the usage of its streams, while a durable graph calls it."""

from __future__ import annotations

import functools
import sys
from collections.abc import Callable
from typing import Any

from .._adapters.usage import awith_usage, with_usage
from ._keys import current_task


def ask_for_usage() -> None:
    """The package is optional, and may be imported at any time. If it changes these names, tokens are estimated."""
    _install(getattr(sys.modules.get("langchain_openai.chat_models.base"), "BaseChatOpenAI", None))


@functools.cache
def _install(model: type | None) -> None:
    for name, asking in (("_stream", with_usage), ("_astream", awith_usage)):
        if (original := getattr(model, name, None)) is not None:
            setattr(model, name, _hooked(original, asking))


def _hooked(original: Callable[..., Any], asking: Callable[..., Any]) -> Callable[..., Any]:
    @functools.wraps(original)
    def stream(model: Any, *arguments: Any, **options: Any) -> Any:
        given = options.keys() | model.model_kwargs.keys()
        if current_task.get() is None or model.stream_usage is not None or given & {"stream_usage", "stream_options"}:
            return original(model, *arguments, **options)
        server = f"{model.openai_api_base} {model.model_name}"
        return asking(server, lambda asks: original(model, *arguments, stream_usage=asks, **options))

    return stream
