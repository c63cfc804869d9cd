"""Records what a tool changes in its `context` or `deps`, and makes the same changes when the call is replayed.

Only changes are stored, so the clients and credentials that such an object brings along never are.
"""

# Which changes are not stored:
#
# - Of some changes only the place is stored, and a replay that lacks them stops there. This happens if the new value
#   is not storable or contains one of the run's secrets. It also happens if the field has `repr=False` or a name such
#   as `password` or `token`.
# - If other runs of the same process can reach an object in `context` or `deps`, its changes are not stored either,
#   and the log warns of that. So give each run its own objects. Runs that do not overlap may share an object if they
#   belong to the same conversation, or if they have no conversation and get the same `deps` object.
# - If a tool puts a shared object into one of the run's own, as in `deps.plan = PLANS["pro"]`, that change is stored.
#   A replay puts a copy there.

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import logging
import threading
from collections import OrderedDict
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import holdfast_agents as hf

from .._values.encoding import is_model
from .._values.losses import announce_loss, is_global, loss
from .._values.references import Reference, weak_reference
from .._values.results import record, replay
from .._values.snapshots import Path, Snapshot, is_record
from .masks import masked
from .shared_objects import claim

STATE: str = "state"
"""The member of a tool's envelope that has its changes, as JSON text."""
_REMEMBERED: int = 1000
_log: logging.Logger = logging.getLogger("holdfast_agents")
# The objects of this process that have a change already. Runs may share one, and a replay must not turn it back.
_changed: OrderedDict[tuple[str, str, Path], Reference] = OrderedDict()
_changed_lock: threading.Lock = threading.Lock()


@dataclass(frozen=True)
class KeptState:
    """The object that a framework gives to each tool."""

    name: str
    """The framework's word for it."""
    root: Any
    is_callers: bool = True
    """Whether it is the object that the run's caller gave, and not that of an inner agent."""

    @contextlib.contextmanager
    def watched(self, run: hf.Run, tool: str, key: str) -> Iterator[dict[str, str]]:
        """Encloses a tool's function. The yielded dictionary then has the members for the call's envelope."""
        members: dict[str, str] = {}
        before: Snapshot = Snapshot.of(self.root)
        self._shared_objects(run, before)
        yield members
        after: Snapshot = Snapshot.of(self.root)
        shared: dict[int, Any] = self._shared_objects(run, after)
        changes: list[Any] = []
        lost: list[Any] = []
        for path in before.changed_among(shared, after):
            _warn_of_sharing(f"the tool {tool}", self._place(path))
        for path, owner, new in before.changes(after, ignored=shared):
            is_in_place: bool = new is not None and new.value is owner
            if (written := [] if new is None else _written(run, new)) is not None:
                changes.append([path, is_in_place, *written])
            elif self._is_runs_own(path):
                announce_loss(tool, self._place(path))
                lost.append([path, is_in_place, tool])
            _remember((run.id, key, path), owner)
        if changes or lost:
            members[STATE] = json.dumps({"key": key, "callers": self.is_callers, "changes": changes, "lost": lost})

    def restore(self, run: hf.Run, text: str) -> None:
        if reason := self._restore(run.id, text, self._shared_objects(run, Snapshot.of(self.root))):
            raise run._execution.diverge(reason)

    def _place(self, path: Path) -> str:
        return ".".join(map(str, (self.name, *path)))

    def _is_runs_own(self, path: Path) -> bool:
        """False if a module has an object on this path, or if today's class no longer has the field."""
        value: Any = self.root
        for name in path:
            if is_global(value) or is_record(value) and not hasattr(value, str(name)):
                return False
            value = value.get(name) if isinstance(value, dict) else getattr(value, str(name), None)
        return not is_global(value)

    def _shared_objects(self, run: hf.Run, snapshot: Snapshot) -> dict[int, Any]:
        """Those that other runs can reach, by their ids. A place that refers to one can still be the run's own."""
        objects: dict[int, Any] = {id(value): value for value in snapshot.objects()}
        return {key: objects[key] for key in claim(run, self.root, objects.values())}

    def _restore(self, run: str, text: str, shared: dict[int, Any]) -> str | None:
        """Returns the reason if the object still lacks a change."""
        state: dict[str, Any] = json.loads(text)

        def lacking_owner(path: Path, is_in_place: bool) -> Any:
            owners = list(itertools.accumulate(path if is_in_place else path[:-1], _part, initial=self.root))
            if depths := [depth for depth, owner in enumerate(owners) if id(owner) in shared]:
                _warn_of_sharing("a replayed tool", self._place(path[: depths[0]]))
                return None
            return None if _has((run, state["key"], tuple(path)), owners[-1]) else owners[-1]

        path: Path = ()
        try:
            for path, is_in_place, *written in state["changes"]:
                if (owner := lacking_owner(path, is_in_place)) is not None:
                    _change(owner, None if is_in_place else path[-1], written)
                    _remember((run, state["key"], tuple(path)), owner)
            for path, is_in_place, tool in state.get("lost", ()):
                if self._is_runs_own(path) and lacking_owner(path, is_in_place) is not None:
                    return loss(tool, self._place(path))
        except (AttributeError, LookupError, TypeError, ValueError) as error:
            return f"a tool's change of {self._place(path)} does not fit today's object: {error!r}"
        return None

    def restore_all(self, run: str, journal: list[dict[str, Any]]) -> None:
        """For an agent that does not ask for its finished calls again."""
        current: hf.Run | None = hf.current_run()
        shared: dict[int, Any] = {} if current is None else self._shared_objects(current, Snapshot.of(self.root))
        for entry in journal:
            result: Any = entry["data"].get("result") if entry["kind"] == "ended" else None
            has_changes: bool = isinstance(result, dict) and result.keys() >= {"$returned", STATE}
            if has_changes and json.loads(result[STATE])["callers"]:
                reason: str | None = self._restore(run, result[STATE], shared)
                if reason and current is not None and current.id == run:
                    raise current._execution.diverge(reason)


