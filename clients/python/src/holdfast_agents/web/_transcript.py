"""Turns the events of a run's stream into what a page shows. It has no effects, and knows no protocol."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any

from .._adapters.call_states import DENIED
from .._adapters.pages import ITEM, Pending
from ..questions import Question
from ..streams import CustomEvent, GapEvent, QuestionEvent, ResetEvent, StreamEvent, TextEvent, VoidEvent


@dataclass(eq=False)
class Item:
    part: str
    """The part of the run's stream with which it becomes void."""
    key: str | None


@dataclass(eq=False)
class Text(Item):
    id: str
    pieces: list[str]
    source: str | None = None
    """The id of the graph's message that has this text."""

    @property
    def text(self) -> str:
        return "".join(self.pieces)


@dataclass(eq=False)
class Call(Item):
    id: str
    name: str
    arguments: Any
    message: str
    """The id of the model's answer, which it shares with the text before it and with the answer's other calls."""
    has_result: bool = False


@dataclass(eq=False)
class Result(Item):
    call: Call
    output: Any
    is_error: bool


@dataclass(eq=False)
class Event(Item):
    name: str
    data: Any


@dataclass(eq=False)
class State(Item):
    data: Any


_KINDS: dict[str, type[Item]] = {"text": Text, "call": Call, "result": Result, "event": Event, "state": State}


@dataclass
class Changes:
    """What a page must do to be up to date, in this order."""

    removed: list[Item] = field(default_factory=list)
    grown: list[tuple[Text, str]] = field(default_factory=list)
    added: list[Item] = field(default_factory=list)


