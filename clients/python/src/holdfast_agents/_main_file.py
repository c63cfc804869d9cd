"""Finds the user's program, whose project has the local cluster wherever the program is started."""

from __future__ import annotations

import os
import sys
import sysconfig
import traceback

from ._frames import is_own


def _find() -> str | None:
    """Return the outermost file of the user that is importing this package, or else the user's script.

    Under a server such as uvicorn the script is the server's, and the importing file is the application.
    """
    launchers = {sysconfig.get_path("scripts"), sysconfig.get_path("scripts", "posix_user"), "/usr/bin"}
    importers = [frame.f_code.co_filename for frame, _ in traceback.walk_stack(sys._getframe())]
    for file in [*reversed(importers), getattr(sys.modules.get("__main__"), "__file__", None) or ""]:
        path = os.path.abspath(file)
        if is_own(file) and os.path.isfile(path) and os.path.dirname(path) not in launchers:
            return path
    return None


MAIN_FILE: str | None = _find()
