"""What the contestants of compare_growth.py share: the sizes of the loads, their data, and how they are timed."""

import asyncio
import json
import os
import statistics
import sys
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

Costs = dict[str, float]
Load = Callable[[int], Awaitable[Costs]]

GROWTH: int = 10
USUAL_SIZES: dict[str, int] = {
    "status": 300,
    "history": 20,
    "result": 1000,
    "branches": 200,
    "callers": 10,
    "exchanges": 20,
}


def text(size: int) -> str:
    return os.urandom(size // 2).hex()


async def think(messages: list[dict[str, str]]) -> dict[str, str]:
    return {"role": "assistant", "content": text(400)}


def rows(count: int) -> list[dict[str, Any]]:
    """Each has about 100 bytes of JSON."""
    return [
        {"id": n, "name": f"customer {n}", "email": f"c{n}@example.com", "total": n / 4, "paid": n % 2 == 0}
        for n in range(count)
    ]


async def median_seconds(work: Callable[[], Awaitable[object]], repeats: int) -> float:
    times: list[float] = []
    for _ in range(repeats):
        began = time.perf_counter()
        await work()
        times.append(time.perf_counter() - began)
    return statistics.median(times)


async def idle_rate(count: Callable[[], int]) -> float:
    """How much the count grows in a second, once the callers' first quick looks are over."""
    await asyncio.sleep(6)
    before, began = count(), time.monotonic()
    await asyncio.sleep(5)
    return (count() - before) / (time.monotonic() - began)


async def report(loads: Mapping[str, Load]) -> None:
    """Prints the costs at both sizes of the load that the command line names. A size of 1 opens the connections."""
    name = sys.argv[1]
    costs = [await loads[name](size) for size in (1, USUAL_SIZES[name], GROWTH * USUAL_SIZES[name])]
    print(json.dumps(costs[1:]), flush=True)
