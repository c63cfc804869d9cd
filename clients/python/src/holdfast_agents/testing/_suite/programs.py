"""Records the programs that a call starts, and gives its repetitions their output and exit status."""

from __future__ import annotations

import io
import os
from collections.abc import Callable, Iterator
from subprocess import Popen
from typing import Any

from .patching import rebind, replace, wrap
from .recorder import Recorder
from .replay import Setting
from .tape import ProgramRun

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
    def note(command: Any) -> ProgramRun:
        run = ProgramRun(_words(command))
        for tape in recorder.tapes():
            tape.programs.append(run)
        return run

    def start(original: Callable[..., Any], process: Any, args: Any, *rest: Any, **named: Any) -> None:
        original(process, args, *rest, **named)
        process._holdfast_run = note(process.args)
        for name in _STREAMS if recorder.tapes() else ():
            if (pipe := getattr(process, name)) is not None:
                setattr(process, name, _Pipe(pipe, name, process._holdfast_run))

    def wait(original: Callable[..., Any], process: Any, *arguments: Any, **named: Any) -> Any:
        status: Any = original(process, *arguments, **named)
        vars(process).get("_holdfast_run", ProgramRun([])).status = status
        return status

    def communicate(original: Callable[..., Any], process: Any, *arguments: Any, **named: Any) -> Any:
        output: Any = original(process, *arguments, **named)
        streams: dict[str, Any] = vars(process).get("_holdfast_run", ProgramRun([])).streams
        streams.update((name, [data]) for name, data in zip(("stdout", "stderr"), output, strict=True) if data)
        return output

    def system(original: Callable[..., int], command: Any) -> int:
        run: ProgramRun = note(command)
        run.status = original(command)
        return run.status

    wrap(Popen, "__init__", start)
    wrap(Popen, "wait", wait)
    wrap(Popen, "communicate", communicate)
    wrap(os, "system", system)
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    def repeat(command: Any) -> ProgramRun:
        words: list[str] = _words(command)
        name: str = os.path.basename(words[0])
        runs: list[ProgramRun] = [run for run in setting.tape().programs if run.words[0] == words[0]]
        run: ProgramRun | None = next((run for run in runs if run.words == words), runs[0] if runs else None)
        if run is None:
            raise PermissionError(setting.refuse(f"a repetition starts {name}, which the first call has not started"))
        setting.effects.step("write", f"program {name}")
        setting.effects.add(f"program {name}", content=" ".join(words[1:]))
        return run

    def start(process: Any, args: Any, *_: Any, **named: Any) -> None:
        run: ProgramRun = repeat(args)
        vars(process).update(args=args, pid=0, returncode=run.status or 0, **dict.fromkeys(_STREAMS))
        streams: dict[str, Any] = {name: pieces[0][:0].join(pieces) for name, pieces in run.streams.items()}
        for name, data in streams.items():
            setattr(process, name, io.StringIO(data) if isinstance(data, str) else io.BytesIO(data))
        process.communicate = lambda *_, **named: (streams.get("stdout"), streams.get("stderr"))

    replace(Popen, "__init__", start)
    rebind(setting.objects, {os.system: lambda command: repeat(command).status})


def _words(command: Any) -> list[str]:
    words: Any = os.fsdecode(command).split() if isinstance(command, (str, bytes, os.PathLike)) else command
    return [os.fsdecode(word) for word in words] or [""]
