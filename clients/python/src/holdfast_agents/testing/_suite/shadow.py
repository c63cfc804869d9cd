"""A copy-on-write view of the files, in which the repetitions of a call change nothing that the user has."""

from __future__ import annotations

import contextlib
import errno
import functools
import hashlib
import io
import os
import pathlib
import shutil
import sys
import tempfile
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

from .._race_callers import current_part
from .._race_host import Message
from .isolation import WRITING_FLAGS, absolute, is_device
from .patching import rebind
from .setting import Setting
from .shared import SharedTables
from .sites import Project

_READERS: tuple[str, ...] = ("stat", "lstat", "access", "listxattr", "getxattr")
_CHANGERS: tuple[str, ...] = ("chmod", "chown", "utime", "setxattr", "truncate")
_MOST_STEPS: int = 6
_LONGEST_TEXT: int = 64_000


class _Entries(Iterator[Any]):
    """What `os.scandir` returns."""

    def __init__(self, entries: list[Any]) -> None:
        self._entries: Iterator[Any] = iter(entries)

    def __next__(self) -> Any:
        return next(self._entries)

    def __enter__(self) -> _Entries:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._entries = iter([])


class Shadow:
    """It lives in a fork. A path that a call has changed is *moved*: it and all below it are kept under `_root`."""

    def __init__(self, setting: Setting) -> None:
        self._setting: Setting = setting
        self._root: str = os.path.join(setting.directory, "files")
        self._temporary: str = os.path.join(setting.directory, "tmp")
        self._shared: SharedTables = setting.effects.shared
        """It has the paths that are `moved`, the files `before` the run, and the lines that are their `creators`."""
        self._lasting: SharedTables = SharedTables()
        """Its `scratch` has the lines that create files which a call removes again. A crash may leave those."""
        self._steps: dict[str, Counter[str]] = {}
        self._is_inside = threading.local()
        self._changing = threading.RLock()

    @classmethod
    def install(cls, setting: Setting) -> None:
        shadow = cls(setting)
        handlers: dict[str, Callable[..., Any]] = {
            **dict.fromkeys(_READERS, shadow._read),
            **dict.fromkeys(_CHANGERS, shadow._change),
            **dict.fromkeys(("remove", "unlink", "rmdir"), shadow._remove),
            **dict.fromkeys(("rename", "replace", "link", "symlink"), shadow._rename),
            **dict.fromkeys(("listdir", "scandir"), shadow._list),
            "readlink": shadow._read_link,
            "mkdir": shadow._make_folder,
            "open": shadow._open_descriptor,
        }
        replacements: dict[Any, Any] = {
            getattr(os, name): shadow._guarded(handler, getattr(os, name)) for name, handler in handlers.items()
        }
        replacements[io.open] = shadow._guarded(shadow._open, io.open)  # noqa: UP020
        rebind(setting.objects, replacements)
        # Before Python 3.11, pathlib keeps these functions in a class.
        accessor: Any = getattr(pathlib, "_NormalAccessor", None)
        for name in [*handlers] if accessor else []:
            setattr(accessor, name, staticmethod(io.open if name == "open" else getattr(os, name)))  # noqa: UP020
        # Libraries in C get the paths of temporary files, so those must be real.
        tempfile.tempdir = shadow._temporary
        sys.dont_write_bytecode = True
        setting.before_run.append(shadow._reset)
        setting.before_call.append(lambda: shadow._steps.update({current_part.get(): Counter()}))
        setting.changed_files = shadow._changes

    def _guarded(self, handler: Callable[..., Any], original: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(original)
        def guarded(*arguments: Any, **named: Any) -> Any:
            if vars(self._is_inside):
                return original(*arguments, **named)
            return handler(original, *arguments, **named)

        return guarded

    @contextlib.contextmanager
    def _inside(self) -> Iterator[None]:
        """In the block, the functions of `os` see the real files."""
        with self._changing:
            self._is_inside.now = True
            try:
                yield
            finally:
                del self._is_inside.now

    def _reset(self) -> None:
        with self._inside():
            for folder in (self._root, self._temporary):
                shutil.rmtree(folder, ignore_errors=True)
                os.mkdir(folder)
            for path, state in sorted(self._setting.files_before().items()):
                if (state is True and os.path.isdir(path)) or (state is None and not os.path.lexists(path)):
                    continue
                parent: str = os.path.dirname(path)
                if state is not None or os.path.isdir(self._actual(parent)):
                    os.makedirs(self._root + (path if state is True else parent), exist_ok=True)
                self._shared.put("moved", path)
                if isinstance(state, bytes):
                    pathlib.Path(self._root + path).write_bytes(state)
            for path, description in self._contents().items():
                self._shared.put("before", path, description)

    def _changes(self) -> list[Message]:
        """Return the files that have come, with a count of 1, and those that have gone, with -1."""
        with self._inside():
            after: dict[str, Message] = self._contents()
        changes: list[Message] = []
        before: dict[str, Message] = self._shared["before"]
        creators: dict[str, str | None] = self._shared["creators"]
        for path in after.keys() | before.keys():
            if after.get(path) != before.get(path) and creators.get(path) not in self._lasting["scratch"]:
                versions: list[tuple[Message | None, int]] = [(after.get(path), 1), (before.get(path), -1)]
                changes += [{"fields": fields, "count": count} for fields, count in versions if fields]
        return changes

    def _contents(self) -> dict[str, Message]:
        files = (os.path.join(folder, name) for folder, _, names in os.walk(self._root) for name in names)
        return {path: self._describe(path) for path in (file.removeprefix(self._root) for file in files)}

    def _describe(self, path: str) -> Message:
        file = pathlib.Path(self._root + path)
        content: bytes = os.fsencode(os.readlink(file)) if file.is_symlink() else file.read_bytes()
        is_text: bool = len(content) < _LONGEST_TEXT and b"\0" not in content
        return {
            "path": self._setting.effects.project.path(path) or path,
            "size": str(len(content)),
            "content": content.decode(errors="replace") if is_text else f"binary:{hashlib.sha256(content).hexdigest()}",
        }

    def _logical(self, path: Any, folder: int | None = None) -> str | None:
        """Return the absolute path as the application means it, or None for what is not shadowed."""
        if isinstance(path, int):
            return None
        with self._inside():
            whole: str = absolute(path, folder).removeprefix(self._root)
        return None if is_device(whole) or whole.startswith(self._setting.directory + os.sep) else whole

    def _is_moved(self, path: str) -> bool:
        moved: dict[str, bool] = self._shared["moved"]
        while path not in moved and path != (parent := os.path.dirname(path)):
            path = parent
        return path in moved

    def _actual(self, path: str) -> str:
        return self._root + path if self._is_moved(path) else path

    def _move(self, path: str) -> str:
        """Copy a path into the shadow, and return where it is now. Call it inside."""
        if not self._is_moved(path):
            if not os.path.isdir(parent := os.path.dirname(path)):
                raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), path)
            os.makedirs(self._root + parent, exist_ok=True)
            if os.path.isdir(path):
                os.makedirs(self._root + path, exist_ok=True)
                for name in os.listdir(path):
                    self._move(os.path.join(path, name))
            elif os.path.isfile(path):
                shutil.copy2(path, self._root + path)
                self._shared.put("before", path, self._describe(path))
            self._shared.put("moved", path)
        return self._root + path

    def _step(self, verb: str, path: str) -> None:
        """A line that changes many files, as `rmtree` does, is held only before the first ones."""
        project: Project = self._setting.effects.project
        steps: Counter[str] = self._steps.setdefault(current_part.get(), Counter())
        steps[site := str(project.present_site())] += 1
        self._setting.effects.check_alive()
        if steps[site] <= _MOST_STEPS:
            self._setting.effects.step("write", f"{verb} {project.path(path) or path}")

    def _read(self, original: Callable[..., Any], path: Any, *rest: Any, **named: Any) -> Any:
        whole: str | None = self._logical(path, named.get("dir_fd")) if self._shared["moved"] else None
        return original(path if whole is None else self._actual(whole), *rest, **named)

    def _read_link(self, original: Callable[..., Any], path: Any, **named: Any) -> Any:
        target: Any = self._read(original, path, **named)
        return target.removeprefix(self._root if isinstance(target, str) else os.fsencode(self._root))

    def _change(self, original: Callable[..., Any], path: Any, *rest: Any, **named: Any) -> Any:
        if (whole := self._logical(path, named.get("dir_fd"))) is None:
            return original(path, *rest, **named)
        self._setting.effects.check_alive()
        with self._inside():
            # The mode or the time of a folder is not worth a copy of all that it has.
            return None if os.path.isdir(self._actual(whole)) else original(self._move(whole), *rest, **named)

    def _make_folder(self, original: Callable[..., Any], path: Any, mode: int = 0o777, **named: Any) -> Any:
        if (whole := self._logical(path, named.get("dir_fd"))) is None:
            return original(path, mode, **named)
        self._setting.effects.check_alive()
        with self._inside():
            if os.path.lexists(self._actual(whole)):
                raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), path)
            return original(self._move(whole), mode)

    def _remove(self, original: Callable[..., Any], path: Any, **named: Any) -> None:
        if (whole := self._logical(path, named.get("dir_fd"))) is None:
            original(path, **named)
            return
        self._step("remove", whole)
        with self._inside():
            original(self._move(whole))
        self._note_removal(whole)

    def _rename(self, original: Callable[..., Any], src: Any, dst: Any, *rest: Any, **named: Any) -> None:
        is_link: bool = original.__name__ == "symlink"
        source: str | None = None if is_link else self._logical(src, named.get("src_dir_fd"))
        target: str | None = self._logical(dst, named.get("dst_dir_fd", named.get("dir_fd")))
        if source is None and target is None:
            original(src, dst, *rest, **named)
            return
        self._step(f"{original.__name__} to", target or os.fsdecode(dst))
        with self._inside():
            if is_link and os.path.isabs(src):
                src = self._actual(os.fsdecode(src))
            original(self._move(source) if source else src, self._move(target) if target else dst, *rest, **named)
        if source is not None and original.__name__ != "link":
            self._note_removal(source)

    def _note_removal(self, path: str) -> None:
        for created, site in self._shared["creators"].items():
            if site is not None and (created == path or created.startswith(path + os.sep)):
                self._lasting.put("scratch", site)
                self._shared.put("creators", created, None)

    def _list(self, original: Callable[..., Any], path: Any = ".") -> Any:
        whole: str | None = self._logical(".", path) if isinstance(path, int) else self._logical(path or ".")
        with self._inside():
            if whole is None or not any(whole == os.path.dirname(one) for one in self._shared["moved"]):
                return original(self._root + whole if whole and self._is_moved(whole) else path)
            entries: list[Any] = list(os.scandir(self._root + whole)) if os.path.isdir(self._root + whole) else []
            entries = [entry for entry in entries if self._is_moved(os.path.join(whole, entry.name))]
            if not self._is_moved(whole) or not os.path.isdir(self._root + whole):
                real = os.scandir(self._actual(whole) if isinstance(path, int) or self._is_moved(whole) else path)
                entries += [entry for entry in real if not self._is_moved(os.path.join(whole, entry.name))]
        return _Entries(entries) if original.__name__ == "scandir" else [entry.name for entry in entries]

    def _open_descriptor(self, original: Callable[..., Any], path: Any, flags: int, *rest: Any, **named: Any) -> Any:
        if not flags & WRITING_FLAGS or (whole := self._logical(path, named.get("dir_fd"))) is None:
            return self._read(original, path, flags, *rest, **named)
        if flags & os.O_TMPFILE == os.O_TMPFILE:
            return original(self._temporary, flags, *rest)
        return original(self._begin_writing(whole), flags, *rest, **named)

    def _open(self, original: Callable[..., Any], file: Any, mode: str = "r", *rest: Any, **named: Any) -> Any:
        # An opener calls `os.open` itself.
        whole: str | None = None if named.get("opener") else self._logical(file)
        if not set(mode) & set("wax+"):
            return original(
                file if whole is None or not self._is_moved(whole) else self._actual(whole), mode, *rest, **named
            )
        opened: Any = original(file if whole is None else self._begin_writing(whole), mode, *rest, **named)
        buffer: Any = getattr(opened, "buffer", opened)
        raw: Any = getattr(buffer, "raw", buffer)
        if whole is not None:
            raw.name = os.fspath(file)
        if (target := self._logical(".", raw.fileno())) is not None:
            self._hold_writes(raw, target)
        return opened

    def _begin_writing(self, path: str) -> str:
        self._step("open", path)
        site: str = str(self._setting.effects.project.present_site())
        with self._inside():
            if not os.path.lexists(moved := self._move(path)):
                self._shared.put("creators", path, site)
        return moved

    def _hold_writes(self, raw: Any, path: str) -> None:
        """A crash loses what is still in the file's buffer. The first two writes are steps, and so show a torn file."""
        write: Callable[[Any], Any] = raw.write
        steps: list[str] = ["write to", "write more to"]

        def held(data: Any) -> Any:
            self._setting.effects.check_alive()
            if steps:
                self._step(steps.pop(0), path)
            return write(data)

        raw.write = held
