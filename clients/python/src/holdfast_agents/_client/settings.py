"""The connection settings. Each is a keyword of `Client`, a variable, and an option of the command line."""

from __future__ import annotations

import os
from collections.abc import Mapping

from .._main_file import PROGRAM_OPTIONS
from ..errors import Invalid

Setting = str | os.PathLike[str] | None

VARIABLES: dict[str, str] = {
    "nodes": "HOLDFAST_NODES",
    "store": "HOLDFAST_STORE",
    "directory": "HOLDFAST_DIR",
    "archive": "HOLDFAST_ARCHIVE",
    "encryption_keys": "HOLDFAST_ENCRYPTION_KEYS",
    "store_password_file": "HOLDFAST_STORE_PASSWORD_FILE",
    "store_password_command": "HOLDFAST_STORE_PASSWORD_COMMAND",
    "nodes_password_file": "HOLDFAST_NODES_PASSWORD_FILE",
    "nodes_password_command": "HOLDFAST_NODES_PASSWORD_COMMAND",
    "tls_ca": "HOLDFAST_TLS_CA",
    "tls_cert": "HOLDFAST_TLS_CERT",
    "tls_key": "HOLDFAST_TLS_KEY",
}
_SERVERS: tuple[str, ...] = ("nodes", "store", "directory")
_IN_VARIABLES: tuple[str, ...] = (*_SERVERS, "archive", "encryption_keys")
_PASSWORDS: tuple[str, ...] = tuple(name for name in VARIABLES if "_password_" in name)


class Settings:
    """The settings that a client was given. The variables of the process supply the others."""

    def __init__(self, **given: Setting) -> None:
        self._given: dict[str, str] = {name: _text(name, value) for name, value in given.items() if value}
        for servers in ("store", "nodes"):
            if {f"{servers}_password_file", f"{servers}_password_command"} <= self._given.keys():
                raise Invalid(f"give only one of {servers}_password_file and {servers}_password_command")
        if ("tls_cert" in self._given) != ("tls_key" in self._given):
            raise Invalid("give tls_cert and tls_key together")

    @property
    def options(self) -> list[str]:
        """The options of the child process. It warns of a password that it does not use only if that is an option."""
        names: list[str] = [name for name in self._given if name not in _IN_VARIABLES]
        return [f"--{name.replace('_', '-')}={self._given[name]}" for name in names] + PROGRAM_OPTIONS

    @property
    def names_servers(self) -> bool:
        return any(name in self._given or os.environ.get(VARIABLES[name]) for name in _SERVERS)

    def environment(self, inherited: Mapping[str, str]) -> dict[str, str]:
        """The variables of the child process. URLs may hold passwords, and everybody can read a command line."""
        given: dict[str, str] = {VARIABLES[name]: self._given[name] for name in _IN_VARIABLES if name in self._given}
        # The inherited servers and their passwords are others than these.
        has_servers: bool = any(name in self._given for name in _SERVERS)
        ignored: list[str] = [VARIABLES[name] for name in _SERVERS + _PASSWORDS] if has_servers else []
        return {name: value for name, value in inherited.items() if name not in ignored} | given


def _text(name: str, value: str | os.PathLike[str]) -> str:
    """The child may start after the process has changed its directory."""
    is_path: bool = name == "directory" or name.endswith("_file") or name.startswith("tls_")
    # This setting is a file, or the keys themselves.
    is_path = is_path or (name == "encryption_keys" and (isinstance(value, os.PathLike) or os.path.exists(value)))
    return os.path.abspath(value) if is_path else os.fspath(value)
