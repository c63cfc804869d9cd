"""A graph whose invocations are runs of Holdfast."""

from __future__ import annotations

import asyncio
import copy
import functools
import inspect
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Iterator
from contextlib import aclosing, closing
from dataclasses import replace
from itertools import chain
from typing import Any, cast

from langchain_core.runnables import Runnable, RunnableConfig, RunnableLambda
from langchain_core.runnables.config import merge_configs
from langgraph.pregel import Pregel

import holdfast_agents as hf

from .._adapters import contract
from .._adapters.conversation import Streaming, streaming
from .._adapters.pages import PAGE, page_agent
from .._adapters.served import workflow_of
from .._adapters.stored_calls import Factory, StoredCall
from .._adapters.tables import (
    Tools,
    read_table,
)
from .._adapters.tool_steps import recording_run
from .._blocking import finish
from .._client.options import Definition, Order, RunOptions
from .._execution.recording import setting
from .._execution.threads import in_thread
from .._rules import Names, listed
from ._arguments import FRAMEWORK, THREADLESS, restored_arguments, stored_call
from ._compiled import CompiledFacade, saver_for
from ._continued import ContinuedChunks
from ._endings import Ending
from ._invocation import Invocation, current_invocation
from ._marks import shown_run
from ._page_agent import GraphPages, answer_page
from ._page_updates import ResultForwarder
from ._private import CONFIG_KEY_CHECKPOINTER
from ._request import Request
from ._saver import HoldfastSaver
from ._server import ServerGraph
from ._streams import apull, pull
from ._table import Table, current_tables
from ._trial import require_hooks

# The configuration has the thread, and the saver the client.
_RUN_OPTIONS: frozenset[str] = contract.OPTION_NAMES - {"id", "thread", "on_busy", "client"}
_DEFAULT_NAME: str = "LangGraph"


def _keywords(function: Callable[..., Any]) -> frozenset[str]:
    parameters = inspect.signature(function).parameters.values()
    return frozenset(each.name for each in parameters if each.kind is each.KEYWORD_ONLY)


_GRAPH_OPTIONS: frozenset[str] = _keywords(Pregel.invoke) | _keywords(Pregel.stream)
_EVENT_FILTERS: frozenset[str] = _keywords(Runnable.astream_events) - {"version"}


def durable(
    graph: Pregel[Any],
    tools: Tools | None = None,
    *,
    nodes: Tools | None = None,
    interrupt_first: Names = (),
    on_busy: hf.OnBusy = "reject",
    name: str | None = None,
    limits: hf.Limits | None = None,
    stream_tokens: bool | None = None,
) -> DurableGraph:
    """Returns a copy of a compiled graph or an entrypoint whose invocations survive crashes.

    Each call of a tool becomes a step, also in inner agents.

    Args:
        graph: It keeps a HoldfastSaver that it was compiled with, and otherwise gets one. If it was compiled without a
            checkpointer, its calls need no `thread_id`.
        tools: The effect or the options of tools, by name. All other tools are unprotected.
        nodes: The same for nodes and tasks whose own code has effects. If a person supplies the result of such a
            node, that result is its update of the state.
        interrupt_first: The unprotected nodes that have no effect before their last `interrupt()`. LangGraph runs such
            a node again from its beginning, which for the others needs a person.
        on_busy: What a new run does while its thread has an active one. "replace" keeps the messages of the
            cancelled run, as "interrupt" does.
        name: The name under which workers know the graph. The default is the graph's own.
        limits: Limits for the graph's runs.
        stream_tokens: Whether the model's tokens go to the run's stream. False keeps all its text out. By default,
            runs from `start` and streamed calls send tokens, and other calls send each answer in one piece.
    """
    saver = saver_for(graph.checkpointer, HoldfastSaver())
    require_hooks()
    table = Table(graph, read_table(tools), read_table(nodes))
    table.interrupt_first = frozenset(map(str, listed(interrupt_first)))
    table.check()
    # `graph.copy` would validate the graph again, and forget which types its state may deserialize.
    copied = copy.copy(graph)
    copied.checkpointer, copied.name = saver, name or graph.name
    result = DurableGraph(copied, saver, on_busy)
    result._table, result._limits, result._stream_tokens = table, limits, stream_tokens
    result._needs_thread = graph.checkpointer is not None
    return result


