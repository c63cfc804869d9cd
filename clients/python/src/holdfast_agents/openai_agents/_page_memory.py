"""Lets a page move in the items of its session.

The session may be the user's own, so nothing is removed from it. The thread's map lists the ranges of items that belong
to other branches, each with its digest. A position is the number of items, and that list.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from agents import RunContextWrapper, Session, SessionSettings

import holdfast_agents as hf

from .._adapters.call_states import CallState
from .._adapters.pages import Start
from .._adapters.tool_steps import digest
from ._open_calls import _NAMESPACE, open_calls_of_earlier_run, remember_run, session_map
from ._session import ALL, call_session
from ._thread_session import ThreadSession, thread_items

_LEFT: str = "left"
_Wrapper = RunContextWrapper[Any] | None


class SessionMemory:
    namespace: str = _NAMESPACE
    call_states: Mapping[str, CallState] = {}

    def __init__(self, client: hf.Client, thread: str, options: dict[str, Any]) -> None:
        self.client: hf.Client = client
        self.thread: str = thread
        self._session: Session | None = options.get("session")
        self._wrapper: _Wrapper = RunContextWrapper(options.get("context"))
        self._read: list[Any] | None = None

    async def texts(self) -> list[dict[str, str]]:
        said = (item for item in await self._items() if item.get("role") in ("user", "assistant"))
        return [{"role": item["role"], "content": _text(item["content"])} for item in said]

    async def position(self, run: hf.Run) -> list[Any]:
        await self._close_earlier_run(run)
        return [len(await self._items()), await _left(run, self.thread)]

    async def move(self, run: hf.Run, start: Start) -> None:
        count, left = start.position
        if later := (await self._items())[count:]:
            left = [*left, [count, count + len(later), digest(later)]]
        await session_map(run, self.thread).write(put={_LEFT: json.dumps(left)}, token=run.token)

    async def _close_earlier_run(self, run: hf.Run) -> None:
        """The open calls of that run belong to its own branch, so they are added before the position is taken."""
        id: str = self.thread if self._session is None else self._session.session_id
        items: list[Any] = await open_calls_of_earlier_run(run, id, is_shown=True)
        last: list[Any] = (await self._items())[-2 * len(items) :]
        if items and all(item.get("call_id") != items[-1]["call_id"] for item in last):
            if self._session is None:
                await ThreadSession(run, self.thread).append(items)
            else:
                await call_session(self._session, "add_items", self._wrapper, items)
            self._read = None
        await remember_run(run, id)

    async def _items(self) -> list[Any]:
        if self._read is None:
            if self._session is None:
                self._read = await thread_items(self.client, self.thread)
            else:
                self._read = list(await call_session(self._session, "get_items", self._wrapper, ALL))
        return self._read


class BranchSession:
    """A session without the items of the branches that its page has left."""

    def __init__(self, session: Session, run: hf.Run, thread: str) -> None:
        self.session_id: str = session.session_id
        self.session_settings: SessionSettings | None = getattr(session, "session_settings", None)
        self._session: Session = session
        self._run: hf.Run = run
        self._thread: str = thread

    async def get_items(self, limit: int | None = None, *, wrapper: _Wrapper = None) -> list[Any]:
        left: list[Any] = await _left(self._run, self._thread)
        items: list[Any] = list(await call_session(self._session, "get_items", wrapper, ALL if left else limit))
        for start, end, expected in reversed(left):
            # The session's owner may have shortened it since.
            if digest(items[start:end]) == expected:
                del items[start:end]
        return items if limit is None else items[max(0, len(items) - limit) :]

    async def add_items(self, items: list[Any], *, wrapper: _Wrapper = None) -> None:
        await call_session(self._session, "add_items", wrapper, items)

    async def pop_item(self, *, wrapper: _Wrapper = None) -> Any:
        return await call_session(self._session, "pop_item", wrapper)

    async def clear_session(self, *, wrapper: _Wrapper = None) -> None:
        await call_session(self._session, "clear_session", wrapper)


async def _left(run: hf.Run, thread: str) -> list[Any]:
    (text,) = await session_map(run, thread).read([_LEFT])
    return list(json.loads(text or "[]"))


def _text(content: Any) -> str:
    return content if isinstance(content, str) else "\n".join(part["text"] for part in content if "text" in part)
