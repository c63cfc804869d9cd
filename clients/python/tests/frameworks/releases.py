"""The folders of Tests/Released, as Tests/Project/ReleasedTests/Interface/Baseline.swift sees them."""

import json
import os
import random
import socket
import subprocess
from contextlib import suppress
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


def pack(sample, name, otherwise):
    file = file_to_record(name, otherwise)
    neutral = ["--sort=name", "--owner=0", "--group=0", "--mtime=2026-01-01", "--exclude=redis.*", "--exclude=lock"]
    output("tar", "-czf", file, "-C", sample, *neutral, ".")
    return file


def unpack(file, directory):
    directory.mkdir()
    output("tar", "-xzf", file, "-C", directory)
    if (cluster := directory / "cluster/cluster.json").exists():
        # A Redis Cluster insists on its recorded port, which may be in use here.
        state = json.loads(cluster.read_text())
        state["members"][-1]["port"] = free_port()
        cluster.write_text(json.dumps(state))


def free_port():
    """A node of a Redis Cluster also needs the port that is 10,000 higher."""
    for port in random.sample(range(10_000, 20_000), 100):
        with suppress(OSError), socket.socket() as first, socket.socket() as second:
            first.bind(("127.0.0.1", port))
            second.bind(("127.0.0.1", port + 10_000))
            return port
    raise OSError("no free port was found")


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout


def holdfast(*words):
    return output(find_program(), *words)
