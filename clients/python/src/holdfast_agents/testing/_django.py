"""Lets Django drop its test database, which PostgreSQL refuses while a connection to it is open."""

from __future__ import annotations

import importlib
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from .. import runs


@contextmanager
def closing_connections() -> Iterator[None]:
    """Closes the connections that runs have opened in other threads. Django closes only those of the test's thread."""
    if "django.db" not in sys.modules:
        yield
        return
    home: threading.Thread = threading.current_thread()
    opened: set[Any] = set()

    def note(connection: Any, **_: Any) -> None:
        if threading.current_thread() is not home and runs.current.get() is not None:
            opened.add(connection)

    created: Any = importlib.import_module("django.db.backends.signals").connection_created
    created.connect(note)
    try:
        yield
    finally:
        created.disconnect(note)
        for connection in opened:
            connection.inc_thread_sharing()
            connection.close()
            connection.dec_thread_sharing()
