"""The steps that only record a value: the time, random values, published values and replies."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta, timezone
from random import Random
from typing import Any
from uuid import UUID

from . import calls
from ._durations import Seconds, in_seconds
from ._execution import branch_arguments
from ._execution.captures import digest, essence, is_json
from ._execution.origins import traced
from ._run_view import _View
from ._values.encoding import Mismatch, from_json, to_json
from .errors import Invalid, ReceiveTimeout, storable
from .events import Event

_EPOCH: datetime = datetime.fromtimestamp(0, timezone.utc)
# The engine finds a step with this key by its name, and prefers the one with the same identity.
_BY_NAME: str = "*"


class _ValueSteps(_View):
    _blocks: bool

    async def now(self, *, key: str | None = None) -> datetime:
        """Return the time at which the run first came to this line, in UTC. It follows the skipped time of a test.

        Args:
            key: Tells this step from others of its kind, in code with checkpoints.
        """
        return _EPOCH + timedelta(microseconds=await self._draw("now", key))

    async def random(self, *, key: str | None = None) -> Random:
        """Return a new `random.Random` that gives the same numbers in every execution. It is not fit for secrets.

        Args:
            key: Tells this step from others of its kind, in code with checkpoints.
        """
        return Random(int(await self._draw("random", key), 16))

    async def uuid(self, *, key: str | None = None) -> UUID:
        """Return a random UUID, which is the same in every execution.

        Args:
            key: Tells this step from others of its kind, in code with checkpoints.
        """
        return UUID(await self._draw("random", key), version=4)

    async def publish(self, name: str, value: Any, *, key: str | None = None) -> None:
        """Make a value the newest one of its name. Anybody reads it with `handle.published` or `handle.value`.

        Args:
            name: One of up to 100 names.
            value: Up to 512 KiB in JSON.
            key: Tells this step from others with the same name, in code with checkpoints.
        """
        await self._record("publish", name, key, value=to_json(value, f"the value {name}"))

    async def next_event(
        self, *names: str, timeout: Seconds | None = None, returns: Any = None, key: str | None = None
    ) -> Event:
        """Wait without a worker for the oldest event or request with one of these names.

        The sender of a request waits until the code calls `reply` or `refuse`.

        Args:
            *names: The names that senders give to `send` and `request`.
            timeout: Seconds after which this raises `ReceiveTimeout`. None sets no limit.
            returns: The type to build from the data, or a dict with a type for each name. A request whose data does not
                fit is refused, and the wait goes on. An event that does not fit raises `Invalid`, and is used up.
            key: Tells this wait from others with the same names, in branches that begin in a random order.
        """
        if not names or not all(isinstance(name, str) for name in names):
            raise Invalid(f"run.next_event takes names, as in run.next_event('add', 'pay'), not {names!r}")
        if isinstance(returns, Mapping) and (others := returns.keys() - set(names)):
            raise Invalid(f"returns names {others.pop()!r}, but run.next_event waits for {', '.join(names)}")
        left = seconds = in_seconds(timeout)
        # Requests that do not fit must not put the timeout off.
        start: datetime | None = await self.now(key=key) if seconds and returns else None
        while "name" in (got := await self._wait("next", names[0], key, events=names, timeout=left and max(0.0, left))):
            kind: Any = returns.get(got["name"]) if isinstance(returns, Mapping) else returns
            try:
                if got.get("request") in self._execution.event.get("unfit_requests", ()):
                    raise Mismatch(f"the data of {got['name']} did not fit the code that received it")
                data: Any = from_json(kind or Any, got["data"], f"the event {got['name']}")
            except Mismatch as error:
                if "request" not in got:
                    raise Invalid(str(error)) from None
                event = Event(got["name"], got["data"], got["request"])
                await self._reply(event, "refusal", storable(str(error)), unfit=True)
                key = key and got["request"]
                if seconds and start:
                    left = seconds - (await self.now(key=key) - start).total_seconds()
            else:
                return Event(got["name"], data, got.get("request"))
        awaited = " or ".join(names)
        raise traced(ReceiveTimeout(f"the run {self.id} has got no event {awaited} within {seconds} seconds"))

    async def reply(self, event: Event, value: Any = None) -> None:
        """Give a value to the sender of a request. It does nothing for an event. A second reply raises `StepFailed`.

        Args:
            event: What `next_event` has returned.
            value: Up to 512 KiB in JSON.
        """
        await self._reply(event, "value", value)

    async def refuse(self, event: Event, reason: str) -> None:
        """Like `reply`, but the sender gets `RequestRefused`.

        Args:
            event: What `next_event` has returned.
            reason: A text for the sender.
        """
        await self._reply(event, "refusal", storable(str(reason)) or "the request was refused")

    async def _reply(self, event: Event, field: str, value: Any, **more: bool) -> None:
        if not isinstance(event, Event):
            raise Invalid(f"a reply needs the event from run.next_event first, not {event!r}")
        if event.request is not None:
            fields: dict[str, Any] = {"to": event.request, field: to_json(value, f"the reply to {event.name}")}
            if not self._execution.replay_rules.identifies_by_text and not is_json(value):
                # As in the arguments of a step, a new field with a default is no change.
                fields["identity"] = digest([event.request, essence(value, [])])
            await self._record("reply", event.name, event.request if self.checkpoints else None, **fields, **more)

    async def _draw(self, kind: str, key: str | None) -> Any:
        if key or self.checkpoints or self._execution.replay_rules.identifies_by_text:
            return await self._record(kind, kind, key)
        return await self._record(kind, kind, _BY_NAME, identity=branch_arguments.current.get())

    async def _record(self, kind: str, name: str, key: str | None, /, **fields: Any) -> Any:
        if (outer := calls.current.get()) is not None and outer.run == self.id:
            raise Invalid(f"run.{kind} cannot be called inside the step {outer.name}: call it between steps")
        if self.checkpoints and not key:
            raise Invalid(f"code with checkpoints would take run.{kind} for an earlier one: pass key=…")
        return await self._wait(kind, name, key, **fields)

    async def _wait(self, kind: str, name: str, key: str | None, /, **fields: Any) -> Any:
        return await self._execution.wait({"kind": kind, "name": name, "key": key, **fields}, self._blocks)
