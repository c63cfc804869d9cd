"""Sends the committed rows of an outbox. Each has an id or a key, so sending one again after a crash does no harm."""

from __future__ import annotations

import asyncio
import json
import logging
import threading
import time
from collections.abc import Callable
from typing import Any

from .._blocking import finish, pause
from .._bridge.connection import Connection
from .._execution.threads import in_thread
from ..errors import Invalid, NotFound, OtherRequest, ThreadBusy, WrongState, storable
from ._links import Driver
from ._outbox import LATE
from ._sent_rows import SentRows, erase, expire

_log: logging.Logger = logging.getLogger("holdfast_agents")

_BATCH: int = 100
_IDLE_PAUSE: float = 0.2
_TROUBLE_PAUSE: float = 2.0
_REPORT_INTERVAL: float = 5.0
_EXPIRY_INTERVAL: float = 3600.0
# If the caller dies before its cancellation, the run begins so much later.
_HOLD: float = 2 * LATE
_REFUSALS: tuple[type[Exception], ...] = (ValueError, TypeError, NotFound, OtherRequest, ThreadBusy, WrongState)


async def relay(driver: Driver, connect: Callable[[], Connection]) -> None:
    """Relay until the task is cancelled."""
    own = Relay(driver, connect)
    try:
        await (in_thread(lambda: finish(own.run())) if own.blocks else own.run())
    except asyncio.CancelledError:
        own.stopped.set()
        raise


class Relay:
    def __init__(self, driver: Driver, connect: Callable[[], Connection], held: str | None = None) -> None:
        """`held` is a run that the caller is about to cancel, and that no worker must begin until then."""
        self._driver, self._connect, self._held = driver, connect, held
        self.blocks: bool = driver.blocks is not False
        self.stopped: threading.Event = threading.Event()
        self._next_expiry = 0.0

    async def run(self) -> None:
        next_report = 0.0
        # Python waits for this thread at its exit.
        while not self.stopped.is_set() and threading.main_thread().is_alive():
            try:
                is_idle = await self.send_batch() < _BATCH
                if time.monotonic() >= next_report:
                    next_report = time.monotonic() + _REPORT_INTERVAL
                    await self.report()
                await pause(_IDLE_PAUSE if is_idle else 0, self.blocks)
            except Exception as error:
                _log.warning("the relay of an outbox has failed, and tries again: %s", str(error).partition("\n")[0])
                await pause(_TROUBLE_PAUSE, self.blocks)

    async def send_batch(self) -> int:
        async with self._driver.transaction("plain") as link:
            rows = await link.ask("take_outbox", most=_BATCH)
            sent = await SentRows.open(link, self._request)
            if sent is not None and (lost := await sent.lost()):
                await self._send_again([row for _, row in lost])
                await sent.advance(lost[-1][0])
                return len(lost)
            outcomes: dict[int, str | None] = {}
            kept: list[tuple[str, str]] = []
            for id, op, request, age in rows:
                outcomes[id] = await self._send(op, request, age)
                if outcomes[id] is None:
                    kept.append((str(json.loads(request).get("run")), json.dumps([op, request, time.time() - age])))
            if sent is not None and kept:
                await sent.keep(kept)
            if outcomes:
                await link.ask("settle_outbox", outcomes=outcomes)
        return len(rows)

    async def report(self) -> None:
        async with self._driver.transaction("plain") as link:
            state = await link.ask("outbox_state")
        if (state["oldest"] or 0) > LATE:
            _log.warning("the outbox %s is %d s behind", state["outbox"], state["oldest"])
        await self._request("outbox.report", relays=True, **state)
        await self._delete_rows(state["outbox"])

    async def _delete_rows(self, outbox: str) -> None:
        erased: dict[str, float] = {}
        while erased := await self._request("outbox.erasures", outbox=outbox, done=list(erased)):
            async with self._driver.transaction("plain") as link:
                await erase(link, erased)
        if time.monotonic() >= self._next_expiry:
            self._next_expiry = time.monotonic() + _EXPIRY_INTERVAL
            async with self._driver.transaction("plain") as link:
                await expire(link)

    async def _request(self, op: str, /, **fields: Any) -> Any:
        return await self._connect().call(self.blocks, op, **fields)

    async def _send_again(self, rows: list[str | None]) -> None:
        _log.warning("the store has lost %d starts and events of the outbox, which are sent again", len(rows))
        for row in rows:
            if row is None:
                _log.error("a lost row of the outbox is not sent again, because its encryption key is missing")
                continue
            op, request, created = json.loads(row)
            await self._send(op, request, time.time() - created)

    async def _send(self, op: str, request: str, age: float) -> str | None:
        """Return the reason if the store will never take the request. Such a row must not hold up the others."""
        fields: dict[str, Any] = {}
        try:
            fields.update(json.loads(request))
            if op not in ("run.start", "run.send"):
                raise Invalid(f"an outbox has no operation {op!r}")
            if isinstance(delay := fields.get("delay"), (int, float)):
                fields["delay"] = max(0.0, delay - age)
            if op == "run.start" and self._held is not None and fields.get("run") == self._held:
                fields["delay"] = max(fields.get("delay") or 0.0, _HOLD)
            await self._request(op, **fields)
        except _REFUSALS as error:
            _log.error("the store has refused %s of %r from the outbox: %s", op, fields.get("run"), error)
            return storable(str(error)).replace("\0", "")
        return None
