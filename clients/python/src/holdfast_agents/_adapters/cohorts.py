"""Tells the engine which authors of a run were started together. Any other author rests on the reads before it."""

from __future__ import annotations

import hashlib
import itertools
from weakref import WeakKeyDictionary

import holdfast_agents as hf


class Cohorts:
    def __init__(self) -> None:
        self._labels: dict[str, str] = {}
        self._last_calls: dict[str, str] = {}

    @staticmethod
    def of(run: hf.Run) -> Cohorts:
        return _known.setdefault(run, Cohorts())

    def begin(self, path: str, label: str | None = None) -> str:
        """By default, authors were started together if nobody below their parent has asked for a call in between."""
        label = label or self._last_calls.get(path.rpartition("/")[0], "")
        self._labels.setdefault(path, hashlib.sha256(label.encode(errors="replace")).hexdigest()[:10])
        return path

    def note_call(self, path: str, key: str) -> list[str]:
        """Return a label for each name of the path."""
        levels = list(itertools.accumulate(path.split("/"), "{}/{}".format)) if path else []
        self._last_calls.update(dict.fromkeys(["", *levels], key))
        return [self._labels.get(level, "") for level in levels]


_known: WeakKeyDictionary[hf.Run, Cohorts] = WeakKeyDictionary()
