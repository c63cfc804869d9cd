"""The function of one attempt. Python cannot stop a blocking one, so it may run on after the attempt has ended."""

from __future__ import annotations

import asyncio
import functools
import logging
from collections.abc import Callable
from concurrent.futures import CancelledError, Future
from typing import Any

from .._blocking import CancelScope, finish
from .._bridge.connection import Request, result
from .._findings import Findings
from .._holds import admit_step
from ..calls import call
from ..errors import Error, LeaseLost
from ..steps import Step
from . import hanging, threads

_log: logging.Logger = logging.getLogger("holdfast_agents")


class Attempt:
    """Keeps the step's locks until its function has ended, and passes on a result that comes too late."""

    def __init__(self, step: Step, request: Request, number: int, scope: CancelScope | None) -> None:
        self._step, self._request, self._number = step, request, number
        self._scope: CancelScope | None = scope
        self._kept = request.connection.attempts
        self._thread: Future[Any] | None = None

    async def call(self, findings: Findings, blocks: bool) -> Any:
        self._kept.begin(self._number)
        try:
            if self._step._rules.is_guarded and self._request.is_aborted(self._number):
                raise LeaseLost("the attempt has ended, so its function must not begin")
            # A later attempt must settle the outcome of an earlier one.
            admit_step(may_refuse=self._step._rules.effect != "pure" and call().attempt == 1)
            blocking = hanging.current.get().blocking if blocks else {}
            blocking[self._number] = self._request
            try:
                value = await self._step._call(blocks, self._in_thread)
            except Exception as error:
                await findings.end(error, blocks)
                raise
            finally:
                blocking.pop(self._number, None)
            await findings.end(None, blocks)
            # A function that swallows its cancellation may return with a part of its work.
            if self._scope is not None and self._scope.has_fired:
                raise asyncio.CancelledError
        except BaseException:
            if self._thread is None:
                self._kept.end(self._number)
            else:
                threads.start(functools.partial(self._await_thread, self._thread))
            raise
        self._kept.end(self._number)
        await self._settle(value, blocks)
        return value

    async def _in_thread(self, function: Callable[[], Any]) -> Any:
        thread = threads.start(function)
        try:
            return await asyncio.wrap_future(thread)
        except asyncio.CancelledError:
            self._thread = thread
            raise

    def _await_thread(self, thread: Future[Any]) -> None:
        abandoned = hanging.current.get().abandoned
        abandoned.add(thread)
        try:
            has_returned = thread.exception() is None
        except CancelledError:  # The function has not begun.
            has_returned = False
        abandoned.discard(thread)
        self._kept.end(self._number)
        if has_returned:
            finish(self._settle(thread.result(), blocks=True))

    async def _settle(self, value: Any, blocks: bool) -> None:
        if not self._request.has_aborted(self._number):
            return
        name = self._step.name
        try:
            late = self._step._answer(value)["ok"]
            result(await self._request.connection.request("call.settle", call=self._number, result=late).reply(blocks))
        except Error as error:
            _log.warning("the step %s has returned after its attempt, and its result is not recorded: %s", name, error)
