"""Sees what a program and its children change, because the kernel asks before each such call.

See seccomp_unotify(2). That needs Linux 5.8, and keeps the program from using `sudo`.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import queue
import select
import socket
import struct
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import TypeVar

from . import seccomp
from .files import keep_state
from .isolation import WRITING_FLAGS, is_device
from .tape import FileChange, FileState

T = TypeVar("T")

# For each call that changes files: the places of its paths among the arguments, each with that of its folder.
_PATHS: dict[str, list[tuple[int, int | None]]] = {
    **{name: [(0, None)] for name in ("open", "creat", "truncate", "mkdir", "rmdir", "unlink")},
    **{name: [(1, 0)] for name in ("openat", "openat2", "mkdirat", "unlinkat")},
    **{name: [(1, None)] for name in ("link", "symlink")},
    **{name: [(1, 0), (3, 2)] for name in ("renameat", "renameat2")},
    "rename": [(0, None), (1, None)],
    "linkat": [(3, 2)],
    "symlinkat": [(2, 1)],
}
_FLAGS: dict[str, int] = {"open": 1, "openat": 2}
_ADDRESSES: dict[str, int] = {"connect": 1, "sendto": 4}
_NOTIFICATION: struct.Struct = struct.Struct("QIIiIQ6Q")
_RECEIVE: int = 0xC0502100
_SEND: int = 0xC0182101
_CONTINUE: int = 1
_AT_FDCWD: int = 0xFFFFFF9C


class ProgramWatch:
    def __init__(self) -> None:
        self.before: dict[str, FileState] = {}
        self.doubt: str | None = None
        self._appended: set[str] = set()
        self._renamed: set[str] = set()

    def start(self, program: Callable[[], T]) -> T:
        """Call the function that starts the program. A filter cannot be removed, so it gets a thread of its own."""

        def start_watched() -> T:
            try:
                listener.put(seccomp.install(_filter(), listens=True))
            except OSError:
                listener.put(None)
                self.doubt = "this kernel does not show what a program does"
            return program()

        listener: queue.SimpleQueue[int | None] = queue.SimpleQueue()
        with ThreadPoolExecutor(1) as starter:
            started: Future[T] = starter.submit(start_watched)
            if (descriptor := listener.get()) is not None:
                threading.Thread(target=self._listen, args=[descriptor], daemon=True).start()
            return started.result()

    def changes(self) -> list[FileChange]:
        """Call it when the program has ended."""
        after: dict[str, FileState] = {}
        for path in list(self.before):
            keep_state(path, after, with_contents=path in self._renamed)
        changes: list[FileChange] = []
        for path, new in sorted(after.items()):
            if (old := self.before.setdefault(path, None)) == new:
                continue
            known: bytes = old if isinstance(old, bytes) else b""
            if path in self._appended and isinstance(new, bytes) and new.startswith(known):
                changes.append(FileChange(path, new[len(known) :], "append"))
                continue
            if known and new is not None:
                self.doubt = f"what that program writes may depend on what {os.path.basename(path)} had before"
            changes.append(FileChange(path, new, "rename" if path in self._renamed else "write"))
        return changes

    def _listen(self, listener: int) -> None:
        names: dict[int, str] = {number: name for name, number in seccomp.system_calls().items()}
        poll = select.poll()
        poll.register(listener, select.POLLIN)
        while poll.poll()[0][1] & select.POLLIN:
            # A process may be killed while it waits.
            with contextlib.suppress(FileNotFoundError):
                id, process, _, number, _, _, *arguments = _NOTIFICATION.unpack(
                    fcntl.ioctl(listener, _RECEIVE, bytes(_NOTIFICATION.size))
                )
                try:
                    self._note(names[number], process, arguments)
                except OSError as error:
                    self.doubt = f"a call of that program could not be followed: {error}"
                fcntl.ioctl(listener, _SEND, struct.pack("QqiI", id, 0, 0, _CONTINUE))
        os.close(listener)

    def _note(self, call: str, process: int, arguments: list[int]) -> None:
        if call in _ADDRESSES:
            if (address := arguments[_ADDRESSES[call]]) and _is_server(_read(process, address)):
                self.doubt = "that program talks to a server, which Holdfast cannot follow"
            return
        for place, folder in _PATHS[call]:
            descriptor: int = _AT_FDCWD if folder is None else arguments[folder] & 0xFFFFFFFF
            base: str = os.readlink(f"/proc/{process}/{'cwd' if descriptor == _AT_FDCWD else f'fd/{descriptor}'}")
            name: bytes = _read(process, arguments[place]).partition(b"\0")[0]
            path: str = os.path.normpath(os.path.join(base, os.fsdecode(name)))
            if is_device(path) or "__pycache__" in path:
                continue
            keep_state(path, self.before, with_contents=call.startswith("rename"))
            if call.startswith("rename"):
                self._renamed.add(path)
            elif call in _FLAGS and arguments[_FLAGS[call]] & os.O_APPEND:
                self._appended.add(path)


def _filter() -> list[seccomp.Instruction]:
    instructions: list[seccomp.Instruction] = []
    for name, number in seccomp.system_calls().items():
        answer: list[seccomp.Instruction] = [(seccomp.ANSWER, 0, 0, seccomp.NOTIFY)]
        if name in _FLAGS:
            test: seccomp.Instruction = (seccomp.JUMP_IF_ANY_BIT, 0, 1, WRITING_FLAGS)
            answer = [seccomp.load_argument(_FLAGS[name]), test, *answer, (seccomp.ANSWER, 0, 0, seccomp.ALLOW)]
        if name in _PATHS or name in _ADDRESSES:
            instructions += [(seccomp.JUMP_IF_EQUAL, 0, len(answer), number), *answer]
    return [*instructions, (seccomp.ANSWER, 0, 0, seccomp.ALLOW)]


def _read(process: int, address: int) -> bytes:
    with open(f"/proc/{process}/mem", "rb", buffering=0) as memory:
        return os.pread(memory.fileno(), 4096, address)


def _is_server(address: bytes) -> bool:
    family: int = struct.unpack_from("H", address)[0]
    if family != socket.AF_UNIX:
        return family != socket.AF_NETLINK
    # The C library tries the sockets of services for names, which most machines do not have.
    path: bytes = address[2:].partition(b"\0")[0]
    return not path.startswith(b"/") or os.path.exists(path)
