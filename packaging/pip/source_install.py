"""The build backend of `pip install .`: it compiles the program without optimisation, and puts it into the wheel.

The wheel is that of clients/python, which keeps all metadata. The hooks are those of PEP 517 and PEP 660.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from hatchling import build as hatch

ROOT: Path = Path(__file__).parents[2]
Settings = dict[str, Any] | None


def get_requires_for_build_wheel(config_settings: Settings = None) -> list[str]:
    """This is the first hook, so a missing library is reported before pip fetches anything else."""
    if sys.platform != "linux":
        sys.exit("Holdfast runs only on Linux. Work in a container, such as the one in .devcontainer.")
    run("scripts/setup.sh", "--check", "program")
    return []


def get_requires_for_build_editable(config_settings: Settings = None) -> list[str]:
    with in_package():
        further: list[str] = hatch.get_requires_for_build_editable()
    return get_requires_for_build_wheel() + further


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: Settings = None) -> str:
    """Lets pip resolve the other packages before the long compilation."""
    from hatchling.builders.wheel import WheelBuilder

    with in_package():
        builder = WheelBuilder(os.getcwd())
        folder = Path(metadata_directory, f"{builder.artifact_project_id}.dist-info")
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "METADATA").write_text(builder.config.core_metadata_constructor(builder.metadata), encoding="utf-8")
    return folder.name


def build_wheel(wheel_directory: str, config_settings: Settings = None, metadata_directory: str | None = None) -> str:
    with compiled_program(), in_package():
        name: str = hatch.build_wheel(str(ROOT / wheel_directory))
    return name


def build_editable(
    wheel_directory: str, config_settings: Settings = None, metadata_directory: str | None = None
) -> str:
    with compiled_program(), in_package():
        name: str = hatch.build_editable(str(ROOT / wheel_directory))
    return name


def build_sdist(sdist_directory: str, config_settings: Settings = None) -> str:
    sys.exit("Holdfast has no source distribution. Install it from its git URL, or build a wheel with --wheel.")


@contextmanager
def compiled_program() -> Iterator[None]:
    """Tells clients/python/hatch_build.py where the program is laid out, with its scenarios and licences."""
    # An installer that builds without isolation does not ask for the requirements.
    get_requires_for_build_wheel()
    run("scripts/build.sh", "--product", "holdfast")
    with tempfile.TemporaryDirectory(prefix="holdfast-wheel-") as prefix:
        run("scripts/install.sh", "--for-wheel", ".build/debug/holdfast", prefix)
        os.environ["HOLDFAST_WHEEL_PROGRAM"] = f"{prefix}/bin/holdfast"
        yield


@contextmanager
def in_package() -> Iterator[None]:
    os.chdir(ROOT / "clients/python")
    try:
        yield
    finally:
        os.chdir(ROOT)


def run(script: str, *arguments: str) -> None:
    """The script explains its own failure, and a traceback would only hide that."""
    if status := subprocess.run([ROOT / script, *arguments], cwd=ROOT, stdin=subprocess.DEVNULL).returncode:
        sys.exit(status)
