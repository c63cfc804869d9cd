"""Keeps the state that each file had before a call has changed it."""

from __future__ import annotations

import os
import sys
from typing import Any

from .isolation import written_paths
from .recorder import Recorder
from .shadow import Shadow
from .tape import Tape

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
                        _keep(path, recording.tape, with_contents=event == "os.rename")

    sys.addaudithook(audit)
    recorder.adapters.append(Shadow.install)


def _keep(path: str, tape: Tape, *, with_contents: bool) -> None:
    if path in tape.files:
        return
    if os.path.isdir(path):
        tape.files[path] = True
        for name in os.listdir(path) if with_contents else []:
            _keep(os.path.join(path, name), tape, with_contents=True)
    elif os.path.isfile(path):
        size: int = os.path.getsize(path)
        if size and size + sum(len(kept) for kept in tape.files.values() if isinstance(kept, bytes)) > _MOST_BYTES:
            raise OSError("it changes files of more than 64 MB. Test it with smaller ones")
        with open(path, "rb") as file:
            tape.files[path] = file.read()
    elif not os.path.lexists(path):
        tape.files[path] = None
