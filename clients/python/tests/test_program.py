"""What goes wrong before the first request."""

import subprocess
import sysconfig

import pytest

import holdfast_agents as hf
from holdfast_agents import _program


def test_a_missing_program_is_named(monkeypatch, tmp_path):
    monkeypatch.delenv("HOLDFAST_PROGRAM", raising=False)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(sysconfig, "get_path", lambda _: str(tmp_path))
    with pytest.raises(hf.ProgramNotFound, match="not in PATH.*HOLDFAST_PROGRAM"):
        hf.Client().info("run")


def test_another_protocol_is_refused(monkeypatch):
    monkeypatch.setitem(_program.GREETING, "protocol", 99)
    with pytest.raises(hf.VersionMismatch, match="version 99 .* version 1: install the same release"):
        hf.Client().info("run")


def test_a_program_without_the_command_is_too_old(tmp_path):
    program = tmp_path / "holdfast"
    program.write_text("#!/bin/sh\nexit 2\n")
    program.chmod(0o755)
    with pytest.raises(hf.VersionMismatch, match="older than this package"):
        hf.Client(program=program).info("run")


def test_a_missing_cluster_names_the_next_step(tmp_path):
    with hf.Client(directory=tmp_path) as client, pytest.raises(hf.Unavailable, match="set HOLDFAST_STORE"):
        client.info("run")


def test_the_package_has_the_release_of_the_program():
    assert subprocess.check_output([_program.find_program(), "--version"], text=True).split()[0] == hf.__version__


def test_input_that_is_no_message_ends_the_bridge():
    ended = subprocess.run([_program.find_program(), "bridge"], input="hello\n", capture_output=True, text=True)
    assert (ended.returncode, ended.stdout) == (1, "")
    assert "no message" in ended.stderr
