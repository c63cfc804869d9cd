"""Keeps the state that each file had before a call has changed it."""

from __future__ import annotations

import logging
import os
import stat
import sys
from pathlib import Path
from typing import Any

from .isolation import written_paths
from .recorder import Recorder
from .shadow import Shadow
from .tape import FileState

_MOST_BYTES: int = 64_000_000


def attach(recorder: Recorder) -> None:
    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if not recorder.tapes():
            return
        for path in written_paths(event, arguments):
            # A log may be large, and the fork writes none.
            if sys._getframe(1).f_globals.get("__name__", "").startswith(("logging", "importlib")):
                return
            for recording in recorder.recordings():
                if recording.needs_data:
                    with recorder.copying(recording):
                        keep_state(path, recording.tape.files, with_contents=event == "os.rename")

    sys.addaudithook(audit)
    recorder.adapters.append(Shadow.install)


def keep_state(path: str, files: dict[str, FileState], *, with_contents: bool) -> None:
    if path in files:
        return
    if os.path.isdir(path):
        files[path] = True
        for name in os.listdir(path) if with_contents else []:
            keep_state(os.path.join(path, name), files, with_contents=True)
    elif os.path.isfile(path):
        size: int = os.path.getsize(path)
        if size and size + sum(len(kept) for kept in files.values() if isinstance(kept, bytes)) > _MOST_BYTES:
            raise OSError("it changes files of more than 64 MB. Test it with smaller ones")
        with open(path, "rb") as file:
            files[path] = file.read()
    elif not os.path.lexists(path):
        files[path] = None


def open_files() -> dict[str, int]:
    """Return when each file was last changed that this process has open for writing, but for its logs."""
    logs: list[Any] = [getattr(handler(), "baseFilename", None) for handler in vars(logging)["_handlerList"]]
    logs += [os.path.realpath(f"/proc/self/fd/{number}") for number in (1, 2)]
    links: list[Path] = [link for link in Path("/proc/self/fd").iterdir() if link.is_file()]
    paths: list[Path] = [link.resolve() for link in links if link.lstat().st_mode & stat.S_IWUSR]
    return {str(path): path.stat().st_mtime_ns for path in paths if path.exists() and str(path) not in logs}
