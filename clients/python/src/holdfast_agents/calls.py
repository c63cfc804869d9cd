"""What a step, a tool or a job knows about its call."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any, Literal

from ._blocking import finish
from ._bridge.connection import Connection
from ._findings import Findings
from .errors import Invalid, WrongState


@dataclass(frozen=True)
class Call:
    """One attempt of a step, a tool or a job."""

    name: str
    key: str
    """The idempotency key. It is the same in every attempt, also after a crash."""
    attempt: int
    run: str
    """The id of the run, or of the job."""
    token: int | None
    """The fencing token of the call's lock. Without a lock, a step has that of its run and a job that of the job."""
    arguments: Any = None
    """The arguments as JSON, as a person may have changed them."""
    result: Any = None
    """In an undo: the result of the step that it undoes."""
    context: dict[str, str] = field(default_factory=dict, repr=False)
    """The values and secrets that the run was started with."""
    locks: tuple[str, ...] = ()
    """The names whose locks the call holds."""
    _skips_rules: bool = field(default=False, repr=False, compare=False)
    """Whether the call has no approval and no names, so that a tool which it calls would lose its own."""
    _connect: Callable[[], Connection] | None = field(default=None, repr=False, compare=False)
    _is_repeat: bool = field(default=False, repr=False, compare=False)
    """Whether the call repeats a read to check a write. No model and no code gets its result."""
    _uses: dict[str, Iterator[int]] = field(default_factory=dict, repr=False, compare=False)
    _findings: Findings = field(default_factory=Findings, repr=False, compare=False)
    _secrets: tuple[str, ...] = field(default=(), repr=False, compare=False)
    """The names of the secrets in `context`."""

    def __getstate__(self) -> dict[str, Any]:
        """A copy in another process has no connection."""
        return vars(self) | {"_connect": None, "_uses": {}, "_findings": Findings()}

    def _count(self, name: str) -> int:
        """How often this attempt has counted the name before. Any thread may call this."""
        return next(self._uses.setdefault(name, itertools.count()))

    @property
    def is_cancelled(self) -> bool:
        """Whether the run has been cancelled. A call with an effect is never cut off, so a long one may look here.

        Each look asks the store. In a job it is always False.
        """
        return self._connect is not None and bool(finish(self._connect().call(True, "run.cancelled", run=self.run)))

    def report_tag(self, name: str, tag: str) -> None:
        """Tell the tag that a name has in your store. The call must be declared with `tags=True`.

        A pure call reports what it has read. A call with an effect reports what it has changed, so that its own write
        is no conflict later. A call has at most 2,000 names.

        Args:
            name: What the tag is about, such as "document/7".
            tag: A text that changes whenever that data does, such as a revision. With the name it has at most 16 KiB.
        """
        if not self._findings.uses_tags:
            raise Invalid(f"{self.name} reports a tag, which nobody would keep: give it tags=True")
        if not isinstance(name, str) or not isinstance(tag, str):
            raise Invalid(f"a name and its tag must be texts, not {name!r} and {tag!r}")
        self._findings.reported[name] = tag

    def tags(self, name: str) -> list[str]:
        """Return the tags with which the call's author has read a name; none if it has not read the name.

        Write only if each is the current one, and otherwise raise `hf.Conflict(names=[name])`.

        Args:
            name: The name as its reads have reported it.
        """
        if not self._findings.uses_tags:
            raise Invalid(f"{self.name} asks for tags, which it would never get: give it tags=True")
        return sorted({read[name] for read in self._findings.expected if name in read})

    @classmethod
    def _of(
        cls,
        name: str,
        event: dict[str, Any],
        arguments: Any,
        skips_rules: bool,
        findings: Findings,
        connect: Callable[[], Connection],
    ) -> Call:
        return cls(
            name=name,
            key=event["key"],
            attempt=event["attempt"],
            run=event["run"],
            token=event["token"],
            arguments=arguments,
            result=event.get("result"),
            context=event.get("context") or {},
            locks=tuple(event.get("locks", ())),
            _skips_rules=skips_rules,
            _connect=connect,
            _is_repeat="recheck" in event or "reread" in event,
            _findings=findings,
            _secrets=tuple(event.get("secrets", ())),
        )


StepHook = Callable[[Literal["before", "after", "recorded"], Call], None]

current: ContextVar[Call | None] = ContextVar("holdfast_call", default=None)
hooks: list[StepHook] = []


def current_call() -> Call | None:
    """Return the call that this code runs in, or None."""
    return current.get()


def started_in() -> dict[str, Any]:
    """The field for a request that may start a run."""
    call: Call | None = current.get()
    return {"started_in": call._findings.started_in} if call is not None and call._findings.started_in else {}


def call() -> Call:
    """Return the call that this code runs in."""
    if (found := current.get()) is None:
        raise WrongState("hf.call() works only inside a step, a tool or a job that Holdfast has called")
    return found


def add_step_hook(hook: StepHook) -> Callable[[], None]:
    """Have `hook` called around each step of this process, for crash tests. Returns the function that removes it.

    Args:
        hook: Gets the moment and the `Call`: "before" and "after" the step's function, and "recorded" once the journal
            has the result.
    """
    hooks.append(hook)
    return lambda: hooks.remove(hook)
