"""Records the programs that a call starts, and gives its repetitions their output, files and exit status."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import io
import os
import re
import stat
import tempfile
from collections.abc import Callable, Iterator
from subprocess import Popen
from typing import Any

from .patching import rebind, replace, wrap
from .program_watch import ProgramWatch
from .recorder import Recorder, Recording
from .setting import Setting
from .tape import FileChange, ProgramRun

_STREAMS: tuple[str, ...] = ("stdin", "stdout", "stderr")


class _Pipe:
    """Keeps what the application reads from a program."""

    def __init__(self, pipe: Any, name: str, run: ProgramRun) -> None:
        self._pipe: Any = pipe
        self._name: str = name
        self._run: ProgramRun = run
        run.streams[name] = ["" if isinstance(pipe, io.TextIOBase) else b""]

    def _keep(self, data: Any) -> Any:
        self._run.streams[self._name].append(data)
        return data

    def read(self, *size: int) -> Any:
        return self._keep(self._pipe.read(*size))

    def readline(self, *size: int) -> Any:
        return self._keep(self._pipe.readline(*size))

    def readlines(self) -> list[Any]:
        return list(self)

    def __iter__(self) -> Iterator[Any]:
        return map(self._keep, self._pipe)

    def __enter__(self) -> _Pipe:
        return self

    def __exit__(self, *_: object) -> None:
        self._pipe.close()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._pipe, name)


def attach(recorder: Recorder) -> None:
    def watch(command: Any, folder: Any, start: Callable[[], Any]) -> tuple[ProgramRun, Any, Callable[[], None]]:
        """Return the record, the result of `start`, and the function to call at the program's end."""
        run = ProgramRun(_words(command), folder=os.path.abspath(os.fsdecode(folder or ".")))
        recordings: list[Recording] = [one for one in recorder.recordings() if one.needs_data]
        if not recordings:
            return run, start(), lambda: None
        watcher = ProgramWatch()
        result: Any = watcher.start(start)
        run.doubt = "the call does not wait for that program"

        @functools.cache
        def finish() -> None:
            for recording in recordings:
                with recorder.copying(recording):
                    run.changes = watcher.changes()
                    run.doubt = watcher.doubt
                    recording.tape.files = watcher.before | recording.tape.files

        for recording in recordings:
            recording.tape.programs.append(run)
        return run, result, finish

    def start(original: Callable[..., Any], process: Any, args: Any, *rest: Any, **named: Any) -> None:
        args = list(args) if isinstance(args, Iterator) else args
        if recorder.tapes() and (file := _output_file(named)) is not None:
            process._holdfast_output = open(f"/proc/self/fd/{file}", "rb")  # noqa: SIM115
            process._holdfast_output.seek(0, os.SEEK_END)
        begin = functools.partial(original, process, args, *rest, **named)
        process._holdfast_run, _, process._holdfast_finish = watch(args, named.get("cwd"), begin)
        for name in _STREAMS if recorder.tapes() else ():
            if (pipe := getattr(process, name)) is not None:
                setattr(process, name, _Pipe(pipe, name, process._holdfast_run))

    def wait(original: Callable[..., Any], process: Any, *arguments: Any, **named: Any) -> Any:
        status: Any = original(process, *arguments, **named)
        if status is not None and "_holdfast_run" in vars(process):
            process._holdfast_run.status = status
            process._holdfast_finish()
            if (output := vars(process).pop("_holdfast_output", None)) is not None:
                with output:
                    process._holdfast_run.output = output.read()
        return status

    def communicate(original: Callable[..., Any], process: Any, *arguments: Any, **named: Any) -> Any:
        output: Any = original(process, *arguments, **named)
        streams: dict[str, Any] = vars(process).get("_holdfast_run", ProgramRun([])).streams
        streams.update((name, [data]) for name, data in zip(("stdout", "stderr"), output, strict=True) if data)
        return output

    def system(original: Callable[..., int], command: Any) -> int:
        run, status, finish = watch(command, None, functools.partial(original, command))
        run.status = status
        finish()
        return int(status)

    wrap(Popen, "__init__", start)
    wrap(Popen, "wait", wait)
    wrap(Popen, "poll", wait)
    wrap(Popen, "communicate", communicate)
    wrap(os, "system", system)
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    def repeat(command: Any, options: dict[str, Any]) -> ProgramRun:
        words: list[str] = _words(command)
        name: str = os.path.basename(words[0])
        runs: list[ProgramRun] = [run for run in setting.tape().programs if run.words[0] == words[0]]
        run: ProgramRun | None = next((run for run in runs if run.words == words), runs[0] if runs else None)
        if run is None:
            raise PermissionError(setting.refuse(f"a repetition starts {name}, which the first call has not started"))
        setting.effects.step("write" if run.doubt else "read", f"program {name}")
        changes: list[FileChange] = _changes(run, words, os.path.abspath(os.fsdecode(options.get("cwd") or ".")))
        doubt: str | None = run.doubt
        if found := next((one.path for one in changes if one.state is True and os.path.isdir(one.path)), None):
            doubt = f"that program may then fail, because it finds the folder {os.path.basename(found)}"
        if doubt is not None:
            setting.effects.add(f"program {name}", content=" ".join(words[1:]), doubt=doubt)
        _apply(changes)
        if run.output and (file := _output_file(options)) is not None:
            for half in _halves(run.output):
                setting.effects.step("write", f"write the output of {name}")
                os.write(file, half)
        return run

    def start(process: Any, args: Any, *_: Any, **named: Any) -> None:
        run: ProgramRun = repeat(args, named)
        vars(process).update(args=args, pid=0, returncode=run.status or 0, **dict.fromkeys(_STREAMS))
        streams: dict[str, Any] = {name: pieces[0][:0].join(pieces) for name, pieces in run.streams.items()}
        for name, data in streams.items():
            setattr(process, name, io.StringIO(data) if isinstance(data, str) else io.BytesIO(data))
        process.communicate = lambda *_, **named: (streams.get("stdout"), streams.get("stderr"))

    replace(Popen, "__init__", start)
    rebind(setting.objects, {os.system: lambda command: repeat(command, {}).status})


