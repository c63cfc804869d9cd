"""Reads the lines that the child writes.

A thread or an event loop that waits for a line reads it itself, which saves a switch between threads for each message.
The thread `holdfast` reads for everybody else, and whatever comes while nobody waits.
"""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import os
import select
import threading
import weakref
from collections.abc import Callable, Iterator

Loop = asyncio.AbstractEventLoop

# While callers read for themselves, the thread looks only this often. That bounds the delay of a lost lease's news.
_PAUSE = 0.01


class Reader:
    def __init__(
        self, descriptor: int, deliver: Callable[[bytes, Loop | None], None], give_up: Callable[[], None]
    ) -> None:
        """`deliver` gets each line, and the loop in whose callback it was read. `give_up` follows a lost line."""
        os.set_blocking(descriptor, False)
        self._input, self._deliver, self._give_up = descriptor, deliver, give_up
        self._pieces: list[bytes] = []
        # Both locks are reentrant, because a signal handler may send a request too.
        self._reading, self._leading = threading.RLock(), threading.RLock()
        # The leader is the one thread that waits at the pipe. The bell wakes it when another has read for it.
        self._leaders = 0
        self._bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)
        self._poller = self._new_poller()
        self._followers: set[object] = set()
        self._has_followers = threading.Event()
        self._loops: weakref.WeakSet[Loop] = weakref.WeakSet()
        self._is_attended = False
        self._has_ended = False
        self._is_over = False
        self._close = weakref.finalize(self, _close, self._input, self._bell)
        self._close.atexit = False

    def run(self) -> None:
        """Read until the end of the input."""
        poller = select.poll()
        poller.register(self._input, select.POLLIN)
        try:
            while self._read(rings=True):
                self._has_followers.clear()
                if self._is_attended and not self._followers:
                    self._is_attended = False
                    self._has_followers.wait(_PAUSE)
                else:
                    poller.poll()
        finally:
            with self._leading:
                self._is_over = True
            self._close_if_unused()

    def lead(self, is_waiting: Callable[[], bool]) -> None:
        """Read in this thread while `is_waiting`. Returns early if another thread does so, or the input has ended."""
        if self._has_ended or not self._leading.acquire(blocking=False):
            return
        try:
            self._leaders += 1
            # A signal handler cannot use the poller that it has interrupted.
            poller = self._poller if self._leaders == 1 else self._new_poller()
            while is_waiting() and not self._has_ended:
                self._is_attended = True
                for ready, _ in poller.poll():
                    if ready == self._bell:
                        os.eventfd_read(self._bell)
                    else:
                        self._read(rings=False)
        finally:
            self._leaders -= 1
            self._ring()  # This may be a signal handler, which has interrupted a leader.
            self._leading.release()

    @contextlib.contextmanager
    def following(self) -> Iterator[None]:
        """Have the thread read without a pause, for a caller that waits and does not read."""
        follower = object()
        try:
            self._followers.add(follower)
            self._has_followers.set()
            yield
        finally:
            self._followers.discard(follower)

    def attend(self, loop: Loop) -> None:
        """Let this running loop read from now on."""
        self._is_attended = True
        if loop in self._loops or self._has_ended:
            return
        with self._reading:
            if not self._has_ended:
                self._loops.add(loop)
                # The loop keeps the context of this call for good, and with it the objects of the caller's run.
                contextvars.Context().run(loop.add_reader, self._input, self._read_in, loop)

    def disown(self) -> None:
        """Leave the pipe to the parent, after a fork."""
        self._has_ended, self._leaders = True, 0
        self._reading, self._has_followers = threading.RLock(), threading.Event()

    def _new_poller(self) -> select.poll:
        poller = select.poll()
        poller.register(self._input, select.POLLIN)
        poller.register(self._bell, select.POLLIN)
        return poller

    def _read_in(self, loop: Loop) -> None:
        if not self._read(rings=True, loop=loop):
            loop.remove_reader(self._input)
            with self._reading:
                self._loops.discard(loop)
            self._close_if_unused()

    def _close_if_unused(self) -> None:
        """The number of the pipe must not be given out again while somebody watches it."""
        with self._reading:
            if self._is_over and all(loop.is_closed() for loop in self._loops):
                self._close()

    def _ring(self) -> None:
        if self._leaders:
            os.eventfd_write(self._bell, 1)

    def _read(self, rings: bool, loop: Loop | None = None) -> bool:
        """Deliver what the pipe has now. Returns whether more may come."""
        with self._reading:
            if self._has_ended:
                return False
            try:
                chunk = os.read(self._input, 1 << 16)
                self._has_ended = not chunk
                *lines, rest = chunk.split(b"\n")
                if lines and self._pieces:
                    lines[0], self._pieces = b"".join([*self._pieces, lines[0]]), []
                if rest:
                    self._pieces.append(rest)
                for line in lines:
                    self._deliver(line, loop)
                if rings:
                    self._ring()
            except BlockingIOError:
                pass
            except BaseException:
                # A signal handler has raised an exception, or the line is no message. Nothing can follow a gap.
                self._has_ended = True
                self._give_up()
                raise
            return not self._has_ended


def _close(*descriptors: int) -> None:
    for descriptor in descriptors:
        os.close(descriptor)
