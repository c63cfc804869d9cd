"""Surrounds every task of every graph inside an invocation: nodes, tasks of the functional API, and inner agents."""

from __future__ import annotations

import asyncio
import copy
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from dataclasses import replace
from typing import Any

from langchain_core.runnables import Runnable, RunnableConfig
from langgraph.errors import GraphInterrupt
from langgraph.types import PregelExecutableTask

import holdfast_agents as hf

from .._adapters.authors import Author, SharedState
from .._adapters.conversation import raise_if_ended, run_is_live
from .._adapters.page_items import Items
from .._adapters.tables import (
    reject_inside_step,
)
from .._adapters.tool_steps import Outcome, shown
from .._execution import recording
from .._execution.recording import setting
from .._rules import NO_RULES, CallRules
from ._calls import Call, current_call
from ._descriptions import readable
from ._direct_calls import NodeCode
from ._invocation import Invocation, current_invocation
from ._keys import Task, current_task, is_functional, label_calls
from ._marks import shown_run
from ._page_updates import EventWriter, show_update
from ._private import (
    CONFIG_KEY_CALL,
    CONFIG_KEY_DURABILITY,
    CONFIG_KEY_RUNTIME,
    CONFIG_KEY_SEND,
    PUSH,
    RESUME,
    PregelLoop,
    RunnableSeq,
    task_path_str,
)
from ._saver import HoldfastSaver
from ._table import interrupts_first, node_rules

# For each graph, the event that its latest task sets when it is ready to begin.
_latest_ready: weakref.WeakKeyDictionary[PregelLoop, asyncio.Event] = weakref.WeakKeyDictionary()


def run_task(
    original: Callable[..., Any], task: PregelExecutableTask, retry_policy: Any, configurable: Any = None
) -> Any:
    if (invocation := _recording_invocation(task)) is None:
        return original(task, retry_policy, configurable)
    raise_if_ended(invocation.run)
    running = _RunningTask(invocation, task, configurable)
    if running.checkpoint_write is not None:
        running.checkpoint_write.result()
    if running.needs_flush:
        invocation.batch.flush()
    with running.entered() as (guarded, configurable):
        result = original(guarded, retry_policy, configurable)
    if running.is_recorded and is_functional(task):
        running.store_result()
    return result


async def arun_task(
    original: Callable[..., Awaitable[Any]],
    task: PregelExecutableTask,
    retry_policy: Any,
    stream: bool = False,
    configurable: Any = None,
) -> Any:
    if (invocation := _recording_invocation(task)) is None:
        return await original(task, retry_policy, stream, configurable)
    async with _in_order(loop_of(configurable[CONFIG_KEY_CALL])):
        await run_is_live(invocation.run)
        running = _RunningTask(invocation, task, configurable)
        if running.checkpoint_write is not None:
            await asyncio.shield(running.checkpoint_write)
        if running.needs_flush:
            await asyncio.to_thread(invocation.batch.flush)
    with running.entered() as (guarded, configurable):
        result = await original(guarded, retry_policy, stream, configurable)
    if running.is_recorded and is_functional(task):
        await asyncio.to_thread(running.store_result)
    return result


@asynccontextmanager
async def _in_order(loop: PregelLoop) -> AsyncIterator[None]:
    """The tasks of a graph leave this block in the order in which LangGraph has started them.

    Our waits end in any order. Behind a middleware's lock, a replay would then ask for another step first, and fail.
    """
    earlier: asyncio.Event | None = _latest_ready.get(loop)
    ready = _latest_ready[loop] = asyncio.Event()
    try:
        yield
        if earlier is not None:
            await earlier.wait()
    finally:
        ready.set()


def loop_of(call: Any) -> PregelLoop:
    """`call` is the function with which a task starts other tasks."""
    loop: PregelLoop = call.keywords["schedule_task"].__self__
    return loop


def _recording_invocation(task: PregelExecutableTask) -> Invocation | None:
    if (invocation := current_invocation()) is None:
        return None
    if hf.current_call() is not None:
        reject_inside_step(task.name, node_rules(task.name) or NO_RULES)
        return None
    invocation.raise_failure()
    return invocation