@functools.lru_cache(1000)
def _warn_of_sharing(who: str, place: str) -> None:
    _log.warning(
        "%s has changed for %s, but other runs can reach that object too. So the change is neither stored nor brought "
        "back after a crash or an approval: give each run an object of its own, or keep it in a store of your own",
        place,
        who,
    )


def _written(run: hf.Run, new: Snapshot) -> list[Any] | None:
    if new.has_secret:
        return None
    # Whatever goes wrong here, the tool has had its effect, and its result must be recorded.
    with contextlib.suppress(Exception):
        text: str = json.dumps(written := list(record(new.value, object, "a tool's change")), ensure_ascii=False)
        if masked(run, text) == text:
            return written
    return None


def _has(change: tuple[str, str, Path], owner: Any) -> bool:
    with _changed_lock:
        return change in _changed and _changed[change]() is owner


def _remember(change: tuple[str, str, Path], owner: Any) -> None:
    with _changed_lock:
        _changed[change] = weak_reference(owner)
        if len(_changed) > _REMEMBERED:
            _changed.popitem(last=False)


def _part(owner: Any, name: Any) -> Any:
    return owner[name] if isinstance(owner, dict) else getattr(owner, name)


def _change(owner: Any, name: Any, written: list[Any]) -> None:
    """Without a name the owner's content is replaced, and without a value the name is deleted."""
    value: Any = replay(written[0], written[1], object) if written else None
    if name is None and isinstance(owner, (list, dict, set)):
        owner.clear()
        (owner.extend if isinstance(owner, list) else owner.update)(value)
    elif name is None:
        vars(owner).update(vars(value))
    elif not written and isinstance(owner, dict):
        owner.pop(name, None)
    elif not written:
        delattr(owner, name)
    elif isinstance(owner, dict):
        owner[name] = value
    else:
        (setattr if is_model(type(owner)) else object.__setattr__)(owner, name, value)  # A dataclass may be frozen.
