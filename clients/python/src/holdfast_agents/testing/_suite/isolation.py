"""Keeps a fork from the user's databases and from the network, and leads its clients to the twins.

A seccomp filter refuses all sockets but local files, also in libraries in C. Audit hooks refuse new processes, files of
SQLite, and other socket files than those of the twins. Only a library in C that opens a socket file by itself is not
stopped.
"""

from __future__ import annotations

import asyncio
import contextlib
import errno
import fcntl
import os
import re
import socket
import stat
import sys
import traceback
from collections.abc import Callable
from typing import Any
from urllib.parse import SplitResult, urlsplit

from . import seccomp
from .patching import installed, replace, wrap

_PROGRAM_EVENTS: frozenset[str] = frozenset(
    {"os.exec", "os.fork", "os.forkpty", "os.posix_spawn", "os.system", "subprocess.Popen"}
)
# The twin has so many databases, and another server may have more.
REDIS_DATABASES: int = 16
WRITING_FLAGS: int = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
# For each audit event that changes files: the places of its paths among the arguments, each with that of its folder.
_FILE_EVENTS: dict[str, list[tuple[int, int | None]]] = {
    "open": [(0, None)],
    "os.link": [(1, 3)],
    "os.mkdir": [(0, 2)],
    "os.remove": [(0, 1)],
    "os.rename": [(0, 2), (1, 3)],
    "os.rmdir": [(0, 1)],
    "os.symlink": [(1, 2)],
    "os.truncate": [(0, None)],
}


def absolute(path: Any, folder: int | None) -> str:
    """`folder` is the descriptor that the functions of `os` take as `dir_fd`."""
    base: str = "" if folder is None or folder < 0 else os.readlink(f"/proc/self/fd/{folder}")
    return os.path.abspath(os.path.join(base, os.fsdecode(path)))


def is_device(path: str) -> bool:
    return path.startswith(("/dev/", "/proc/")) and not path.startswith("/dev/shm/")


def written_paths(event: str, arguments: tuple[Any, ...]) -> list[str]:
    """Return the files that the call behind an audit event is about to change."""
    if event not in _FILE_EVENTS or (event == "open" and not arguments[2] & WRITING_FLAGS):
        return []
    # `open` tells its event also if an opener makes the call, which then tells its own.
    if event == "open" and arguments[1] is not None and os.path.isdir(arguments[0]):
        return []
    paths: list[str] = [
        absolute(arguments[path], None if folder is None else arguments[folder])
        for path, folder in _FILE_EVENTS[event]
        if not isinstance(arguments[path], int)
    ]
    return [path for path in paths if not is_device(path)]


def cut_inherited_files(kept: set[int]) -> None:
    """Replace each descriptor that the fork shares with the test, so that neither can disturb the other."""
    null: int = os.open(os.devnull, os.O_RDWR)
    for descriptor in {int(name) for name in os.listdir("/proc/self/fd")} - kept - {null}:
        try:
            is_file: bool = stat.S_ISREG(os.fstat(descriptor).st_mode)
        except OSError:  # It was that of the listing.
            continue
        replacement: int = null
        if is_file and fcntl.fcntl(descriptor, fcntl.F_GETFL) & os.O_ACCMODE == os.O_RDONLY:
            # The file is opened anew, because the two processes would share its position.
            with contextlib.suppress(OSError):
                replacement = os.open(f"/proc/self/fd/{descriptor}", os.O_RDONLY)
                os.lseek(replacement, os.lseek(descriptor, 0, os.SEEK_CUR), os.SEEK_SET)
        os.dup2(replacement, descriptor)
        if replacement != null:
            os.close(replacement)


def forbid_network() -> None:
    """Let the kernel refuse all sockets but local files. That also stops libraries in C, such as libcurl and gRPC.

    It holds for this thread and those that it starts, and a fork has no others.
    """
    calls: dict[str, int] = seccomp.system_calls()
    seccomp.install(
        [
            (seccomp.JUMP_IF_EQUAL, 4, 0, calls["io_uring_setup"]),
            (seccomp.JUMP_IF_EQUAL, 0, 2, calls["socket"]),
            seccomp.load_argument(0),
            (seccomp.JUMP_IF_EQUAL, 0, 1, socket.AF_UNIX),
            (seccomp.ANSWER, 0, 0, seccomp.ALLOW),
            (seccomp.ANSWER, 0, 0, seccomp.REFUSE),
        ]
    )


def refuse_outside_calls(directory: str, note: Callable[[str], object]) -> None:
    """Refuse what the kernel still allows, and tell `note` what the operation has tried and what to change."""

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        if (attempt := _outside_call(event, arguments, directory)) is not None:
            note(attempt)
            raise PermissionError(errno.EACCES, f"Holdfast has stopped this: {attempt}")

    sys.addaudithook(audit)


