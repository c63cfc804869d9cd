"""Makes this process a worker for workflows and for the agents of frameworks."""

from __future__ import annotations

import asyncio
import signal
import threading

from ._blocking import refuse_running_loop
from ._execution.worker import Worker, log
from .client import Client
from .errors import Error

_RESTART_PAUSE: float = 1.0


def serve(
    *workflows: object, concurrency: int = 4, lease: float = 15.0, grace: float = 30.0, client: Client | None = None
) -> None:
    """Execute runs until SIGINT or SIGTERM, and log them to the logger `holdfast_agents`.

    The worker takes the runs that `start` and schedules begin. It also continues a run that another process began,
    after a crash, an approval or a cancelled caller.

    Args:
        *workflows: Workflows, and durable agents of the frameworks. Their names must differ.
        concurrency: The most runs that this process executes at once.
        lease: If this machine fails, other workers get its runs after so many seconds.
        grace: The seconds that running steps have to finish when the worker stops.
        client: The client to use instead of the default one.
    """
    refuse_running_loop("hf.serve", "hf.serve_async")

    async def main() -> None:
        stop = asyncio.Event()
        if threading.current_thread() is threading.main_thread():
            for number in (signal.SIGINT, signal.SIGTERM):
                asyncio.get_running_loop().add_signal_handler(number, stop.set)
        await serve_async(*workflows, concurrency=concurrency, lease=lease, grace=grace, client=client, stop=stop)

    asyncio.run(main())


async def serve_async(
    *workflows: object,
    concurrency: int = 4,
    lease: float = 15.0,
    grace: float = 30.0,
    client: Client | None = None,
    stop: asyncio.Event | None = None,
) -> None:
    """Like `serve`, in the caller's event loop. Cancelling it hands the runs to other workers at once.

    Args:
        *workflows: Workflows, and durable agents of the frameworks. Their names must differ.
        concurrency: The most runs that this process executes at once.
        lease: If this machine fails, other workers get its runs after so many seconds.
        grace: The seconds that running steps have to finish when the worker stops.
        client: The client to use instead of the default one.
        stop: Set it to stop the worker in order.
    """
    await Worker(workflows, concurrency, lease, grace, client).run(stop or asyncio.Event())


def serving(
    *workflows: object, concurrency: int = 100, lease: float = 15.0, grace: float = 30.0, client: Client | None = None
) -> Serving:
    """Like `serve`, beside an application: `FastAPI(lifespan=hf.serving(agent))`, or `async with hf.serving(agent):`.

    A failure at the start is raised. After a later failure the worker logs it, and starts again.

    Args:
        *workflows: Workflows, and durable agents of the frameworks. Their names must differ.
        concurrency: The most runs that this process executes at once, beside those that its requests execute.
        lease: If this machine fails, other workers get its runs after so many seconds.
        grace: The seconds that running steps have to finish when the block ends.
        client: The client to use instead of the default one.
    """
    return Serving(Worker(workflows, concurrency, lease, grace, client))


class Serving:
    """The result of `serving`: an asynchronous context manager, and the lifespan of an ASGI application."""

    def __init__(self, worker: Worker) -> None:
        self._worker = worker
        self._running: list[tuple[asyncio.Event, asyncio.Task[None]]] = []

    def __call__(self, application: object, /) -> Serving:
        return Serving(self._worker)

    async def __aenter__(self) -> None:
        stop, settled = asyncio.Event(), asyncio.Event()
        task = asyncio.create_task(self._keep_running(stop, settled))
        task.add_done_callback(lambda _: settled.set())
        try:
            await settled.wait()
        except BaseException:
            task.cancel()
            raise
        if task.done():
            task.result()
        self._running.append((stop, task))

    async def __aexit__(self, *_: object) -> None:
        stop, task = self._running.pop()
        stop.set()
        await task

    async def _keep_running(self, stop: asyncio.Event, started: asyncio.Event) -> None:
        while not stop.is_set():
            try:
                await self._worker.run(stop, started.set)
            except Error as error:
                if not started.is_set():
                    raise
                log.error("the worker has failed, and starts again: %s", error)
                await asyncio.sleep(_RESTART_PAUSE)
