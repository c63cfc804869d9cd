"""Orders the suites for a run whose time may not suffice for all."""

import hashlib
import os
import subprocess

from .catalog import Suite

DAY: int = 86_400


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments], text=True).splitlines()


def changed_paths() -> list[str]:
    """What differs from the commit HOLDFAST_BASE, or else from the state of one day before the last commit."""
    named = os.environ.get("HOLDFAST_BASE")
    committed = int(git("log", "-1", "--format=%ct")[0])
    base = [named] if named else git("rev-list", "-1", f"--before=@{committed - DAY}", "HEAD")
    # A shallow clone does not know what has changed.
    return git("diff", "--name-only", *base, "--") if base else git("ls-files")


def ordered(suites: list[Suite], changed: list[str], commit: str) -> list[Suite]:
    """The suites of changed folders come first. Each commit gives both parts another order."""

    def rank(suite: Suite) -> tuple[bool, bytes]:
        is_changed = any(path.startswith(suite.subjects) for path in changed)
        return not is_changed, hashlib.sha256(f"{commit} {suite.name}".encode()).digest()

    return sorted(suites, key=rank)
