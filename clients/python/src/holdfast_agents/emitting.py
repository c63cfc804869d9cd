"""Lets a run's code and its steps write to the run's stream."""

from __future__ import annotations

import functools
from contextvars import Token
from typing import Any

from . import calls, runs
from ._blocking import finish
from ._bridge.connection import Message
from ._execution import emitter as _emitter
from ._execution.emitter import Emitter
from ._execution.execution import Execution
from .errors import Disconnected, Invalid

_NOWHERE: Emitter = Emitter(lambda message: None)


def emit_text(text: str) -> None:
    """Add a piece of text to the stream of the current run, without waiting. Outside a run this does nothing.

    The output of a step becomes void if its attempt fails or is repeated. A replay repeats no output.

    Args:
        text: The piece, such as one token of a model.
    """
    emitter().emit_text(text)


def emit(name: str, data: Any = None) -> None:
    """Add an event of your own to the stream of the current run, like `emit_text`.

    A replay skips as many of the workflow's calls outside of steps as the run has made before. So put a new call behind
    `if run.patched(…)` while older runs are unfinished. With `checkpoints=True`, emit only inside steps.

    Args:
        name: The event's name, 1 to 100 bytes.
        data: A value with at most 64 KiB of JSON, nested up to 100 levels deep. Secrets in it are masked.
    """
    emitter().emit(name, data)


def emitter() -> Emitter:
    """Return the emitter of the current step or code, for a callback that runs in another thread."""
    call: calls.Call | None = calls.current.get()
    run: runs.Run | None = runs.current.get()
    bound: tuple[object, Emitter] | None = _emitter.current.get()
    if bound is not None and _is_same(bound[0], call or run and run._execution):
        return bound[1]
    if run is None:
        return _NOWHERE
    if run.checkpoints:
        raise Invalid("a run with checkpoints could repeat what it emits between steps: emit it inside a step")
    return Emitter(functools.partial(_send, run._execution), execution=run._execution.number)


def _is_same(owner: object, current: object) -> bool:
    """An adapter may give a function a copy of its call, with the key of an earlier run."""
    if isinstance(owner, calls.Call) and isinstance(current, calls.Call):
        return owner._uses is current._uses
    return owner is current


def _send(execution: Execution, message: Message) -> None:
    # Code that handles `Suspended` takes a path that the next execution does not replay.
    if not execution.is_suspended:
        execution.owner.connection.send(message)


class KeyedEmitter(Emitter):
    """Writes to a part that an adapter has named."""

    def void(self) -> None:
        """Take back the output of this part and of its children. It can emit again afterwards."""
        self._send({"op": "void", **self._address})

    def child(self, key: str) -> KeyedEmitter:
        """Return a part that can be voided alone, and is also voided with this one."""
        return KeyedEmitter(self._send, **self._address | {"part": f"{self._address['part']}/{key}"})


class Part(KeyedEmitter):
    """One attempt of work that a framework repeats from its checkpoints, outside of steps.

    Entering voids the earlier output of `key`. Leaving waits until the store has the new output, so it must come
    before the checkpoint.
    """

    def __init__(self, run: runs.Run, key: str) -> None:
        super().__init__(self._send_while_open, execution=run._execution.number, part=key)
        self._execution: Execution = run._execution
        self._outer: Token[tuple[object, Emitter] | None] | None = None
        self._has_output: bool = False

    def __enter__(self) -> Part:
        self._outer = _emitter.current.set((calls.current.get() or self._execution, self))
        self.void()
        return self

    def __exit__(self, kind: type[BaseException] | None, *details: object) -> None:
        finish(self._close(kind, blocks=True))

    async def __aenter__(self) -> Part:
        return self.__enter__()

    async def __aexit__(self, kind: type[BaseException] | None, *details: object) -> None:
        await self._close(kind, blocks=False)

    def _send_while_open(self, message: Message) -> None:
        if self._outer is not None and not self._execution.is_abandoned:
            self._has_output = self._has_output or message["op"] == "emit"
            self._execution.owner.connection.send(message)

    async def _close(self, failure: type[BaseException] | None, blocks: bool) -> None:
        outer, self._outer = self._outer, None
        if outer is None or failure is GeneratorExit:  # The garbage collector closes a generator in another context.
            return
        _emitter.current.reset(outer)
        if self._has_output:
            try:
                await self._execution.owner.connection.call(blocks, "part.close", cut=bool(failure), **self._address)
            except Disconnected:
                raise self._execution.suspend() from None
