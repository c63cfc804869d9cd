"""Executes one invocation of a graph as a run of Holdfast, or as a part of the workflow that makes it."""

from __future__ import annotations

import asyncio
import functools
import uuid
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any

from langchain_core.runnables import RunnableConfig
from langchain_core.runnables.config import merge_configs
from langgraph.pregel import Pregel
from langgraph.types import Command

import holdfast_agents as hf

from .._adapters import contract
from .._adapters.conversation import Streaming
from .._adapters.kept_state import KeptState
from .._adapters.masks import masked_before_start
from .._adapters.pages import is_derived
from .._adapters.stored_calls import StoredCall
from .._adapters.tool_steps import digest, numbered, shown
from .._blocking import finish
from .._client.options import Order, RunOptions
from ._arguments import THREADLESS, pack
from ._descriptions import described_input
from ._endings import Ending
from ._invocation import LATEST, Invocation, read_ending
from ._masking import masked_value
from ._private import CONFIG_KEY_CHECKPOINTER
from ._saver import HoldfastSaver

Execute = Callable[[Any, RunnableConfig, Invocation], None]
AsyncExecute = Callable[[Any, RunnableConfig, Invocation], Awaitable[None]]


class Request:
    """`options` are those of the run. They are not used inside a workflow, whose own id continues it."""

    def __init__(
        self,
        agent: contract.DurableAgent,
        graph: Pregel[Any],
        saver: HoldfastSaver,
        input: Any,
        config: RunnableConfig,
        options: RunOptions,
        call: StoredCall,
        streaming: Streaming,
    ) -> None:
        address = merge_configs(graph.config, config).get("configurable", {})
        if CONFIG_KEY_CHECKPOINTER in address:
            raise ValueError("a durable graph cannot be a part of a graph that is not: make the outer graph durable")
        is_answer: bool = isinstance(input, Command) and input.resume is not None
        if address.get("thread_id") is None and (THREADLESS not in call.details or is_answer):
            raise ValueError('a durable graph needs a thread: pass {"configurable": {"thread_id": …}} as its config')
        self._thread: str | None = None if THREADLESS in call.details else str(address["thread_id"])
        self._agent: contract.DurableAgent = agent
        self._graph: Pregel[Any] = graph
        self._saver: HoldfastSaver = saver
        self.input: Any = input
        self._config: RunnableConfig = {**config, "configurable": address}
        self._options: RunOptions = options
        self.call: StoredCall = call
        self._streaming: Streaming = streaming
        self._id: str = options.id or address.get("holdfast_id") or ""
        self._latest: list[Any] | None = None
        """Lets `invoke(None)` find the run."""
        self._ending: Ending | None = None
        self._has_executed: bool = False
        self._workflow: hf.Run | None = None
        self.context: Any = None
        """The caller's own object, which a repeated request changes as the tools have."""

    @property
    def thread(self) -> str:
        return self.thread_of(self._id)

    def thread_of(self, id: str) -> str:
        """The thread that has the checkpoints of the invocation with this id."""
        return f"run:{digest(id)}" if self._thread is None else self._thread

    def join(self, workflow: hf.Run) -> None:
        """Makes the invocation a part of the workflow that calls the graph."""
        if not workflow.checkpoints:
            raise ValueError("a graph resumes from its checkpoints: declare its workflow with checkpoints=True")
        # Calls that run side by side may begin in another order after a crash.
        name: str = digest(described_input(self.input)) if self._thread is None else self._thread
        self._workflow, self._id = workflow, numbered(workflow, f"{workflow.id}/{name}")

    def adopt(self, run: hf.Run) -> None:
        """Makes the invocation the whole of a run that a worker has taken."""
        self._id, self._latest = run.id, [run.id, self.input, run.input, self.call.details.get("context", {})]

    def run(self, execute: Execute) -> Ending | None:
        """Returns None if `execute` has got to the end here, and otherwise how an earlier execution has ended."""
        if self._workflow is not None:
            self.perform(execute, self._workflow)
        else:
            self.call.details["blocking"] = True
            finish(contract.execute(self.order(), lambda view: self.perform(execute, view.aio), blocks=True))
        return None if self._has_executed else self._repeated()

    async def arun(self, execute: AsyncExecute) -> Ending | None:
        if self._workflow is not None:
            await self.aperform(execute, self._workflow)
        else:
            await contract.execute(await asyncio.to_thread(self.order), functools.partial(self.aperform, execute))
        return None if self._has_executed else await asyncio.to_thread(self._repeated)

    def perform(self, execute: Execute, run: hf.Run) -> dict[str, Any]:
        """One execution. Returns the run's result."""
        while True:
            invocation, call = self._begin(run)
            if isinstance(call, Ending):
                return self._result(call)
            finish(invocation.outage.wait(blocks=True))
            try:
                with invocation.active(call[0], self._streaming):
                    execute(*call, invocation)
            except BaseException as error:
                invocation.store_before_failure()
                if not isinstance(error, Exception):
                    raise
                if not finish(invocation.outage.plan_pause(error, invocation.note_refusal, blocks=True)):
                    raise
            else:
                return self._end(invocation)

    async def aperform(self, execute: AsyncExecute, run: hf.Run) -> dict[str, Any]:
        while True:
            invocation, call = await asyncio.to_thread(self._begin, run)
            if isinstance(call, Ending):
                return self._result(call)
            await invocation.outage.wait(blocks=False)
            try:
                with invocation.active(call[0], self._streaming):
                    await execute(*call, invocation)
            except BaseException as error:
                if not invocation.batch.is_empty:
                    await asyncio.to_thread(invocation.store_before_failure)
                if not isinstance(error, Exception):
                    raise
                if not await invocation.outage.plan_pause(error, invocation.note_refusal, blocks=False):
                    raise
            else:
                return await asyncio.to_thread(self._end, invocation)

    def _begin(self, run: hf.Run) -> tuple[Invocation, tuple[Any, RunnableConfig] | Ending]:
        invocation = Invocation(self._graph, self._saver, self.thread, self._id, run)
        if self._thread is None:
            self._config["configurable"] = self._config["configurable"] | {"thread_id": self.thread}
        return invocation, invocation.begin(self.input, self._config, self._latest)

    def _end(self, invocation: Invocation) -> dict[str, Any]:
        result = self._result(invocation.end())
        self._has_executed = True
        return result

    def _result(self, ending: Ending) -> dict[str, Any]:
        self._ending = ending
        return {"output": ending.answer(self._graph), "details": ending.checkpoint or ""}

    def _repeated(self) -> Ending:
        if self.context is not None and self._workflow is None:
            KeptState("context", self.context).restore_all(self._id, self._saver.client.journal(self._id))
        return self.earlier_ending()

    def earlier_ending(self, id: str | None = None) -> Ending:
        id = id or self._id
        if (ending := self._ending or read_ending(self._saver, self.thread_of(id), id)) is None:
            raise hf.Error(f"the run {id} has completed, but its thread was deleted since: use a new id")
        return ending

    def order(self) -> Order:
        described = shown(masked_value(described_input(self.input), self._mask))
        context = dict(self._options.context or {})
        if self.input is None and (latest := self._unfinished()) is not None:
            # The engine takes a run up only for the same input and context. Earlier releases had no context.
            self._id, self.input, described, *stored = latest
            context = context or dict(*stored)
        is_of_page: bool = is_derived(self._id)
        is_unnamed: bool = not self._id or is_of_page
        # A start in a workflow's code gets an id that is the same in every execution.
        self._id = self._id or ("" if self.call.is_started else uuid.uuid4().hex)
        self._latest = [self._id, self.input, described, context]
        pack(self.call, self.input, self._saver, self._mask)
        self.call.details["context"] = context
        thread: str | None = None if self._thread is None else f"{self._saver.name}/{self._thread}"
        options = replace(self._options, context=context, id=self._id or None, thread=thread, client=self._saver.client)
        return replace(self._agent.order(self.call, described, options), is_unnamed=is_unnamed, is_of_page=is_of_page)

    def _mask(self, text: str) -> str:
        return masked_before_start(self._options.secrets, text)

    def _unfinished(self) -> Any:
        """The thread's latest request, if it is the one that None continues."""
        (text,) = self._saver.thread_map(self.thread).read([LATEST])
        if text is None:
            return None
        latest = self._saver.decode(text)
        info = self._saver.client.info(latest[0])
        return latest if self._id == latest[0] or (info is not None and info.status != "completed") else None
