"""Texts by their keys, in the order of the keys, behind one fence."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any

from ._blocking import blocking


class AsyncMap:
    """A fenced map in the store. Get it from `client.aio.map(name)`. Nothing in it expires."""

    def __init__(self, call: Callable[..., Awaitable[Any]], name: str) -> None:
        self._call, self.name = call, name

    async def write(
        self,
        put: Mapping[str, str] | None = None,
        add: Mapping[str, str] | None = None,
        delete: Iterable[str] = (),
        clear: bool = False,
        token: int | None = None,
    ) -> None:
        """Change the map in one atomic step, in the order `clear`, `delete`, `add`, `put`.

        Args:
            put: Entries to set.
            add: Entries to set only if their keys are missing.
            delete: Keys to remove.
            clear: Whether all entries are removed first.
            token: A fencing token. The write raises `StaleToken` if a larger one has written, and otherwise fences off
                smaller ones.
        """
        changes = {"put": dict(put or {}), "add": dict(add or {}), "delete": list(delete), "clear": clear}
        await self._call("map.write", name=self.name, token=token, **changes)

    async def read(self, keys: Iterable[str]) -> list[str | None]:
        """Return the value of each key, or None.

        Args:
            keys: The keys, in the order in which you want their values.
        """
        return list(await self._call("map.read", name=self.name, keys=list(keys)))

    async def range(
        self, prefix: str = "", *, before: str | None = None, reverse: bool = False, limit: int | None = None
    ) -> list[tuple[str, str]]:
        """Return entries in the order of their keys' bytes.

        Args:
            prefix: Selects the keys that begin with it.
            before: Selects the keys that are below it.
            reverse: Whether the largest key comes first.
            limit: The most entries to return. None returns all.
        """
        entries: list[tuple[str, str]] = []
        bounds = {"before": before}
        while True:
            left = None if limit is None else limit - len(entries)
            page = await self._call("map.range", name=self.name, prefix=prefix, reverse=reverse, limit=left, **bounds)
            entries += map(tuple, page["entries"])
            if not page["more"] or len(entries) == limit:
                return entries
            bounds["before" if reverse else "after"] = entries[-1][0]


class Map:
    """The blocking form of `AsyncMap`. Get it from `client.map(name)`."""

    def __init__(self, twin: AsyncMap) -> None:
        self._twin, self.name = twin, twin.name

    write = blocking(AsyncMap.write)
    read = blocking(AsyncMap.read)
    range = blocking(AsyncMap.range)
