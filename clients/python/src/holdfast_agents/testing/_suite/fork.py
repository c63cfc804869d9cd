"""A copy of the test's process from the moment before an operation, with its mocks, settings and frozen clocks."""

from __future__ import annotations

import contextlib
import gc
import json
import signal
import threading
import warnings
from collections.abc import Callable, Iterator

# A test may have replaced these in the module `os`.
from os import _exit, close, fork, kill, pipe, read, waitpid, write

from .._race_host import Message, RaceHost
from .isolation import cut_inherited_files


class Channel:
    """Lines of JSON over two pipes."""

    def __init__(self, incoming: int, outgoing: int) -> None:
        self.descriptors: tuple[int, int] = (incoming, outgoing)
        self._sending = threading.Lock()

    def send(self, message: Message) -> None:
        rest = memoryview(json.dumps(message).encode() + b"\n")
        with self._sending:
            while rest:
                rest = rest[write(self.descriptors[1], rest) :]

    def __iter__(self) -> Iterator[Message]:
        rest = bytearray()
        while chunk := read(self.descriptors[0], 65_536):
            rest += chunk
            if b"\n" in chunk:
                *lines, rest = rest.split(b"\n")
                yield from map(json.loads, lines)

    def close(self) -> None:
        for descriptor in self.descriptors:
            close(descriptor)


class Fork:
    """It sleeps until it is raced or discarded, and never returns to the test. `serve` runs in it."""

    def __init__(self, serve: Callable[[Channel], None]) -> None:
        questions: tuple[int, int] = pipe()
        answers: tuple[int, int] = pipe()
        self._channel: Channel = Channel(answers[0], questions[1])
        inner = Channel(questions[0], answers[1])
        try:
            with warnings.catch_warnings():
                # Python warns of threads. If one of them holds a lock that the fork needs, the race gets no verdict.
                warnings.simplefilter("ignore", DeprecationWarning)
                self._process: int = fork()
        except OSError:
            self._channel.close()
            inner.close()
            raise
        if self._process == 0:
            try:
                # The test's garbage is for the test to finalise, which may remove files.
                gc.disable()
                cut_inherited_files(kept=set(inner.descriptors))
                serve(inner)
            finally:
                _exit(0)
        inner.close()

    def race(self, host: RaceHost, twins: Message, races: list[tuple[Message, Message]]) -> Iterator[Message]:
        """Pass the host's questions on, and yield its result for each race. This process stands in if the fork dies."""
        unanswered: set[int] = set()
        has_ended = threading.Event()
        changing = threading.Lock()
        death: Message = {"error": "the process that repeats it has died"}

        def pass_answers() -> None:
            for answer in self._channel:
                with changing:
                    unanswered.discard(answer["id"])
                    host.send(**answer)
            with changing:
                has_ended.set()
                for id in unanswered:
                    host.send(id=id, result=death)

        relay = threading.Thread(target=pass_answers, daemon=True)
        relay.start()
        try:
            self._tell(twins)
            for order, snapshot in races:
                self._tell(order)
                host.send(suite={"race": snapshot})
                while "id" in (message := host.receive()):
                    with changing:
                        unanswered.add(message["id"])
                        if has_ended.is_set():
                            host.send(id=message["id"], result=death)
                    self._tell(message)
                yield message
        finally:
            kill(self._process, signal.SIGKILL)
            relay.join()

    def _tell(self, message: Message) -> None:
        with contextlib.suppress(BrokenPipeError):
            self._channel.send(message)

    def discard(self) -> None:
        # A test that waits for any child may have reaped it.
        with contextlib.suppress(ProcessLookupError, ChildProcessError):
            kill(self._process, signal.SIGKILL)
            waitpid(self._process, 0)
        self._channel.close()
