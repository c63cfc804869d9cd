"""Lets a durable graph stand where code expects a compiled one. It passes on all that does not run the graph."""

from __future__ import annotations

import copy
from typing import Any, TypeVar, cast

from langchain_core.runnables import Runnable, RunnableConfig
from langchain_core.runnables.config import merge_configs
from langchain_core.runnables.graph import Graph
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph.state import CompiledStateGraph
from langgraph.pregel import Pregel

from ._saver import HoldfastSaver

_Self = TypeVar("_Self", bound="CompiledFacade")
# Any other method of a later LangGraph could run the graph unprotected.
_METHODS: frozenset[str] = frozenset(
    {"update_state", "aupdate_state", "bulk_update_state", "abulk_update_state", "clear_cache", "aclear_cache"}
)


def saver_for(checkpointer: object, usual: HoldfastSaver) -> HoldfastSaver:
    """The saver of a durable graph that is given this checkpointer."""
    if isinstance(checkpointer, HoldfastSaver):
        return checkpointer
    if checkpointer is None or isinstance(checkpointer, InMemorySaver):
        return usual
    raise ValueError(
        f"a {type(checkpointer).__name__} cannot refuse a thread's former owner: compile the graph without "
        "it, and do not set it later. HoldfastSaver().import_threads(old_checkpointer) copies your threads"
    )


class CompiledFacade(Runnable[Any, Any]):
    def __init__(self, graph: Pregel[Any], saver: HoldfastSaver) -> None:
        self._graph: Pregel[Any] = graph
        self._saver: HoldfastSaver = saver
        self._needs_thread: bool = True
        self.name: str | None = graph.name

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or not hasattr(self._graph, name):
            raise AttributeError(f"a durable graph has no {name!r}")
        is_method: bool = callable(getattr(type(self._graph), name, None))
        if is_method and not name.startswith(("get_", "aget_")) and name not in _METHODS:
            raise AttributeError(f"a durable graph has no {name!r}: call it on the graph before it is made durable")
        return getattr(self._graph, name)

    def __setattr__(self, name: str, value: Any) -> None:
        """An application may give its graphs their store and their checkpointer only when it starts."""
        if name == "checkpointer":
            self._needs_thread = value is not None
            value = self._saver = saver_for(value, self._saver)
        is_graphs: bool = not name.startswith("_") and name in vars(self._graph)
        if is_graphs:
            setattr(self._graph, name, value)
        if not is_graphs or name == "name":
            super().__setattr__(name, value)

    @property
    def InputType(self) -> Any:
        return self._graph.InputType

    @property
    def OutputType(self) -> Any:
        return self._graph.OutputType

    def get_input_schema(self, config: RunnableConfig | None = None) -> Any:
        return self._graph.get_input_schema(config)

    def get_output_schema(self, config: RunnableConfig | None = None) -> Any:
        return self._graph.get_output_schema(config)

    def get_input_jsonschema(self, config: RunnableConfig | None = None) -> dict[str, Any]:
        return self._graph.get_input_jsonschema(config)

    def get_output_jsonschema(self, config: RunnableConfig | None = None) -> dict[str, Any]:
        return self._graph.get_output_jsonschema(config)

    def config_schema(self, *, include: Any = None) -> Any:
        return self._graph.config_schema(include=include)

    def get_config_jsonschema(self, *, include: Any = None) -> dict[str, Any]:
        return self._graph.get_config_jsonschema(include=include)

    def get_graph(self, config: RunnableConfig | None = None, *, xray: int | bool = False) -> Graph:
        return self._graph.get_graph(config, xray=xray)

    def copy(self: _Self, update: dict[str, Any] | None = None) -> _Self:
        """Like LangGraph's `copy`. The copy is durable too.

        Args:
            update: New values for attributes of the graph, such as its `store`.
        """
        result: _Self = copy.copy(self)
        # `Pregel.copy` would validate the graph again, and forget which types its state may deserialize.
        result._graph = copy.copy(self._graph)
        for name, value in (update or {}).items():
            setattr(result, name, value)
        return result

    def validate(self: _Self) -> _Self:
        """Like LangGraph's `validate`."""
        self._graph.validate()
        return self

    def _configured(self: _Self, config: RunnableConfig | None, more: dict[str, Any]) -> _Self:
        return self.copy({"config": merge_configs(self._graph.config, config, cast(RunnableConfig, more))})


# Applications and libraries check for this class before they take a graph.
CompiledStateGraph.register(CompiledFacade)  # type: ignore[type-abstract]
