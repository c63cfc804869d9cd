"""One call of a graph, which may take several executions because of crashes.

It adds these keys to the map of its thread:

    invocation/latest           the run and the input of the latest invocation, which `invoke(None)` continues
    invocation/carried          results of tool calls whose task was interrupted, and will run again
    invocation/ID/begun         exists once LangGraph has stored the input, which must then not be given again
    invocation/ID/result        what the invocation returned
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.pregel import Pregel
from langgraph.types import Command, GraphOutput

import holdfast_agents as hf

from ._saver import HoldfastSaver, Writer, current_writer

LATEST: str = "invocation/latest"
_CARRIED: str = "invocation/carried"

current_invocation: ContextVar[Invocation | None] = ContextVar("holdfast_langgraph_invocation", default=None)


class Invocation:
    def __init__(self, saver: HoldfastSaver, thread: str, id: str) -> None:
        self.saver: HoldfastSaver = saver
        self.id: str = id
        self.finished_calls: dict[str, list[Any]] = {}
        self.has_interrupted_call: bool = False
        self._thread: str = thread
        self._entries: hf.Map = saver.thread_map(thread)
        self._begun: str = f"invocation/{id}/begun"
        self._result: str = f"invocation/{id}/result"
        self._answers: dict[str, Any] | None = None

    def begin(
        self, run: hf.Run, graph: Pregel[Any], input: Any, config: RunnableConfig, latest: str | None
    ) -> tuple[Any, RunnableConfig] | None:
        """Returns the input and the configuration for this execution, or None if an earlier one got to the end."""
        # From here on the thread refuses its former owner, so what is read below stays true.
        self._entries.write(put={} if latest is None else {LATEST: latest}, token=run.token)
        begun, result, carried = self._entries.read([self._begun, self._result, _CARRIED])
        if result is not None:
            return None
        self.finished_calls = self.saver.decode(carried) if carried else {}
        if begun is not None:
            address = {name: value for name, value in config["configurable"].items() if name != "checkpoint_id"}
            config = {**config, "configurable": address}
            self._answers = self.saver.decode(begun)
            return _unused_answers(self._answers, graph, config), config
        if isinstance(input, Command) and input.resume is not None:
            self._answers = _answers_by_id(input.resume, graph, config)
            input = input if self._answers is None else replace(input, resume=self._answers)
        return input, config

    @contextmanager
    def active(self, run: hf.Run, input: Any) -> Iterator[None]:
        begun = {self._begun: self.saver.encode(self._answers)}
        # A command is stored as writes, and any other input as a checkpoint.
        writer = Writer(self._thread, run.token, begun, begun if isinstance(input, Command) else {})
        tokens = current_writer.set(writer), current_invocation.set(self)
        try:
            yield
        finally:
            current_writer.reset(tokens[0])
            current_invocation.reset(tokens[1])

    def end(self, run: hf.Run, result: Any) -> None:
        stored = [result.value, list(result.interrupts)] if isinstance(result, GraphOutput) else [result]
        carried = self.finished_calls if self.has_interrupted_call else {}
        entries = {self._result: self.saver.encode(stored), _CARRIED: self.saver.encode(carried)}
        self._entries.write(put=entries, token=run.token)

    def result(self) -> Any:
        (text,) = self._entries.read([self._result])
        if text is None:
            raise hf.Error(f"the run {self.id} has completed, but its thread was deleted since: use a new id")
        stored = self.saver.decode(text)
        return stored[0] if len(stored) == 1 else GraphOutput(value=stored[0], interrupts=tuple(stored[1]))


def _pending_interrupts(graph: Pregel[Any], config: RunnableConfig) -> set[str]:
    return {interrupt.id for interrupt in graph.get_state(config).interrupts}


def _answers_by_id(resume: Any, graph: Pregel[Any], config: RunnableConfig) -> dict[str, Any] | None:
    """LangGraph stores a bare answer, and after a crash would give it to the node's next interrupt as well."""
    if isinstance(resume, dict) and resume and all(map(_is_interrupt_id, resume)):
        return resume
    pending = _pending_interrupts(graph, config)
    return dict.fromkeys(pending, resume) if len(pending) == 1 else None


def _is_interrupt_id(key: object) -> bool:
    return isinstance(key, str) and len(key) == 32 and set(key) <= set("0123456789abcdef")


def _unused_answers(answers: dict[str, Any] | None, graph: Pregel[Any], config: RunnableConfig) -> Any:
    if not answers:
        return None
    unused = {id: answers[id] for id in answers.keys() & _pending_interrupts(graph, config)}
    return Command(resume=unused) if unused else None
