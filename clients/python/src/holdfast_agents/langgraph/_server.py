"""A durable graph as LangGraph's own server sees it.

The server gives each graph its own checkpointer, which cannot refuse a thread's former owner. It reads and changes a
thread's state only through the graph, so this one keeps its checkpoints in Holdfast's store.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing, suppress
from dataclasses import asdict
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.pregel import Pregel
from langgraph.types import Command, Interrupt, StateSnapshot

import holdfast_agents as hf

from .._adapters.pages import derived_id
from .._adapters.tool_steps import digest
from .._adapters.turn_taking import Blocked, TurnTaker, notice
from .._client.options import RunOptions
from ._descriptions import described_input
from ._invocation import LATEST
from ._page_agent import GraphPages
from ._private import CONFIG_KEY_CHECKPOINTER

_Source = Callable[[Any, RunnableConfig, str], Any]
"""Gets the input, the configuration and the run's id."""
# Begins the id of an interrupt for our questions. LangGraph's ids have 32 hexadecimal digits, and a digest has 24.
_OURS: str = "401dfa57"
_BY: str = "a client of LangGraph's server"


class ServerGraph:
    def __init__(self, graph: Any) -> None:
        """`graph` is a `DurableGraph`, whose module imports this one."""
        self._durable: Any = graph

    def __getattr__(self, name: str) -> Any:
        return getattr(self._durable, name)

    def copy(self, update: dict[str, Any] | None = None) -> ServerGraph:
        return ServerGraph(
            self._durable.copy({key: each for key, each in (update or {}).items() if key != "checkpointer"})
        )

    async def aget_state(self, config: RunnableConfig, *, subgraphs: bool = False) -> StateSnapshot:
        state: StateSnapshot = await self._durable.aget_state(_own(config), subgraphs=subgraphs)
        return await self._with_questions(state, config)

    async def aget_state_history(self, config: RunnableConfig, **options: Any) -> AsyncIterator[StateSnapshot]:
        is_latest: bool = options.get("before") is None and not options.get("filter")
        async for state in self._durable.aget_state_history(_own(config), **options):
            yield await self._with_questions(state, config) if is_latest else state
            is_latest = False

    async def aupdate_state(self, config: RunnableConfig, *arguments: Any, **options: Any) -> Any:
        return await self._durable.aupdate_state(_own(config), *arguments, **options)

    async def abulk_update_state(self, config: RunnableConfig, *arguments: Any, **options: Any) -> Any:
        return await self._durable.abulk_update_state(_own(config), *arguments, **options)

    def astream(self, input: Any, config: RunnableConfig, **options: Any) -> AsyncIterator[Any]:
        def source(input: Any, config: RunnableConfig, id: str) -> Any:
            return self._durable.astream(input, config, id=id, **_options(options))

        return self._stream(input, _own(config), source, options, lambda chunk: chunk)

    def astream_events(self, input: Any, config: RunnableConfig, **options: Any) -> AsyncIterator[Any]:
        def source(input: Any, config: RunnableConfig, id: str) -> Any:
            return self._durable.astream_events(input, config, id=id, **_options(options))

        def event(chunk: Any) -> dict[str, Any]:
            place: dict[str, Any] = {"run_id": _run_id(config), "name": self.name, "tags": [], "parent_ids": []}
            return place | {"event": "on_chain_stream", "metadata": {}, "data": {"chunk": chunk}}

        return self._stream(input, _own(config), source, options, event)

    async def _stream(
        self, input: Any, config: RunnableConfig, source: _Source, options: dict[str, Any], wrap: Callable[[Any], Any]
    ) -> AsyncIterator[Any]:
        await self._connect()
        id: str = _id_of(input, config)
        resume: Any = input.resume if isinstance(input, Command) else None
        if (input is None or resume is not None) and (unfinished := await self._unfinished(config)) is not None:
            await self._decide(unfinished, resume)
            id, input = unfinished.id, None
        while True:
            has_begun: bool = False
            try:
                async with aclosing(source(input, config, id)) as chunks:
                    async for chunk in chunks:
                        has_begun = True
                        yield chunk
                break
            except hf.RunWaiting:
                break
            except (hf.RunBusy, hf.ThreadBusy) as error:
                if has_begun:  # A node has raised it.
                    raise
                if isinstance(error, hf.ThreadBusy):
                    try:
                        await self._taker(config, options).make_way(error.run)
                    except Blocked:
                        questions: list[hf.Question] = await self._durable.checkpointer.client.aio.questions(error.run)
                        if any(question.reason != "permission" for question in questions):
                            break  # The page gets the notice again.
                        raise
        # The server takes the thread's values and status from the last checkpoint that it sees. A replay has none.
        state: StateSnapshot = await self.aget_state({"configurable": {"thread_id": _thread(config)}})
        last: list[tuple[str, Any]] = [("debug", _checkpoint(state))]
        if ours := tuple(each for each in state.interrupts if each.id.startswith(_OURS)):
            last += [("updates", {"__interrupt__": ours}), ("values", {**state.values, "__interrupt__": ours})]
        for mode, data in last:
            if mode in options.get("stream_mode", ()):
                yield wrap(((), mode, data) if options.get("subgraphs") else (mode, data))

    async def _connect(self) -> None:
        """`langgraph dev` fails a run that blocks its event loop, as the start of the client's child would."""
        await asyncio.to_thread(self._durable.checkpointer.client._child.connection)

    def _taker(self, config: RunnableConfig, options: dict[str, Any]) -> TurnTaker:
        pages: GraphPages = GraphPages(self._durable, {"config": config, "context": options.get("context")}, None)
        return TurnTaker(pages.model(RunOptions(thread=_thread(config), reopen=True)), pages.execute)

    async def _unfinished(self, config: RunnableConfig) -> hf.RunInfo | None:
        saver: Any = self._durable.checkpointer
        (text,) = await asyncio.to_thread(saver.thread_map(_thread(config)).read, [LATEST])
        info: hf.RunInfo | None = None if text is None else await saver.client.aio.info(saver.decode(text)[0])
        return info if info is not None and info.reason is None else None

    async def _with_questions(self, state: StateSnapshot, config: RunnableConfig) -> StateSnapshot:
        asked: Any = config["configurable"].get("checkpoint_id")
        if not state.tasks or config["configurable"].get("checkpoint_ns"):
            return state
        if (run := await self._unfinished(config)) is None or not run.questions:
            return state
        latest: RunnableConfig = {"configurable": {"thread_id": _thread(config)}}
        if asked and asked != (await self._durable.aget_state(latest)).config["configurable"]["checkpoint_id"]:
            return state
        interrupt: Interrupt = _interrupt(run.questions)
        waiting = next((task for task in state.tasks if task.result is None), state.tasks[0])
        tasks = tuple(task._replace(interrupts=(interrupt,)) if task is waiting else task for task in state.tasks)
        return state._replace(tasks=tasks, interrupts=(interrupt,))

    async def _decide(self, run: hf.RunInfo, resume: Any) -> None:
        """An unknown outcome stays with the operator, whatever the answer is."""
        questions: list[hf.Question] = run.questions
        if isinstance(resume, dict) and any(str(key).startswith(_OURS) for key in resume):
            # An answer to an earlier interrupt, in a request that was sent again, decides nothing.
            resume = resume.get(_interrupt(questions).id)
        if resume is None or not questions or any(question.reason != "permission" for question in questions):
            return
        client: hf.AsyncClient = self._durable.checkpointer.client.aio
        for question, decision in zip(questions, _decisions(resume, len(questions)), strict=True):
            with suppress(hf.WrongState):  # Another answer was first.
                if decision["type"] == "approve":
                    await client.approve(question, by=_BY)
                else:
                    await client.deny(question, str(decision.get("message") or ""), by=_BY)


