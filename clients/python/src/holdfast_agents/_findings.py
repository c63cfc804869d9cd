"""What the engine and one attempt tell each other beside its arguments and its result."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ._effect_watch import EffectWatch

Ending = Callable[[BaseException | None, bool], Awaitable[None]]
"""Is awaited after the function, with its exception, and with whether it may block."""
Check = Callable[..., Awaitable[Any]]
"""Gives the engine the `results` of repeated reads or the counts of `rows`, and learns whether the transaction may
commit. Its first argument says whether it may block."""


@dataclass
class Findings:
    effect: str | None = None
    uses_tags: bool = False
    expected: list[dict[str, str]] = field(default_factory=list)
    """The tags of each read on which a write rests."""
    is_again: bool = False
    """Whether the run has its turn, or the engine has repeated those reads because this attempt has asked for that."""
    is_strict: bool = False
    """Whether the call is itself a strict transaction."""
    check: Check | None = None
    is_by_model: bool = False
    may_have_acted: bool = False
    """Whether an earlier attempt may have taken effect."""
    origin: Mapping[str, Any] | None = None
    """Tells the call from others that have had its idempotency key, and has the receipts of its run."""
    started_in: Mapping[str, Any] | None = None
    """Goes with each run that the call starts, so that the switches and caps of its agent reach that run."""
    count_rows: str | None = None
    """Under a cap on rows, the statement that counts them."""
    has_no_rival: bool = False
    """Whether the attempt has asked for a turn that no other run had or wanted."""
    commit_lock: dict[str, Any] | None = None
    """For how many `seconds` the call has held the commit lock of a `database` alone."""
    receipts: dict[str, str] = field(default_factory=dict)
    """The idempotency key of the call's last write in each database."""
    reported: dict[str, str] = field(default_factory=dict)
    ruling: dict[str, Any] | None = None
    """The `error` of the answer, if PostgreSQL has shown how the attempt has ended. A framework may wrap the
    exception, so its class could not tell that."""
    note: str = ""
    """A model reads this together with the result."""
    watch: EffectWatch = field(default_factory=EffectWatch)
    endings: list[Ending] = field(default_factory=list)

    @classmethod
    def of(cls, event: Mapping[str, Any], effect: str | None, tags: bool | str | None, check: Check) -> Findings:
        expected = event.get("tags", [])
        findings = cls(effect, bool(tags), expected, "again" in event, tags == "strict", check)
        findings.may_have_acted = "may_have_acted" in event
        findings.has_no_rival = "no_rival" in event
        findings.origin = event.get("origin")
        findings.started_in = event.get("started_in")
        findings.count_rows = event.get("count_rows")
        findings.watch.bounds = event.get("bounds", {})
        return findings

    async def end(self, error: BaseException | None, blocks: bool) -> None:
        for ending in self.endings:
            await ending(error, blocks)

    def added_to(self, answer: dict[str, Any]) -> dict[str, Any]:
        # A conflict or an unknown outcome counts even if a wrapper has made a result of it.
        if self.ruling is not None and ("error" in answer or self.ruling["code"] != "refused"):
            # A rollback shows that nothing happened. Only the exception can say that the call is refused.
            error = self.ruling | {"undeclared": answer.get("error", {}).get("code") != "refused"}
            answer = {name: value for name, value in answer.items() if name != "ok"} | {"error": error}
        elif self.ruling is not None and self.effect != "pure":
            answer = answer | {"type": answer.get("type", {}) | {"rolled_back": True}}
        if self.watch.facts and "ok" in answer:
            answer = answer | {"type": answer.get("type", {}) | self.watch.facts}
        if self.receipts:
            answer = answer | {"type": answer.get("type", {}) | {"receipts": self.receipts}}
        if self.commit_lock is not None:
            answer = answer | {"commit_lock": self.commit_lock}
        return answer | {"tags": self.reported} if self.reported else answer
