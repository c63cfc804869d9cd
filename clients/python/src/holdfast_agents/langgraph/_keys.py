"""How a call is recognised when its task runs again: after a crash, an interrupt, a retry or `update_state`."""

# When LangGraph executes a node again, Holdfast must recognise the calls that the node has made already. It knows the
# calls of each caller by this:
#
# - a `ToolNode`, or code that passes a model's whole call to `tool.invoke`: the model's answer that asked for it,
#   which is in the checkpoints.
# - other code in a node or a task: that task, the arguments, and the number of equal calls before it.

from __future__ import annotations

import json
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

from langchain_core.messages import AIMessage, ToolCall
from langgraph.pregel import Pregel
from langgraph.types import PregelExecutableTask

import holdfast_agents as hf

from .._adapters.cohorts import Cohorts
from .._adapters.tool_steps import digest
from .._execution.branches import below
from .._values.encoding import to_json
from ..emitting import Part
from ._private import PregelLoop

ANSWERED: str = "answer."
"""Begins the key of a call that a recorded answer has asked for."""

current_task: ContextVar[Task | None] = ContextVar("holdfast_langgraph_task", default=None)
"""The innermost task that is in the thread's checkpoints. The tasks of other graphs count as its code."""
_call_labels: WeakKeyDictionary[PregelLoop, dict[str, str]] = WeakKeyDictionary()


@dataclass(frozen=True)
class CallKey:
    text: str
    answer: str
    """Is the same for all calls that a model has asked for together."""
    released: str
    """The key by which earlier releases knew the call."""


class Task:
    """One attempt of a node, or of a task of the functional API."""

    def __init__(self, task: PregelExecutableTask, loop: PregelLoop, parent: Task | None, run: hf.Run) -> None:
        self.task: PregelExecutableTask = task
        self.loop: PregelLoop = loop
        self.part: Part = Part(run, task.id)
        """Its place in the run's stream. The next attempt voids what this one has written there."""
        # The input of a functional task is in no checkpoint, so it may come from an answer that its caller got.
        inherited = parent.unrecorded_answers if parent is not None and parent.loop is loop else []
        self.unrecorded_answers: list[AIMessage] = list(inherited)
        """The answers of models during this attempt. They would answer differently in the next."""
        self.shares_state: bool = parent is None or (parent.shares_state and parent.is_graph)
        """Whether the task belongs to the outermost graph, or to a graph that is a node of it."""
        outer = () if parent is None else (*parent.agents, parent.task.name if parent.is_graph else None)
        named = task.config.get("metadata", {}).get("lc_agent_name")
        self.agents: tuple[str, ...] = tuple(dict.fromkeys(filter(None, [*outer, named])))
        """The names of the agents around the task, and of the nodes that are graphs."""
        self.keys: set[str] = set()
        """The keys of the calls that code has made in this attempt."""
        self.graph_author: str = _graph_author(loop, parent, Cohorts.of(run))
        """The path of the conversation that the task's graph has."""
        is_alone = not is_functional(task) and sum(not is_functional(each) for each in list(loop.tasks.values())) == 1
        self.author: str = self.graph_author if is_alone else below(self.graph_author, task.id)
        """The path of the task's own code. Tasks that run side by side do not see each other's reads."""
        if not is_alone:
            Cohorts.of(run).begin(self.author, _cohort(task, loop))
        self._variants: dict[str, list[str]] = {}
        self.calls_with_keys: set[str | None] = set()
        self._counts: Counter[str] = Counter()
        self._lock: threading.Lock = threading.Lock()

    @property
    def is_graph(self) -> bool:
        node = self.loop.nodes.get(self.task.name)
        return node is not None and isinstance(node.bound, Pregel)

    def recorded_call(self, id: str | None) -> tuple[AIMessage, ToolCall] | None:
        """The answer in the checkpoints that has asked for this call."""
        if id is None or any(call["id"] == id for each in self.unrecorded_answers for call in each.tool_calls):
            return None
        calls = ((answer, call) for answer in self._answers() for call in answer.tool_calls)
        return next(((answer, call) for answer, call in calls if call["id"] == id), None)

    def key_of_call(self, name: str, id: str | None, arguments: Any, mask: Callable[[str], str]) -> CallKey:
        self.calls_with_keys.add(id)
        released = digest([self.task.id, name, id, arguments])
        request = _masked_digest([name, arguments], mask)
        answer, call = self.recorded_call(id) or (None, None)
        if answer is not None and call is not None and answer.id is not None:
            # Middleware may try a call again, or try another tool or other arguments in its place.
            with self._lock:
                variants = self._variants.setdefault(str(id), [])
                variants += [] if request in variants else [request]
            return CallKey(answered_key(answer, call, variants.index(request), mask), _group(answer), released)
        # Code that makes an equal call twice means two calls, unless it passes on one call of a model.
        text = code_key(self.task.id, name, arguments, id if call else self._count(request), mask)
        self.keys.add(text)
        answer = answer or self._asking_answer(name, arguments)
        return CallKey(text, text if answer is None else _group(answer), released if id else text)

    def key_of_node(self, task: PregelExecutableTask) -> CallKey:
        released = digest([task.id, task.name, None, {}])
        text = released if task.id == self.task.id else digest([self.task.id, task.name, self._count(task.name)])
        # The nodes that begin at one checkpoint do not see each other's results. Functional tasks may.
        return CallKey(text, text if is_functional(task) else self.loop.checkpoint["id"], released)

    def prefix(self, name: str) -> str:
        """Begins the keys of all calls that the task's own code makes to this tool."""
        return code_prefix(self.task.id, name)

    def _count(self, stem: str) -> int:
        with self._lock:
            self._counts[stem] += 1
            return self._counts[stem]

    def _asking_answer(self, name: str, arguments: Any) -> AIMessage | None:
        """The latest answer, if it has asked for an equal call. A node may pass on the arguments without the id."""
        answer = next(self._answers(), None)
        calls = answer.tool_calls if answer is not None else []
        return answer if any((call["name"], call["args"]) == (name, arguments) for call in calls) else None

    def _answers(self) -> Iterator[AIMessage]:
        """The answers in the checkpoints, the latest first."""
        if is_functional(self.task):
            values = [value for _, _, value in self.loop.checkpoint_pending_writes]
        else:
            values = [*(each.get() for each in self.loop.channels.values() if each.is_available()), self.task.input]
        return _answers_in(values, depth=4)


