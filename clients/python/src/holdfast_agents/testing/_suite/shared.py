"""What the processes of one run must all know, and what must outlive the one that is killed."""

from __future__ import annotations

import fcntl
import pickle
import struct
import threading
from collections import defaultdict
from collections.abc import Hashable

# A test may have replaced these in the module `os`.
from os import O_APPEND, memfd_create, pread, register_at_fork, urandom, write
from typing import Any

_LENGTH: struct.Struct = struct.Struct("I")


class SharedTables:
    """Dictionaries whose changes go through a log in memory, which forks inherit."""

    def __init__(self) -> None:
        self._file: int = memfd_create("holdfast")
        fcntl.fcntl(self._file, fcntl.F_SETFL, O_APPEND)
        self._position: int = 0
        self._tables: defaultdict[str, dict[Any, Any]] = defaultdict(dict)
        self._reading = threading.RLock()
        # Another thread may be in the middle of reading.
        register_at_fork(after_in_child=self._unlock)

    def put(self, table: str, key: Hashable, value: object = True) -> None:
        self._append((table, key, value))

    def add(self, table: str, value: object) -> None:
        self.put(table, urandom(8), value)

    def clear(self) -> None:
        self._append(None)

    def __getitem__(self, table: str) -> dict[Any, Any]:
        """Return a copy, in the order in which the keys were first put."""
        with self._reading:
            while len(head := pread(self._file, _LENGTH.size, self._position)) == _LENGTH.size:
                size: int = _LENGTH.unpack(head)[0]
                if len(body := pread(self._file, size, self._position + _LENGTH.size)) < size:
                    break
                if (entry := pickle.loads(body)) is None:
                    self._tables.clear()
                else:
                    self._tables[entry[0]][entry[1]] = entry[2]
                self._position += _LENGTH.size + size
            return dict(self._tables[table])

    def _append(self, entry: object) -> None:
        body: bytes = pickle.dumps(entry)
        write(self._file, _LENGTH.pack(len(body)) + body)

    def _unlock(self) -> None:
        self._reading = threading.RLock()
