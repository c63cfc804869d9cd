"""One call of a graph, which may take several executions because of crashes.

It adds these keys to the map of its thread:

    invocation/latest           the run and the input of the latest invocation, which `invoke(None)` continues
    invocation/current          the latest invocation and its run, also if that is a workflow
    invocation/refused          the latest checkpoint whose messages a provider has refused
    invocation/call/KEY         the record of a call from an earlier run, while the graph has unfinished tasks
    invocation/ID/started       exists once LangGraph has stored the input, which must then not be given again
    invocation/ID/ended         what the invocation returned
    invocation/ID/overtaken     the run that went on with the thread, although this invocation had not ended
    invocation/ID/outage        the latest pause for a model that was away

Earlier releases wrote `invocation/carried`, `invocation/ID/begun` and `invocation/ID/result` in their place.
"""

from __future__ import annotations

import functools
import json
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import replace
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.constants import START
from langgraph.graph.state import CompiledStateGraph
from langgraph.pregel import Pregel
from langgraph.types import Command

import holdfast_agents as hf

from .._adapters.conversation import Streaming, own_thread
from .._adapters.kept_state import KeptState
from .._adapters.masks import masked
from .._adapters.pages import is_derived
from .._adapters.tool_steps import Outcome
from .._execution.recording import setting
from ._batches import Batch, Changes
from ._endings import Ending
from ._keys import current_task
from ._masking import masked_value
from ._outages import GraphOutage
from ._parts import PartWriter
from ._private import NULL_TASK_ID, RESUME, PregelLoop
from ._records import Record, journal_records
from ._saver import HoldfastSaver, Writer, current_writer
from ._tokens import TextForwarder, TokenForwarder, current_forwarder
from ._turns import TurnRecorder, current_recorder
from ._unanswered import answer_open_calls, ends_withheld, remove_refused_input

LATEST: str = "invocation/latest"
_CURRENT: str = "invocation/current"
_REFUSED: str = "invocation/refused"
_CALLS: str = "invocation/call/"
_RELEASED_CALLS: str = "invocation/carried"

_current: ContextVar[Invocation | None] = ContextVar("holdfast_langgraph_invocation", default=None)


def current_invocation() -> Invocation | None:
    """The invocation that the caller runs in, unless a tool has begun a run of its own since."""
    invocation, run = _current.get(), hf.current_run()
    return invocation if invocation is not None and run is not None and run.id == invocation.run.id else None


