"""Names each conversation of an agent after its prompt, and finds the recorded one if that prompt was reworded.

Agents that run side by side may begin in another order after a crash, so only their prompts tell them apart.
"""

from __future__ import annotations

import difflib
import json
import re
from dataclasses import dataclass, field
from typing import Any
from weakref import WeakKeyDictionary

import holdfast_agents as hf

from .._blocking import finish
from ..errors import storable
from .callbacks import record_answer, recorded_answer
from .masks import masked
from .tool_steps import as_text, digest, numbered

_PREFIX: str = "prompt "
_LONGEST_PROMPT: int = 20_000
_LONGEST_SHOWN: int = 60
_MOST_SHOWN: int = 3


@dataclass(frozen=True)
class Conversation:
    name: str = ""
    """Is a part of the key of each step."""
    change: dict[str, str] = field(default_factory=dict)
    """The fields of a request by which the engine explains that the replay does not fit."""


@dataclass
class _Prompts:
    unclaimed: dict[str, dict[str, Any]]
    """The recorded conversations that this execution has not begun, by their names."""
    begun: int = 0


_prompts: WeakKeyDictionary[hf.Run, _Prompts] = WeakKeyDictionary()


def begin_conversation(run: hf.Run, outer: str | None, agent: str | None, prompt: Any) -> Conversation:
    """`outer` is the name of the conversation that starts this one, and `prompt` is JSON."""
    name: str = numbered(run, digest([outer, agent, prompt]))
    # The input of an agent's own run never changes, and code with checkpoints skips earlier conversations.
    if run.checkpoints or not outer and run._execution.event.get("framework"):
        return Conversation(name)
    prompts = _prompts_of(run)
    prompts.begun += 1
    if (known := recorded_answer(run, _PREFIX + name)) is not None:
        prompts.unclaimed.pop(name := known.get("as", name), None)
        return Conversation(name)
    own: dict[str, Any] = {"agent": agent, "outer": outer, "text": _text(run, prompt), "number": prompts.begun}
    change: dict[str, str] = {}
    if (earlier := _nearest(own, prompts.unclaimed)) is not None:
        change = _change(agent, prompts.unclaimed[earlier]["text"], own["text"])
        if _is_accepted(run, change["prompt_change"]):
            del prompts.unclaimed[earlier]
            record_answer(run, _PREFIX + name, {"as": earlier})
            return Conversation(earlier)
    record_answer(run, _PREFIX + name, own)
    return Conversation(name, change)


def _prompts_of(run: hf.Run) -> _Prompts:
    if run not in _prompts:
        answers = (run._execution.event.get("answers") or {}).items()
        recorded = {key.removeprefix(_PREFIX): one for key, one in answers if key.startswith(_PREFIX) and "text" in one}
        _prompts[run] = _Prompts(recorded)
    return _prompts[run]


def _text(run: hf.Run, prompt: Any) -> str:
    """A digest stands for a history and for a very long text, so a change there is that of one run alone."""
    earlier: str = ""
    if isinstance(prompt, list) and len(prompt) > 1:
        earlier, prompt = f"[earlier items {digest(prompt[:-1])}] ", prompt[-1]
    text: str = storable(masked(run, as_text(prompt)))
    return earlier + (text if len(text) <= _LONGEST_PROMPT else f"[a long text {digest(text)}]")


def _nearest(own: dict[str, Any], recorded: dict[str, dict[str, Any]]) -> str | None:
    """The name of the same agent's conversation that has the fewest other words."""
    words = set(own["text"].split())
    others = [
        (len(words.symmetric_difference(one["text"].split())), one["number"], name)
        for name, one in recorded.items()
        if (one["agent"], one["outer"]) == (own["agent"], own["outer"]) and one["text"] != own["text"]
    ]
    return min(others)[2] if others else None


def _change(agent: str | None, old: str, new: str) -> dict[str, str]:
    before, after = (re.findall(r"\w+|\s+|.", text) for text in (old, new))
    edits = [
        ("".join(before[start:end]), "".join(after[first:last]))
        for kind, start, end, first, last in difflib.SequenceMatcher(None, before, after).get_opcodes()
        if kind != "equal"
    ]
    shown = [_described(*edit) for edit in edits[:_MOST_SHOWN]]
    rest: str = f", and {len(edits) - _MOST_SHOWN} more places differ" if len(edits) > _MOST_SHOWN else ""
    words: str = f"the prompt of the agent {agent} has changed: {', '.join(shown)}{rest}"
    return {"prompt_change": digest([agent, edits])[:12], "prompt_words": words}


def _described(old: str, new: str) -> str:
    was, now = (
        json.dumps(text if len(text) <= _LONGEST_SHOWN else f"{text[:_LONGEST_SHOWN]}…", ensure_ascii=False)
        for text in (old, new)
    )
    return f"{was} is now {now}" if old and new else f"{now} is new" if new else f"{was} is gone"


def _is_accepted(run: hf.Run, change: str) -> bool:
    # A check of exported runs may have no store, and a request would start an empty one.
    if run._execution.event.get("is_exported") and not run.client._child._settings.names_servers:
        return False
    return bool(finish(run._execution.owner.connection.call(True, "run.prompt", change=change)))