class Transcript:
    """The answer to one message of the user, which may take several runs."""

    def __init__(self, is_owners: Callable[[str], bool] = lambda tool: True) -> None:
        """`is_owners` tells whether the page's user decides about a tool, and so may read the reason for a denial."""
        self.items: list[Item] = []
        self.steps: dict[tuple[str, str], dict[str, Any]] = {}
        """The facts of `Items.step`, by the run and the step's key."""
        self._is_owners: Callable[[str], bool] = is_owners
        self._changes: Changes = Changes()
        self._unshown: set[Item] = set()
        self._calls: dict[str, Call] = {}
        self._expiries: dict[str, float | None] = {}
        self._is_text_in_doubt: bool = False
        self.begin("")

    def begin(self, run: str) -> None:
        """The next events are those of this run."""
        self._run: str = run
        self._first: int = len(self.items)
        self._messages: int = 0
        self._message: str | None = None
        self._keys: set[str] = set()
        self._texts: dict[str, Text] = {}
        self._pieces: dict[str, str] = {}
        self._drafts: set[str] = set()

    def apply(self, event: StreamEvent) -> None:
        if isinstance(event, TextEvent):
            self._add_text(event.part, event.text)
        elif isinstance(event, CustomEvent) and event.name == ITEM:
            self._add_piece(event.part, *event.data)
        elif isinstance(event, CustomEvent):
            self._add(Event(event.part, None, event.name, event.data))
        elif isinstance(event, VoidEvent):
            self._remove({item for item in self.items[self._first :] if item.part == event.part})
        elif isinstance(event, ResetEvent):
            self._remove(set(self.items[self._first :]))
            self.begin(self._run)
        elif isinstance(event, GapEvent):
            self._pieces.clear()
        elif isinstance(event, QuestionEvent):
            self._expiries[event.id] = event.expires

    def doubt_last_text(self) -> None:
        """Keeps the text at the end back until the run goes on. Its process may have died in the middle of it."""
        self._is_text_in_doubt = True

    def conclude(self, text: str) -> None:
        """Ends a completed run with its last text, unless it has streamed that."""
        self._is_text_in_doubt = False
        texts: list[Text] = [item for item in self.items[self._first :] if isinstance(item, Text)]
        # A graph that keeps no answer in its messages has only its drafts to show.
        if any(each.source is not None for each in texts):
            self._remove({each for each in texts if each.source is None and each.part in self._drafts})
        if text.strip() and not self._texts_like(text):
            self._add(Text("", None, self._new_message(), [text]))

    def add_notice(self, text: str) -> None:
        self._add(Text("", None, f"{self._run}-notice", [text]))

    def open_calls(self) -> list[Call]:
        return [item for item in self.items if isinstance(item, Call) and not item.has_result]

    def close(self, call: Call, text: str, is_error: bool = True) -> None:
        call.has_result = True
        self._add(Result("", None, call, text, is_error))

    def broken_text(self, whole: list[str]) -> str:
        """The text in the middle of which the answer has ended. `whole` has the texts that models have finished."""
        last: Item | None = next((item for item in reversed(self.items) if not isinstance(item, Event | State)), None)
        if not isinstance(last, Text) or last.source is not None or _letters(last.text) in map(_letters, whole):
            return ""
        return last.text.strip()

    def state(self, earlier: Any = None) -> Any:
        return next((item.data for item in reversed(self.items) if isinstance(item, State)), earlier)

    def dump(self) -> list[Any]:
        """The items as JSON. Of the states, only the last one still matters."""
        names: dict[type[Item], str] = {kind: name for name, kind in _KINDS.items()}
        states: list[Item] = [item for item in self.items if isinstance(item, State)]
        dumped: list[Any] = []
        for item in [item for item in self.items if not isinstance(item, State)] + states[-1:]:
            fields: dict[str, Any] = {name: value for name, value in vars(item).items() if name not in ("part", "key")}
            if isinstance(item, Text):
                fields["pieces"] = [item.text]
            elif isinstance(item, Result):
                fields["call"] = item.call.id
            dumped.append([names[type(item)], fields])
        return dumped

    def load(self, dumped: list[Any]) -> None:
        for name, fields in dumped:
            call: dict[str, Call] = {"call": self._calls[fields["call"]]} if name == "result" else {}
            self._add(item := _KINDS[name]("", None, **fields | call))
            if isinstance(item, Call):
                self._calls[item.id] = item

    def take_changes(self, is_last: bool = False) -> Changes:
        changes, self._changes = self._changes, Changes()
        while self._is_text_in_doubt and not is_last and changes.added and isinstance(changes.added[-1], Text):
            self._changes.added.insert(0, changes.added.pop())
        self._unshown = set(self._changes.added)
        return changes

    def approvals(self, questions: list[Question]) -> list[Pending]:
        """Finds the call of each question. A question about a node or about a hidden tool has none."""
        waiting: list[Call] = self.open_calls()
        found: dict[str, str] = {}
        # Validation may have changed the arguments, so the name alone counts in the second round.
        for is_exact in (True, False):
            for question in questions:
                named = (call for call in waiting if call.name == question.tool and question.id not in found)
                if call := next((call for call in named if not is_exact or call.arguments == question.arguments), None):
                    found[question.id] = call.id
                    waiting.remove(call)
        asked = (Pending("approval", each.id, found.get(each.id), each.tool, each.arguments) for each in questions)
        return [replace(each, expires=self._expiries.get(each.id)) for each in asked]

    def _add_text(self, part: str, piece: str) -> None:
        self._is_text_in_doubt = False
        if (text := self._texts.get(part)) is None:
            self._texts[part] = Text(part, None, self._new_message(), [piece])
            self._add(self._texts[part])
            return
        text.pieces.append(piece)
        if text not in self._unshown:
            self._changes.grown.append((text, piece))

    def _add_piece(self, part: str, start: int, piece: str, is_last: bool) -> None:
        before: str = self._pieces.pop(part, "") if start else ""
        if len(before) != start:  # Its beginning was trimmed.
            return
        if is_last:
            self._add_item(part, json.loads(before + piece))
        else:
            self._pieces[part] = before + piece

    def _add_item(self, part: str, fields: dict[str, Any]) -> None:
        key: str | None = fields["key"] and f"{fields['kind']}/{fields['key']}"
        if key in self._keys:
            return
        if fields["kind"] == "event":
            self._add(Event(part, key, fields["name"], fields["data"]))
        elif fields["kind"] == "state":
            self._add(State(part, key, fields["data"]))
        elif fields["kind"] == "step":
            self.steps[self._run, fields["step"]] = fields
        elif fields["kind"] == "draft":
            self._drafts.add(part)
            self._texts.pop(part, None)
        elif fields["kind"] == "message":
            self._set_message(part, fields["id"], fields["text"], fields["former"])
        elif fields["kind"] == "call":
            message: str = self._message or self._new_message()
            self._calls[fields["id"]] = Call(part, key, fields["id"], fields["name"], fields["arguments"], message)
            self._texts.clear()
            self._add(self._calls[fields["id"]])
        elif (call := self._calls.get(fields["id"])) is not None and not call.has_result:
            call.has_result = True
            self._message = None
            self._texts.clear()
            output: Any = DENIED if fields.get("is_denied") and not self._is_owners(call.name) else fields["output"]
            self._add(Result(part, key, call, output, fields["is_error"]))

    def _set_message(self, part: str, id: str, text: str, former: str) -> None:
        shown: list[Text] = [item for item in self.items if isinstance(item, Text) and item.source == id]
        shown = shown or self._texts_like(former)[-1:]
        equal: list[Text] = self._texts_like(text)
        self._remove({each for each in shown if each not in equal})
        if same := [each for each in equal if each in shown] or [each for each in equal if each.source is None]:
            same[0].source = id
        elif text.strip():
            self._add(Text(part, None, self._new_message(), [text], id))

    def _texts_like(self, text: str) -> list[Text]:
        letters: str = _letters(text)
        return [item for item in self.items if isinstance(item, Text) and _letters(item.text) == letters]

    def _add(self, item: Item) -> None:
        self._is_text_in_doubt = False
        self.items.append(item)
        self._changes.added.append(item)
        self._unshown.add(item)
        if item.key is not None:
            self._keys.add(item.key)

    def _remove(self, void: set[Item]) -> None:
        void |= {item for item in self.items if isinstance(item, Result) and item.call in void}
        for item in void:
            self._keys.discard(item.key or "")
            if isinstance(item, Result):
                item.call.has_result = False
            elif isinstance(item, Call | Text):
                self._message = None
        changes: Changes = self._changes
        changes.removed += (item for item in self.items if item in void and item not in self._unshown)
        changes.grown = [pair for pair in changes.grown if pair[0] not in void]
        changes.added = [item for item in changes.added if item not in void]
        self._first -= len(void.intersection(self.items[: self._first]))
        self.items = [item for item in self.items if item not in void]
        self._calls = {id: call for id, call in self._calls.items() if call not in void}
        self._texts = {part: text for part, text in self._texts.items() if text not in void}

    def _new_message(self) -> str:
        """Each reader of the run gives a message the same id."""
        self._messages += 1
        self._message = f"{self._run}-{self._messages}"
        return self._message


def _letters(text: str) -> str:
    """A framework may put white space between the pieces that it has streamed."""
    return "".join(text.split())