class Invocation:
    """One execution of an invocation."""

    def __init__(self, graph: Pregel[Any], saver: HoldfastSaver, thread: str, id: str, run: hf.Run) -> None:
        self.saver: HoldfastSaver = saver
        self.thread: str = thread
        self.id: str = id
        self.run: hf.Run = run
        self.mask: Callable[[str], str] = functools.partial(masked, run)
        self.is_released: bool = False
        """Whether an earlier release has begun it, whose steps have other keys."""
        self.is_continued: bool = False
        """Whether an earlier execution has stored the input."""
        self.earlier: dict[str, Record] = {}
        """The calls of earlier runs whose tasks have not finished."""
        self.own: dict[str, Record] = {}
        """The calls of this invocation."""
        self.root: PregelLoop | None = None
        self.is_interrupted: bool = False
        self.failure: Exception | None = None
        self._graph: Pregel[Any] = graph
        self._entries: hf.Map = saver.thread_map(thread)
        self.batch: Batch = Batch(self._entries, run.token)
        self.is_read_in_chunks: bool = False
        """Whether the caller gets each node's update before its checkpoint is made."""
        self._answers: dict[str, Any] | None = None
        self._first: str | None = None
        self.outage: GraphOutage = GraphOutage(run, self._entries, _key(id, "outage"))
        self.context: Any = None
        """The graph's context. It is known once the first task has begun."""
        self._journal: list[dict[str, Any]] = []
        self._entering: threading.Lock = threading.Lock()

    @property
    def is_stopping(self) -> bool:
        """Whether the graph begins no further step."""
        status = None if self.root is None else self.root.status
        return self.is_interrupted or status in ("done", "interrupt_before", "interrupt_after")

    def only_copies_input(self, node: str) -> bool:
        """Whether this node of the graph itself has none of the user's code."""
        graph = self._graph
        return node == START and isinstance(graph, CompiledStateGraph) and not graph.builder.branches.get(START)

    def enter(self, loop: PregelLoop, context: Any) -> None:
        """Each task calls this. LangGraph does not repeat finished tasks, so their changes come from the journal."""
        with self._entering:
            if self.root is None:
                self.root, self.context = loop, context
                if context is not None:
                    KeptState("context", context).restore_all(self.run.id, self._journal)

    def fail(self, error: Exception) -> Exception:
        """Fails the run with this error, also if a handler or a fallback catches it."""
        self.failure = self.failure or error
        return error

    def raise_failure(self) -> None:
        if self.failure is not None:
            raise self.failure

    def begin(self, input: Any, config: RunnableConfig, latest: Any) -> tuple[Any, RunnableConfig] | Ending:
        """Returns the input and the configuration for this execution, or how an earlier one has ended."""
        own_thread(self.run, self.saver.name, self.thread)
        # From here on the thread refuses its former owner, so what is read below stays true.
        self._entries.write(token=self.run.token)
        own = [_key(self.id, name) for name in ("started", "begun", "overtaken", "outage")]
        shared = [_REFUSED, _CURRENT, LATEST, _RELEASED_CALLS]
        started, begun, overtaken, outage, refused, *others = self._entries.read([*own, *shared])
        self.outage.load(outage)
        if (ending := read_ending(self.saver, self.thread, self.id)) is not None:
            return ending
        previous, previous_run = self._previous(*others[:2])
        if begun is not None and latest is None and others[0] is None:
            # Inside a workflow, earlier releases did not record which invocation has used the thread last.
            previous, previous_run = self.id, self.run.id
        if overtaken is not None or (begun is not None and previous != self.id):
            raise hf.WrongState(
                f"the run {self.run.id} cannot continue, because the run {overtaken or previous_run} has gone on with "
                f"the thread {self.thread!r} since: send the request again with a new id"
            )
        self.is_released = begun is not None
        follows_unfinished = self._take_over(previous, previous_run, others[2], latest)
        marker = started or begun
        has_input = marker is None and input is not None and not isinstance(input, Command)
        is_at_end = not config["configurable"].get("checkpoint_id")
        if not (has_input and is_at_end) or follows_unfinished:
            self.batch.flush()
        if marker is not None:
            self.is_continued, stored = True, self.saver.decode(marker)
            self._answers, self._first = (stored, None) if self.is_released else stored
            address = {name: value for name, value in config["configurable"].items() if name != "checkpoint_id"}
            config = {**config, "configurable": address}
            return _unused_answers(self._answers, self._graph, config), config
        if input is None or isinstance(input, Command):
            state = self._graph.get_state(config)
            self._first = state.config["configurable"].get("checkpoint_id")
            if input is not None and input.resume is not None:
                self._refuse_second_answer(config, input.resume)
                self._answers = _answers_by_id(input.resume, {interrupt.id for interrupt in state.interrupts})
                input = input if self._answers is None else replace(input, resume=self._answers)
        elif is_at_end:
            with setting(current_writer, Writer(self.thread, self.batch, {}, {}, self.mask)):
                if refused is not None:
                    remove_refused_input(self._graph, self.saver, self._address(), refused)
                # The user of a page may also write a message in place of the answer to an interrupt.
                if follows_unfinished or is_derived(self.id):
                    answer_open_calls(self._graph, self.saver, self._address(), input, self.earlier, self.mask)
            self.batch.awaits_input = self.only_copies_input(START)
        return input, config

    @contextmanager
    def active(self, input: Any, streaming: Streaming) -> Iterator[None]:
        started = {_key(self.id, "started"): self.encode([self._answers, self._first])} if not self.is_released else {}
        # A command is stored as writes, and any other input as a checkpoint.
        with_writes = started if isinstance(input, Command) else {}
        claim = functools.cache(functools.partial(own_thread, self.run))
        writer = Writer(self.thread, self.batch, started, with_writes, self.mask, claim)
        forwarder: TextForwarder = TokenForwarder() if streaming == "tokens" else TextForwarder()
        with (
            setting(current_writer, writer),
            setting(current_recorder, TurnRecorder(self.run, self.outage.errors)),
            setting(current_forwarder, None if streaming == "off" else forwarder),
            setting(current_task, None),
            setting(_current, self),
        ):
            yield
        self.raise_failure()

    def store_before_failure(self) -> None:
        """Stores what still waits for a checkpoint. The graph's own error says more than one of this write."""
        with suppress(hf.Error):
            self.batch.close()

    def note_refusal(self) -> None:
        """The input stays until a new one comes, because the run may be resumed with another model."""
        self._entries.write(put={_REFUSED: self.saver._latest_id(self.thread) or ""}, token=self.run.token)

    def end(self) -> Ending:
        self.batch.close()
        state = self._graph.get_state(self._address())
        ending = Ending.of(state, self._first)
        text, parts = ending.write(self.saver, self._entries, self.mask)
        put, delete = {_key(self.id, "ended"): text}, [_key(self.id, "started"), self.outage.key]
        if any(map(ends_withheld, state.values.values() if isinstance(state.values, dict) else [state.values])):
            put[_REFUSED] = state.config["configurable"]["checkpoint_id"]
        else:
            delete.append(_REFUSED)
        if state.tasks:
            # A later run continues these tasks. Finished ones count too, because `update_state` discards their writes.
            put |= self._carry(self.own)
        else:
            delete += [_RELEASED_CALLS, *(_CALLS + key for key in self.earlier)]
        self._entries.write(put=put, add=parts, delete=delete, token=self.run.token)
        return ending

    def encode(self, value: Any) -> str:
        return self.saver.encode(masked_value(value, self.mask))

    def _address(self) -> RunnableConfig:
        return {"configurable": {"thread_id": self.thread}}

    def _refuse_second_answer(self, config: RunnableConfig, resume: Any) -> None:
        """At a checkpoint that the thread has left, LangGraph would use the first answer again."""
        if not config["configurable"].get("checkpoint_id"):
            return
        named, latest = self.saver.get_tuple(config), self.saver.get_tuple(self._address())
        if named is None or latest is None or named.checkpoint["id"] == latest.checkpoint["id"]:
            return
        writes = named.pending_writes or []
        used = [value[-1] for task, channel, value in writes if channel == RESUME and task != NULL_TASK_ID and value]
        given = list(resume.values()) if _names_interrupts(resume) else [resume]
        if used and any(masked_value(answer, self.mask) not in used for answer in given):
            raise hf.WrongState(
                f"the checkpoint {named.checkpoint['id']} has its answer already. To follow another one, call "
                "invoke(None, config) with that checkpoint, which asks again"
            )

    def _previous(self, current: str | None, latest: str | None) -> tuple[str | None, str]:
        """The invocation that used the thread last, and its run."""
        if current is not None:
            id, run = json.loads(current)
            return id, run
        id = None if latest is None else self.saver.decode(latest)[0]
        return id, id or ""

    def _take_over(self, previous: str | None, run: str, released_calls: str | None, latest: Any) -> bool:
        """Learns what earlier runs have done. Returns whether the previous invocation was left unfinished."""
        for key, fields in (self.saver.decode(released_calls) if released_calls else {}).items():
            self.earlier[key] = Record("", outcome=Outcome(*fields))
        self.earlier |= {key.removeprefix(_CALLS): Record.read(text) for key, text in self._entries.range(_CALLS)}
        put = {_CURRENT: json.dumps([self.id, self.run.id])} | ({LATEST: self.encode(latest)} if latest else {})
        is_unfinished = previous is not None and not any(
            self._entries.read([_key(previous, "ended"), _key(previous, "result")])
        )
        if previous == self.id:
            self._journal = self.run.client.journal(run)
            self.own = journal_records(self._journal, run, self.id)
        elif previous is not None and is_unfinished:
            put[_key(previous, "overtaken")] = self.run.id
            with suppress(hf.NotFound):
                put |= self._carry(journal_records(self.run.client.journal(run), run, previous))
        self.batch.hold(Changes(PartWriter(self.saver.encode), put))
        return is_unfinished

    def _carry(self, records: dict[str, Record]) -> dict[str, str]:
        """Adds records to the earlier ones, and returns their entries."""
        self.earlier |= {key: record.after(self.earlier.get(key)) for key, record in records.items()}
        return {_CALLS + key: self.earlier[key].text() for key in records}


