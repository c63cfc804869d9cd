"""What the adapters for frameworks share: they all make the call of a tool a step in the same way."""

from __future__ import annotations

import asyncio
import hashlib
import json
import os
import threading
import warnings
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, nullcontext
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from typing import Any, Literal, TypeVar
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from .. import _strict_reads
from .._rules import CallRules
from .._values.encoding import to_json
from . import answers
from .answers import Place
from .authors import SharedState
from .cohorts import Cohorts
from .kept_state import STATE, KeptState
from .masks import masked

Role = Literal["request", "bookkeeping"] | None
_T = TypeVar("_T")
_LONGEST_SHOWN: int = 16_000
# The envelope tells a tool's result from one that a person gave. It holds JSON text, because the journal keeps neither
# the order of keys nor the difference between 1.0 and 1.
_ENVELOPE: str = "$returned"
_FOUND: str = "$found"
_FOUND_NOTE: str = "The answer to this call was lost. A look-up found that it took effect, with this result:"
_counters: WeakKeyDictionary[hf.Run, Counter[str]] = WeakKeyDictionary()
_thread: threading.local = threading.local()


@dataclass(frozen=True)
class StoppedWrites:
    """The calls that conflicts have stopped since a workflow has called an agent."""

    run: hf.Run
    conflicts: dict[str, hf.Conflict] = field(default_factory=dict)
    """By the keys of their steps."""


stopped_writes: ContextVar[StoppedWrites | None] = ContextVar("holdfast_stopped_writes", default=None)


@dataclass(frozen=True)
class Outcome:
    """How a call ended, for the model."""

    kind: Literal["returned", "failed", "settled"]
    value: Any
    """What the adapter's function returned; why the call had no effect; or what a person has said about it."""
    note: str = ""
    """Tells the model that a person has changed the arguments, or that its read cannot be checked."""
    conflict: dict[str, Any] | None = None
    """The attributes of the `hf.Conflict` for which the call has failed."""
    is_unknown: bool = False
    """Whether the value is only a warning for the model. Code must not take it for the call's result."""


