"""Times steps and runs in the same way for every contestant. All results are microseconds for one step or run."""

import asyncio
import itertools
import statistics
import time
from collections.abc import Awaitable, Callable

SHORT_RUN: int = 3
LONG_RUN: int = 50
AT_ONCE: int = 32

_steps: list[float] = []


def step() -> None:
    _steps.append(time.perf_counter())


async def async_step() -> None:
    pass


def one_step(run: Callable[[int], object], seconds: float) -> float:
    """The median time from one `step` of a run to the next."""
    gaps: list[float] = []
    while sum(gaps) < seconds:
        _steps.clear()
        run(LONG_RUN)
        gaps += (after - before for before, after in itertools.pairwise(_steps))
    return 1e6 * statistics.median(gaps)


def one_run(run: Callable[[int], object], seconds: float) -> float:
    """The median time from the call to the result. The first run opens the connections, and does not count."""
    run(SHORT_RUN)
    ends = [time.perf_counter()]
    while ends[-1] - ends[0] < seconds:
        run(SHORT_RUN)
        ends.append(time.perf_counter())
    return 1e6 * statistics.median(after - before for before, after in itertools.pairwise(ends))


async def many_runs(run: Callable[[int], Awaitable[object]], seconds: float) -> float:
    """The elapsed time divided by the number of runs, while AT_ONCE tasks make one run after another."""
    await asyncio.gather(*(run(SHORT_RUN) for _ in range(AT_ONCE)))
    began = time.perf_counter()

    async def caller() -> int:
        count = 0
        while time.perf_counter() - began < seconds:
            await run(SHORT_RUN)
            count += 1
        return count

    counts = await asyncio.gather(*(caller() for _ in range(AT_ONCE)))
    return 1e6 * (time.perf_counter() - began) / sum(counts)