class DurableGraph(CompiledFacade):
    """Stands where a compiled graph stood. Each way to run it also takes the options of a run.

    `start` describes them. Where keywords cannot be passed, as in `batch` and in chains, give the id as `holdfast_id`
    beside `thread_id`. `hf.serve(graph)` executes the runs that were started for workers, or have lost their caller.

    After a crash or a failure, repeat the call with the same `id`, or pass None as the input. It raises
    `hf.RunWaiting` if a person must answer first, and `hf.ThreadBusy` while the thread has another active run.
    """

    def __init__(self, graph: Pregel[Any], saver: HoldfastSaver, on_busy: hf.OnBusy) -> None:
        super().__init__(graph, saver)
        self._on_busy: hf.OnBusy = on_busy
        self._table: Table = Table(graph, {}, {})
        self._limits: hf.Limits | None = None
        self._stream_tokens: bool | None = None
        self._compiled_config: RunnableConfig = graph.config or {}

    # LangGraph would take a hint here for the input schema of a node.
    def __call__(self, config: Any) -> Any:
        """LangGraph's server calls this, as it does any factory of graphs. To run the graph, use `invoke`."""
        if not isinstance(config, dict) or "configurable" not in config:
            raise TypeError("only LangGraph's server calls a durable graph: write graph.invoke(…)")
        # The server has also made this the configuration that every runnable inherits.
        config["configurable"].pop(CONFIG_KEY_CHECKPOINTER, None)
        return ServerGraph(self)

    def with_config(self, config: RunnableConfig | None = None, **kwargs: Any) -> DurableGraph:
        return self._configured(config, kwargs)

    def start(
        self, input: Any, config: RunnableConfig | None = None, *, id: str | None = None, **options: Any
    ) -> hf.RunHandle[Any]:
        """Starts a run for the workers that serve this graph. The handle's result is that of `invoke`.

        Args:
            input: The graph's input, or a `Command`.
            config: LangGraph's configuration, with a `thread_id`. Its callbacks do not reach the workers.
            id: The run's id. The same request starts it only once. The default is a random one.
            **options: Those of LangGraph's `invoke`, and the following.

        Keyword Args:
            run_context: Values for `hf.call().context`, by which runs are also found, limited and erased.
            secrets: Like `run_context`, but masked in what the run stores.
            labels: Names and values by which people find the run.
            budget: The most tokens or money that the run may use.
            limits: Limits for this run, in place of those of the graph.
            delay: The seconds to wait before the run begins.
            transaction: For `start`: a connection or session of PostgreSQL. The run begins if its transaction commits.
            cancel_with_caller: For `ainvoke` and `astream`: whether cancelling the caller's task cancels the run.

        Raises:
            hf.Invalid: An argument cannot be stored, such as `context`. A worker can make it, see `served`.
            hf.ThreadBusy: The thread has another active run.
        """
        return finish(contract.start(*self._start_order(input, config, id, options), blocks=True))

    async def astart(
        self, input: Any, config: RunnableConfig | None = None, *, id: str | None = None, **options: Any
    ) -> hf.AsyncRunHandle[Any]:
        """Like `start`, for asyncio."""
        order, restore = await asyncio.to_thread(self._start_order, input, config, id, options)
        return (await contract.start(order, restore, blocks=False)).aio

    def _start_order(
        self, input: Any, config: RunnableConfig | None, id: str | None, options: dict[str, Any]
    ) -> tuple[Order, Callable[[hf.RunInfo], Awaitable[Any]]]:
        self._require_name()
        transaction: Any = options.pop("transaction", None)
        ours, theirs = self._options(options)
        request: Request = self._new_request(input, config, self._run_options(ours, id), theirs)
        request.call.is_started = True

        def result(run: str) -> Any:
            return request.earlier_ending(run).result(self._graph, request.thread_of(run), theirs)

        return replace(request.order(), transaction=transaction), lambda info: asyncio.to_thread(result, info.id)

    def served(self, *, blocking: bool = False, **factories: Factory) -> hf.Workflow[[Any], Any]:
        """Returns the graph for `hf.serve`, with functions that make what a run cannot store.

        Args:
            blocking: Whether runs from `start` use `invoke` in an executor, for middleware that has no `async` form.
            **factories: Each gets the `hf.Run`, and may be `async`. `context` returns LangGraph's context, and
                `configurable` returns further entries for that part of the configuration.
        """
        self._require_name()
        serve = functools.partial(self._continue, blocking=blocking)
        return self._agent.served(factories, ("context", "configurable"), serve)

    async def _continue(
        self, run: hf.Run, call: StoredCall, made: dict[str, Any], blocking: bool = False, callbacks: Any = None
    ) -> dict[str, Any]:
        """Makes a stored call again."""
        input, config, options = restored_arguments(run, call, made, self._graph, self._saver)
        page: dict[str, Any] | None = call.details.get(PAGE)
        if page is not None:
            config = merge_configs(config, {"callbacks": callbacks}, {"callbacks": [ResultForwarder()]})
        mode: Streaming = streaming(self._stream_tokens, call.is_started or call.is_streamed)
        request: Request = Request(self._agent, self._graph, self._saver, input, config, RunOptions(), call, mode)
        request.adopt(run)

        def execute(input: Any, config: RunnableConfig, _: object) -> None:
            self._graph.invoke(input, config, **options)

        async def aexecute(input: Any, config: RunnableConfig, _: object) -> None:
            await self._graph.ainvoke(input, config, **options)

        with self._with_table(), setting(shown_run, None if page is None else run):
            if page is not None:
                return await answer_page(self, run, request, page, options)
            if blocking if call.is_started else call.details.get("blocking"):
                return await in_thread(lambda: request.perform(execute, run))
            return await request.aperform(aexecute, run)

    def invoke(self, input: Any, config: RunnableConfig | None = None, *, id: str | None = None, **options: Any) -> Any:
        """Like LangGraph's `invoke`, as a durable run in this process.

        Args:
            input: The graph's input, a `Command`, or None to continue the thread's unfinished run.
            config: LangGraph's configuration, with a `thread_id`.
            id: The run's id, by which a repeated call continues it. The default is a random one.
            **options: Those of LangGraph's `invoke`, and those of a run, which `start` describes.
        """
        request, options = self._request(input, config, id, options)
        results: list[Any] = []

        def execute(input: Any, config: RunnableConfig | None, _: object = None) -> None:
            results.append(self._graph.invoke(input, config, **options))

        with self._with_table():
            if request is None:
                execute(input, config)
            elif (ending := request.run(execute)) is not None:
                return ending.result(self._graph, request.thread, options)
        return results[-1]

    async def ainvoke(
        self, input: Any, config: RunnableConfig | None = None, *, id: str | None = None, **options: Any
    ) -> Any:
        """`invoke` for code in an event loop."""
        request, options = self._request(input, config, id, options)
        results: list[Any] = []

        async def execute(input: Any, config: RunnableConfig | None, _: object = None) -> None:
            results.append(await self._graph.ainvoke(input, config, **options))

        with self._with_table():
            if request is None:
                await execute(input, config)
            elif (ending := await request.arun(execute)) is not None:
                return await asyncio.to_thread(ending.result, self._graph, request.thread, options)
        return results[-1]

    def stream(
        self, input: Any, config: RunnableConfig | None = None, *, id: str | None = None, **options: Any
    ) -> Iterator[Any]:
        """Yields the chunks of what is executed now, or the result of a finished run. See `invoke` for the arguments.

        The last chunks, such as an interrupt, come when the run has completed, so the reader may leave at them.
        """
        request, options = self._request(input, config, id, options)

        def produce(emit: Callable[[Any], None]) -> None:
            last: list[Any] = []

            def execute(input: Any, config: RunnableConfig | None, invocation: Invocation | None = None) -> None:
                last.clear()
                if invocation is not None:
                    invocation.is_read_in_chunks = True
                clean = self._cleaning(config, invocation, options)
                with closing(cast(Any, self._graph.stream(input, config, **options))) as chunks:
                    for chunk in chain.from_iterable(map(clean, chunks)):
                        if last or (invocation is not None and invocation.is_stopping):
                            last.append(chunk)
                        else:
                            emit(chunk)

            with self._with_table():
                if request is None:
                    execute(input, config)
                elif (ending := request.run(execute)) is not None:
                    last[:] = ending.chunks(self._graph, request.thread, options)
            for chunk in last:
                emit(chunk)

        return pull(produce)

    def astream(
        self, input: Any, config: RunnableConfig | None = None, *, id: str | None = None, **options: Any
    ) -> AsyncIterator[Any]:
        """`stream` for code in an event loop."""
        request, options = self._request(input, config, id, options)

        async def repeat(ending: Ending, thread: str) -> list[Any]:
            return await asyncio.to_thread(list, ending.chunks(self._graph, thread, options))

        async def chunks(input: Any, config: RunnableConfig | None, invocation: Invocation | None) -> Any:
            clean = await asyncio.to_thread(self._cleaning, config, invocation, options)
            async with aclosing(cast(Any, self._graph.astream(input, config, **options))) as source:
                async for chunk in source:
                    for kept in clean(chunk):
                        yield kept

        return self._astream(request, input, config, chunks, repeat)

    def astream_events(  # type: ignore[override]
        self,
        input: Any,
        config: RunnableConfig | None = None,
        *,
        version: str = "v2",
        id: str | None = None,
        **options: Any,
    ) -> AsyncIterator[Any]:
        """A finished run has only the events of the graph itself, the last of which has its result."""
        if version not in ("v1", "v2"):
            raise ValueError(f'a durable graph has no events of version {version!r}: use astream(version="v2")')
        filters = {name: options.pop(name) for name in _EVENT_FILTERS.intersection(options)} | {"version": version}
        request, options = self._request(input, config, id, options)
        if request is not None:
            request.call.is_streamed = True

        async def repeat(ending: Ending, thread: str) -> list[Any]:
            result = RunnableLambda(lambda _: ending.result(self._graph, thread, {}), name=self.name)
            return [event async for event in result.astream_events(input, config, **filters)]

        def events(input: Any, config: RunnableConfig | None, _: object) -> Any:
            return self._graph.astream_events(input, config, **filters, **options)

        return self._astream(request, input, config, events, repeat)

    def _astream(
        self,
        request: Request | None,
        input: Any,
        config: RunnableConfig | None,
        source: Callable[[Any, RunnableConfig | None, Invocation | None], Any],
        repeat: Callable[[Ending, str], Awaitable[list[Any]]],
    ) -> AsyncIterator[Any]:
        async def produce(emit: Callable[[Any], Awaitable[None]]) -> None:
            last: list[Any] = []

            async def execute(input: Any, config: RunnableConfig | None, invocation: Invocation | None = None) -> None:
                last.clear()
                if invocation is not None:
                    invocation.is_read_in_chunks = True
                async with aclosing(source(input, config, invocation)) as chunks:
                    async for chunk in chunks:
                        if last or (invocation is not None and invocation.is_stopping):
                            last.append(chunk)
                        else:
                            await emit(chunk)

            with self._with_table():
                if request is None:
                    await execute(input, config)
                elif (ending := await request.arun(execute)) is not None:
                    last[:] = await repeat(ending, request.thread)
            for chunk in last:
                await emit(chunk)

        return apull(produce)

    @property
    def _agent(self) -> contract.DurableAgent:
        definition = Definition(framework=FRAMEWORK, checkpoints=True, limits=self._limits)
        return contract.DurableAgent(self._graph.name or "graph", definition)

    def _cleaning(
        self, config: RunnableConfig | None, invocation: Invocation | None, options: dict[str, Any]
    ) -> Callable[[Any], Iterable[Any]]:
        if config is None or invocation is None or not invocation.is_continued:
            return lambda chunk: (chunk,)
        return ContinuedChunks(self._graph, config, options).cleaned

    def _with_table(self) -> Any:
        outer = current_tables.get() if current_invocation() is not None else ()
        return setting(current_tables, (*outer, self._table))

    def _request(
        self, input: Any, config: RunnableConfig | None, id: str | None, options: dict[str, Any]
    ) -> tuple[Request | None, dict[str, Any]]:
        """Returns the request and LangGraph's own options. A graph that a node calls needs no request."""
        ours, theirs = self._options(options)
        is_inner, workflow = current_invocation() is not None, recording_run()
        if ours and (is_inner or workflow is not None):
            raise ValueError(f"this graph is a part of another run, so it takes no {min(ours)!r}: give it to that run")
        if is_inner:
            return None, theirs
        request: Request = self._new_request(input, config, self._run_options(ours, id), theirs)
        # Of a dictionary, LangGraph makes an object of the graph's schema, which the caller does not see.
        if self._graph.context_schema is None or not isinstance(theirs.get("context"), dict):
            request.context = theirs.get("context")
        if workflow is not None:
            request.join(workflow)
        return request, theirs

    def _run_options(self, given: dict[str, Any], id: str | None) -> RunOptions:
        return contract.run_options(given, id=id, on_busy=self._on_busy)

    def _new_request(
        self, input: Any, config: RunnableConfig | None, options: RunOptions, theirs: dict[str, Any]
    ) -> Request:
        call: StoredCall = stored_call(merge_configs(self._graph.config, config), self._compiled_config, theirs)
        address: dict[str, Any] = merge_configs(self._graph.config, config).get("configurable", {})
        if address.get("thread_id") is None and not self._needs_thread:
            call.details[THREADLESS] = True
        mode: Streaming = streaming(self._stream_tokens, wants_tokens=False)
        return Request(self._agent, self._graph, self._saver, input, config or {}, options, call, mode)

    def _options(self, options: dict[str, Any]) -> tuple[dict[str, Any], dict[str, Any]]:
        """Separates the run's options from those of LangGraph."""
        if unknown := sorted(options.keys() - _GRAPH_OPTIONS - _RUN_OPTIONS):
            known = ", ".join(sorted({"id", *_GRAPH_OPTIONS, *_RUN_OPTIONS}))
            raise TypeError(f"a durable graph has no option {unknown[0]!r}: the options are {known}")
        # A model's answer must be stored before its calls begin. Otherwise a crash would bring other calls.
        if options.get("durability") not in (None, "sync"):
            raise ValueError('a durable graph always has durability="sync": leave the argument out')
        ours = {name: value for name, value in options.items() if name in _RUN_OPTIONS and value}
        theirs = {name: value for name, value in options.items() if name in _GRAPH_OPTIONS} | {"durability": "sync"}
        return ours, theirs

    def _require_name(self) -> None:
        if not self._graph.name or self._graph.name == _DEFAULT_NAME:
            raise hf.Invalid(
                f"workers know a graph by its name, and all graphs without one are called {_DEFAULT_NAME!r}, so they "
                'would take each other\'s runs: write durable(graph, name="support")'
            )


workflow_of.register(DurableGraph, DurableGraph.served)
page_agent.register(DurableGraph, GraphPages)
