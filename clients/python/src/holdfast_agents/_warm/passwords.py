"""Gives redis-py the store's changing password, from the file or the command that the worker uses."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import redis

_TIME_LIMIT = 30


class StorePassword(redis.CredentialProvider):
    """Reads the password for each new connection."""

    def __init__(self, user: str | None, file: str, command: str) -> None:
        self._user, self._file, self._command = user, file, command

    @classmethod
    def from_environment(cls, user: str | None) -> StorePassword | None:
        """Return None if the worker has neither a file nor a command."""
        file, command = (os.environ.get(f"HOLDFAST_STORE_PASSWORD_{kind}", "") for kind in ("FILE", "COMMAND"))
        return cls(user, file, command) if file or command else None

    def get_credentials(self) -> tuple[str] | tuple[str, str]:
        content = Path(self._file).read_bytes() if self._file else self._run()
        password = content.decode("utf-8-sig", errors="replace").strip("\r\n")
        return (self._user, password) if self._user else (password,)

    def _run(self) -> bytes:
        try:
            return subprocess.check_output(
                self._command, shell=True, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=_TIME_LIMIT
            )
        except subprocess.SubprocessError:
            # Its text quotes the command, and would be stored as the job's failure.
            raise redis.AuthenticationError("the command for the store's password failed: run it to see why") from None