@dataclass(frozen=True)
class ToolStep:
    """One call that a model has asked for."""

    name: str
    key: str
    arguments: Any
    rules: CallRules
    answer: str
    """Is the same for all calls of one answer. The model had not seen their results when it asked for them."""
    readable: Callable[[Any], Any] | None = None
    """Takes what the function returned, and gives the part of it that pages show to people: text or JSON."""
    keeps_first_arguments: bool = False
    """Whether the function gets the recorded arguments, which a person may have approved, if `arguments` differ."""
    place: Place | None = None
    shared: SharedState = field(default_factory=SharedState)
    state: KeptState | None = None
    agents: tuple[str, ...] = ()
    """The agents that enclose the call, beside those of `within_agent`."""
    declared_name: str | None = None
    """The tool's own name, if a toolset has given it another."""

    async def perform(self, run: hf.Run, function: Callable[[Any], Awaitable[Any]]) -> Outcome:
        """`function` gets the arguments if a person has edited them, and otherwise None. It returns JSON."""

        async def call() -> Any:
            given, edited = self._changes(run, await run.client.aio.journal(run.id) if self._differs(run) else None)
            with self._watched(run) as changes:
                value = await function(given)
            return self._envelope(value, edited) | changes

        try:
            self._follow_answer(run)
            return self._ended(run, await run.perform(self._step(run, call)))
        except hf.StepFailed as failure:
            return self._failed(run, failure)

    def perform_sync(self, run: hf.Run, function: Callable[[Any], Any]) -> Outcome:
        def call() -> Any:
            given, edited = self._changes(run, run.client.journal(run.id) if self._differs(run) else None)
            with self._watched(run) as changes:
                value = function(given)
            return self._envelope(value, edited) | changes

        try:
            # The other calls of an event loop get nowhere while this one blocks it.
            if asyncio._get_running_loop() is None:
                self._follow_answer(run)
            return self._ended(run, run.sync.perform(self._step(run, call)))
        except hf.StepFailed as failure:
            return self._failed(run, failure)

    def _failed(self, run: hf.Run, failure: hf.StepFailed) -> Outcome:
        if isinstance(failure, hf.Conflict) and (stopped := stopped_writes.get()) is not None and stopped.run is run:
            stopped.conflicts[self.key] = failure
        return _failure(failure)

    def _follow_answer(self, run: hf.Run) -> None:
        if self.place is not None and (dispatch := answers.current.get()) is not None:
            dispatch.follow(run, self.answer, self.place)

    def _watched(self, run: hf.Run) -> AbstractContextManager[dict[str, str]]:
        return nullcontext({}) if self.state is None else self.state.watched(run, self.name, self.key)

    def _ended(self, run: hf.Run, result: Any) -> Outcome:
        if self.state is not None and isinstance(result, dict) and result.keys() >= {_ENVELOPE, STATE}:
            self.state.restore(run, result[STATE])
        return _outcome(result)

    def _step(self, run: hf.Run, call: Callable[[], Any]) -> hf.Step:
        step = hf.Step(call).options(name=self.name, key=self.key, arguments=self.arguments)
        step._rules, step._wrap_found = self.rules, _found
        step._undo_of_tool = self.rules._tool and self.rules._tool.undo
        if self.rules.shares_state or self.rules.effect != "pure" and _strict_reads.can_repeat():
            step = self._with_names(step)
            if _strict_reads.can_repeat() and (cohorts := Cohorts.of(run).note_call(self.shared.author.path, self.key)):
                step = step._with_fields(cohorts=cohorts)
        place = {"answer_index": self.place.index, "answer_size": len(self.place.ids)} if self.place else {}
        if self.agents:
            step = step._with_fields(agents=self.agents)
        if self.rules._tool is None and self.declared_name not in (None, self.name):
            step = step._with_fields(tool_names=[self.declared_name])
        return step._with_fields(answer=self.answer, **place)

    def _with_names(self, step: hf.Step) -> hf.Step:
        given = self.arguments if isinstance(self.arguments, dict) else {}
        values = self.shared.values() if self.shared.values and self.rules.name_arguments else given
        if missing := [name for name in self.rules.name_arguments if name not in values]:
            # The engine tells only the model, which cannot mend a mistake in the table.
            message = f"a name of {self.name!r} needs the argument {missing[0]!r}, but its call has only"
            warnings.warn(f"{message} {sorted(given)}, and is refused", stacklevel=1)
            step._rules = replace(self.rules, lock=f"{{{missing[0]}}}", reads=None, writes=None, recheck=None)
            return step
        if self.rules.is_read:
            compared = self.shared.compared or self.readable or (lambda value: value)
            step._compared = lambda envelope: compared(json.loads(envelope[_ENVELOPE]))
        return self.shared.prepare(step, self.rules, values)

    def _differs(self, run: hf.Run) -> bool:
        return bool(self._recorded_arguments(run) != self.arguments)

    def _recorded_arguments(self, run: hf.Run) -> Any:
        """The arguments as the engine has them. One that differs only by masks gets its secrets back."""
        recorded = hf.call().arguments
        if recorded == self.arguments or not isinstance(recorded, dict) or not isinstance(self.arguments, dict):
            return recorded

        def is_same(name: str) -> bool:
            own, other = (json.dumps(each[name], sort_keys=True) for each in (self.arguments, recorded))
            return masked(run, own) == other

        return recorded | {name: own for name, own in self.arguments.items() if name in recorded and is_same(name)}

    def _changes(self, run: hf.Run, journal: list[dict[str, Any]] | None) -> tuple[Any, Any]:
        """The arguments for the function, and those that a person has edited. Without a journal nothing differs."""
        if journal is None:
            return None, None
        recorded = self._recorded_arguments(run)
        # Arguments with a generated part differ from the recorded ones although nobody has edited them.
        if hf.call().arguments == self._first_arguments(journal):
            return recorded if self.keeps_first_arguments else None, None
        return recorded, recorded

    def _first_arguments(self, journal: list[dict[str, Any]]) -> Any:
        entries = [entry for entry in journal if entry["kind"] in ("planned", "joined")]
        steps = (step for entry in entries for step in entry["data"]["steps"])
        return next((json.loads(step["arguments"]) for step in steps if step["id"] == self.key), None)

    def _envelope(self, value: Any, edited: Any) -> dict[str, Any]:
        envelope = {_ENVELOPE: json.dumps(value)}
        if self.readable is not None and (readable := self.readable(value)) is not value:
            envelope["shown"] = beginning(as_text(readable))
        if note := hf.call()._findings.note:
            envelope["note"] = note
        return envelope if edited is None else {**envelope, "edited": edited}