class _RunningTask:
    def __init__(self, invocation: Invocation, task: PregelExecutableTask, configurable: dict[str, Any]) -> None:
        self._invocation: Invocation = invocation
        self._task: PregelExecutableTask = task
        self._configurable: dict[str, Any] = configurable
        self._parent: Task | None = current_task.get()
        self._loop: PregelLoop = loop_of(configurable[CONFIG_KEY_CALL])
        loop, parent = self._loop, self._parent
        self.is_recorded: bool = (
            isinstance(loop.checkpointer, HoldfastSaver)
            and loop.durability != "exit"
            and loop.checkpoint_config["configurable"].get("thread_id") == invocation.thread
            and (parent is None or parent.loop is loop or loop.is_nested)
        )
        """Whether the task has the same id and the same input when it runs again."""
        self.checkpoint_write: Any = getattr(loop, "_put_checkpoint_fut", None) if self.is_recorded else None
        """The id of a task comes from its checkpoint, and LangGraph does not wait for the first one to be stored."""

    @property
    def needs_flush(self) -> bool:
        """The user's code begins only when all that has led to it is stored."""
        invocation = self._invocation
        return not invocation.batch.is_empty and not invocation.only_copies_input(self._task.name)

    @contextmanager
    def entered(self) -> Iterator[tuple[PregelExecutableTask, dict[str, Any]]]:
        task, invocation = self._task, self._invocation
        invocation.enter(self._loop, task.config["configurable"][CONFIG_KEY_RUNTIME].context)
        rules = node_rules(task.name)
        code = task.proc if rules is None else _with_step(invocation, task, rules)
        if self.is_recorded:
            code = _Attempts(code, lambda: Task(task, self._loop, self._parent, invocation.run))
        # An inner graph without a checkpointer breaks if it inherits "sync". Each task waits for its checkpoint anyway.
        configurable = self._configurable | {CONFIG_KEY_SEND: self._send, CONFIG_KEY_DURABILITY: "async"}
        if shown_run.get() is invocation.run:
            runtime = task.config["configurable"][CONFIG_KEY_RUNTIME]
            configurable[CONFIG_KEY_RUNTIME] = runtime.override(stream_writer=EventWriter(runtime.stream_writer))
        try:
            recorder = recording.current.get() and NodeCode(invocation)
            with setting(current_task, self._parent), setting(recording.current, recorder):
                yield replace(task, proc=code), configurable
        except GraphInterrupt:
            invocation.is_interrupted = True
            raise
        if invocation.failure is not None:
            # With its update, the task would count as finished when the run is continued.
            answers = [write for write in task.writes if write[0] == RESUME]
            task.writes.clear()
            task.writes.extend(answers)
            raise invocation.failure
        # A chunk must not come again after a crash, so the update that it shows cannot wait for the checkpoint.
        is_shown = invocation.is_read_in_chunks and not invocation.only_copies_input(task.name)
        if self._loop is invocation.root and len(self._loop.tasks) == 1 and not is_shown:
            invocation.batch.last_task = task.id

    def store_result(self) -> None:
        """LangGraph stores it in the background, while the caller may already act on it."""
        task, loop = self._task, self._loop
        label_calls(loop)
        address = {
            "thread_id": self._invocation.thread,
            "checkpoint_ns": loop.config["configurable"].get("checkpoint_ns", ""),
            "checkpoint_id": loop.checkpoint["id"],
        }
        assert loop.checkpointer is not None
        loop.checkpointer.put_writes({"configurable": address}, list(task.writes), task.id, task_path_str(task.path))

    def _send(self, writes: Sequence[tuple[str, Any]]) -> None:
        if (call := current_call.get()) is not None:
            call.answered_interrupts += sum(channel == RESUME for channel, _ in writes)
        self._task.config["configurable"][CONFIG_KEY_SEND](writes)


