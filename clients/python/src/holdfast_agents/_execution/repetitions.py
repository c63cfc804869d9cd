"""Repeats strict reads for a step, whether or not the step and the database are both `async`."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

from .. import _strict_reads
from .._blocking import finish
from .._bridge.connection import Message
from .._strict_reads import Repeater, Results
from ..errors import Refused
from . import threads


async def repeat_reads(step: str, event: Message, blocks: bool, loop: asyncio.AbstractEventLoop | None) -> Results:
    """`loop` is that of the run's code, to which the connections of an `async` database belong."""

    async def execute(database: Repeater, tags: Mapping[str, str], explains: bool) -> Results:
        if database.blocks == blocks:
            return await database.repeat(tags, explains)
        if database.blocks:
            return await threads.in_thread(lambda: finish(database.repeat(tags, explains)))
        if asyncio._get_running_loop() is not None:
            raise Refused(
                f"{step} blocks the event loop, so the reads of an async database cannot be checked before it: write "
                f"`await run.step({step}, …)`"
            )
        work = database.repeat(tags, explains)
        return asyncio.run(work) if loop is None else asyncio.run_coroutine_threadsafe(work, loop).result()

    return await _strict_reads.repeat(event, execute)
