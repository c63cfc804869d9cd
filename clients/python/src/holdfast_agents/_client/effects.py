"""The client's requests about effects."""

from __future__ import annotations

import logging
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Any

from .._blocking import blocking, finish
from .._durations import Seconds
from ..effects import (
    Cap,
    ControlChange,
    ControlStatus,
    EffectPage,
    HeldCall,
    RecordedEffect,
    Setting,
    Switch,
    UndoItem,
    UndoPlan,
    _read,
)
from ..errors import Invalid
from ..handles import AsyncRunHandle, RunHandle
from .records import _timestamp
from .requests import _Requests

_log: logging.Logger = logging.getLogger("holdfast_agents")


class AsyncEffects:
    """The methods of `Effects` as coroutines. Get it as `client.aio.effects`."""

    def __init__(self, requests: _Requests) -> None:
        self._requests: _Requests = requests

    async def switch(
        self,
        setting: Setting,
        *,
        tool: str | None = None,
        agent: str | None = None,
        context: Mapping[str, str] | None = None,
        reason: str = "",
    ) -> ControlChange:
        """Set the switch for the effects that match all options, or without options for all effects.

        When this returns, no such effect begins against it. If several switches match an effect, the strictest counts.

        Args:
            setting: "hold" lets runs wait, "ask" asks an operator about each effect, and "refuse" fails the calls.
                "allow" removes the switch that has the same options.
            tool: The name of a tool or a step.
            agent: The name of an agent or a workflow. It also selects the runs that its calls start.
            context: Values of the runs' context, such as the customer.
            reason: A note for other operators.
        """
        scope: dict[str, Any] = _scope(tool, agent, context)
        return _change(await self._requests._call("effects.switch", setting=setting, reason=reason, **scope))

    async def cap(
        self,
        name: str,
        most: float,
        *,
        within: Seconds | None = None,
        sum: str | None = None,
        each: str | None = None,
        rows: bool = False,
        tool: str | None = None,
        agent: str | None = None,
        context: Mapping[str, str] | None = None,
    ) -> ControlChange:
        """Bound the calls of all runs together, from now on. A call beyond the cap waits for an operator.

        Args:
            name: The cap's name. It replaces the cap with this name, so each process may set it at its start.
                A cap that an operator has set with the command or the gateway stays, unless this one is as tight.
            most: The most calls, the largest sum, or the most rows.
            within: The seconds for which a call counts.
            sum: An argument of the tool, such as "cents", whose sum is bounded instead of the number of calls.
            each: An argument, or "context.NAME". Each of its values has its own total.
            rows: Whether the cap bounds the rows that one transaction step inserts, changes and deletes.
            tool: The name of a tool or a step.
            agent: The name of an agent or a workflow. It also selects the runs that its calls start.
            context: Values of the runs' context.
        """
        bound: dict[str, Any] = {"name": name, "most": most, "within": within, "sum": sum, "each": each, "rows": rows}
        return _change(await self._requests._call("effects.cap", **bound, **_scope(tool, agent, context)))

    async def uncap(self, name: str) -> bool:
        """Remove a cap. Its open questions stay. Returns False if there was none.

        Args:
            name: The cap's name.
        """
        return bool(await self._requests._call("effects.uncap", name=name))

    async def status(self) -> ControlStatus:
        """Return the switches, and the caps with their totals."""
        found: dict[str, Any] = await self._requests._call("effects.status")
        switches: list[Switch] = [_read(Switch, one) for one in found["switches"]]
        caps: list[Cap] = [_read(Cap, one) for one in found["caps"]]
        held: list[HeldCall] = [_read(HeldCall, one) for one in found["held"]]
        return _read(ControlStatus, found, switches=switches, caps=caps, held=held)

    async def list(
        self,
        *,
        tool: str | None = None,
        agent: str | None = None,
        context: Mapping[str, str] | None = None,
        since: datetime | None = None,
        until: datetime | None = None,
        before: str | None = None,
        limit: int = 50,
    ) -> EffectPage:
        """Return a page of the effects that match all options. The runs that have changed last come first.

        Args:
            tool: The name of a tool or a step.
            agent: The name of an agent or a workflow. It also selects the runs that its calls have started.
            context: Values of the runs' context.
            since: The effects have begun at or after this time.
            until: The effects have begun before this time.
            before: The `next` of the previous page.
            limit: The most effects on the page, up to 1,000.
        """
        selection: dict[str, Any] = _scope(tool, agent, context) | _span(since, until)
        page: dict[str, Any] = await self._requests._call("effects.list", before=before, limit=limit, **selection)
        return EffectPage([_read(RecordedEffect, one) for one in page["effects"]], page["next"])

    async def plan_undo(
        self,
        effects: Sequence[RecordedEffect | str] | None = None,
        *,
        tool: str | None = None,
        agent: str | None = None,
        context: Mapping[str, str] | None = None,
        since: datetime | None = None,
        until: datetime | None = None,
    ) -> UndoPlan:
        """Say how up to 2,000 effects would be undone, and change nothing.

        Args:
            effects: The effects or their ids. Without them, the options select effects as they do for `list`.
            tool: The name of a tool or a step.
            agent: The name of an agent or a workflow.
            context: Values of the runs' context.
            since: The effects have begun at or after this time.
            until: The effects have begun before this time.
        """
        selection: dict[str, Any] = _scope(tool, agent, context) | _span(since, until)
        if isinstance(effects, str) or any(selection.values()) == (effects is not None):
            raise Invalid("plan_undo takes either a list of effects, or options such as agent and since")
        if effects is not None:
            selection = {"effects": [one if isinstance(one, str) else one.id for one in effects]}
        plan: dict[str, Any] = await self._requests._call("effects.plan", **selection)
        items: list[UndoItem] = [
            _read(UndoItem, one, effect=_read(RecordedEffect, one["effect"])) for one in plan["items"]
        ]
        return UndoPlan(plan["id"], items, selection)

    async def undo(self, plan: UndoPlan) -> AsyncRunHandle[Any]:
        """Start the run that undoes each effect of a plan once, and skips those whose data has changed since.

        Its result has the ids of the `undone` effects, and the `skipped` ones with their reasons. Those whose undo
        went wrong have `failed` too. Raises `WrongState` if the plan's options now select other effects.

        Args:
            plan: The result of `plan_undo`. The same plan starts only one run.
        """
        id: str = await self._requests._call("effects.undo", plan=plan.id, **plan._selection)
        return AsyncRunHandle._of(id, self._requests, lambda info: info.result)


