"""A durable graph as the agent behind a page."""

from __future__ import annotations

from contextlib import aclosing
from dataclasses import asdict
from typing import Any

from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs

import holdfast_agents as hf

from .._adapters.page_items import replayed_items
from .._adapters.pages import PAGE, Start, Turn, factories_of
from .._adapters.stored_calls import StoredCall
from .._client.options import Order, RunOptions
from .._collisions import warn
from .._rules import listed
from ..web._turns import take_turn
from ._arguments import FRAMEWORK
from ._page_memory import GraphMemory
from ._pages import closing_of, page_input, shared_state, tool_fields
from ._request import Request
from ._unanswered import open_calls


class GraphPages:
    def __init__(self, graph: Any, options: dict[str, Any], client: hf.Client | None) -> None:
        """`graph` is a `DurableGraph`, whose module imports this one."""
        if client is not None:
            raise hf.Invalid("a graph has the client of its checkpointer: compile it with HoldfastSaver(client=…)")
        self._graph: Any = graph
        self.client: hf.Client = graph._saver.client
        self._shared: list[str] = list(map(str, listed(options.pop("shared", ()))))
        self._config: RunnableConfig = options.pop("config", None) or RunnableConfig()
        self._options: dict[str, Any] = graph._options(options)[1]

    def memory(self, thread: str) -> GraphMemory:
        return GraphMemory(self._graph._graph, self._graph._saver, thread)

    def turn_of(self, stored: Any) -> Turn:
        return _turn_of(self._graph, stored)

    def order(self, turn: Turn, options: RunOptions) -> Order:
        if "messages" not in self._graph.channels:
            raise hf.Invalid(
                f"the graph {self._graph.name!r} cannot answer a page, because its state has no `messages`"
            )
        if turn.tools and not tool_fields(turn, self._graph.channels):
            warn(f"the graph {self._graph.name!r} does not get the tools of its page: add `tools` to its state")
        return self._order(turn, options)

    def model(self, options: RunOptions) -> Order:
        """An order that only names the graph and the thread."""
        return self._order(Turn(), options)

    def _order(self, turn: Turn, options: RunOptions) -> Order:
        config: RunnableConfig = merge_configs(self._config, _address(str(options.thread)))
        request = self._graph._new_request({}, config, options, self._options)
        request.call.is_streamed = True
        # The saver's serializer may encrypt.
        request.call.details[PAGE] = {"shared": self._shared, "turn": self._graph._saver.encode(asdict(turn))}
        order: Order = request.order()
        return order

    async def execute(self, run: hf.Run) -> dict[str, Any]:
        given = {"context": self._options.get("context"), "configurable": self._config.get("configurable", {})}
        call, made = await StoredCall.for_worker(run, FRAMEWORK, factories_of(given))
        result: dict[str, Any] = await self._graph._continue(run, call, made, callbacks=self._config.get("callbacks"))
        return result


async def answer_page(
    graph: Any, run: hf.Run, request: Request, page: dict[str, Any], options: dict[str, Any]
) -> dict[str, Any]:
    """Executes the run of a page on a `DurableGraph`. `page` is what its order has stored."""
    memory = GraphMemory(graph._graph, graph._saver, request.thread)
    shared: list[str] = page["shared"]

    async def execute(input: Any, config: RunnableConfig, _: object) -> None:
        shown: Any = None
        async with aclosing(graph._graph.astream(input, config, stream_mode="values", **options)) as states:
            async for values in states:
                if (state := shared_state(values, shared)) and state != shown:
                    shown = state
                    async with replayed_items(run) as items:
                        items.state(state)

    async def converse(turn: Turn, start: Start) -> dict[str, Any]:
        if turn.first:
            left = open_calls(await memory.messages(start.position)) if turn.content and start.results else []
            request.input = page_input(turn, start, shared, graph.channels, left)
        result: dict[str, Any] = await request.aperform(execute, run)
        return closing_of(run.id, turn, request.earlier_ending(), shared).added_to(result)

    return await take_turn(run, _turn_of(graph, page), memory, converse)


def _turn_of(graph: Any, page: dict[str, Any]) -> Turn:
    """Earlier releases stored the graph's input, and no turn."""
    return Turn(**graph._saver.decode(page["turn"])) if "turn" in page else Turn()


def _address(thread: str) -> RunnableConfig:
    return {"configurable": {"thread_id": thread}}