def _changes(run: ProgramRun, words: list[str], folder: str) -> list[FileChange]:
    """Return the program's changes for a repetition, which may name other files, such as new temporary ones."""
    old, new = (re.findall(r"[^\s'\"=<>]+", " ".join([*command, "."])) for command in (run.words, words))
    places: dict[str, str] = {
        os.path.normpath(os.path.join(run.folder, one)): os.path.normpath(os.path.join(folder, other))
        for one, other in zip(old, new, strict=False)
    }

    def moved(change: FileChange) -> FileChange:
        named: str = max((one for one in places if change.path.startswith(one)), key=len, default="")
        return dataclasses.replace(change, path=places.get(named, "") + change.path.removeprefix(named))

    removals: list[FileChange] = [change for change in reversed(run.changes) if change.state is None]
    return [moved(change) for change in [change for change in run.changes if change.state is not None] + removals]


def _apply(changes: list[FileChange]) -> None:
    """Each change has its steps, so a kill can fall between two of them and into a file."""
    for change in changes:
        path: str = change.path
        if change.state is None:
            with contextlib.suppress(FileNotFoundError):
                (os.rmdir if os.path.isdir(path) else os.remove)(path)
        elif not isinstance(change.state, bytes):
            os.makedirs(path, exist_ok=True)
        elif change.way == "rename":
            with tempfile.NamedTemporaryFile(delete=False) as draft:
                draft.write(change.state)
            os.replace(draft.name, path)
        elif change.way == "append":
            with open(path, "ab") as file:
                file.write(change.state)
        else:
            with open(path, "wb", buffering=0) as file:
                for half in _halves(change.state):
                    file.write(half)


def _halves(data: bytes) -> tuple[bytes, bytes]:
    return data[: len(data) // 2], data[len(data) // 2 :]


def _output_file(options: dict[str, Any]) -> int | None:
    """Return the descriptor of a file that a program gets as its output, unless that is the call's own."""
    given: Any = options.get("stdout")
    file: int = -1 if given is None else given if isinstance(given, int) else given.fileno()
    return file if file > 2 and stat.S_ISREG(os.fstat(file).st_mode) else None


def _words(command: Any) -> list[str]:
    words: Any = os.fsdecode(command).split() if isinstance(command, (str, bytes, os.PathLike)) else command
    return [os.fsdecode(word) for word in words] or [""]