def read_ending(saver: HoldfastSaver, thread: str, id: str) -> Ending | None:
    entries = saver.thread_map(thread)
    ended, released = entries.read([_key(id, "ended"), _key(id, "result")])
    if ended is not None:
        return Ending.read(saver, entries, ended)
    return None if released is None else Ending.read_released(saver, released)


def _key(invocation: str, name: str) -> str:
    return f"invocation/{invocation}/{name}"


def _answers_by_id(resume: Any, pending: set[str]) -> dict[str, Any] | None:
    """LangGraph stores a bare answer, and after a crash would give it to the node's next interrupt as well."""
    if _names_interrupts(resume):
        return dict(resume)
    return dict.fromkeys(pending, resume) if len(pending) == 1 else None


def _names_interrupts(resume: Any) -> bool:
    return isinstance(resume, dict) and bool(resume) and all(map(_is_interrupt_id, resume))


def _is_interrupt_id(key: object) -> bool:
    return isinstance(key, str) and len(key) == 32 and set(key) <= set("0123456789abcdef")


def _unused_answers(answers: dict[str, Any] | None, graph: Pregel[Any], config: RunnableConfig) -> Any:
    if not answers:
        return None
    unused = {each.id: answers[each.id] for each in graph.get_state(config).interrupts if each.id in answers}
    return Command(resume=unused) if unused else None
