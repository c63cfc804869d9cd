"""Installs filters of the kernel for this thread, and for the threads and processes that it starts. See seccomp(2)."""

from __future__ import annotations

import ctypes
import errno
import platform
import struct
from typing import Any

# An instruction has its code, how many others it skips if true and if false, and its operand.
Instruction = tuple[int, int, int, int]
LOAD: int = 0x20
JUMP_IF_EQUAL: int = 0x15
JUMP_IF_ANY_BIT: int = 0x45
ANSWER: int = 0x06
ALLOW: int = 0x7FFF0000
NOTIFY: int = 0x7FC00000
REFUSE: int = 0x00050000 | errno.EACCES

# For each machine: the kernel's AUDIT_ARCH, and the numbers of its system calls.
_MACHINES: dict[str, tuple[int, dict[str, int]]] = {
    "x86_64": (
        0xC000003E,
        {"seccomp": 317, "socket": 41, "connect": 42, "sendto": 44, "io_uring_setup": 425, "openat2": 437}
        | {"open": 2, "creat": 85, "truncate": 76, "rename": 82, "mkdir": 83, "rmdir": 84, "link": 86, "unlink": 87}
        | {"symlink": 88, "openat": 257, "mkdirat": 258, "unlinkat": 263, "renameat": 264, "linkat": 265}
        | {"symlinkat": 266, "renameat2": 316},
    ),
    "aarch64": (
        0xC00000B7,
        {"seccomp": 277, "socket": 198, "connect": 203, "sendto": 206, "io_uring_setup": 425, "openat2": 437}
        | {"truncate": 45, "openat": 56, "mkdirat": 34, "unlinkat": 35, "renameat": 38, "linkat": 37}
        | {"symlinkat": 36, "renameat2": 276},
    ),
}
_PR_SET_NO_NEW_PRIVS: int = 38
_SET_MODE_FILTER: int = 1
_NEW_LISTENER: int = 8


def system_calls() -> dict[str, int]:
    if (machine := platform.machine()) not in _MACHINES:
        raise OSError(errno.ENOSYS, f"Holdfast does not know the system calls of {machine}")
    return _MACHINES[machine][1]


def load_argument(place: int) -> Instruction:
    return (LOAD, 0, 0, 16 + 8 * place)


def install(instructions: list[Instruction], *, listens: bool = False) -> int:
    """The instructions begin with the number of the call loaded. With `listens`, the result is a descriptor."""
    number: int = system_calls()["seccomp"]
    head: list[Instruction] = [
        (LOAD, 0, 0, 4),
        (JUMP_IF_EQUAL, 1, 0, _MACHINES[platform.machine()][0]),
        (ANSWER, 0, 0, REFUSE),
        (LOAD, 0, 0, 0),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *one) for one in head + instructions))
    program = ctypes.create_string_buffer(struct.pack("HP", len(head + instructions), ctypes.addressof(code)))
    libc: Any = ctypes.CDLL(None, use_errno=True)
    libc.prctl(*map(ctypes.c_ulong, (_PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)))
    if (result := libc.syscall(*map(ctypes.c_long, (number, _SET_MODE_FILTER, listens * _NEW_LISTENER)), program)) < 0:
        raise OSError(ctypes.get_errno(), "the kernel refuses a filter of seccomp")
    return int(result)