def _outside_call(event: str, arguments: tuple[Any, ...], directory: str) -> str | None:
    advice: str = "which Holdfast cannot replay. Mock that call"
    for written in written_paths(event, arguments):
        if not written.startswith(directory + os.sep):
            return f"it writes {written} past Python's `open` and `os`, {advice}"
    if event in _PROGRAM_EVENTS:
        return f"it starts a program, {advice}"
    if event == "sqlite3.connect" and arguments[0] != ":memory:":
        return "it opens a file of SQLite. Let it use PostgreSQL"
    if event == "socket.getaddrinfo" and arguments[3] != socket.SOCK_DGRAM:
        # These clients resolve their server's name, although they are led to the twin.
        packages = (frame.f_globals.get("__package__") for frame, _ in traceback.walk_stack(sys._getframe()))
        if not {"redis", "valkey"}.isdisjoint(packages):
            return None
        return f"it calls an outside service at {arguments[0]}, {advice}"
    if event == "socket.__new__" and arguments[1] in (socket.AF_INET, socket.AF_INET6):
        # urllib3 tries whether the machine has IPv6 when it is imported.
        is_probe: bool = any(frame.f_code.co_name == "_has_ipv6" for frame, _ in traceback.walk_stack(sys._getframe()))
        is_stream: bool = arguments[2] & 0xF == socket.SOCK_STREAM
        return f"it calls an outside service, {advice}" if is_stream and not is_probe else None
    if event in ("socket.connect", "socket.sendto", "socket.sendmsg") and isinstance(arguments[1], (str, bytes)):
        path: str = os.fsdecode(arguments[1])
        return None if os.path.dirname(path) == directory else f"it calls an outside service at {path}, {advice}"
    return None


def lead_to_postgres(directory: str, url: str, settings: Callable[[], dict[str, str]]) -> None:
    """Lead every connection of the drivers to the twin, whatever address the application gives them.

    `settings` returns those that a session has on the application's server.
    """
    parts: SplitResult = urlsplit(url)
    login: dict[str, Any] = {"host": directory, "port": 5432, "user": parts.username, "password": parts.password}

    def redirected(given: dict[str, Any]) -> dict[str, Any]:
        options: list[str] = ["-c " + re.sub(r"[\\ ]", r"\\\g<0>", "=".join(one)) for one in settings().items()]
        kept: dict[str, Any] = {name: given[name] for name in ("client_encoding",) if name in given}
        kept["options"] = " ".join([*options, given.get("options", "")])
        return kept | login | {"dbname": parts.path[1:], "sslmode": "disable"}

    # libpq would take from these what the parameters leave out.
    for name in ("PGHOSTADDR", "PGSERVICE", "PGCHANNELBINDING", "PGREQUIREAUTH"):
        os.environ.pop(name, None)
    if psycopg2 := installed("psycopg2"):
        tools: Any = psycopg2.extensions
        wrap(
            psycopg2,
            "_connect",
            lambda connect, dsn, **rest: connect(tools.make_dsn(**redirected(tools.parse_dsn(dsn))), **rest),
        )
    if psycopg := installed("psycopg"):

        def parameters(conninfo: str = "", **given: Any) -> dict[str, Any]:
            return redirected(psycopg.conninfo.conninfo_to_dict(conninfo, **given))

        async def async_parameters(conninfo: str = "", **given: Any) -> dict[str, Any]:
            return parameters(conninfo, **given)

        for owner, function in ((psycopg.Connection, parameters), (psycopg.AsyncConnection, async_parameters)):
            replace(owner, "_get_connection_params", staticmethod(function))
    if asyncpg := installed("asyncpg.connect_utils"):

        def parse(original: Callable[..., Any], **given: Any) -> Any:
            given["server_settings"] = settings() | (given["server_settings"] or {})
            return original(**given | login | {"database": parts.path[1:], "ssl": False})

        wrap(asyncpg, "_parse_connect_arguments", parse)


def lead_to_redis(directory: str) -> None:
    """Lead every connection of redis-py and valkey-py to the twin, which has no password."""
    path: str = os.path.join(directory, "redis")

    def connect(connection: Any) -> socket.socket:
        connection.username = connection.password = connection.credential_provider = None
        connection.db = int(connection.db or 0) % REDIS_DATABASES
        opened = socket.socket(socket.AF_UNIX)
        opened.connect(path)
        return opened

    async def connect_async(connection: Any) -> None:
        connection._reader, connection._writer = await asyncio.open_unix_connection(sock=connect(connection))

    for package in ("redis", "valkey"):
        for name, function in ((f"{package}.connection", connect), (f"{package}.asyncio.connection", connect_async)):
            if module := installed(name):
                for owner in (module.Connection, module.SSLConnection, module.UnixDomainSocketConnection):
                    replace(owner, "_connect", function)
                    # A held command must not time out.
                    owner.socket_timeout = property(lambda _: None, lambda _, value: None)
