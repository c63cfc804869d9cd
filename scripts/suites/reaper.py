"""Runs a suite's command, and ends all that it has started: reaper.py RUNNER_PID COMMAND...

Local clusters and PostgreSQL leave the suite's process group, so a signal to that group misses them. As a subreaper,
this process inherits them, and their CPU time counts as its own.
"""

import ctypes
import os
import signal
import sys
from contextlib import suppress
from pathlib import Path

PR_SET_PDEATHSIG: int = 1
PR_SET_CHILD_SUBREAPER: int = 36
CLEANUP_SECONDS: int = 30
"""How long a suite that is cut off may take to remove its files."""


def children() -> list[int]:
    found: list[int] = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.append(int(stat.parent.name))
    return found


def kill_descendants() -> None:
    """Each death makes further processes our children. A child's id is not reused before we have waited for it."""
    while left := children():
        for pid in left:
            os.kill(pid, signal.SIGKILL)
        for pid in left:
            os.waitpid(pid, 0)


def wait_for(suite: int, signals: set[signal.Signals]) -> int:
    while (number := signal.sigwait(signals)) != signal.SIGALRM:
        if number != signal.SIGCHLD:
            os.killpg(suite, signal.SIGTERM)
            signal.alarm(CLEANUP_SECONDS)
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            if ended[0] == suite:
                return os.waitstatus_to_exitcode(ended[1])
    return -signal.SIGKILL


def main(runner: str, *command: str) -> int:
    signals = {signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGALRM, signal.SIGCHLD}
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    libc = ctypes.CDLL(None, use_errno=True)
    for option, value in (PR_SET_CHILD_SUBREAPER, 1), (PR_SET_PDEATHSIG, signal.SIGTERM):
        if libc.prctl(option, ctypes.c_ulong(value)) != 0:
            raise OSError(ctypes.get_errno(), "prctl has failed")
    if os.getppid() != int(runner):
        return 1
    # Python ignores these two, and a child would inherit that.
    defaults = [signal.SIGPIPE, signal.SIGXFSZ]
    suite = os.posix_spawnp(command[0], command, os.environ, setpgroup=0, setsigmask=[], setsigdef=defaults)
    try:
        status = wait_for(suite, signals)
    finally:
        kill_descendants()
    return 128 - status if status < 0 else status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
