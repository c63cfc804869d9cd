"""Finds the line of the application that sends a command, has an effect or raises an error."""

from __future__ import annotations

import functools
import linecache
import re
import sys
import traceback
from collections.abc import Iterable
from pathlib import Path
from types import FrameType

from .._race_callers import CARRIERS, LIBRARIES
from .._race_host import Message

_TEST_FILE: re.Pattern[str] = re.compile(r"(^|/)(tests?/|tests?\.py$|test_[^/]*$|[^/]*_tests?\.py$|conftest\.py$)")
_RUNNERS: frozenset[str] = frozenset(
    {"holdfast_agents", "celery", "dramatiq", "fastapi", "huey", "kombu", "mock", "rest_framework", "rq"}
)
# The frames beyond these belong to middleware, which only passes the request on.
_DISPATCHERS: tuple[str, ...] = ("django.core.handlers.", "starlette.routing")
_GENERIC_VIEWS: tuple[str, ...] = ("django.contrib.", "django.views.", "rest_framework.")


class Project:
    """The files below pytest's root folder."""

    def __init__(self, root: Path) -> None:
        self._root: Path = root
        self.path = functools.cache(self._path)

    def _path(self, file: str) -> str | None:
        """Return the path from the root, or None for a file of Python or of an installed package."""
        path = Path(file)
        if file.startswith(LIBRARIES) or {"site-packages", "dist-packages"} & set(path.parts):
            return None
        return str(path.relative_to(self._root)) if path.is_relative_to(self._root) else None

    def is_application(self, file: str) -> bool:
        return (path := self.path(file)) is not None and not _TEST_FILE.search(path)

    def present_site(self, helpers: str | None = None) -> Message | None:
        """Files with the word `helpers` in their names are passed over, unless no other one has a frame."""
        frames: list[tuple[FrameType, int]] = list(traceback.walk_stack(sys._getframe()))
        # SQLAlchemy runs the statements of a coroutine in a greenlet, whose stack does not have the coroutine.
        if (greenlet := sys.modules.get("greenlet")) and (parent := greenlet.getcurrent().parent) and parent.gr_frame:
            frames += traceback.walk_stack(parent.gr_frame)
        callers = [one for one in frames if helpers and helpers not in Path(one[0].f_code.co_filename).name]
        return self._innermost(callers) or self._innermost(frames)

    def site_of(self, error: BaseException) -> Message | None:
        return self._innermost(reversed(list(traceback.walk_tb(error.__traceback__))))

    def _innermost(self, frames: Iterable[tuple[FrameType, int]]) -> Message | None:
        """Prefer the project's own code to its tests, and those to an installed application or a generic view."""
        candidates: list[tuple[int, str, FrameType, int]] = []
        overrides: list[FrameType] = []
        callee: str = ""
        for frame, line in frames:
            if frame.f_code.co_name == callee:
                overrides.append(frame)
            callee = frame.f_code.co_name
            file: str = frame.f_code.co_filename
            module: str = str(frame.f_globals.get("__name__"))
            package: str = module.partition(".")[0]
            if module.startswith(_DISPATCHERS):
                break
            if (path := self.path(file)) is not None:
                candidates.append((0 if self.is_application(file) else 1, path, frame, line))
            elif package not in _RUNNERS | sys.stdlib_module_names and not CARRIERS.fullmatch(package):
                candidates.append((2, module.replace(".", "/") + ".py", frame, line))
            elif module.startswith(_GENERIC_VIEWS):
                candidates.append((3, module.replace(".", "/") + ".py", frame, line))
        if not candidates:
            return None
        _, path, frame, _ = min(candidates, key=lambda candidate: candidate[0])
        innermost: str = f"{path}:{frame.f_code.co_name}"
        # The line `super().save()` is the same for all callers of a model.
        _, path, frame, line = min(candidates, key=lambda candidate: (candidate[0], candidate[2] in overrides))
        code: str = linecache.getline(frame.f_code.co_filename, line or 0).strip()
        return {"file": path, "line": line or 0, "function": frame.f_code.co_name, "code": code, "innermost": innermost}
