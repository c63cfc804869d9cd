"""Puts the program that HOLDFAST_WHEEL_PROGRAM names into the wheel. Without it the wheel is pure Python.

HOLDFAST_WHEEL_PLATFORM, such as `manylinux_2_34`, says where that program runs.
"""

import os
import platform
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class ProgramHook(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if program := os.environ.get("HOLDFAST_WHEEL_PROGRAM"):
            build_data["shared_scripts"][program] = "holdfast"
            build_data["tag"] = f"py3-none-{os.environ.get('HOLDFAST_WHEEL_PLATFORM', 'linux')}_{platform.machine()}"
            build_data["pure_python"] = False
            prefix = Path(program).parent.parent
            # The program looks for its server and its scenarios there, also in the prefix that pip installs into.
            for folder in ("libexec/holdfast", "share/holdfast"):
                if (prefix / folder).exists():
                    build_data["shared_data"][str(prefix / folder)] = folder
            for name in ("LICENSE", "third-party-licences"):
                if (document := prefix / "share/doc/holdfast" / name).exists():
                    build_data["extra_metadata"][str(document)] = name
