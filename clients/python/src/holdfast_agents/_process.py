"""What a process needs that calls users' functions for a long time: a warm process, or a worker of `hf.serve`."""

from __future__ import annotations

import contextlib
import importlib
import os
import signal
import sys
import threading
import traceback
from collections.abc import Iterator
from typing import Any

# The signals that this process handles as a worker, once for each open `worker_signals`.
_handled: list[signal.Signals] = []
_forking: threading.local = threading.local()


@contextlib.contextmanager
def worker_signals(*numbers: signal.Signals) -> Iterator[None]:
    """Give a forked child Python's own handling of these signals, in place of the worker's.

    A pool of `multiprocessing` ends its children with SIGTERM. With the worker's handler they would live on, and
    asyncio's would even pass the signal to the worker.
    """
    process = os.getpid()
    _handled.extend(numbers)
    try:
        yield
    finally:
        if os.getpid() == process:
            for number in numbers:
                _handled.remove(number)


def is_caused_by_exit(error: BaseException) -> bool:
    """Whether Python has refused a thread because it is exiting, as when a development server reloads."""
    if not getattr(threading, "_SHUTTING_DOWN", False):
        return False
    chain: list[BaseException] = [error]
    for each in chain:
        modules = [frame.f_globals.get("__name__") for frame, _ in traceback.walk_tb(each.__traceback__)]
        if isinstance(each, RuntimeError) and modules[-1:] in (["concurrent.futures.thread"], ["threading"]):
            return True
        causes = (each.__cause__, each.__context__, *getattr(each, "exceptions", ()))
        chain.extend(cause for cause in causes if isinstance(cause, BaseException) and cause not in chain)
    return False


def set_up_django() -> None:
    """A module with models can be imported only after this."""
    if os.environ.get("DJANGO_SETTINGS_MODULE"):
        importlib.import_module("django").setup()


def close_old_connections() -> None:
    """Close this thread's broken and expired database connections, as Django does around each request."""
    if (database := _django()) is not None:
        database.close_old_connections()


def is_in_transaction() -> bool:
    """Whether this thread is inside Django's `atomic`."""
    database = _django()
    return database is not None and any(one.in_atomic_block for one in database.connections.all())


def close_connections() -> None:
    """Close all database connections of a thread that ends."""
    if (database := _django()) is not None:
        database.connections.close_all()


async def close_old_async_connections() -> None:
    """Like `close_old_connections`, in the thread in which Django executes the queries of `async` code."""
    if _django() is not None:
        await importlib.import_module("asgiref.sync").sync_to_async(close_old_connections)()


def _django() -> Any:
    database = sys.modules.get("django.db")
    # Another thread may be in the middle of the import.
    is_ready = hasattr(database, "close_old_connections") and sys.modules["django.conf"].settings.configured
    return database if is_ready else None


def _before_fork() -> None:
    # A signal that reached the child before its handlers are reset would be lost, or go to the worker.
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, _handled.copy()) if _handled else None


def _after_fork() -> None:
    if _forking.mask is not None:
        signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _after_fork_in_child() -> None:
    if _handled:
        signal.set_wakeup_fd(-1)
    for number in _handled:
        if callable(signal.getsignal(number)):
            signal.signal(number, signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL)
    _handled.clear()
    _after_fork()


os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork_in_child)
