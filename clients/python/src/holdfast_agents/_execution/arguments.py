"""Records what a step changes in its arguments, because a replay skips the step and must make the same changes."""

from __future__ import annotations

from typing import Any

from .._values.encoding import SCALARS, to_json
from .._values.losses import announce_loss, is_global, loss
from .._values.results import record, replay
from .._values.snapshots import Snapshot, is_record
from ..steps import Step

# A step must not get much slower for this check, so a larger object is watched only in part.
_MOST_VALUES: int = 200


class WatchedArguments:
    """The arguments of a step before its first attempt."""

    def __init__(self, step: Step) -> None:
        self._step: Step = step
        given = {place: value for place, value in _by_place(step).items() if type(value) not in SCALARS}
        # A replay finds the step by these values, so they are the run's own, and a change may be put back.
        is_shown: bool = "arguments" not in step._options
        self._data = {place: _shown(value) for place, value in given.items() if is_shown and _is_data(value)}
        self._objects = {place: Snapshot.of(given[place], _MOST_VALUES) for place in given.keys() - self._data.keys()}

    def added_to(self, answer: dict[str, Any]) -> dict[str, Any]:
        """Add the new values of changed arguments to an attempt's answer. Raises `NotStorable`, as a result does."""
        given, name = _by_place(self._step), self._step.name
        lost: list[str] = [
            place
            for place, before in self._objects.items()
            if next(before.changes(Snapshot.of(before.value, _MOST_VALUES)), None) and not is_global(before.value)
        ]
        for place in lost:
            announce_loss(name, f"its argument {place}")
        changes = {
            place: record(given[place], object, f"the changed argument {place} of {name}")
            for place, before in self._data.items()
            if _shown(given[place]) != before
        }
        notes = {kind: found for kind, found in {"changed": changes, "lost": lost}.items() if found}
        return answer | {"type": answer.get("type", {}) | notes} if notes else answer


def restore_arguments(step: Step, notes: dict[str, Any]) -> str | None:
    """Repeat the changes that `WatchedArguments` has noted. Returns the reason if the replay must not go on."""
    given = _by_place(step)
    for place in notes.get("lost", ()):
        if place in given and not is_global(given[place]):
            return loss(step.name, f"its argument {place}")
    for place, (data, shape) in notes.get("changed", {}).items():
        if place in given:
            _assign(given[place], replay(data, shape, object))
    return None


def _by_place(step: Step) -> dict[str, Any]:
    return {str(place): value for place, value in enumerate(step._args, 1)} | step._kwargs


def _is_data(value: Any) -> bool:
    return isinstance(value, (list, dict, set)) or is_record(value) and hasattr(value, "__dict__")


def _shown(value: Any) -> Any:
    return to_json(value, "an argument", lenient=True)


def _assign(old: Any, new: Any) -> Any:
    """Give `old` the content of `new`, so that other references to it and to its named parts see the change."""
    # A `defaultdict` is stored as a plain one.
    is_alike = isinstance(old, type(new)) if type(new) in (list, dict, set) else type(old) is type(new)
    if not (is_alike and _is_data(old)):
        return new
    if isinstance(old, (list, set)):
        old.clear()
        (old.extend if isinstance(old, list) else old.update)(new)
    elif isinstance(old, dict):
        merged = {name: _assign(old.get(name), part) for name, part in new.items()}
        old.clear()
        for name, part in merged.items():
            old[name] = part
    else:
        _assign(vars(old), vars(new))
    return old