class _Attempts(Runnable[Any, Any]):
    """Lets each attempt that a retry policy makes count its calls, and write its text, from the start."""

    def __init__(self, code: Runnable[Any, Any], attempt: Callable[[], Task]) -> None:
        self._code: Runnable[Any, Any] = code
        self._attempt: Callable[[], Task] = attempt

    def invoke(self, input: Any, config: RunnableConfig | None = None, **kwargs: Any) -> Any:
        with (task := self._begin()).part:
            result: Any = self._code.invoke(input, config, **kwargs)
            _show(task)
            return result

    async def ainvoke(self, input: Any, config: RunnableConfig | None = None, **kwargs: Any) -> Any:
        async with (task := self._begin()).part:
            result: Any = await self._code.ainvoke(input, config, **kwargs)
            _show(task)
            return result

    async def astream(self, input: Any, config: RunnableConfig | None = None, **kwargs: Any) -> AsyncIterator[Any]:
        async with (task := self._begin()).part:
            async for chunk in self._code.astream(input, config, **kwargs):
                yield chunk
            _show(task)

    def _begin(self) -> Task:
        current_task.set(task := self._attempt())
        return task


def _show(task: Task) -> None:
    """The task's part is still open, so the page has the calls before the checkpoint, and loses them with it."""
    if (run := shown_run.get()) is not None and run is hf.current_run():
        show_update(Items(run, task.part), task)


def _with_step(invocation: Invocation, task: PregelExecutableTask, rules: CallRules) -> Runnable[Any, Any]:
    """The task's code is a sequence: the node, and then what writes its update and follows its edges."""
    if not isinstance(task.proc, RunnableSeq):
        return _NodeStep(invocation, task, task.proc, rules)
    sequence = copy.copy(task.proc)
    end = len(sequence.steps) - (1 if is_functional(task) else len(task.writers))
    node = sequence.steps[0] if end == 1 else RunnableSeq(*sequence.steps[:end])
    sequence.steps = [_NodeStep(invocation, task, node, rules), *sequence.steps[end:]]
    return sequence


class _NodeStep(Runnable[Any, Any]):
    def __init__(
        self, invocation: Invocation, task: PregelExecutableTask, node: Runnable[Any, Any], rules: CallRules
    ) -> None:
        self.name: str = task.name
        self._invocation: Invocation = invocation
        self._task: PregelExecutableTask = task
        self._node: Runnable[Any, Any] = node
        self._rules: CallRules = rules

    def invoke(self, input: Any, config: RunnableConfig | None = None, **kwargs: Any) -> Any:
        def node(edited: Any) -> Any:
            return self._node.invoke(self._input(input, edited), config, **kwargs)

        return self._update(self._call(input).perform(node))

    async def ainvoke(self, input: Any, config: RunnableConfig | None = None, **kwargs: Any) -> Any:
        async def node(edited: Any) -> Any:
            return await self._node.ainvoke(self._input(input, edited), config, **kwargs)

        return self._update(await self._call(input).aperform(node))

    def _call(self, input: Any) -> Call:
        task = current_task.get()
        assert task is not None, "the durable graph's own tasks are always recorded"
        key, shared = task.key_of_node(self._task), SharedState(Author(task.author))
        call = Call(self._invocation, self.name, key, self._arguments(input), self._rules, shared)
        call.may_act_before_interrupt = not interrupts_first(self.name)
        return call

    def _arguments(self, input: Any) -> dict[str, Any]:
        """They tell a person which of several tasks of one node a question is about."""
        if self._invocation.is_released or self._task.path[0] != PUSH:
            return {}
        if is_functional(self._task):
            return {"arguments": shown(readable([*input[0], *([input[1]] if input[1] else [])]))}
        return {"item": shown(readable(input))}

    def _input(self, input: Any, edited: Any) -> Any:
        if edited is None:
            return input
        if self._arguments(input) != {"item": input} or "item" not in edited:
            raise hf.Refused("a person has changed its arguments, but only an item that is plain JSON can be changed")
        return edited["item"]

    def _update(self, outcome: Outcome) -> Any:
        if outcome.conflict:
            raise hf.Conflict(outcome.value, **outcome.conflict)
        if outcome.kind == "failed" or outcome.is_unknown:
            raise hf.Error(f"the node {self.name!r} failed: {outcome.value}")
        return outcome.value
