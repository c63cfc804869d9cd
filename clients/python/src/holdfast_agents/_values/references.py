"""Weak references to any object, also to dictionaries and lists, for which Python has none.

Such an object is held until nothing else refers to it. This is found out as Python's garbage collector does it: an
object is in use if it has more references than the objects around it explain, or if an object in use refers to it.
"""

from __future__ import annotations

import gc
import os
import sys
import threading
import types
import weakref
from collections import Counter
from collections.abc import Callable, Iterable
from typing import Any

Reference = Callable[[], Any]
"""Returns the object, or None if it is gone."""

# A client in a dictionary can lead to the whole program. All that lies beyond this bound counts as in use.
_MOST_INNER_OBJECTS: int = 20_000
# A sweep is due when each new reference pays for so many of the objects that the last sweep has visited.
_VISITS_PER_REFERENCE: int = 200
_LEAVES: tuple[type, ...] = (type, types.ModuleType, types.CodeType, str, bytes, int, float, types.NoneType)


class _Holder:
    __slots__ = ("__weakref__", "value")

    def __init__(self, value: Any) -> None:
        self.value = value

    def __call__(self) -> Any:
        return self.value


class _Holders:
    def __init__(self) -> None:
        self._all: set[weakref.ref[_Holder]] = set()
        self._unpaid_visits: int = 0
        self._sweeping = threading.Lock()
        os.register_at_fork(after_in_child=self._unlock)

    def add(self, value: Any) -> _Holder:
        if self._after_collection not in gc.callbacks:
            gc.callbacks.append(self._after_collection)
        holder = _Holder(value)
        self._all.add(weakref.ref(holder, self._all.discard))
        self._unpaid_visits -= _VISITS_PER_REFERENCE
        return holder

    def sweep_if_due(self) -> None:
        if self._unpaid_visits < 0:
            self._sweep()

    def _after_collection(self, phase: str, info: dict[str, int]) -> None:
        if phase == "stop" and info["generation"] == 2 and not sys.is_finalizing():
            self._sweep()

    def _sweep(self) -> None:
        # A collection can begin in the middle of a sweep, in the same thread.
        if not self._sweeping.acquire(blocking=False):
            return
        try:
            holders = [holder for each in self._all.copy() if (holder := each()) is not None]
            objects = _reachable(holders)
            self._unpaid_visits = len(objects)
            unused = _unused(objects, holders)
            for holder in holders:
                if id(holder.value) in unused:
                    holder.value = None
                    self._all.discard(weakref.ref(holder))
        finally:
            self._sweeping.release()

    def _unlock(self) -> None:
        self._sweeping = threading.Lock()


def _reachable(holders: list[_Holder]) -> dict[int, Any]:
    """The held objects and the nearest of those in them, by their ids."""
    found = {id(holder.value): holder.value for holder in holders}
    queue = list(found.values())
    most = len(found) + _MOST_INNER_OBJECTS
    for value in queue:
        for part in gc.get_referents(value):
            if len(found) == most:
                return found
            if id(part) not in found and not _is_leaf(part):
                found[id(part)] = part
                queue.append(part)
    return found


def _is_leaf(value: Any) -> bool:
    """A function refers to the variables of its module, which stay in use anyway."""
    return issubclass(type(value), _LEAVES) or type(value) is dict and "__spec__" in value


def _unused(objects: dict[int, Any], holders: Iterable[_Holder]) -> set[int]:
    """The ids of those that only the holders keep alive. No variable of the caller may refer to one of the objects."""
    explained = Counter(map(id, gc.get_referents(*holders, *objects.values())))
    # An object that only a dictionary has shows how many references the counting itself adds.
    (added,) = map(sys.getrefcount, {0: object()}.values())
    counts = list(map(sys.getrefcount, objects.values()))
    used = [key for key, count in zip(objects, counts, strict=True) if count - added != explained[key]]
    unused = objects.keys() - used
    for key in used:
        reached = unused.intersection(map(id, gc.get_referents(objects[key])))
        unused -= reached
        used.extend(reached)
    return unused


_holders = _Holders()


def weak_reference(value: Any) -> Reference:
    try:
        return weakref.ref(value)
    except TypeError:
        return _holders.add(value)


def release_unused() -> None:
    """A full garbage collection does this too, but is rare. Hold no lock, because the objects' finalizers run."""
    _holders.sweep_if_due()
