"""Lets the reentrant blocks under one lease take turns, and tells which block is the last to leave it."""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import Callable

from .errors import LockBusy


class Turn:
    """The place of one block under a lease."""

    def __init__(self, enclosing: Turn | None) -> None:
        self.enclosing: frozenset[Turn] = enclosing.enclosing | {enclosing} if enclosing else frozenset()
        self.thread: int = threading.get_ident()
        self.wake: Callable[[], object] | None = None


class Turns:
    """A block waits for all others but those that enclose it, so it may await the tasks that it has started.

    Readers do not wait. Any thread may call the methods.
    """

    def __init__(self, is_shared: bool) -> None:
        self.first: Turn = Turn(None)
        """That of the block that has taken the lease."""
        self._is_shared: bool = is_shared
        self._lock: threading.Lock = threading.Lock()
        self._inside: list[Turn] = [self.first]
        self._waiting: list[Turn] = []

    def join(self, enclosing: Turn) -> Turn | None:
        """Take a place in the line. Returns None if the enclosing block has ended."""
        with self._lock:
            if enclosing not in self._inside:
                return None
            turn = Turn(enclosing)
            (self._inside if self._is_free(turn) else self._waiting).append(turn)
            return turn

    async def wait(self, turn: Turn, name: str, timeout: float | None, blocks: bool) -> None:
        """Return when the block may begin, or raise `LockBusy`. The caller must `leave` in any case."""
        with self._lock:
            if turn in self._inside:
                return
            if blocks:
                if any(other.thread == turn.thread for other in self._inside if other not in turn.enclosing):
                    raise LockBusy(
                        f"another task of this thread has re-entered the lock {name}, and a blocking `with` would "
                        "keep it from ever leaving: write `async with`"
                    )
                event = threading.Event()
                turn.wake = event.set
            else:
                future = asyncio.get_running_loop().create_future()
                turn.wake = lambda: _resolve(future)
        if blocks:
            event.wait(timeout)
        else:
            await asyncio.wait([future], timeout=timeout)
        with self._lock:
            if turn not in self._inside:
                raise LockBusy(f"another task has re-entered the lock {name}, and has not left it within {timeout} s")

    def is_only(self, turn: Turn) -> bool:
        with self._lock:
            return self._inside == [turn] and not self._waiting

    def leave(self, turn: Turn) -> bool:
        """Returns whether it was the last block, so that the lease must end."""
        with self._lock:
            (self._inside if turn in self._inside else self._waiting).remove(turn)
            following = next(filter(self._is_free, self._waiting), None)
            if following is not None:
                self._waiting.remove(following)
                self._inside.append(following)
                if following.wake is not None:
                    following.wake()
            return not self._inside

    def _is_free(self, turn: Turn) -> bool:
        return self._is_shared or turn.enclosing.issuperset(self._inside)


def _resolve(future: asyncio.Future[None]) -> None:
    loop = future.get_loop()
    if loop is asyncio._get_running_loop():
        future.set_result(None)
        return
    with contextlib.suppress(RuntimeError):  # The loop is closed.
        loop.call_soon_threadsafe(future.set_result, None)
