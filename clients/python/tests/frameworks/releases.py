"""The folders of Tests/Released, as Tests/ReleasedTests/Interface/Baseline.swift sees them."""

import os
import subprocess
from pathlib import Path

import pytest
from support import PATIENCE

from holdfast_agents._program import find_program

FOLDERS = Path(__file__).parents[4] / "Tests/Released"
RECORDING = os.environ.get("HOLDFAST_RECORD_RELEASE")
"""The name under which `make record-release` records the present build."""


def files(name):
    """The file of each release that has one, as parameters of a test."""
    found = [path for path in sorted(FOLDERS.glob(f"*/{name}")) if path.parent.name != RECORDING]
    assert found or RECORDING, f"no release has {name}"
    return [pytest.param(path, id=f"{path.parent.name}/{name}") for path in found]


def file_to_record(name, otherwise):
    folder = FOLDERS / RECORDING if RECORDING else otherwise
    folder.mkdir(exist_ok=True)
    return folder / name


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout


def holdfast(*words):
    return output(find_program(), *words)
