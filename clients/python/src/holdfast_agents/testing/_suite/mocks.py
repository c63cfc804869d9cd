"""The mocks of a test: their calls are effects, and their lists of answers begin anew for each call.

A mock whose name begins with a capital letter counts as a class, and has no effect.
"""

from __future__ import annotations

import copy
import itertools
import sys
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

from .._race_callers import current_part
from .patching import wrap
from .recorder import Recorder
from .setting import Setting


class _Script(Iterator[Any]):
    """A mock's list of side effects, which each call of the operation gets from the same place."""

    def __init__(self, rest: Iterator[Any]) -> None:
        self._rest: Iterator[Any] = itertools.tee(rest)[0]
        self._positions: dict[str, Iterator[Any]] = {}

    def __next__(self) -> Any:
        return next(self._positions.setdefault(current_part.get(), copy.copy(self._rest)))

    def rewind(self) -> None:
        self._positions.pop(current_part.get(), None)


def attach(recorder: Recorder) -> None:
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    def call_mock(call: Callable[..., Any], called: Any, /, *arguments: Any, **named: Any) -> Any:
        name: str = called._extract_mock_name()
        # A mock without arguments stands for a clock or a setting. A class or a special method has no effect by itself.
        if (arguments or named) and "__" not in name and not name.rpartition(".")[2][:1].isupper():
            setting.effects.add(f"call of the mock {name}")
        return call(called, *arguments, **named)

    libraries: list[Any] = [mock, *filter(None, [sys.modules.get("mock.mock")])]
    for one in setting.instances(*(library.NonCallableMock for library in libraries)):
        if isinstance(vars(one).get("_mock_side_effect"), Iterator):
            one.side_effect = script = _Script(one.side_effect)
            setting.before_call.append(script.rewind)
    for library in libraries:
        wrap(library.CallableMixin, "__call__", call_mock)
