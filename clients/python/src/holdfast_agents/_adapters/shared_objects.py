"""Tells the objects in a run's `deps` that other runs of this process can reach too.

A change of such an object may be another run's. It must not enter this run's journal, and a replay must not turn the
object back. The runs of one conversation may hand an object on, as long as they do not overlap.
"""

from __future__ import annotations

import threading
import weakref
from collections import OrderedDict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

import holdfast_agents as hf

from .._execution.state import Phase
from .._values.references import Reference, release_unused, weak_reference

# The oldest claims are dropped. A run renews its own at each call.
_MOST_CLAIMS: int = 10_000


@dataclass
class _Claim:
    value: Reference
    """Tells the object from a later one with the same id."""
    root: Reference
    run: str
    thread: str | None
    execution: weakref.ref[Any]
    is_shared: bool = False

    def passes_to(self, later: _Claim) -> bool:
        if self.run == later.run:
            return True
        execution = self.execution()
        if execution is not None and execution.state.phase < Phase.ENDED:
            return False
        # Without threads, only the same object around it shows that a run goes on with the other's conversation.
        return self.thread == later.thread and (self.thread is not None or self.root() is later.root())


_claims: OrderedDict[int, _Claim] = OrderedDict()
_lock: threading.Lock = threading.Lock()


def claim(run: hf.Run, root: Any, objects: Iterable[Any]) -> set[int]:
    """Note that the run can reach these objects through `root`. Returns the ids of those that others can reach too."""
    shared: set[int] = set()
    execution: weakref.ref[Any] = weakref.ref(run._execution)
    release_unused()
    around: Reference = weak_reference(root)
    with _lock:
        for value in objects:
            if (old := _claims.pop(id(value), None)) is not None and old.value() is not value:
                old = None
            new = _Claim(weak_reference(value) if old is None else old.value, around, run.id, run.thread, execution)
            if old is not None and (old.is_shared or not old.passes_to(new)):
                new.is_shared = True
                shared.add(id(value))
            _claims[id(value)] = new
        while len(_claims) > _MOST_CLAIMS:
            _claims.popitem(last=False)
    return shared
