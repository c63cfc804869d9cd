"""What the fixture `holdfast_race` gives a test."""

from __future__ import annotations

import asyncio
import contextvars
import functools
import os
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ._race_host import Message, race_host
from ._race_search import Search


@dataclass(frozen=True)
class RaceReport:
    """The result of a search of races.

    Args:
        text: The report for people.
        details: The fields that `holdfast verify race --json` prints.
    """

    text: str
    details: dict[str, Any] = field(repr=False)


class RaceFound(AssertionError):
    """An interleaving has ended in a wrong state.

    Args:
        report: It has the story.
    """

    def __init__(self, report: RaceReport) -> None:
        super().__init__(report.text)
        self.report: RaceReport = report


class RaceUndecided(AssertionError):
    """The search has no verdict, for example because it has not seen a caller's commands."""


@functools.cache
def _background_loop() -> asyncio.AbstractEventLoop:
    """All tests share it, because a pool in a module belongs to the loop that has used it first."""
    loop: asyncio.AbstractEventLoop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, name="race loop", daemon=True).start()
    return loop


class Race:
    """Searches the interleavings of two callers' commands to Redis and PostgreSQL. Call it with the two callers."""

    def __init__(self) -> None:
        variables: dict[str, str] = race_host().environments["setup"]
        self.redis_url: str = variables["REDIS_URL"]
        """The address of the test's Redis, which is also in `REDIS_URL`."""
        self.database_url: str = variables["DATABASE_URL"]
        """The address of the test's PostgreSQL, which is also in `DATABASE_URL`."""

    def __call__(
        self,
        a: Callable[[], object],
        b: Callable[[], object],
        *,
        setup: Callable[[], object],
        observe: Callable[[], object],
        accept_expiry: bool = False,
        only: str | None = None,
        budget: float = 5,
        timeout: float = 30,
        html: str | os.PathLike[str] | None = None,
    ) -> RaceReport:
        """Fail the test if the callers can end in a state that they do not reach one after the other.

        Each function is called many times. It may block, or return something to await.

        Args:
            a: The first caller.
            b: The second caller.
            setup: Resets all data before each run.
            observe: Returns the state, which is compared with `==`, or asserts a rule.
            accept_expiry: Whether the test passes although a lease that expires leads to a wrong state.
            only: The name of the only interleaving to run, as a finding tells it.
            budget: The seconds after which no further run with more than one switch begins.
            timeout: The seconds that one run may take.
            html: A file for the report as a page.

        Raises:
            RaceFound: An interleaving has ended in a wrong state.
            RaceUndecided: The search has no verdict.
        """
        __tracebackhide__ = True
        search: Search = _search(locals())
        # Control-C and pytest's timeouts strike this thread, and must not cut a conversation with the host in two.
        executor = ThreadPoolExecutor(1)
        try:
            end: Message = executor.submit(contextvars.copy_context().run, search.run, _background_loop()).result()
        finally:
            search.stop()
            executor.shutdown()
        return _conclude(end, html)

    async def aio(
        self,
        a: Callable[[], object],
        b: Callable[[], object],
        *,
        setup: Callable[[], object],
        observe: Callable[[], object],
        accept_expiry: bool = False,
        only: str | None = None,
        budget: float = 5,
        timeout: float = 30,
        html: str | os.PathLike[str] | None = None,
    ) -> RaceReport:
        """Like `__call__`, for an `async` test. Coroutines run on the test's own event loop, and can use its pools."""
        __tracebackhide__ = True
        search: Search = _search(locals())
        try:
            end: Message = await asyncio.to_thread(search.run, asyncio.get_running_loop())
        finally:
            search.stop()
        return _conclude(end, html)


def _search(given: dict[str, Any]) -> Search:
    functions: dict[str, Callable[[], object]] = {part: given[part] for part in ("a", "b", "setup", "observe")}
    for part, function in functions.items():
        if not callable(function):
            raise TypeError(f"{part} must be a function, such as `lambda: deposit(5)`, not {function!r}")
    options: Message = {
        "budget": float(given["budget"]),
        "timeout": float(given["timeout"]),
        "acceptsExpiry": bool(given["accept_expiry"]),
        "only": None if given["only"] is None else str(given["only"]),
    }
    return Search(race_host(), functions, options)


def _conclude(end: Message, html: str | os.PathLike[str] | None) -> RaceReport:
    __tracebackhide__ = True
    if "error" in end:
        raise RaceUndecided(f"No verdict: {end['error']}.")
    if html is not None:
        Path(html).write_text(end["page"], encoding="utf-8")
    report = RaceReport(end["text"], end["report"])
    if report.details["verdict"] == "invalid":
        raise RaceFound(report)
    if report.details["verdict"] != "valid":
        raise RaceUndecided(report.text)
    print(report.text)
    return report