def _failure(failure: hf.StepFailed) -> Outcome:
    if isinstance(failure, hf.Conflict):
        details = {name: getattr(failure, name) for name in ("step", "cause", "names", "readers", "writer")}
        return Outcome("failed", failure.message, conflict=details)
    # The traceback is for people. It stays in the journal.
    message = failure.message.partition("\nTraceback (most recent call last)")[0]
    if failure.may_have_taken_effect:
        # A person has refused to repeat the call. A model that read an error would make the call again.
        return Outcome("settled", f"The outcome is unknown, so do not make this call again: {message}", is_unknown=True)
    return Outcome("failed", message)


def _found(result: Any) -> dict[str, Any]:
    """The envelope for the result of a look-up."""
    return {_FOUND: to_json(result, "the result of the look-up")}


def _outcome(result: Any) -> Outcome:
    if isinstance(result, dict) and _FOUND in result:
        return Outcome("settled", result[_FOUND], _FOUND_NOTE)
    if not isinstance(result, dict) or _ENVELOPE not in result:
        return Outcome("settled", result)
    note = f"A person changed the arguments to {as_text(result['edited'])}." if "edited" in result else ""
    return Outcome("returned", json.loads(result[_ENVELOPE]), note or result.get("note", ""))


def recording_run() -> hf.Run | None:
    """The current run, unless the caller is inside a step, which is recorded as a whole."""
    return hf.current_run() if hf.current_call() is None else None


async def own_step(
    run: hf.Run, role: Role, function: Callable[[], Any], fields: Mapping[str, Any] | None = None, **options: Any
) -> Any:
    """A step of the adapter itself. Pages show a request as a turn of the model, and hide bookkeeping."""
    with original_error():
        return await run.perform(hf.Step(function).options(**options)._with_fields(role=role, **fields or {}))


def numbered(run: hf.Run, stem: str) -> str:
    """Makes a key from a stem and the number of its uses. Each execution of a run counts from the start."""
    _counters.setdefault(run, Counter())[stem] += 1
    return last_numbered(run, stem)


def next_numbered(run: hf.Run, stem: str) -> str:
    """The key that `numbered` will make next from this stem."""
    return f"{stem}#{_counters.setdefault(run, Counter())[stem] + 1}"


def last_numbered(run: hf.Run, stem: str) -> str:
    """The key that `numbered` has last made from this stem."""
    return f"{stem}#{_counters.setdefault(run, Counter())[stem]}"


def digest(value: Any) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:24]


def as_text(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def beginning(text: str) -> str:
    """As much of a text as a page shows. It ends between words, because half a secret would not be masked."""
    if len(text) <= _LONGEST_SHOWN:
        return text
    return f"{text[:_LONGEST_SHOWN].rpartition(' ')[0]} … ({len(text):,} characters in all)".lstrip()


def shown(value: Any) -> Any:
    """The input of a run: the JSON value itself, or its digest and its beginning if it is large."""
    text = json.dumps(value)
    return value if len(text) <= _LONGEST_SHOWN else {"begins": text[:1000], "digest": digest(value)}


@contextmanager
def original_error() -> Iterator[None]:
    """Raises the exception of a step's function in place of StepFailed, because frameworks handle errors by type."""
    try:
        yield
    except hf.StepFailed as failure:
        if failure._original is not None:
            raise failure._original from failure._original.__cause__
        raise


def wait_for(work: Awaitable[_T]) -> _T:
    """Like the frameworks' own run_sync, this keeps the thread's loop: a model's HTTP client stays bound to it."""
    # A forked process must not use its parent's loop, with which it shares the selector.
    loops: dict[int, asyncio.AbstractEventLoop] = vars(_thread).setdefault("loops", {})
    if os.getpid() not in loops:
        loops[os.getpid()] = asyncio.new_event_loop()
    loop = loops[os.getpid()]
    task = asyncio.ensure_future(work, loop=loop)
    try:
        return loop.run_until_complete(task)
    finally:
        if task.cancel():  # A KeyboardInterrupt has stopped the loop. The run must be handed back.
            loop.run_until_complete(asyncio.wait([task]))
