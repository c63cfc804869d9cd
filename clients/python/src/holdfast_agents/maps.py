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
        """In one step: `clear`, `delete`, `add` the keys that are missing, and `put`.

        With a token, this raises `StaleToken` if a larger one has written, and otherwise fences off smaller ones.
        """
        changes = {"put": dict(put or {}), "add": dict(add or {}), "delete": list(delete), "clear": clear}
        await self._call("map.write", name=self.name, token=token, **changes)

    async def read(self, keys: Iterable[str]) -> list[str | None]:
        """Return the value of each key, or None."""
        return list(await self._call("map.read", name=self.name, keys=list(keys)))

    async def range(
        self, prefix: str = "", *, before: str | None = None, reverse: bool = False, limit: int | None = None
    ) -> list[tuple[str, str]]:
        """Return the entries whose keys begin with `prefix` and are below `before`, in the order of their bytes."""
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
