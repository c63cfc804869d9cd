"""What the fixture `holdfast` gives a test."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import ExitStack

import holdfast_agents as hf

from ._crashes import crash_at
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

    def model(self, script: Script) -> ScriptedModel:
        """Starts a scripted model. Clients of OpenAI's API that are created afterwards use it, until the test ends."""
        model = self._resources.enter_context(ScriptedModel(script))
        for name, value in model.environment.items():
            self._set_variable(name, value)
        return model
