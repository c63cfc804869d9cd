"""Finds the program `holdfast`."""

from __future__ import annotations

import os
import shutil
import sysconfig

from .errors import ProgramNotFound

PROTOCOL = 1
RELEASE = "0.1.0"
GREETING = {"protocol": PROTOCOL, "client": f"holdfast-agents {RELEASE}"}


def find_program(given: str | os.PathLike[str] | None = None) -> str:
    """Return the given program, or HOLDFAST_PROGRAM, or the one that came with the wheel, or the one in PATH."""
    chosen = given or os.environ.get("HOLDFAST_PROGRAM")
    if chosen:
        if found := shutil.which(chosen):
            return found
        raise ProgramNotFound(f"{os.fspath(chosen)} is no program: give the path of holdfast, also in HOLDFAST_PROGRAM")
    if found := shutil.which("holdfast", path=sysconfig.get_path("scripts")) or shutil.which("holdfast"):
        return found
    raise ProgramNotFound(
        "the program holdfast is not in PATH: install it, or the wheel of holdfast-agents that carries it, or set "
        "HOLDFAST_PROGRAM to its path"
    )
