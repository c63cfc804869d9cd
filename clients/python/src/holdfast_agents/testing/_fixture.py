"""What the fixture `holdfast` gives a test."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from datetime import timedelta

import holdfast_agents as hf

from .._blocking import finish
from .._bridge.connection import result
from ._crashes import crash_at
from ._django import closing_connections
from ._model import ScriptedModel
from ._script import Script


class Holdfast:
    crash_at = staticmethod(crash_at)

    def __init__(
        self,
        cluster: hf.LocalCluster,
        client: hf.Client,
        resources: ExitStack,
        set_variable: Callable[[str, str], None],
    ) -> None:
        self.cluster: hf.LocalCluster = cluster
        self.client: hf.Client = client
        self._resources: ExitStack = resources
        self._set_variable: Callable[[str, str], None] = set_variable
        resources.enter_context(closing_connections())

    def model(self, script: Script, *, on_token: Callable[[str], object] | None = None) -> ScriptedModel:
        """Starts a scripted model. Clients of OpenAI's API that are created afterwards use it, until the test ends.

        Args:
            script: The turns, or a function that gets the conversation and returns the next turn.
            on_token: Gets each word of a streamed answer before that is sent, and may block.
        """
        model = self._resources.enter_context(ScriptedModel(script, on_token=on_token))
        for name, value in model.environment.items():
            self._set_variable(name, value)
        return model

    @contextmanager
    def skip_time(self) -> Iterator[None]:
        """In this block the clock jumps to the next sleep's end, retry or timeout whenever no run or job has work.

        It does not jump to the expiry of a question, which the test may still answer. Use `advance` for that.
        """
        request = self.client._child.connection().request("clock.skip")
        try:
            result(finish(request.receive(True)))
            yield
        finally:
            request.stop()
            reply = finish(request.reply(True))
        result(reply)

    def advance(self, time: float | timedelta) -> None:
        """Moves the clock of runs and jobs forward. On the way, workers do all that becomes due.

        Args:
            time: How far, in seconds or as a `timedelta`.
        """
        seconds = time.total_seconds() if isinstance(time, timedelta) else time
        finish(self.client._child.connection().call(True, "clock.advance", seconds=seconds))
