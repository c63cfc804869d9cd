"""The child keeps an attempt's locks until it gets the answer. Without one, it must be told when to free them."""

from __future__ import annotations

from collections.abc import Callable


class KeptAttempts:
    """Releases an attempt that is over once its function is not running.

    Any thread may call this. Each side writes its own set before it reads the other, so at least one of them releases.
    """

    def __init__(self, release: Callable[[int], object]) -> None:
        self._release: Callable[[int], object] = release
        self._running: set[int] = set()
        self._over: set[int] = set()

    def begin(self, number: int) -> None:
        """The caller then checks that the attempt was not aborted, because its locks may be free already."""
        self._running.add(number)

    def end(self, number: int) -> None:
        self._running.discard(number)
        self._release_if_done(number)

    def abandon(self, number: int) -> None:
        self._over.add(number)
        self._release_if_done(number)

    def _release_if_done(self, number: int) -> None:
        if number in self._over and number not in self._running:
            self._over.discard(number)
            self._release(number)
