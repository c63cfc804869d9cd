"""What the first call of an operation has got from outside, so that its repetitions need not ask again."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

# A file's content, True for a folder, or None if nothing has that path.
FileState = bytes | bool | None


@dataclass(eq=False)
class Exchange:
    """A request with its reply as HTTP/1.1 sends it. The reply is empty if the connection has failed."""

    method: str
    url: str
    headers: list[tuple[str, str]] = field(default_factory=list)
    reply: bytearray = field(default_factory=bytearray)
    later_reply: bytearray | None = None
    """The reply that a read or a DELETE gets after the whole call, if it was asked again."""


@dataclass
class FileChange:
    path: str
    state: FileState
    way: Literal["write", "append", "rename"]


@dataclass
class ProgramRun:
    words: list[str]
    status: int | None = None
    streams: dict[str, list[Any]] = field(default_factory=dict)
    """The pieces of text or bytes that were read from each pipe, by its name, such as `stdout`."""
    folder: str = ""
    changes: list[FileChange] = field(default_factory=list)
    output: bytes = b""
    """What it has written to a file that the call has given it as `stdout`."""
    doubt: str | None = None
    """Why its changes of files may not be all that it does."""


@dataclass
class Tape:
    exchanges: list[Exchange] = field(default_factory=list)
    programs: list[ProgramRun] = field(default_factory=list)
    files: dict[str, FileState] = field(default_factory=dict)
    """The state of each path before the call has changed it."""
