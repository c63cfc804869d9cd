"""Makes a session's reads and writes steps, so that a run which continues does not see or add its items twice."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable
from typing import Any
from weakref import WeakKeyDictionary, WeakMethod

from agents import RunContextWrapper, Session, SessionSettings, TResponseInputItem

import holdfast_agents as hf

from .._adapters.tool_steps import digest, own_step
from ._open_calls import open_calls_of_earlier_run, remember_run
from ._private import _call_session_method, _get_session_wrapper
from ._refused_input import RefusedInput
from ._scope import Scope

_Items = list[TResponseInputItem]
_Wrapper = RunContextWrapper[Any] | None
ALL: int = 2**31 - 1
# What each execution has read and added, by session. A replay adds nothing, so a session in memory stays empty.
_known: WeakKeyDictionary[hf.Run, dict[str, _Items]] = WeakKeyDictionary()


class RecordedSession:
    def __init__(self, session: Session, scope: Scope, is_read_only: bool = False) -> None:
        self._is_read_only: bool = is_read_only
        """A fork reads the session of its original."""
        self.session_id: str = session.session_id
        self.session_settings: SessionSettings | None = getattr(session, "session_settings", None)
        self._session: Session = session
        self._scope: Scope = scope
        self._known: _Items = _known.setdefault(scope.run, {}).setdefault(self.session_id, [])
        self._has_read: bool = False
        self._refused: RefusedInput | None = None
        scope.session_id = self.session_id

    async def get_items(self, limit: int | None = None, *, wrapper: _Wrapper = None) -> _Items:
        """Records only the number and the digest of the items. A copy in each run would grow quadratically."""
        if self._has_read and not self._scope.is_of_earlier_release:
            # Only a streamed run reads again, to prepare a recovery that is not used. A step would tie it to streams.
            return list(await self._call("get_items", wrapper, limit))
        self._has_read = True
        read: list[_Items] = []
        refused = RefusedInput(self._scope.run, self.session_id, lambda: self._call("get_items", wrapper, ALL))
        if not self._is_read_only:
            self._refused = refused
            self._scope.on_refusal = WeakMethod(refused.note)

        async def get() -> dict[str, Any]:
            if self._refused is not None:
                await self._refused.remove(lambda method, *arguments: self._call(method, wrapper, *arguments))
            await self._close_earlier_run(wrapper)
            read.append(await self._call("get_items", wrapper, limit))
            return {"items": len(read[-1]), "digest": digest(list(map(digest, read[-1])))}

        recorded = await self._step("get_items", "pure", get)
        if isinstance(recorded, list):  # Earlier releases recorded the items.
            items: _Items | None = recorded
        elif read:
            items = read[-1]
        elif (items := _find(recorded, self._known)) is None:
            # Without a limit, a session would apply its own, and the items that the run has added would count.
            items = _find(recorded, await self._call("get_items", wrapper, ALL))
        self._scope.lacks_history = items is None
        self._known[:] = items or []
        return items or []

    async def add_items(self, items: _Items, *, wrapper: _Wrapper = None) -> None:
        async def add() -> None:
            # The thread has no other writer, so the items of an earlier attempt are still the last ones.
            if hf.call().attempt == 1 or await self._call("get_items", wrapper, len(items)) != _plain(items):
                await self._call("add_items", wrapper, items)

        if items:
            await self._step("add_items", "idempotent", add)
            self._known += _plain(items)

    async def pop_item(self, *, wrapper: _Wrapper = None) -> TResponseInputItem | None:
        item: TResponseInputItem | None
        item = await self._step("pop_item", "unprotected", lambda: self._call("pop_item", wrapper))
        return item

    async def clear_session(self, *, wrapper: _Wrapper = None) -> None:
        await self._step("clear_session", "idempotent", lambda: self._call("clear_session", wrapper))

    async def _close_earlier_run(self, wrapper: _Wrapper) -> None:
        """Adds the calls that a cancelled run has left open. A repeat finds them there, and adds nothing."""
        if items := await open_calls_of_earlier_run(self._scope.run, self.session_id):
            last: list[Any] = await self._call("get_items", wrapper, 2 * len(items))
            if all(item.get("call_id") != items[-1]["call_id"] for item in last):
                await self._call("add_items", wrapper, items)
        await remember_run(self._scope.run, self.session_id)

    async def _call(self, method: str, wrapper: _Wrapper, *arguments: Any) -> Any:
        if self._is_read_only and method != "get_items":
            return None
        return await call_session(self._session, method, wrapper, *arguments)

    async def _step(self, method: str, effect: hf.Effect, function: Callable[[], Awaitable[Any]]) -> Any:
        async def call() -> str:
            return json.dumps(await function())

        name = f"session.{method}"
        result = await own_step(
            self._scope.run, "bookkeeping", call, name=name, key=self._scope.key(name), effect=effect
        )
        return json.loads(result) if isinstance(result, str) else result  # A person may have given the result.


async def call_session(session: Session, method: str, wrapper: _Wrapper, *arguments: Any) -> Any:
    """Passes the run's context only to a session that takes it."""
    wrapper = _get_session_wrapper(session, wrapper)
    return await _call_session_method(getattr(session, method), *arguments, wrapper=wrapper)


def _find(recorded: dict[str, Any], items: _Items) -> _Items | None:
    """The items that a run has read, among those that the session has now."""
    count, digests = recorded["items"], list(map(digest, items))
    for start in range(len(items) - count, -1, -1):
        if digest(digests[start : start + count]) == recorded["digest"]:
            return items[start : start + count]
    return None


def _plain(items: _Items) -> Any:
    return json.loads(json.dumps(items))
