"""Keeps a fork from the user's databases and from the network, and leads its clients to the twins."""

from __future__ import annotations

import asyncio
import contextlib
import ctypes
import errno
import fcntl
import os
import platform
import socket
import stat
import struct
import sys
import traceback
from collections.abc import Callable
from typing import Any
from urllib.parse import SplitResult, urlsplit

from .patching import installed, replace, wrap

# For each machine: the kernel's AUDIT_ARCH, and the number of the system call `socket`.
_ARCHITECTURES: dict[str, tuple[int, int]] = {"x86_64": (0xC000003E, 41), "aarch64": (0xC00000B7, 198)}
_IO_URING_SETUP: int = 425
_PR_SET_SECCOMP: int = 22
_PR_SET_NO_NEW_PRIVS: int = 38
_SECCOMP_MODE_FILTER: int = 2
_PROGRAM_EVENTS: frozenset[str] = frozenset(
    {"os.exec", "os.fork", "os.forkpty", "os.posix_spawn", "os.system", "subprocess.Popen"}
)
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
    if (machine := platform.machine()) not in _ARCHITECTURES:
        raise OSError(errno.ENOSYS, f"the network cannot be closed on {machine}")
    architecture, socket_call = _ARCHITECTURES[machine]
    load, jump_if_equal, answer = 0x20, 0x15, 0x06
    # An instruction has its code, how many others it skips if true and if false, and its operand. See seccomp(2).
    instructions: list[tuple[int, int, int, int]] = [
        (load, 0, 0, 4),  # The architecture
        (jump_if_equal, 0, 6, architecture),
        (load, 0, 0, 0),  # The number of the system call
        (jump_if_equal, 4, 0, _IO_URING_SETUP),
        (jump_if_equal, 0, 2, socket_call),
        (load, 0, 0, 16),  # Its first argument
        (jump_if_equal, 0, 1, socket.AF_UNIX),
        (answer, 0, 0, 0x7FFF0000),  # SECCOMP_RET_ALLOW
        (answer, 0, 0, 0x00050000 | errno.EACCES),  # SECCOMP_RET_ERRNO
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *one) for one in instructions))
    program = ctypes.create_string_buffer(struct.pack("HP", len(instructions), ctypes.addressof(code)))
    prctl: Any = ctypes.CDLL(None, use_errno=True).prctl
    prctl.argtypes = [ctypes.c_int] + [ctypes.c_ulong] * 4
    if prctl(_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) or prctl(
        _PR_SET_SECCOMP, _SECCOMP_MODE_FILTER, ctypes.addressof(program), 0, 0
    ):
        raise OSError(ctypes.get_errno(), "the kernel does not let seccomp close the network")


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
    # Datagrams carry metrics, whose clients ignore the kernel's refusal.
    if event == "socket.getaddrinfo" and arguments[3] != socket.SOCK_DGRAM:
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


def lead_to_postgres(directory: str, url: str, check: Callable[[], None]) -> None:
    """Lead every connection of the drivers to the twin, whatever address the application gives them."""
    parts: SplitResult = urlsplit(url)
    login: dict[str, Any] = {"host": directory, "port": 5432, "user": parts.username, "password": parts.password}

    def redirected(given: dict[str, Any]) -> dict[str, Any]:
        check()
        kept: dict[str, Any] = {name: given[name] for name in ("options", "client_encoding") if name in given}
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
            check()
            return original(**given | login | {"database": parts.path[1:], "ssl": False})

        wrap(asyncpg, "_parse_connect_arguments", parse)


def lead_to_redis(directory: str) -> None:
    """Lead every connection of redis-py and valkey-py to the twin, which has no password."""
    path: str = os.path.join(directory, "redis")

    def connect(connection: Any) -> socket.socket:
        connection.username = connection.password = connection.credential_provider = None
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
