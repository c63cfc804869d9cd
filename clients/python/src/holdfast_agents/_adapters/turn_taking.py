"""Lets a page's request get its thread, although an earlier request has left a run there."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable
from dataclasses import replace
from typing import Any

import holdfast_agents as hf

from .._client.options import Order
from .._values.encoding import from_text
from . import contract

NOTICE: str = "It is not certain whether the last action went through. A person is checking that, so do not repeat it."
_HELD_NOTICE: str = "This action waits for a decision of our staff, so do not repeat it."
BLOCKED_NOTICE: str = "A person must first check an earlier request. Please send this message again later."


def notice(questions: Iterable[hf.Question]) -> str:
    """Returns the text that a page shows while these questions wait for an operator."""
    return _HELD_NOTICE if all(each.is_for_operator or each.reason == "permission" for each in questions) else NOTICE


class Blocked(hf.Error):
    """The thread's active run needs an operator."""


class TurnTaker:
    """Executes the runs of one thread. The order of any of them says which agent and which thread that is."""

    def __init__(self, model: Order, function: Callable[[hf.Run], Awaitable[Any]]) -> None:
        self._model: Order = model
        self._function: Callable[[hf.Run], Awaitable[Any]] = function
        self._client: hf.AsyncClient = (model.options.client or hf.default_client()).aio

    async def execute(self, order: Order, on_begin: Callable[[], None]) -> Any:
        """Returns the run's result, wherever it is executed. Raises `Blocked`, and what `hf.run_async` raises."""
        has_begun: bool = False

        async def begin(run: hf.Run) -> Any:
            nonlocal has_begun
            has_begun = True
            on_begin()
            return await self._function(run)

        while True:
            try:
                return await contract.execute(order, begin)
            except (hf.RunBusy, hf.ThreadBusy) as error:
                if has_begun:  # The run's own code has raised it.
                    raise
                if isinstance(error, hf.ThreadBusy):
                    await self.make_way(error.run)

    async def order_of(self, id: str) -> Order:
        """The engine takes a run up only for the request with which it began."""
        created: dict[str, Any] = (await self._client._call("run.journal", run=id, after=0))[0]["data"]
        order: Order = self._model.with_options(id=id, context=created.get("context"))
        return replace(order, input=from_text(created["input"]))

    async def make_way(self, id: str) -> None:
        """Waits until the thread's active run has made way, or executes it. Call it whenever the thread is busy."""
        answer: str = await self._client._call("thread.make_way", run=id, name=self._model.name)
        if answer == "execute":
            await self.resume(id)
        elif answer == "question":
            raise Blocked(f"the run {id} waits for an operator")
        elif answer == "unserved":
            raise Blocked(f"the run {id} has its thread, and no process executes it")

    async def resume(self, id: str) -> None:
        """Executes an earlier run of the thread until it ends or waits."""
        try:
            await contract.execute((await self.order_of(id)).with_options(reopen=False), self._function)
        except (hf.RunWaiting, hf.RunBusy):
            pass
        except Exception:
            # A failure of that run frees the thread as well.
            if (await self._client.handle(id).info()).reason is None:
                raise
