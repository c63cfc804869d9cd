"""Does what the host asks for during one search of races."""

from __future__ import annotations

import asyncio
import copy
import functools
from collections.abc import Callable
from concurrent.futures import Future

from ..client import default_client
from ._race_callers import Caller
from ._race_client import CallersClient
from ._race_host import Message, RaceHost
from ._race_results import Results


class Search:
    def __init__(
        self, host: RaceHost, functions: dict[str, Callable[[], object]], options: Message, results: Results
    ) -> None:
        self._host: RaceHost = host
        self._functions: dict[str, Callable[[], object]] = functions
        self._options: Message = options
        self._results: Results = results
        self._states: dict[str, object] = {}
        self._is_stopped: bool = False

    def run(self, loop: asyncio.AbstractEventLoop) -> Message:
        """Return the host's last message. Coroutines run on `loop`, which must belong to another thread."""
        with self._host.searching:
            self._host.send(search=self._options)
            callers: dict[str, Caller] = {part: Caller(part, loop) for part in ("a", "b", "setup")}
            try:
                while "id" in (message := self._host.receive()):
                    self._handle(message, callers)
                return message
            finally:
                for caller in callers.values():
                    caller.close()

    def stop(self) -> None:
        """Let the next run fail, so that the host is free for the next test."""
        self._is_stopped = True

    def _handle(self, message: Message, callers: dict[str, Caller]) -> None:
        if self._is_stopped:
            self._host.send(id=message["id"], result={"error": "the test was interrupted"})
        elif "locate" in message:
            self._host.send(id=message["id"], result={"value": callers[message["locate"]].source()})
        elif "crash" in message:
            callers[message["crash"]].stop()
            if isinstance(client := default_client(), CallersClient):
                client.crash(message["crash"])
            self._host.send(id=message["id"], result={})
        else:
            part: str = message["perform"]
            caller: Caller = callers.get(part, callers["setup"])
            caller.call(self._functions[part], then=functools.partial(self._answer, message["id"], part))

    def _answer(self, id: int, part: str, outcome: Future[object]) -> None:
        try:
            value: object = outcome.result()
            result: Message = self._results.of_answer(value) if part in ("a", "b") else {}
            if part == "observe" and value is not None:
                result = {"value": self._text(value)}
        except BaseException as error:
            result = self._results.of_error(error)
        self._host.send(id=id, result=result)

    def _text(self, state: object) -> str:
        """Give states the same text exactly if they are equal."""
        for text, known in self._states.items():
            if known == state:
                return text
        text = repr(state)[:10_000]
        if text in self._states:
            text += f" (state {len(self._states) + 1})"
        # The next run may change a list that `observe` has returned.
        self._states[text] = copy.deepcopy(state)
        return text