class Effects:
    """Bounds, stops, lists and undoes the effects of all runs. Get it as `client.effects`."""

    def __init__(self, twin: AsyncEffects) -> None:
        self._twin: AsyncEffects = twin

    switch = blocking(AsyncEffects.switch)
    cap = blocking(AsyncEffects.cap)
    uncap = blocking(AsyncEffects.uncap)
    status = blocking(AsyncEffects.status)
    list = blocking(AsyncEffects.list)
    plan_undo = blocking(AsyncEffects.plan_undo)

    def undo(self, plan: UndoPlan) -> RunHandle[Any]:
        """Like `AsyncEffects.undo`."""
        return finish(self._twin.undo(plan))._as(RunHandle, blocks=True)


def _change(reply: Mapping[str, Any]) -> ControlChange:
    for warning in reply["warnings"]:
        _log.warning("%s", warning)
    return ControlChange(
        in_flight=[_read(RecordedEffect, one) for one in reply["in_flight"]],
        warnings=reply["warnings"],
        released=[_read(HeldCall, one) for one in reply["released"]],
        previous=reply["previous"] and _read(Cap, reply["previous"], total=None),
    )


def _scope(tool: str | None, agent: str | None, context: Mapping[str, str] | None) -> dict[str, Any]:
    return {"tool": tool, "agent": agent, "context": dict(context or {})}


def _span(since: datetime | None, until: datetime | None) -> dict[str, Any]:
    return {"since": _timestamp(since, "since"), "until": _timestamp(until, "until")}
