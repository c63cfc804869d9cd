"""Runs Python functions under locks of Holdfast. This file stays only for programs that use it already.

In new code, write `with hf.lock(name) as lease:` with the package holdfast_agents; see docs/locks/locks-and-tokens.md.

It needs Python 3.11 and the program `holdfast`, which finds its servers as always: HOLDFAST_NODES or HOLDFAST_DIR.
"""

import asyncio
import functools
import inspect
import subprocess
from collections.abc import Awaitable, Callable
from contextvars import ContextVar
from typing import Any

fencing_token: ContextVar[int] = ContextVar("fencing_token")
"""The token of the lock that is held. Send it with every write, so that the other side can refuse an older holder."""


class LockError(Exception):
    """Others hold the lock, the lock nodes do not answer, or the lock was lost while the function ran."""


def locked(name: str, wait: str = "1m") -> Callable[[Callable[..., Any]], Callable[..., Awaitable[Any]]]:
    """Lets a function run only while it holds a lock. `{order}` in the name stands for the argument `order`.

    The decorated function is asynchronous, also if the given one is not: await it.
    """

    def decorate(function: Callable[..., Any]) -> Callable[..., Awaitable[Any]]:
        @functools.wraps(function)
        async def guarded(*arguments: Any, **named: Any) -> Any:
            bound = inspect.signature(function).bind(*arguments, **named)
            bound.apply_defaults()
            return await _run(name.format(**bound.arguments), wait, functools.partial(function, *arguments, **named))

        return guarded

    return decorate


async def _run(name: str, wait: str, function: Callable[[], Any]) -> Any:
    if name.startswith("-"):
        raise LockError(f"the name of a lock must not begin with -: {name}")
    # This program holds the lock until its input ends, also if this process is killed.
    held = 'echo "$HOLDFAST_LOCK_TOKEN" && exec cat'
    holder = await asyncio.create_subprocess_exec(
        "holdfast", "lock", name, "--wait", wait, "--", "sh", "-c", held,
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True,
    )  # fmt: skip
    assert holder.stdin and holder.stdout and holder.stderr
    try:
        token = await holder.stdout.readline()
        if not token:
            raise LockError((await holder.stderr.read()).decode().strip())
        fencing_token.set(int(token))
        result = await _until_lost(holder, function)
    finally:
        holder.stdin.close()
        status = await holder.wait()
    if status != 0:
        raise LockError(f"the lock {name} was lost while the function ran: others may have run at the same time")
    return result


async def _until_lost(holder: asyncio.subprocess.Process, function: Callable[[], Any]) -> Any:
    is_asynchronous = inspect.iscoroutinefunction(inspect.unwrap(function.func))  # type: ignore[attr-defined]
    work = asyncio.ensure_future(function() if is_asynchronous else asyncio.to_thread(function))
    lost = asyncio.ensure_future(holder.wait())
    try:
        await asyncio.wait({work, lost}, return_when=asyncio.FIRST_COMPLETED)
    finally:
        # A thread cannot be stopped. It keeps the lock until it has ended.
        if is_asynchronous:
            work.cancel()
        await asyncio.wait({work})
        lost.cancel()
    return None if work.cancelled() else work.result()
