"""Continues OpenTelemetry traces across runs. A program that has not imported OpenTelemetry pays nothing for it."""

from __future__ import annotations

import contextlib
import importlib
import sys
from collections.abc import Iterator
from typing import Any

from ..calls import Call

_NOTHING: contextlib.nullcontext[None] = contextlib.nullcontext()


def carrier() -> dict[str, str] | None:
    """The headers of the caller's span, such as `traceparent`."""
    headers: dict[str, str] = {}
    if _is_used():
        _module("propagate").inject(headers)
    return headers or None


def continued(headers: dict[str, str] | None) -> contextlib.AbstractContextManager[None]:
    """Make the span of these headers the parent of the spans in the block."""
    return _attached(headers) if headers and _is_used() else _NOTHING


def attempt(call: Call, headers: dict[str, str] | None) -> contextlib.AbstractContextManager[None]:
    """The span of a step's function. If the engine exports spans itself, it has made one and sent its `headers`."""
    if not _is_used():
        return _NOTHING
    return _attached(headers) if headers else _span(call)


@contextlib.contextmanager
def _attached(headers: dict[str, str]) -> Iterator[None]:
    context = _module("context")
    token = context.attach(_module("propagate").extract(headers, context.get_current()))
    try:
        yield
    finally:
        context.detach(token)


@contextlib.contextmanager
def _span(call: Call) -> Iterator[None]:
    trace = _module("trace")
    attributes = {"holdfast.run.id": call.run, "holdfast.call.key": call.key, "holdfast.call.attempt": call.attempt}
    # The text of an exception may quote a secret, so the span gets only its class.
    with trace.get_tracer("holdfast_agents").start_as_current_span(
        f"execute_tool {call.name}", attributes=attributes, record_exception=False, set_status_on_exception=False
    ) as span:
        try:
            yield
        except Exception as error:
            span.set_attribute("error.type", type(error).__name__)
            span.set_status(trace.StatusCode.ERROR)
            raise


def _is_used() -> bool:
    return "opentelemetry.trace" in sys.modules


def _module(name: str) -> Any:
    return importlib.import_module(f"opentelemetry.{name}")
