"""The request for a run: whose code executes it, its input, and its options."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass, replace
from typing import TYPE_CHECKING, Any

from .._bridge import tracing
from .._durations import Seconds
from .._values.encoding import to_text
from ..costs import Budget
from ..limits import Limits
from .requests import Delay, OnBusy, seconds

if TYPE_CHECKING:
    from ..client import Client

# Grows when a run's code records other steps, or identifies them otherwise. The old way becomes one of `ReplayRules`.
REVISION: int = 2


@dataclass(frozen=True, kw_only=True, repr=False)
class RunOptions:
    """Each field has a row in the tests' grid."""

    id: str | None = None
    thread: str | None = None
    on_busy: OnBusy = "reject"
    context: Mapping[str, str] | None = None
    secrets: Mapping[str, str] | None = None
    labels: Mapping[str, str] | None = None
    delay: Delay | None = None
    limits: Limits | None = None
    budget: Budget | None = None
    client: Client | None = None
    patience: Seconds = 30.0
    reopen: bool = False
    cancel_with_caller: bool = False

    @classmethod
    def among(cls, values: Mapping[str, Any]) -> RunOptions:
        """Pick the options from other values, such as the arguments of a public function."""
        return cls(**{name: value for name, value in values.items() if name in cls.__dataclass_fields__})

    def fields(self) -> dict[str, Any]:
        """The options in the words of the protocol."""
        return {
            "run": self.id,
            "thread": self.thread,
            "on_busy": self.on_busy,
            "context": dict(self.context or {}),
            "secrets": dict(self.secrets or {}),
            "labels": dict(self.labels or {}),
            "delay": seconds(self.delay),
            "limits": self.limits and self.limits._fields(),
            "budget": self.budget and asdict(self.budget),
            "patience": self.patience,
            "reopen": self.reopen,
        }


@dataclass(frozen=True, kw_only=True)
class Definition:
    """The facts about a workflow or an agent that hold for all its runs."""

    checkpoints: bool = False
    framework: str | None = None
    module: str | None = None
    """Is set if the name is that of the function, which another module may have too."""
    moved_from: tuple[str, ...] = ()
    parameters: tuple[str, ...] | None = None
    """The names of a workflow's parameters. Another release needs them to read the inputs that this one writes."""
    width: int | None = None
    limits: Limits | None = None

    def kind(self) -> dict[str, Any]:
        origin: dict[str, Any] = {"framework": self.framework, "module": self.module, "moved_from": self.moved_from}
        return origin | {"revision": REVISION, "cleanup": self.framework is None, "parameters": self.parameters}


@dataclass(frozen=True, repr=False)
class Order:
    name: str
    input: Any
    options: RunOptions
    definition: Definition | None = None
    """None if the caller knows only the name."""
    settings: str | None = None
    """Another process needs this to continue the run. It is no part of the run's identity."""
    transaction: Any = None
    """The user's connection or session, if the run begins only when that commits."""
    is_unnamed: bool = False
    """Whether this package has made up the run's id. If the run is abandoned, it then yields to its thread's next."""
    is_of_page: bool = False
    """Whether a message of a web page starts the run. The page's next message may then cancel or finish it."""
    identity: str | None = None
    """Stands for the input of a child, if that would get another form when its workflow gains a parameter."""

    def with_options(self, **changes: Any) -> Order:
        return replace(self, options=replace(self.options, **changes))

    def fields(self) -> dict[str, Any]:
        fields: dict[str, Any] = {"name": self.name, "input": to_text(self.input, "the input")}
        fields |= {"settings": self.settings, "trace": tracing.carrier(), "unnamed": self.is_unnamed}
        if (definition := self.definition) is not None:
            page: dict[str, bool] = {} if definition.framework is None else {"page": self.is_of_page}
            fields |= {"checkpoints": definition.checkpoints, "kind": definition.kind() | page}
        return fields | self.options.fields()
