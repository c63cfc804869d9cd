"""The contract between an adapter and the protocols of web pages.

An adapter makes a run of what a page has sent, and writes the run's tool calls to its stream. `holdfast_agents.web`
translates that stream, and knows no framework.
"""

from __future__ import annotations

import functools
import json
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any, Literal, Protocol

import holdfast_agents as hf

from .._client.options import Order, RunOptions
from .._values.encoding import to_json
from .call_states import CallState
from .stored_calls import Factory
from .tool_steps import digest

PAGE: str = "page"
"""Names what a run for a page has in the details of its stored call, and in its result."""
ITEM: str = "holdfast.item"
"""The name of the events that have a call, a result or a tool's event. A large one takes several."""
_DERIVED: str = "hf-page-"
_OWN_EVENTS: frozenset[str] = frozenset(
    {"STATE_SNAPSHOT", "STATE_DELTA", "ACTIVITY_SNAPSHOT", "ACTIVITY_DELTA", "CUSTOM"}
    | {"file", "source-url", "source-document"}
)


@dataclass(frozen=True)
class Pending:
    """Something that the page must answer before the conversation goes on."""

    kind: Literal["approval", "result", "input"]
    """The permission for a call; the result of a call that the page makes; or any value."""
    id: str
    call: str | None = None
    name: str = ""
    arguments: Any = None
    expires: float | None = None
    tools: list[str] = field(default_factory=list)
    """The tools whose calls the answer to an input allows."""


@dataclass(frozen=True)
class Closing:
    """How a completed run has ended, for its page."""

    text: str = ""
    """The last answer, which the page gets now unless it was streamed."""
    pending: list[Pending] = field(default_factory=list)
    state: Any = None
    ending: Literal["completed", "cancelled", "rejected"] = "completed"
    """A run also completes if the user has dismissed a question, or if a guardrail has rejected the turn."""

    def added_to(self, result: dict[str, Any]) -> dict[str, Any]:
        return result | {PAGE: to_json(asdict(self), "the answer for the page", lenient=True)}

    @classmethod
    def of(cls, result: dict[str, Any]) -> Closing:
        fields: dict[str, Any] = result[PAGE]
        return cls(**fields | {"pending": [Pending(**each) for each in fields["pending"]]})


@dataclass(frozen=True)
class Turn:
    """What a page has sent for one run, as JSON: a message of the user, or the answers to a `Closing`."""

    content: list[dict[str, str]] = field(default_factory=list)
    """Each part has a `text`, or a `url` with a `media_type`."""
    answers: list[dict[str, Any]] = field(default_factory=list)
    """Each has the fields of a `Pending`, and a `value`. That of an approval has `approved` and `reason`.

    A result may have `is_error`. If the staff must give the value, `staff` names the tool to ask them about.
    """
    earlier: list[dict[str, str]] = field(default_factory=list)
    """The `role` and the text `content` of the page's earlier messages, if the thread has none."""
    tools: list[dict[str, Any]] = field(default_factory=list)
    """The `name`, `description` and `parameters` of each tool that the page executes."""
    state: Any = None
    first: str = ""
    """The run that has got the user's message. It is empty in the runs of earlier releases."""
    message: str = ""
    """The page's id of that message."""
    trail: list[str] = field(default_factory=list)
    """The ids of the page's messages before it, the latest first."""
    request: str | None = None
    """Tells a request from a copy of it, if the protocol can."""
    owner_approves: bool | list[str] = True
    is_dismissal: bool = False
    """Whether the run only closes the questions of the one before it."""


@dataclass(frozen=True)
class Effect:
    """A call that has changed something, or may have."""

    tool: str
    arguments: str
    result: str
    digest: str
    """The `call_digest`. It is empty for a call that may be made again."""
    is_certain: bool
    is_asked: bool
    """Whether a model has asked for the call. Code would not heed a note about it."""


@dataclass(frozen=True)
class Start:
    """The conversation that the model gets before a message of the user."""

    position: Any = None
    """A result of `Memory.position`."""
    results: dict[str, tuple[str, bool]] = field(default_factory=dict)
    """A text and the mark of an error for each call that may be open there, by its id."""
    messages: list[dict[str, str]] = field(default_factory=list)
    """The `role` and the text `content` of the messages that follow the results."""
    known: int = 0
    """The model knows the effects of so many of the conversation's first turns, in whatever branch they are."""
    made: list[Effect] = field(default_factory=list)
    """The effects of earlier answers to the same message."""
    has_tools: bool = False
    """Whether the page has offered tools on this branch."""

    @classmethod
    def read(cls, fields: dict[str, Any]) -> Start:
        return cls(**fields | {"made": [Effect(**each) for each in fields["made"]]})


class Memory(Protocol):
    """A framework's messages of one thread. Nothing is deleted from them, so each position stays valid."""

    client: hf.Client
    namespace: str
    thread: str
    call_states: Mapping[str, CallState]
    """The meaning of the `kind` in a step's result, where the adapter records an error or a question as a result."""

    async def texts(self) -> list[dict[str, str]]:
        """The `role` and the text `content` of what the user and the assistant have said."""

    async def position(self, run: hf.Run) -> Any:
        """Names the present messages, as JSON."""

    async def move(self, run: hf.Run, start: Start) -> None:
        """Lets the thread go on from this position. A repeat does no harm."""


class PageAgent(Protocol):
    """An agent, with the options that one request has for it."""

    @property
    def client(self) -> hf.Client: ...

    def memory(self, thread: str) -> Memory: ...

    def turn_of(self, stored: Any) -> Turn:
        """Reads what `order` has stored under `PAGE` in the details of its call."""

    def order(self, turn: Turn, options: RunOptions) -> Order:
        """A worker that serves the agent can execute this order too."""

    async def execute(self, run: hf.Run) -> dict[str, Any]:
        """Executes any run that `order` has described. Its result has a `Closing`."""


@functools.singledispatch
def page_agent(agent: object, options: dict[str, Any], client: hf.Client | None) -> PageAgent:
    """Each adapter registers its classes when it is imported, so no framework is imported here."""
    raise hf.Invalid(
        f"an object of the class {type(agent).__name__} cannot answer a page: pass durable(graph), an agent with "
        "HoldfastDurability, or an agent of OpenAI's SDK with runner=DurableRunner(…)"
    )


def factories_of(options: Mapping[str, Any]) -> dict[str, Factory]:
    """The options of a request stand in for the factories of a worker."""

    def constant(value: Any) -> Callable[[hf.Run], Any]:
        return lambda _: value

    return {name: constant(value) for name, value in options.items()}


def call_digest(tool: str, arguments: Any) -> str:
    # The journal does not keep the difference between 1.0 and 1.
    return digest(json.loads(json.dumps([tool, arguments]), parse_float=_plain_number))


def _plain_number(text: str) -> float:
    return int(number) if (number := float(text)).is_integer() else number


def is_own_event(data: Any) -> bool:
    """Whether this is the JSON of an event of AG-UI or of Vercel's AI SDK that a tool may send."""
    kind: Any = data.get("type") if isinstance(data, dict) else None
    return isinstance(kind, str) and (kind in _OWN_EVENTS or kind.startswith("data-"))


def derived_id(*identity: Any) -> str:
    """The id of a run that every copy of one request leads to."""
    return _DERIVED + digest(identity)


def is_derived(id: str) -> bool:
    return id.startswith(_DERIVED)
