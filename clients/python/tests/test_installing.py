"""The package is built and installed outside of the checkout, and runs the example of its README."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast_agents._program import find_program

pytestmark = pytest.mark.slow
PACKAGE = Path(__file__).parent.parent


def run(*command, **options):
    ended = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, **options)
    return ended.stdout


@pytest.mark.parametrize("source", ["wheel", "git"])
def test_the_readme_works_after_pip_install(tmp_path, source):
    # Compressing the program of a debug build would take longer than all other tests.
    program = tmp_path / "tools/bin/holdfast"
    licences = tmp_path / "tools/share/doc/holdfast/third-party-licences"
    server = tmp_path / "tools/libexec/holdfast/bin/valkey-server"
    for path in (program, licences, server):
        path.parent.mkdir(parents=True)
        path.touch(0o755)
    program.write_text(f'#!/bin/sh\nexec "{os.path.abspath(find_program())}" "$@"\n')
    plain = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "PYTHONPATH"))}
    pip = [sys.executable, "-m", "pip", "--quiet", "--disable-pip-version-check"]
    build = [*pip, "wheel", "--no-index", "--no-cache-dir", "--no-build-isolation", "--wheel-dir", tmp_path]
    if source == "wheel":
        run(*build, PACKAGE, env=plain | {"HOLDFAST_WHEEL_PROGRAM": str(program)})
    else:
        shutil.copytree(PACKAGE, tmp_path / "repository/clients/python", ignore=shutil.ignore_patterns("tests"))
        author = ["-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"]
        for words in (["init", "--quiet"], ["add", "."], [*author, "commit", "--quiet", "--message", "Add"]):
            run("git", *words, cwd=tmp_path / "repository")
        run(*build, f"git+file://{tmp_path}/repository#subdirectory=clients/python", env=plain)
        plain["PATH"] = f"{program.parent}:{plain['PATH']}"
    (wheel,) = tmp_path.glob("*.whl")
    python = tmp_path / "venv/bin/python"
    run(sys.executable, "-m", "venv", "--without-pip", tmp_path / "venv")
    run(*pip, "--python", python, "install", "--no-index", "--no-compile", wheel, env=plain)
    assert (tmp_path / "venv/bin/holdfast").exists() == (source == "wheel") == ("linux" in wheel.name)
    assert any((tmp_path / "venv").rglob(licences.name)) == (source == "wheel")
    assert os.access(tmp_path / "venv/libexec/holdfast/bin/valkey-server", os.X_OK) == (source == "wheel")

    example, output = re.findall(r"```(?:python|text)\n(.*?)```", (PACKAGE / "README.md").read_text(), re.DOTALL)
    try:
        assert run(python, "-c", example, cwd=tmp_path, env=plain) == output
    finally:
        run(program, "cluster", "down", cwd=tmp_path, env=plain)
