"""Reads the answer to one message of the user.

An answer is a chain of runs. It has more than one if the framework itself ends a run to ask the page.
"""

from __future__ import annotations

import time
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Literal

import holdfast_agents as hf

from .. import streams
from .._adapters.call_states import NOT_MADE, UNKNOWN, is_error
from .._adapters.journal_steps import JournalStep, journal_steps
from .._adapters.pages import Closing, Effect, Pending, derived_id
from .._adapters.tool_steps import as_text
from .._adapters.turn_taking import notice
from ._chat import Ending, Entry
from ._log import ChatLog
from ._steps import StepReport, effects_of
from ._transcript import Call, Result, Transcript

STAFF_NOTICE: str = "This waits for the approval of our staff. If you send another message, the request is withdrawn."

Status = Literal["running", "waiting"] | Ending


@dataclass
class Records:
    """What the journals of an answer say."""

    steps: list[StepReport] = field(default_factory=list)
    texts: list[str] = field(default_factory=list)
    """The text of each whole answer of a model."""
    is_cancelled: bool = False
    has_unused_approval: bool = False


class Answer:
    def __init__(self, log: ChatLog, first: str, entry: Entry | None, owner_approves: bool | list[str] = False) -> None:
        """A turn has no `entry` before its first execution, or if an earlier release has begun it."""
        self.entry: Entry | None = entry
        self.runs: list[str] = [first]
        self.info: hf.RunInfo | None = None
        self.closing: Closing | None = None
        self.cursor: str | None = None
        self._log: ChatLog = log
        self._client: hf.AsyncClient = log.memory.client.aio
        # Another route cannot give the owner what the first one has kept for the staff.
        self._permissions: list[bool | list[str]] = [owner_approves, entry is None or entry.owner_approves]
        self.transcript = Transcript(self._is_owners)
        self.transcript.begin(first)

    @property
    def run(self) -> str:
        return self.runs[-1]

    @property
    def is_left(self) -> bool:
        """Whether the conversation has gone on with another turn."""
        return self.entry is not None and self.entry.ending is not None

    @property
    def exists(self) -> bool:
        return self.info is not None or self.entry is not None

    @property
    def is_live(self) -> bool:
        return self.info is not None and self.info.reason is None

    @property
    def needs_operator(self) -> bool:
        return self.info is not None and any(question.reason != "permission" for question in self.info.questions)

    @property
    def status(self) -> Status:
        if self.entry is not None and self.entry.ending is not None:
            return self.entry.ending
        if self.closing is not None:
            return "waiting" if self.closing.pending else self.closing.ending
        if self.is_live:
            return "waiting" if self.needs_operator or self.pending() else "running"
        if self.info is None:  # Somebody has deleted the run, and the framework still has its messages.
            return "completed" if self.entry is not None and len(self.runs) == 1 else "failed"
        return "cancelled" if self.info.status == "cancelled" else "failed"

    async def read(self) -> Answer:
        """Catches up with the store."""
        if self.is_left:
            self.transcript.load(await self._log.shown(self.runs[0]) or [])
            return self
        self.info = await self._client._info(self.run, asks_outbox=False)
        while self.info is not None:
            await self.read_stream()
            if self.info.status != "completed":
                break
            self.closing = Closing.of(self.info.result)
            self.transcript.conclude(self.closing.text)
            # The id does not depend on the answers, so only the first ones count.
            if not self.closing.pending:
                break
            if (following := await self._client._info(derived_id(self.run), asks_outbox=False)) is None:
                break
            self.advance()
            self.info = following
        return self

    async def read_stream(self) -> None:
        with suppress(hf.NotFound):
            async for event in streams.read_async(self._client._connect, self.run, self.cursor, so_far=True):
                self.apply(event)

    def apply(self, event: streams.StreamEvent) -> None:
        self.cursor = event.cursor
        self.transcript.apply(event)

    def advance(self) -> None:
        """Goes on to the run that gets the answers to this one's questions."""
        self.runs.append(derived_id(self.run))
        self.transcript.begin(self.run)
        self.info = self.closing = self.cursor = None

    def pending(self) -> list[Pending]:
        """The open questions for the owner and for the staff."""
        if self.closing is not None:
            return self.closing.pending
        if self.info is None or not self.is_live or self.needs_operator:
            return []
        approvals: list[Pending] = self.transcript.approvals(self.info.questions)
        return [each for each in approvals if each.expires is None or each.expires > time.time()]

    def staff_tool(self, pending: Pending) -> str | None:
        """The tool for which only the staff may answer this question."""
        tools: list[str] = [pending.name] if pending.kind == "approval" else pending.tools
        return next((tool for tool in tools if not self._is_owners(tool)), None)

    async def present(self, can_approve: bool) -> list[Pending]:
        """Completes the transcript of an answer that has come to rest. Returns the questions for the page."""
        if self.status != "waiting":
            if self.status != "running" and self.transcript.open_calls():
                self.close_calls(await self.records())
            return []
        own: list[Pending] = [each for each in self.pending() if self.staff_tool(each) is None]
        if own and (can_approve or all(each.kind != "approval" for each in own)):
            return own
        self.transcript.add_notice(notice(self.info.questions) if self.info and self.needs_operator else STAFF_NOTICE)
        return []

    async def records(self) -> Records:
        records = Records()
        for run in self.runs:
            with suppress(hf.NotFound):
                # The first entry has the user's files.
                self._add_journal(records, run, await self._client.journal(run, after=1))
        return records

    async def effects(self) -> list[Effect]:
        return self.entry.effects if self.entry and self.is_left else effects_of((await self.records()).steps)

    def take_results(self, answers: list[dict[str, Any]]) -> None:
        """Adds the results of the page's own tools, which may come only with the next message."""
        awaited: set[str] = {each.id for each in self.pending() if each.kind == "result"}
        given: dict[str, dict[str, Any]] = {each["id"]: each for each in answers if each["id"] in awaited}
        for call in self.transcript.open_calls():
            if call.id in given:
                self.transcript.close(call, given[call.id]["value"], given[call.id].get("is_error", False))

    def close_calls(self, records: Records) -> dict[str, tuple[str, bool]]:
        """Gives each open call its ending. Returns the text for the model and the mark of an error, for all calls."""
        reports: dict[str, StepReport] = {each.call: each for each in records.steps if each.call is not None}
        shown: set[str] = {item.id for item in self.transcript.items if isinstance(item, Call)}
        asked: set[str | None] = {each.call for each in self.pending()}
        # A tool that delegates is no step, but the calls of its agent are.
        has_inner_effects: bool = bool(effects_of([each for each in records.steps if each.call not in shown]))
        for call in self.transcript.open_calls():
            if (report := reports.get(call.id)) is not None:
                self.transcript.close(call, report.summary, report.state != "done")
            else:
                self.transcript.close(call, UNKNOWN if has_inner_effects and call.id not in asked else NOT_MADE)
        results = (item for item in self.transcript.items if isinstance(item, Result))
        endings: dict[str, tuple[str, bool]] = {id: (NOT_MADE, True) for id in asked if id is not None}
        endings |= {each.call.id: (as_text(each.output), each.is_error) for each in results}
        for id, report in reports.items():
            # The result of a deferred call comes from the page.
            if report.state != "deferred" or id not in endings:
                endings[id] = (report.result, is_error(report.state))
        return endings

    def _add_journal(self, records: Records, run: str, journal: list[dict[str, Any]]) -> None:
        steps: list[JournalStep] = [step for step in journal_steps(journal) if not step.is_own]
        for step in steps:
            facts: dict[str, Any] = self.transcript.steps.get((run, step.key), {})
            if facts or step.has_begun:  # A question or a pause never begins.
                records.steps.append(StepReport.of(step, facts, self._log.memory.call_states))
        records.has_unused_approval = any(step.is_approved and step.end is None for step in steps)
        for entry in journal:
            if entry["kind"] == "answered":
                records.texts.append(entry["data"].get("text") or "")
            elif entry["kind"] in ("cancelled", "reopened"):
                records.is_cancelled = entry["kind"] == "cancelled"

    def _is_owners(self, tool: str) -> bool:
        return all(each if isinstance(each, bool) else tool in each for each in self._permissions)
