"""What the fixture `holdfast_race` gives a test."""

from __future__ import annotations

import asyncio
import contextvars
import functools
import os
import sys
import threading
import warnings
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from types import FrameType
from typing import Any
from urllib.parse import urlsplit

from .._process import _django
from ._race_host import Environments, Message, race_host
from ._race_results import Results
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
    """An interleaving has ended with a wrong state, error or answer.

    Args:
        report: It has the story.
    """

    def __init__(self, report: RaceReport) -> None:
        super().__init__(report.text)
        self.report: RaceReport = report


class RaceUndecided(AssertionError):
    """The search has no verdict, for example because it has not seen a caller's commands."""


class RaceWarning(UserWarning):
    """A search has passed, but a doubt remains. pytest lists it in its summary, and it never fails a test."""


@functools.cache
def _background_loop() -> asyncio.AbstractEventLoop:
    """All tests share it, because a pool in a module belongs to the loop that has used it first."""
    loop: asyncio.AbstractEventLoop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, name="race loop", daemon=True).start()
    return loop


class Race:
    """Searches the interleavings of two callers' commands to Redis and PostgreSQL. Call it with the two callers.

    Args:
        connect: The fixture's function that puts the addresses of the servers into the test's environment.
    """

    def __init__(self, connect: Callable[[Environments], None] | None = None) -> None:
        self._connect: Callable[[Environments], None] | None = connect
        variables: dict[str, str] = self._use(race_host().usual_nodes)
        self.redis_url: str = variables["REDIS_URL"]
        """The address of the test's Redis, which is also in `REDIS_URL`."""
        self.database_url: str = variables["DATABASE_URL"]
        """The address of the test's PostgreSQL, which is also in `DATABASE_URL`."""

    def lock_nodes(self, count: int = 5) -> list[str]:
        """Return the addresses of Redis servers for a Redlock, which are then also in `REDIS_NODES`.

        Holdfast's own locks get as many nodes. From three nodes on, this test's searches inject the faults of nodes.
        A client that retries a lost node makes these searches slow, so prefer `Redis.from_url` to `Redis(host, port)`.

        Args:
            count: The number of nodes, 1 to 9.
        """
        return self._use(count)["REDIS_NODES"].split(",")

    def _use(self, nodes: int | None) -> dict[str, str]:
        environments: Environments = race_host().environments(nodes)
        self._nodes: int | None = nodes
        if self._connect is not None:
            self._connect(environments)
        return environments["setup"]

    def __call__(
        self,
        a: Callable[[], object],
        b: Callable[[], object],
        *,
        setup: Callable[[], object],
        observe: Callable[[], object],
        refusals: Iterable[object] | None = None,
        faults: Iterable[str] | None = None,
        accept_expiry: bool = False,
        only: str | None = None,
        budget: float = 5,
        timeout: float = 30,
        html: str | os.PathLike[str] | None = None,
    ) -> RaceReport:
        """Fail the test if the callers can end in a state that they do not reach one after the other.

        Each function is called many times. It may block, or return something to await. A caller may return the
        response of a web framework, whose status is then its answer. Both callers may share a pool of two connections
        or more.

        Args:
            a: The first caller.
            b: The second caller.
            setup: Resets all data before each run.
            observe: Returns the state, which is compared with `==`, or asserts a rule.
            refusals: The classes of errors, and the answers, with which a caller may refuse its work. Any other error
                or answer that no serial order has fails the test.
            faults: The faults to inject: "expiry", "minority", "restart", "early-expiry", "crash", "retry" and
                "key-expiry". The default is the first, or with three lock nodes or more the first four.
            accept_expiry: Whether the test passes although a lease that expires leads to a wrong state.
            only: The name of the only interleaving to run, as a finding tells it.
            budget: The seconds after which no further run with more than one switch begins.
            timeout: The seconds that one run may take.
            html: A file for the report as a page.

        Raises:
            RaceFound: An interleaving has ended with a wrong state, error or answer.
            RaceUndecided: The search has no verdict.
        """
        __tracebackhide__ = True
        search: Search = _search(locals(), self._nodes)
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
        refusals: Iterable[object] | None = None,
        faults: Iterable[str] | None = None,
        accept_expiry: bool = False,
        only: str | None = None,
        budget: float = 5,
        timeout: float = 30,
        html: str | os.PathLike[str] | None = None,
    ) -> RaceReport:
        """Like `__call__`, for an `async` test. Coroutines run on the test's own event loop, and can use its pools."""
        __tracebackhide__ = True
        search: Search = _search(locals(), self._nodes)
        try:
            end: Message = await asyncio.to_thread(search.run, asyncio.get_running_loop())
        finally:
            search.stop()
        return _conclude(end, html)


def _search(given: dict[str, Any], nodes: int | None) -> Search:
    functions: dict[str, Callable[[], object]] = {part: given[part] for part in ("a", "b", "setup", "observe")}
    for part, function in functions.items():
        if not callable(function):
            raise TypeError(f"{part} must be a function, such as `lambda: deposit(5)`, not {function!r}")
    for name in ("refusals", "faults"):
        if given[name] is not None and (isinstance(given[name], str) or not isinstance(given[name], Iterable)):
            raise TypeError(f"{name} must be a list, not {given[name]!r}")
    options: Message = {
        "budget": float(given["budget"]),
        "timeout": float(given["timeout"]),
        "acceptsExpiry": bool(given["accept_expiry"]),
        "only": None if given["only"] is None else str(given["only"]),
        "faults": None if given["faults"] is None else [str(fault) for fault in given["faults"]],
        "nodes": nodes,
    }
    return Search(race_host(), functions, options, Results(given["refusals"] or []))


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
        raise RaceUndecided(report.text + _django_advice())
    print(report.text)
    for doubt in report.details["warnings"]:
        try:
            warnings.warn(doubt, RaceWarning, stacklevel=3)
        except RaceWarning as warning:  # Many projects turn all warnings into errors, and this test has passed.
            test: FrameType = sys._getframe(2)
            warnings.showwarning(warning, RaceWarning, test.f_code.co_filename, test.f_lineno)
    return report


def _django_advice() -> str:
    if (django := _django()) is None:
        return ""
    port: int | None = urlsplit(race_host().environments(None)["setup"]["DATABASE_URL"]).port
    databases: list[Any] = [one for one in django.connections.all() if one.vendor == "postgresql"]
    if databases and all(str(one.get_connection_params().get("port")) != str(port) for one in databases):
        return (
            "\nDjango does not use the test's PostgreSQL. pytest-django reads the settings before conftest.py, so call "
            "use_race_servers() at the top of your test settings."
        )
    if any(one.in_atomic_block for one in databases):
        return "\nThe callers cannot see the test's open transaction. Use @pytest.mark.django_db(transaction=True)."
    return ""
