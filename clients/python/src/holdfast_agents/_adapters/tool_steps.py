"""What the adapters for frameworks share: they all make the call of a tool a step in the same way."""

from __future__ import annotations

import asyncio
import hashlib
import json
import os
import threading
import warnings
from collections import Counter
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, Literal, TypedDict, TypeVar, get_args
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from .._rules import Names, is_guarded, name_arguments, near_misses
from .._values.encoding import to_json
from .conversation import masked

# "unprotected-fail" is left out: a framework would show that failure to the model, which would call the tool again.
# A tool with "delegate" is no step. It only runs another agent, which records its own steps.
Effect = Literal["pure", "idempotent", "unprotected", "unprotected-repeat", "delegate"]


class ToolOptions(TypedDict, total=False):
    effect: Effect
    lock: str
    approve: bool | dict[str, Any]
    timeout: float
    attempts: int
    retry: hf.Retry
    look_up: hf.LookUp
    reads: Names
    writes: Names
    must_read: bool
    turn: float


Tools = Mapping[str, Effect | ToolOptions]
"""The effect or the options of tools, by their names. All other tools are unprotected."""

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
class Outcome:
    """How a call ended, for the model."""

    kind: Literal["returned", "failed", "settled"]
    value: Any
    """What the adapter's function returned; why the call had no effect; or what a person has said about it."""
    note: str = ""
    """Tells the model that a person has changed the arguments."""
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
    options: ToolOptions
    answer: str
    """Is the same for all calls of one answer. The model had not seen their results when it asked for them."""
    readable: Callable[[Any], Any] | None = None
    """Takes what the function returned, and gives the part of it that pages show to people: text or JSON."""
    keeps_first_arguments: bool = False
    """Whether the function gets the recorded arguments, which a person may have approved, if `arguments` differ."""

    async def perform(self, run: hf.Run, function: Callable[[Any], Awaitable[Any]]) -> Outcome:
        """`function` gets the arguments if a person has edited them, and otherwise None. It returns JSON."""

        async def call() -> Any:
            given, edited = self._changes(run, await run.client.aio.journal(run.id) if self._differs(run) else None)
            return self._envelope(await function(given), edited)

        try:
            return _outcome(await run.perform(self._step(call)))
        except hf.StepFailed as failure:
            return _failure(failure)

    def perform_sync(self, run: hf.Run, function: Callable[[Any], Any]) -> Outcome:
        def call() -> Any:
            given, edited = self._changes(run, run.client.journal(run.id) if self._differs(run) else None)
            return self._envelope(function(given), edited)

        try:
            return _outcome(run.sync.perform(self._step(call)))
        except hf.StepFailed as failure:
            return _failure(failure)

    def _step(self, call: Callable[[], Any]) -> hf.Step:
        # The engine tells only the model, which cannot mend a mistake in the table.
        for needed in name_arguments(self.options) if isinstance(self.arguments, dict) else ():
            if needed not in self.arguments:
                message = f"a name of {self.name!r} needs the argument {needed!r}, but its call has only"
                warnings.warn(f"{message} {sorted(self.arguments)}, and is refused", stacklevel=1)
        options = {"name": self.name, "key": self.key, "arguments": self.arguments, "answer": self.answer}
        return hf.Step(call)._set({**options, **self.options, "wrap_found": _found}.items())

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
        if self.readable is not None:
            envelope["shown"] = beginning(as_text(self.readable(value)))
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
    return Outcome("returned", json.loads(result[_ENVELOPE]), note)


def tool_options(tools: Tools | None) -> dict[str, ToolOptions]:
    """Checks what a user has declared, before any run depends on it."""
    checked: dict[str, ToolOptions] = {}
    for name, declared in (tools or {}).items():
        options: ToolOptions = {"effect": declared} if isinstance(declared, str) else declared
        if "recheck" in options:
            raise ValueError(
                f"{name!r} cannot have 'recheck', because only its framework can call it: let the tool that writes "
                "compare, and raise hf.Conflict"
            )
        if unknown := sorted(options.keys() - ToolOptions.__annotations__.keys()):
            known = ", ".join(ToolOptions.__annotations__)
            raise ValueError(f"{name!r} has the unknown option {unknown[0]!r}: the options are {known}")
        if options.get("effect", "unprotected") not in get_args(Effect):
            known = ", ".join(get_args(Effect))
            raise ValueError(f"{name!r} has the unknown effect {options['effect']!r}: the effects are {known}")
        if options.get("effect") == "delegate" and len(options) > 1:
            raise ValueError(f"{name!r} delegates, so it takes no other option: give them to the other agent's tools")
        checked[name] = options
    for written, read in near_misses(checked.values()):
        message = f"no tool reads {written!r}, so its writes are not checked against reads. Did you mean {read!r}?"
        warnings.warn(message, stacklevel=3)
    return checked


def check_tool_names(declared: Collection[str], known: Collection[str]) -> None:
    """Refuses a table of effects with a name that no tool has, because the tool that was meant would skip its rules."""
    if unknown := sorted(set(declared) - set(known)):
        raise hf.Invalid(
            f"the table of effects names {unknown[0]!r}, but no tool has that name. Name each tool as the model sees "
            f"it: {', '.join(sorted(known)) or 'there are none'}"
        )


def is_read(options: ToolOptions) -> bool:
    """Whether a step that succeeds counts as a read. It must then fail if the model gets an error and no data."""
    return options.get("effect") == "pure" and bool(options.get("reads"))


def recording_run() -> hf.Run | None:
    """The current run, unless the caller is inside a step, which is recorded as a whole."""
    return hf.current_run() if hf.current_call() is None else None


def reject_inside_step(name: str, options: ToolOptions) -> None:
    """A call inside a step is not a step, so it would silently skip its rules."""
    outer = hf.current_call()
    if outer is not None and is_guarded(options):
        raise hf.Error(
            f"{name!r} has an approval, a lock, reads or writes, but its agent runs inside the step {outer.name!r}: "
            f'give {outer.name!r} the effect "delegate"'
        )


def numbered(run: hf.Run, stem: str) -> str:
    """Makes a key from a stem and the number of its uses. Each execution of a run counts from the start."""
    _counters.setdefault(run, Counter())[stem] += 1
    return last_numbered(run, stem)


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
