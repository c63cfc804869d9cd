"""One owner's conversation with an agent: the orders of its runs, its history, and the way to stop it."""

from __future__ import annotations

import json
from collections.abc import Collection
from contextlib import suppress
from dataclasses import asdict, replace
from typing import Any

import holdfast_agents as hf

from .._adapters import contract
from .._adapters.masks import masked_before_start
from .._adapters.pages import PAGE, PageAgent, Pending, Turn, derived_id, is_derived, page_agent
from .._adapters.tool_steps import beginning
from .._client.options import Order, RunOptions
from ._answer import Answer
from ._chat import ROOT, Chat, Entry
from ._log import ChatLog
from ._page import History, Shown, escaped
from ._transcript import Text
from ._turns import dismiss

_RUN_OPTIONS: frozenset[str] = frozenset({"run_context", "secrets", "labels", "budget", "limits", "client"})


class Route:
    """The checked arguments of a public function."""

    def __init__(
        self, agent: object, owner: str | None, owner_approves: bool | Collection[str], options: dict[str, Any]
    ) -> None:
        if owner is not None and (not isinstance(owner, str) or not 0 < len(escaped(owner).encode()) <= 80):
            raise hf.Invalid(f"owner must be a str of 1 to 80 bytes, or None for a page without users, not {owner!r}")
        if refused := sorted(options.keys() & (contract.OPTION_NAMES - _RUN_OPTIONS)):
            raise hf.Invalid(f"a page's run takes no {refused[0]!r}: leave it out, because the request decides that")
        is_list: bool = isinstance(owner_approves, list | tuple | set | frozenset)
        if not isinstance(owner_approves, bool) and not (is_list and all(type(each) is str for each in owner_approves)):
            raise hf.Invalid(f"owner_approves must be True, False or a list of tools' names, not {owner_approves!r}")
        theirs: dict[str, Any] = {name: value for name, value in options.items() if name not in _RUN_OPTIONS}
        self.agent: PageAgent = page_agent(agent, theirs, options.get("client"))
        self.options: RunOptions = contract.run_options(options | {"client": self.agent.client})
        self.owner: str | None = owner
        self.owner_approves: bool | list[str] = (
            owner_approves if isinstance(owner_approves, bool) else sorted(owner_approves)
        )

    def masked(self, turn: Turn) -> Turn:
        if not self.options.secrets:
            return turn
        return Turn(**json.loads(masked_before_start(self.options.secrets, json.dumps(asdict(turn)))))


class Conversation:
    def __init__(self, route: Route, id: str) -> None:
        self._route: Route = route
        self._client: hf.AsyncClient = route.agent.client.aio
        # Another owner's request leads to another thread and another run, whatever ids it has.
        self._thread: str = "/".join(map(escaped, [id] if route.owner is None else [route.owner, id]))
        self.log = ChatLog(route.agent.memory(self._thread))
        self.model: Order = self.order("", Turn(), "")
        """An order that only names the agent and the thread."""

    def order(self, id: str, turn: Turn, text: str) -> Order:
        """`text` is the run's input, which people see."""
        options: RunOptions = replace(self._route.options, id=id, thread=self._thread)
        order: Order = self._route.agent.order(self._route.masked(turn), options)
        # A run that carries out answers must not yield, or the next one could not tell what became of them.
        return replace(order, input=beginning(text), is_unnamed=bool(turn.content), is_of_page=True)

    async def answer(self, first: str, chat: Chat) -> Answer:
        return await Answer(self.log, first, chat.by_run.get(first), self._route.owner_approves).read()

    async def latest(self, chat: Chat) -> Answer | None:
        """The newest answer. Its run may not have written its entry yet."""
        head: Answer | None = None if chat.head is None else await self.answer(chat.head.run, chat)
        if head is not None and head.is_live:
            return head
        live = await self._client.runs(thread=self.model.options.thread, status=("queued", "running", "waiting"))
        id: str | None = next((run.id for run in live if is_derived(run.id) and run.name == self.model.name), None)
        return head if id is None else await self.answer(id, chat)

    async def stop(self, answer: Answer, reason: str) -> bool:
        """Ends an answer that runs or waits. The question about an unknown outcome stays with the operator."""
        if answer.is_live:
            if answer.needs_operator:
                return False
            if await self._client.cancel(answer.run, reason=reason):
                return True
            await answer.read()
        if answer.closing is None or not answer.closing.pending:
            return False
        # This run takes the id of the one that would get the answers, so that a late answer counts for nothing.
        order: Order = self.order(derived_id(answer.run), Turn(first=answer.runs[0], is_dismissal=True), reason)
        try:
            await contract.execute(order, lambda run: dismiss(run, self.log))
        except hf.OtherRequest:  # An answer was first.
            return await self.stop(await answer.read(), reason)
        except hf.ThreadBusy:  # The next message has closed the question.
            return False
        return True

    async def history(self, can_approve: bool) -> History:
        chat: Chat = await self.log.chat()
        texts: list[dict[str, str]] | None = await self.log.shown(ROOT)
        turns: list[Shown] = _from_texts(await self.log.memory.texts() if texts is None else texts)
        if chat.head is None:
            return History(turns)
        state: Any = None
        for entry in reversed([each for each in chat.ancestry(chat.head.parent) if not each.is_dropped]):
            answer: Answer = await self.answer(entry.run, chat)
            state = answer.transcript.state(state)
            turns.append(Shown(entry.message, await self._content(entry), entry.run, answer.transcript.items))
        last: Answer = await self.answer(chat.head.run, chat)
        pending: list[Pending] = await last.present(can_approve)
        turns.append(Shown(chat.head.message, await self._content(chat.head), chat.head.run, last.transcript.items))
        if last.status == "completed":
            await self.log.add_reader(chat.head.run, "")
        return History(turns, last.status, pending, last.transcript.state(state))

    async def _content(self, entry: Entry) -> list[dict[str, str]]:
        """Files are too large for another copy, so the history has them only as long as their run is kept."""
        if entry.has_parts:
            with suppress(hf.NotFound, IndexError):
                created: dict[str, Any] = (await self._client._call("run.journal", run=entry.run, after=0))[0]["data"]
                return self._route.agent.turn_of(json.loads(created["settings"]["client"])["details"][PAGE]).content
        return [{"text": entry.text}]


def _from_texts(texts: list[dict[str, str]]) -> list[Shown]:
    turns: list[Shown] = []
    for number, message in enumerate(texts):
        id: str = f"earlier-{number}"
        if message["role"] == "user":
            turns.append(Shown(id, [{"text": message["content"]}], id, []))
        else:
            turns.append(Shown(id, [], id, [Text("", None, id, [message["content"]])]))
    return turns
