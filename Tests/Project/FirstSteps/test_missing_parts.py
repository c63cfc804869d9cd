"""`pip install .` says what is missing before it compiles anything, and installs no system package."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


def path_without(hidden, folder):
    """Returns a PATH with all programs of this machine, but for those whose names begin with one of `hidden`."""
    for directory in map(Path, os.environ["PATH"].split(os.pathsep)):
        for program in directory.glob("*"):
            if not program.name.startswith(hidden) and not (folder / program.name).is_symlink():
                (folder / program.name).symlink_to(program)
    return str(folder)


@pytest.mark.parametrize(
    ("hidden", "installer", "advice"),
    [
        (("swift",), "apt-get", "https://www.swift.org/install/"),
        (("redis-server", "valkey-server"), "apt-get", "apt-get install --yes --no-install-recommends redis-server"),
        (("redis-server", "valkey-server"), "dnf", "sudo dnf install valkey"),
    ],
)
def test_the_error_says_how_to_install_it(hidden, installer, advice, tmp_path):
    path = path_without((*hidden, "apt-get", "dnf"), tmp_path)
    (tmp_path / installer).write_text(f"#!/bin/sh\ntouch {tmp_path}/was-called\n")
    (tmp_path / installer).chmod(0o755)
    variables = os.environ | {"PATH": path, "HOLDFAST_REDIS_SERVER": ""}
    command = [sys.executable, "-m", "pip", "install", "--dry-run", ROOT]
    ended = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=300)
    assert ended.returncode != 0 and advice in ended.stderr and "Traceback" not in ended.stderr, ended.stderr
    assert not (tmp_path / "was-called").exists()


@pytest.mark.parametrize(("version", "status"), [("5.0.14", 1), ("6.0.16", 1), ("6.2.0", 0), ("10.0.1", 0)])
def test_a_redis_that_is_too_old_is_named(version, status, tmp_path):
    (tmp_path / "redis-server").write_text(f"#!/bin/sh\necho 'Redis server v={version} sha=00000000:0 bits=64'\n")
    (tmp_path / "redis-server").chmod(0o755)
    variables = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOLDFAST_REDIS_SERVER": ""}
    command = [ROOT / "scripts/setup.sh", "--check", "program"]
    ended = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=300)
    assert (ended.returncode, "Redis 6.2 or later" in ended.stderr) == (status, status == 1)
