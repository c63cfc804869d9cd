"""Stores the arguments of an invocation for a worker, and reads them back."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.pregel import Pregel

import holdfast_agents as hf

from .._adapters.conversation import input_text
from .._adapters.stored_calls import INPUT, StoredCall, refusal
from .._values.encoding import SCALARS
from ._masking import masked_value
from ._saver import HoldfastSaver

FRAMEWORK: str = "LangGraph"
THREADLESS: str = "threadless"
"""Is set in the details of a call without a `thread_id`, whose checkpoints belong to its run alone."""
_BREAKPOINTS: tuple[str, ...] = ("interrupt_before", "interrupt_after")


def stored_call(config: Mapping[str, Any], compiled: Mapping[str, Any], options: Mapping[str, Any]) -> StoredCall:
    """Takes what changes a graph's work. Callbacks and the form of the output are only for the caller.

    `compiled` is the configuration that the graph has in every process.
    """
    call: StoredCall = StoredCall(FRAMEWORK, is_streamed="messages" in (options.get("stream_mode") or ()))
    for name in _BREAKPOINTS:
        if (nodes := options.get(name)) is not None:
            call.values[name] = nodes if isinstance(nodes, str) else list(nodes)
    if options.get("context") is not None:
        call.lacking.append("context")
    names: tuple[str, ...] = ("recursion_limit", "max_concurrency", "tags", "run_name")
    kept: dict[str, Any] = {name: config[name] for name in names if config.get(name) not in (None, compiled.get(name))}
    for part in ("configurable", "metadata"):
        usual: Mapping[str, Any] = compiled.get(part, {})
        for name, value in config.get(part, {}).items():
            if name in ("thread_id", "holdfast_id") or (name in usual and usual[name] is value):
                continue
            # LangGraph writes the same values into each checkpoint, so nothing reaches the store that was kept from it.
            if type(value) in SCALARS and not name.startswith("__"):
                kept.setdefault(part, {})[name] = value
            elif part == "configurable":
                call.lacking.append(part)
    call.details["config"] = kept
    return call


def pack(call: StoredCall, input: Any, saver: HoldfastSaver, mask: Callable[[str], str]) -> None:
    """Adds the input, and passes it and the configuration through the saver's serializer, which may encrypt."""
    config: dict[str, Any] = call.details.pop("config")
    if any(isinstance(value, str) and mask(value) != value for value in config.get("configurable", {}).values()):
        call.lacking.append("configurable")
    call.keep(INPUT, saver.encode(masked_value([input, config], mask)), None)


def restored_arguments(
    run: hf.Run, call: StoredCall, made: Mapping[str, Any], graph: Pregel[Any], saver: HoldfastSaver
) -> tuple[Any, RunnableConfig, dict[str, Any]]:
    """Returns the input, the configuration and LangGraph's options."""
    thread: str | None = None
    if INPUT not in call.values:
        thread, input, config = run.id, run.input, {}
        if "messages" in graph.channels and not isinstance(input, dict):
            input = {"messages": [{"role": "user", "content": input_text(run)}]}
    elif THREADLESS in call.details:
        input, config = saver.decode(call.values[INPUT])
    elif run.thread is not None and run.thread.startswith(f"{saver.name}/"):
        thread, (input, config) = run.thread.removeprefix(f"{saver.name}/"), saver.decode(call.values[INPUT])
    else:
        raise refusal(run, f"it has no thread of the saver {saver.name!r}", "give each graph a name of its own")
    address: dict[str, Any] = {**config.get("configurable", {}), **made.get("configurable", {}), "thread_id": thread}
    options: dict[str, Any] = {name: call.values.get(name) for name in _BREAKPOINTS}
    whole: Any = config | {"configurable": address}
    return input, whole, options | {"context": made.get("context"), "durability": "sync"}