Pregel.register(ServerGraph)


def _interrupt(questions: list[hf.Question]) -> Interrupt:
    """Has the form of LangChain's middleware for approvals, which front ends know."""
    id: str = _OURS + digest([[question.id, question.asked] for question in questions])
    if any(question.reason != "permission" for question in questions):
        return Interrupt(notice(questions), id)
    requests = [{"name": each.tool, "args": each.arguments, "description": f"Allow {each.tool}?"} for each in questions]
    reviews = [{"action_name": each.tool, "allowed_decisions": ["approve", "reject"]} for each in questions]
    return Interrupt({"action_requests": requests, "review_configs": reviews}, id)


def _decisions(resume: Any, count: int) -> list[dict[str, Any]]:
    if isinstance(resume, bool):
        return [{"type": "approve" if resume else "reject"}] * count
    decisions: Any = resume.get("decisions") if isinstance(resume, dict) else None
    is_list: bool = isinstance(decisions, list) and len(decisions) == count
    if not is_list or not all(
        isinstance(each, dict) and each.get("type") in ("approve", "reject") for each in decisions
    ):
        raise ValueError(f'resume with true, false, or {count} "decisions" whose "type" is "approve" or "reject"')
    return list(decisions)


def _id_of(input: Any, config: RunnableConfig) -> str:
    """The server gives a resent request a new id, but its last message keeps the id that the page has given it."""
    messages: Any = input.get("messages") if isinstance(input, dict) else None
    last: Any = messages[-1] if isinstance(messages, list) and messages else None
    message: Any = last.get("id") if isinstance(last, dict) else None
    address: list[Any] = [_thread(config), config["configurable"].get("checkpoint_id")]
    return derived_id(address, message or _run_id(config), described_input(input))


def _run_id(config: RunnableConfig) -> str:
    """The server's id stays the same when it tries its run again."""
    return str(config["configurable"]["run_id"])


def _thread(config: RunnableConfig) -> str:
    return str(config["configurable"]["thread_id"])


def _own(config: RunnableConfig) -> RunnableConfig:
    address: dict[str, Any] = {
        name: each for name, each in config["configurable"].items() if name != CONFIG_KEY_CHECKPOINTER
    }
    return {**config, "configurable": address}


def _options(given: dict[str, Any]) -> dict[str, Any]:
    """The server has defaults for when it writes checkpoints."""
    return {name: value for name, value in given.items() if name not in ("durability", "checkpoint_during")}


def _checkpoint(state: StateSnapshot) -> dict[str, Any]:
    tasks = [
        {
            "id": task.id,
            "name": task.name,
            "interrupts": [asdict(each) for each in task.interrupts],
            "state": task.state,
        }
        for task in state.tasks
    ]
    places: dict[str, Any] = {"config": state.config, "parent_config": state.parent_config, "next": list(state.next)}
    payload: dict[str, Any] = places | {"values": state.values, "metadata": state.metadata, "tasks": tasks}
    return {
        "type": "checkpoint",
        "step": (state.metadata or {}).get("step"),
        "timestamp": state.created_at,
        "payload": payload,
    }
