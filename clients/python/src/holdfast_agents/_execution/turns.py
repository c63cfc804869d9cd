"""Gives a run's code its results one at a time, in the order of the engine's replies.

After each result the code runs until all its tasks wait again. Only then does the engine hear what it has asked for,
and only then does it get the next result. So a race has the same winner in every execution, however fast the replies
come.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Callable
from contextvars import Context, ContextVar
from typing import Any

from .._bridge.connection import LONGEST_MESSAGE, Connection, Message, encode

# A task that polls with `sleep(0)` never comes to rest.
_MOST_ROUNDS: int = 200
# An event loop that does not show its queue gets so many rounds. Each level of nested tasks needs two or three.
_BLIND_ROUNDS: int = 32

current: ContextVar[Turns | None] = ContextVar("holdfast_turns", default=None)
"""Is set in the tasks of a run's code, and not in the functions of its steps."""


class Turns:
    """Other threads and event loops may ask for steps too. They get their results without waiting for a turn."""

    def __init__(self, connection: Connection, execution: int, width: int | None) -> None:
        self._connection, self._execution = connection, execution
        self.loop: asyncio.AbstractEventLoop | None = None
        self.entry = 0
        """The place in the run's history of the last result that the code got. It is the same in every execution."""
        self._lock = threading.RLock()
        self._outside = Context()
        # Replies by their turns, each with the function that lets the code go on, if it waits here.
        self._arrived: dict[int, list[tuple[Message, Callable[[], bool] | None]]] = {}
        self._passed = self._seen = self._told = 0
        self._unordered = 0
        """The last turn whose result a caller has got without waiting for it."""
        self._is_running = False
        self._is_closed = False
        self.has_code_ended = False
        """From then on the code must not seem idle, or the run would begin to wait before the engine has its end."""
        self._open = 0
        self._steps: list[bytes] = []
        self._withdrawn_elsewhere: set[int] = set()
        self._after_withdrawals: list[Message] = []
        self._fields: dict[str, Any] = {} if width is None else {"width": width}

    @property
    def is_at_home(self) -> bool:
        """Whether the caller runs in the event loop of the run's code."""
        return self.loop is not None and asyncio._get_running_loop() is self.loop

    @property
    def is_at_rest(self) -> bool:
        return not self._is_running and not self._arrived

    def ask(self, steps: list[bytes], blocks: bool) -> bool:
        """Returns False if nothing is sent any more, so that no reply would come."""
        with self._lock:
            if self._is_closed:
                return False
            self._steps += steps
            self._open += len(steps)
            self.announce(blocks)
        return True

    def withdraw(self, step: int, blocks: bool, is_elsewhere: bool = False) -> None:
        """`is_elsewhere` tells a child or a job that other processes execute."""
        with self._lock:
            self._fields.setdefault("withdrawn", []).append(step)
            if is_elsewhere:
                self._withdrawn_elsewhere.add(step)
        self.announce(blocks)

    def send_after_withdrawals(self, message: Message) -> None:
        """The engine must know that a step is withdrawn before it ends, or it takes that end for the step's own."""
        with self._lock:
            if self._fields.get("withdrawn") and not self._is_closed:
                self._after_withdrawals.append(message)
            else:
                self._connection.send(message)

    def spare_work_elsewhere(self) -> None:
        """Leave the children and jobs alone that the code has cancelled in this turn, because a bug has ended it."""
        with self._lock:
            if withdrawn := self._fields.get("withdrawn"):
                self._fields["withdrawn"] = [step for step in withdrawn if step not in self._withdrawn_elsewhere]

    def report_answer(self, answer: str, report: Message) -> None:
        """Tell what a framework does with the calls of an answer. It arrives no later than the steps that follow."""
        with self._lock:
            self._fields.setdefault("answers", {})[answer] = report

    def start_timer(self, name: str, seconds: float) -> None:
        with self._lock:
            self._fields.setdefault("timers", {})[name] = seconds
            self._open += 1
        self._settle_soon()

    def stop_timer(self, name: str) -> None:
        """Also one that has fired: in a replay, the engine may have sent that event before it heard of the timer."""
        with self._lock:
            self._open -= 1
            if self._fields.get("timers", {}).pop(name, None) is None:
                self._fields.setdefault("stopped_timers", []).append(name)
        self._settle_soon()

    async def take(self, reply: Message, blocks: bool) -> None:
        """Return when it is the turn of this reply to a step."""
        if blocks or "turn" not in reply or not self.is_at_home or self._is_closed:
            self._unordered = max(self._unordered, reply.get("turn", 0))
            self.skip(reply)
            return
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()

        def wake() -> bool:
            if waiter.done():
                return False
            waiter.set_result(None)
            return True

        with self._lock:
            self._open -= 1
        self.arrive(reply, wake)
        if waiter.done() and "together" in reply:
            await asyncio.sleep(0)  # The others were asked for first.
        await waiter

    def skip(self, reply: Message) -> None:
        """Take note of a reply to a step that waits for no turn."""
        with self._lock:
            self._open -= 1
        if "turn" in reply:
            self.arrive(reply, None)

    def arrive(self, reply: Message, wake: Callable[[], bool] | None) -> None:
        """`wake` is called in the reply's turn, and returns whether any code runs because of it."""
        if self.loop is not None and not self.is_at_home:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self.loop.call_soon_threadsafe(self.arrive, reply, wake, context=self._outside)
            return
        with self._lock:
            self._arrived.setdefault(reply["turn"], []).append((reply, wake))
            self._advance()

    def flush(self, blocks_loop: bool = False) -> None:
        """Send what the code has asked for."""
        with self._lock:
            is_news = self._steps or self._fields or self._open > 0 and self._told != self._seen
            if self._is_closed or not is_news:
                return
            steps, fields, self._steps, self._fields, self._told = self._steps, self._fields, [], {}, self._seen
            self._withdrawn_elsewhere.clear()
            size, first = 0, 0
            for index, step in enumerate(steps):
                size += len(step) + 1
                if index > first and size > LONGEST_MESSAGE:
                    # More follows, so the engine must not take the code for idle.
                    self._send(steps[first:index], {"seen": -1})
                    size, first = len(step) + 1, index
            if fields and size > LONGEST_MESSAGE // 2:
                self._send(steps[first:], {"seen": -1})
                first = len(steps)
            # Code that blocks its loop does so in the middle of a turn.
            seen = max(self._passed if blocks_loop else self._seen, self._unordered)
            self._send(steps[first:], fields | {"seen": -1 if self.has_code_ended and not steps else seen})
            self._send_held_messages()

    async def rest(self) -> None:
        """Return when all tasks of the code wait or have ended."""
        rounds = 0
        while self.is_at_home and self._has_ready_task(rounds := rounds + 1):
            await asyncio.sleep(0)

    def close(self) -> None:
        """Send nothing more, and let all tasks go on that wait for their turns."""
        with self._lock:
            self._is_closed = True
            arrived, self._arrived = self._arrived, {}
            self._send_held_messages()
        if self.is_at_home:
            for replies in arrived.values():
                for reply, wake in replies:
                    if wake is not None and "timer" not in reply:
                        wake()

    def _send_held_messages(self) -> None:
        while self._after_withdrawals:
            self._connection.send(self._after_withdrawals.pop(0))

    def _send(self, steps: list[bytes], fields: Message) -> None:
        head = encode({"op": "steps", "execution": self._execution, **fields}, end=b"")[:-1]
        self._connection.write(b'%b,"steps":[%b]}\n' % (head, b",".join(steps)))

    def announce(self, blocks: bool) -> None:
        """Send what the code has said, as soon as it has come to rest."""
        if blocks:
            self.flush(blocks_loop=self.is_at_home)
        elif self.is_at_home:
            self._settle_soon()
        else:
            asyncio.get_running_loop().call_soon(self.flush)

    def _advance(self) -> None:
        while not self._is_running and (replies := self._arrived.get(self._passed + 1)):
            if len(replies) < replies[0][0].get("together", 1):
                break
            self._passed += 1
            del self._arrived[self._passed]
            woken = [wake() for _, wake in replies if wake is not None]
            if any(woken):
                self.entry = replies[0][0].get("entry", self.entry)
                self._settle_soon()
        if not self._is_running:
            self._seen = self._passed
            self.flush()

    def _settle_soon(self) -> None:
        if not self._is_running and self.loop is not None and not self.loop.is_closed():
            self._is_running = True
            self.loop.call_soon(self._settle, 1, context=self._outside)

    def _settle(self, rounds: int) -> None:
        assert self.loop is not None
        if self._has_ready_task(rounds):
            self.loop.call_soon(self._settle, rounds + 1, context=self._outside)
            return
        with self._lock:
            self._is_running, self._seen = False, self._passed
            self.flush()
            self._advance()

    def _has_ready_task(self, rounds: int) -> bool:
        # asyncio has no public way to ask this.
        ready = getattr(self.loop, "_ready", None)
        if ready is None:
            return rounds < _BLIND_ROUNDS
        # Other threads append to it. `tuple(ready)` is not atomic, because it can start the garbage collector midway.
        return rounds < _MOST_ROUNDS and any(handle._context.get(current) is self for handle in ready.copy())
