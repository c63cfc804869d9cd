"""Records the answers of the callbacks by which a framework chooses its path, so that unchanged code fits its run.

A replay still calls each callback, which may fill the context or make steps. But the recorded answer counts.
"""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Any, Generic, TypeVar
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from ..errors import storable
from .journal_steps import JournalStep, journal_steps
from .masks import masked
from .tool_steps import numbered

T = TypeVar("T")

_journals: WeakKeyDictionary[hf.Run, dict[str, JournalStep]] = WeakKeyDictionary()
_instructions: WeakKeyDictionary[hf.Run, dict[str, str]] = WeakKeyDictionary()


@dataclass(frozen=True)
class Answer(Generic[T]):
    """The answer of one call of a callback."""

    form: Any
    """The JSON form of the answer that counts."""
    today: T | None
    """What the callback has returned in this execution. None if it has raised."""
    is_todays: bool
    """Whether `today` is the answer that counts."""


async def answer_of(
    run: hf.Run,
    key: str,
    callback: Callable[[], Awaitable[T]],
    form: Callable[[T], Any],
    inferred: Callable[[Any], Awaitable[Any]] | None = None,
) -> Answer[T]:
    """Raises the callback's exception unless an answer is known.

    Args:
        run: Its journal gets the answer together with the next step.
        key: Tells this call of the callback from all others in the run.
        callback: Calls the user's function.
        form: Gives the part of an answer on which the path depends, as JSON other than None.
        inferred: Gets today's form, and returns another one if the recorded steps show that. They may be older than the
            callback, or than the release 0.8.0.
    """
    today: T | None = None
    failure: Exception | None = None
    try:
        today = await callback()
        todays_form = json.loads(masked(run, json.dumps(form(today), ensure_ascii=False)))
    except Exception as error:
        failure, todays_form = error, None
    if (known := recorded_answer(run, key)) is None:
        known = await inferred(todays_form) if inferred is not None and is_replay(run) else None
        known = todays_form if known is None else known
        if known is None:
            assert failure is not None
            raise failure
        record_answer(run, key, known)
    return Answer(known, today, known == todays_form)


async def instructions_of(run: hf.Run, stem: str, callback: Callable[[], Awaitable[T]]) -> T | str:
    """No path depends on the text, so a model gets today's. The recorded one stands in if a replay cannot make that."""
    key, texts = numbered(run, stem), _instructions.setdefault(run, {})
    # True stands for the text of the turn before.
    if isinstance(known := recorded_answer(run, key), str):
        texts[stem] = known
    try:
        today = await callback()
    except Exception:
        if known is None:
            raise
        return texts[stem]
    if known is None:
        text = storable(str(getattr(today, "content", today) or ""))
        record_answer(run, key, texts.get(stem) == text or text)
        texts[stem] = text
    return today


def recorded_answer(run: hf.Run, key: str) -> Any:
    """None if there is no answer, or if no recorded step rests on it."""
    return (run._execution.event.get("answers") or {}).get(key)


def record_answer(run: hf.Run, key: str, value: Any) -> None:
    execution = run._execution
    if not execution.is_suspended and "answers" in execution.event:
        execution.owner.connection.send({"op": "callback", "execution": execution.number, "key": key, "value": value})


def is_replay(run: hf.Run) -> bool:
    return run._execution.event.get("answers", {}) is not None


async def recorded_steps(run: hf.Run) -> dict[str, JournalStep]:
    """The steps of earlier executions by their keys, in their order. It may have some of this execution too."""
    if run not in _journals:
        steps = journal_steps(await run.client.aio.journal(run.id)) if is_replay(run) else []
        _journals[run] = {step.key: step for step in steps}
    return _journals[run]


def refuse_new_call(objection: str | None) -> None:
    """Call this inside a tool's step. A recorded answer must not let a call begin to which the callback objects now."""
    if objection is not None and hf.call().attempt == 1:
        raise hf.Refused(objection)
