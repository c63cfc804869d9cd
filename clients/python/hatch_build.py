"""Puts the program that HOLDFAST_WHEEL_PROGRAM names into the wheel. Without it the wheel is pure Python."""

import os
import platform
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class ProgramHook(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if program := os.environ.get("HOLDFAST_WHEEL_PROGRAM"):
            build_data["shared_scripts"][program] = "holdfast"
            build_data["tag"] = f"py3-none-linux_{platform.machine()}"
            build_data["pure_python"] = False
            # An installed program has its licence, and those of the packages that are linked into it, beside it.
            documents = Path(program).parent.parent / "share/doc/holdfast"
            for name in ("LICENSE", "third-party-licences"):
                if (documents / name).exists():
                    build_data["extra_metadata"][str(documents / name)] = name
