"""Tells the branches of a run's code apart, because a write rests on the reads of its own branch.

Each task and each thread is a branch. Tasks may begin in another order after a crash, so a branch gets its name from
the first step that needs one. Equal steps are matched in the order in which they are asked for, and so are the names.
"""

from __future__ import annotations

import hashlib
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any
from weakref import ref

from .. import _strict_reads
from .recording import setting

_MOST_PREDECESSORS: int = 32


@dataclass(eq=False)
class _Branch:
    owner: Branches
    parent: _Branch | None
    path: str | None = None
    is_scope: bool = False
    predecessors: tuple[str, ...] = ()
    """The paths of the branches that had ended when this one began."""
    work: ref[Any] | None = None
    """Its task, or the future of its thread."""
    running: list[_Branch] = field(default_factory=list)
    """The branches below it that have names, until they are found to have ended."""
    ended: list[str] = field(default_factory=list)

    def seen_branches(self) -> tuple[str, ...]:
        """The paths of the branches whose results the code of this one may have by now."""
        for branch in self.running.copy():
            if branch.work is not None and ((work := branch.work()) is None or work.done()):
                with suppress(ValueError):  # A finalizer has started a task meanwhile, which has moved it.
                    self.running.remove(branch)
                    self.ended.append(branch.path or "")
        if len(self.ended) > _MOST_PREDECESSORS:
            # Its own path stands for all branches below it.
            self.ended[: -_MOST_PREDECESSORS // 2] = [self.path or ""]
        outer = self.parent.seen_branches() if self.is_scope and self.parent else self.predecessors
        return (*outer, *self.ended)


_current: ContextVar[_Branch | None] = ContextVar("holdfast_branch", default=None)


class Branches:
    """The branches of one execution."""

    def __init__(self) -> None:
        self._root: _Branch = _Branch(self, None, "")
        self._counts: Counter[str] = Counter()
        # The garbage collector can run a finalizer under this lock, and those of HTTP clients start a task.
        self._lock = threading.RLock()
        self._is_followed: bool = False

    def enter(self) -> None:
        """Call this in the task or the thread of the run's code. Without it, all steps belong to one branch."""
        self._is_followed = True
        _current.set(self._root)

    def path(self, identity: object) -> str:
        """The names of the caller's branch and of those above it. `identity` stands for the step that asks."""
        if not self._is_followed:
            return ""
        branch = self._own()
        with self._lock:
            unnamed: list[_Branch] = []
            while branch.path is None and branch.parent is not None:
                unnamed.append(branch)
                branch = branch.parent
            path: str = branch.path or ""
            for branch in reversed(unnamed):
                stem: str = f"{path} {identity}"
                self._counts[stem] += 1
                branch.path = path = below(path, f"{stem} {self._counts[stem]}", branch.is_scope)
                if branch.parent is not None and not branch.is_scope and _strict_reads.can_repeat():
                    branch.parent.running.append(branch)
            return path

    def known_path(self) -> str:
        """Like `path`, for a step that reads nothing. It names no branch, because runs that wait have their names."""
        if not self._is_followed:
            return ""
        branch = self._own()
        while branch.path is None and branch.parent is not None:
            branch = branch.parent
        return branch.path or ""

    def predecessors(self) -> list[str]:
        return list(self._own().predecessors) if self._is_followed else []

    @contextmanager
    def scope(self) -> Iterator[None]:
        outer = self._own()
        with setting(_current, _Branch(self, outer, is_scope=True, predecessors=outer.predecessors)):
            yield

    def _own(self) -> _Branch:
        if (branch := _current.get()) is None or branch.owner is not self:
            _current.set(branch := _Branch(self, self._root))
        return branch


def below(path: str, name: str, is_scope: bool = False) -> str:
    """The path of an author whose parent has `path`."""
    own = hashlib.sha256(name.encode(errors="replace")).hexdigest()[:10]
    return f"{path}/{'~' if is_scope else ''}{own}".removeprefix("/")


def fork() -> _Branch | None:
    """Begin a branch below that of the current context."""
    if (parent := _current.get()) is None:
        return None
    with parent.owner._lock:
        _current.set(branch := _Branch(parent.owner, parent, predecessors=parent.seen_branches()))
    return branch


def attach(branch: _Branch | None, work: Any) -> None:
    """Tell a new branch its task or its future."""
    if branch is not None:
        branch.work = ref(work)
