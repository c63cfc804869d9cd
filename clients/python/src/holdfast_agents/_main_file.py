"""Finds the user's program, whose project has the local cluster wherever the program is started."""

from __future__ import annotations

import os
import sys
import sysconfig
import traceback

from ._frames import is_own


def _files() -> list[str]:
    """Return the files that are importing this package, the outermost first."""
    frames = [frame.f_code.co_filename for frame, _ in traceback.walk_stack(sys._getframe())]
    return [os.path.abspath(file) for file in reversed(frames) if os.path.isfile(file)]


def _main_file() -> str | None:
    """Return the outermost file of the user that is importing this package, or else the user's script.

    Under a server such as uvicorn the script is the server's, and the importing file is the application.
    """
    launchers = {sysconfig.get_path("scripts"), sysconfig.get_path("scripts", "posix_user"), "/usr/bin"}
    script: str = os.path.abspath(getattr(sys.modules.get("__main__"), "__file__", None) or "")
    files = [file for file in (*_files(), script) if is_own(file) and os.path.isfile(file)]
    return next((file for file in files if os.path.dirname(file) not in launchers), None)


def _importing_file() -> str | None:
    """Return the file whose `import` loads this package. It may be installed, and so not count as the user's."""
    ours: str = os.path.dirname(__file__) + os.sep
    return next((file for file in reversed(_files()) if not file.startswith(ours)), None)


_FOUND: dict[str, str | None] = {"--main-file": _main_file(), "--importing-file": _importing_file()}
PROGRAM_OPTIONS: list[str] = [f"{option}={file}" for option, file in _FOUND.items() if file]
