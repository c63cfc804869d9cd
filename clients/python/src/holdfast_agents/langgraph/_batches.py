"""Sends changes of a thread together if nothing may happen between them, because the store syncs each write."""

# These changes wait for the next write:
#
# - the note that an invocation has begun, and the checkpoint with its input, until a task with the user's code begins;
# - the writes of a task that is alone in its step, for the checkpoint that LangGraph makes of them next.
#
# A crash loses only changes on which nothing rests yet, and so equals a crash just before the first of them.

from __future__ import annotations

import threading
from collections.abc import Callable
from dataclasses import dataclass, field

import holdfast_agents as hf

from ._parts import PartWriter


@dataclass
class Changes:
    """One atomic write to a thread's map."""

    parts: PartWriter
    put: dict[str, str]
    add: dict[str, str] = field(default_factory=dict)

    def extend(self, later: Changes) -> None:
        self.parts.extend(later.parts)
        self.put |= later.put
        self.add = later.add | self.add

    def send(self, entries: hf.Map, token: int | None) -> None:
        entries.write(put=self.put, add=self.add | self.parts.missing(entries), token=token)


class Batch:
    """The changes of one invocation that wait for its next write. Any thread may use it."""

    def __init__(self, entries: hf.Map, token: int) -> None:
        self.awaits_input: bool = False
        """Whether the next checkpoint has an input that LangGraph will only copy into the state."""
        self.last_task: str | None = None
        """The task that the next checkpoint follows at once."""
        self._entries: hf.Map = entries
        self._token: int = token
        self._held: Changes | None = None
        self._lock: threading.RLock = threading.RLock()

    @property
    def is_empty(self) -> bool:
        return self._held is None

    def hold(self, changes: Changes) -> None:
        with self._lock:
            if self._held is None:
                self._held = changes
            else:
                self._held.extend(changes)

    def write_checkpoint(self, changes: Changes) -> None:
        with self._lock:
            if self.awaits_input:
                self.awaits_input = False
                self.hold(changes)
                return
            self.last_task = None
        self._send(changes)

    def write_task(self, task: str, encode: Callable[[], Changes]) -> None:
        """LangGraph begins to write the checkpoint in another thread meanwhile, which the lock lets wait."""
        with self._lock:
            if task == self.last_task:
                self.hold(encode())
                return
        self._send(encode())

    def flush(self) -> None:
        """Returns when all that was held is stored, also if another thread is sending it."""
        with self._lock:
            if self._held is not None:
                self._held.send(self._entries, self._token)
                self._held = None

    def close(self) -> None:
        with self._lock:
            self.awaits_input, self.last_task = False, None
            self.flush()

    def _send(self, changes: Changes) -> None:
        with self._lock:
            if self._held is not None:
                self._held.extend(changes)
                self.flush()
                return
        # The writes of parallel tasks share a sync only if they do not wait for each other.
        changes.send(self._entries, self._token)
