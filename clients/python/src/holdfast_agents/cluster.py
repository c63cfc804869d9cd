"""Servers on this machine, for a first try and for tests."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile

from ._program import find_program
from .client import Client, default_client, set_default_client
from .errors import Unavailable


class LocalCluster:
    """Starts lock nodes and a store, as `holdfast cluster up` does, for a `with` block.

    The default client uses the cluster inside the block. The wheel brings a server. Without the wheel, `redis-server`
    or `valkey-server` must be in PATH.

    Args:
        directory: Where the data stays. Without one, the data is deleted after the block.
        nodes: The number of lock nodes. With 0, the store is its own lock node.
        program: The path of `holdfast`. By default it is `HOLDFAST_PROGRAM`, the wheel's own, or the one in PATH.
    """

    def __init__(
        self, directory: str | os.PathLike[str] | None = None, nodes: int = 5, program: str | None = None
    ) -> None:
        self._program, self._nodes, self._is_temporary = find_program(program), nodes, directory is None
        self.directory = os.path.abspath(tempfile.mkdtemp(prefix="holdfast-") if directory is None else directory)
        self.environment = {"HOLDFAST_DIR": self.directory}
        """The variables that lead another process to this cluster."""

    def client(self) -> Client:
        """Make a new client of this cluster."""
        return Client(directory=self.directory, program=self._program)

    def __enter__(self) -> LocalCluster:
        try:
            self._command("up", "--nodes", str(self._nodes))
        except Unavailable:
            self._remove()
            raise
        self._outer, self._client = default_client(), self.client()
        set_default_client(self._client)
        return self

    def __exit__(self, *_: object) -> None:
        set_default_client(self._outer)
        self._client.close()
        self._command("down")
        self._remove()

    def _remove(self) -> None:
        if self._is_temporary:
            shutil.rmtree(self.directory, ignore_errors=True)

    def _command(self, *words: str) -> None:
        command = [self._program, "cluster", *words, "--dir", self.directory]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        if ended.returncode != 0:
            raise Unavailable(ended.stderr.strip() or f"'holdfast cluster {words[0]}' failed")