def is_functional(task: PregelExecutableTask) -> bool:
    """Whether code has started the task by calling a function with `@task`."""
    return task.path[-1] is True


def label_calls(loop: PregelLoop) -> dict[str, str]:
    """Note for each new functional task how many tasks have ended. Call this before another one ends."""
    labels = _call_labels.setdefault(loop, {})
    if new := set(loop.tasks) - labels.keys():
        ended = {id for id, _, _ in list(loop.checkpoint_pending_writes)}
        for id in new:
            labels.setdefault(id, f"{loop.checkpoint['id']} after {len(ended)}")
    return labels


def _cohort(task: PregelExecutableTask, loop: PregelLoop) -> str:
    """A task may begin long after those that were started with it, if it has waited for a thread."""
    return label_calls(loop).get(task.id, task.id) if is_functional(task) else loop.checkpoint["id"]


def _graph_author(loop: PregelLoop, parent: Task | None, cohorts: Cohorts) -> str:
    """A graph that is a node shares the state of the outer one. A graph that code calls has its own conversation."""
    if parent is None:
        return ""
    if parent.loop is loop:
        return parent.graph_author
    if parent.is_graph:
        return parent.author
    # LangGraph numbers the further graphs that one task calls.
    number = "".join(filter(str.isdigit, loop.checkpoint_ns[-1:]))
    path = below(parent.graph_author, "|".join(loop.checkpoint_ns))
    return cohorts.begin(path, f"{_cohort(parent.task, parent.loop)} graph {number}")


def code_prefix(task: str, name: str) -> str:
    return f"{digest([task, name])}."


def code_key(task: str, name: str, arguments: Any, which: object, mask: Callable[[str], str]) -> str:
    """`which` tells equal calls apart: the id that a model has given the call, or its number."""
    return code_prefix(task, name) + digest([_masked_digest([name, arguments], mask), which])


def answered_key(answer: AIMessage, call: ToolCall, variant: int, mask: Callable[[str], str]) -> str:
    arguments = to_json(call["args"], "the arguments", lenient=True)
    return ANSWERED + _masked_digest([answer.id, call["id"], call["name"], arguments, variant], mask)


def _masked_digest(value: Any, mask: Callable[[str], str]) -> str:
    """A value that is read from a checkpoint has masks where the first execution saw secrets."""
    return digest(mask(json.dumps(value, sort_keys=True, ensure_ascii=False)))


def _group(answer: AIMessage) -> str:
    return digest([answer.id, [call["id"] for call in answer.tool_calls]])


def _answers_in(value: Any, depth: int) -> Iterator[AIMessage]:
    if isinstance(value, AIMessage):
        yield value
    elif depth > 0 and isinstance(value, dict | list | tuple):
        for part in reversed(value.values() if isinstance(value, dict) else value):
            yield from _answers_in(part, depth - 1)
