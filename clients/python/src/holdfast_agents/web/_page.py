"""What a protocol must do: read a page's request, and write the changes to that page."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import asdict, dataclass, field
from typing import Any, ClassVar, Literal

from .._adapters.pages import Pending, Turn
from .._adapters.tool_steps import beginning
from ._transcript import Changes, Item, Result

_LONGEST_TRAIL: int = 200


class Refusal(Exception):
    """The request gets this status and this text in place of a stream."""

    def __init__(self, status: int, text: str) -> None:
        super().__init__(text)
        self.status: int = status


@dataclass(frozen=True)
class Declined:
    """The page has closed a question without an answer, or its own tool has failed."""

    reason: str


@dataclass(frozen=True)
class Sent:
    """What a page has sent, in terms that no protocol has."""

    thread: str
    turn: Turn | None = None
    """None asks for the thread's unfinished run."""
    answers: dict[str, Any] = field(default_factory=dict)
    """The values for what was pending, by its id. A result has the id of its call."""
    intent: Literal["continue", "edit", "regenerate", "unclear"] = "continue"
    """What the page wants if its message has an answer already. AG-UI has one form for a retry and for Regenerate."""

    def __post_init__(self) -> None:
        if not is_chat_id(self.thread):
            raise Refusal(400, "the id of a conversation must be a text of 1 to 100 bytes")
        if self.turn is not None and not self.turn.content:
            raise Refusal(400, "the user's last message is empty")


@dataclass(frozen=True)
class Shown:
    """A message of the user and its answer, each with its id. Either may be empty."""

    message: str
    content: list[dict[str, str]]
    answer: str
    items: list[Item]


@dataclass(frozen=True)
class History:
    """The status and the questions are those of the last turn."""

    turns: list[Shown]
    status: str = "completed"
    pending: list[Pending] = field(default_factory=list)
    state: Any = None


class Page(ABC):
    """One request. Each method yields the data of server-sent events."""

    headers: ClassVar[dict[str, str]] = {}
    sent: Sent
    can_approve: bool = True
    left_open: frozenset[str] = frozenset()
    """The calls without a result in the page's earlier answers, if the protocol can still give them one."""

    def close_earlier(self, results: list[Result]) -> Iterator[str]:
        """Gives the page these results for calls of `left_open`."""
        return iter(())

    @abstractmethod
    def begin(self, run: str) -> Iterator[str]: ...

    @abstractmethod
    def show(self, changes: Changes) -> Iterator[str]:
        """The first changes have all that the answer has so far. The page may have a part of that already."""

    @abstractmethod
    def finish(self, pending: list[Pending], state: Any) -> Iterator[str]: ...

    @abstractmethod
    def fail(self, text: str, is_cancelled: bool) -> Iterator[str]: ...


def file_part(url: str, media_type: str | None) -> dict[str, str]:
    """A provider would fetch other addresses, such as those of a bucket, with the server's rights."""
    if not url.startswith(("data:", "https://", "http://")):
        raise Refusal(400, "a file must be given as data, or by an address with http or https")
    return {"url": url, "media_type": media_type or "application/octet-stream"}


def trail_of(ids: list[Any]) -> list[str]:
    return [str(id) for id in reversed(ids[-_LONGEST_TRAIL:])]


def is_chat_id(id: object) -> bool:
    return isinstance(id, str) and 0 < len(escaped(id).encode()) <= 100


def approval(answer: Any) -> dict[str, Any]:
    if isinstance(answer, Declined):
        return {"approved": False, "reason": beginning(answer.reason)}
    fields: dict[str, Any] = answer if isinstance(answer, dict) else {"approved": answer}
    if not isinstance(fields.get("approved"), bool):
        raise Refusal(400, "the answer to an approval needs `approved`, which is true or false")
    if fields.get("editedArgs") is not None:
        raise Refusal(400, "a page can approve or deny a call, and cannot change its arguments")
    return {"approved": fields["approved"], "reason": beginning(str(fields.get("reason") or ""))}


def value_of(pending: Pending, given: Any) -> dict[str, Any]:
    """One of the answers of a `Turn`."""
    if pending.kind == "approval":
        return asdict(pending) | {"value": approval(given)}
    if isinstance(given, Declined):
        return asdict(pending) | {"value": given.reason, "is_error": True}
    return asdict(pending) | {"value": given}


def escaped(name: str) -> str:
    """A slash parts the owner from the id in the name of a thread."""
    return name.replace("%", "%25").replace("/", "%2F")


def text_of(content: list[dict[str, str]]) -> str:
    return "\n".join(part["text"] for part in content if "text" in part)
