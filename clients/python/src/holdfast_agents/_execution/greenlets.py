"""Lets a greenlet of gevent have an event loop of its own, as the thread that it stands for would.

All greenlets share one thread of the system, for which asyncio knows one running loop. So blocking code would see the
loop of its worker or of another request, and could start none for `run.all` or for an `async` step.
"""

from __future__ import annotations

import asyncio
import sys
import threading
import weakref
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any


class _Loops:
    """Exchanges the running loop at each switch between the greenlets of one thread."""

    def __init__(self) -> None:
        self.own: dict[Any, asyncio.AbstractEventLoop | None] = {}
        self.common: asyncio.AbstractEventLoop | None = None
        """The loop of all other greenlets, while one with its own is running."""
        self._earlier_tracer: Any = sys.modules["greenlet"].settrace(self._trace)

    def _trace(self, event: str, greenlets: tuple[Any, Any]) -> None:
        if self.own and event in ("switch", "throw"):
            origin, target = map(_outermost, greenlets)
            if origin in self.own:
                self.own[origin] = asyncio._get_running_loop()
            else:
                self.common = asyncio._get_running_loop()
            asyncio._set_running_loop(self.own.get(target, self.common))
        if self._earlier_tracer is not None:
            self._earlier_tracer(event, greenlets)


_of_hubs: weakref.WeakKeyDictionary[Any, _Loops] = weakref.WeakKeyDictionary()


def _outermost(greenlet: Any) -> Any:
    """SQLAlchemy starts greenlets inside a task, which belong to that task's loop. Those of gevent are the hub's."""
    while greenlet.parent is not None and greenlet not in _of_hubs and greenlet.parent not in _of_hubs:
        greenlet = greenlet.parent
    return greenlet


def _is_inside_loop() -> bool:
    """Whether the caller's own greenlet runs the loop. In doubt it does."""
    loop = asyncio._get_running_loop()
    return loop is not None and getattr(loop, "_thread_id", threading.get_ident()) == threading.get_ident()


@contextmanager
def own_event_loop() -> Iterator[None]:
    """Encloses blocking code that may start a loop. Without gevent's threads, or inside a loop, it does nothing."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey is None or not monkey.is_module_patched("threading") or _is_inside_loop():
        yield
        return
    gevent = sys.modules["gevent"]
    if (loops := _of_hubs.get(gevent.get_hub())) is None:
        loops = _of_hubs[gevent.get_hub()] = _Loops()
    if (current := _outermost(gevent.getcurrent())) in loops.own:
        yield
        return
    loops.common = asyncio._get_running_loop()
    loops.own[current] = None
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        del loops.own[current]
        asyncio._set_running_loop(loops.common)
