"""Lets an adapter report its framework's conversation to the engine, and learn the run's state in return."""

from __future__ import annotations

import asyncio
import logging
import time
from dataclasses import asdict, dataclass
from fnmatch import fnmatchcase
from typing import Any, Literal

from .._blocking import finish
from .._logs import warn_once
from .._values.encoding import from_text, to_json
from ..client import AsyncClient, Client
from ..costs import Price
from ..errors import Unavailable, storable
from ..maps import AsyncMap
from ..runs import Run, current_run
from .usage import size_of

_log: logging.Logger = logging.getLogger("holdfast_agents")
_OUTAGE_PAUSE: float = 2.0

Streaming = Literal["off", "as it comes", "tokens"]
"""How a model's text reaches the run's stream. Only "tokens" changes the requests to the model."""


def streaming(stream_tokens: bool | None, wants_tokens: bool) -> Streaming:
    """`stream_tokens` is the user's option. Without it, the way in which the run began decides."""
    if stream_tokens is False:
        return "off"
    return "tokens" if stream_tokens or wants_tokens else "as it comes"


@dataclass(frozen=True)
class AskedCall:
    id: str
    tool: str
    arguments: Any


@dataclass(frozen=True)
class ModelTurn:
    """One answer of a model. `input_tokens` includes the cached ones."""

    model: str
    text: str
    calls: list[AskedCall]
    input_tokens: int
    output_tokens: int
    cached_tokens: int = 0
    cache_write_tokens: int = 0
    total_tokens: int = 0
    """Some providers count the model's thoughts only here."""


def record_turn(run: Run, key: str, turn: ModelTurn, request: Any = None) -> None:
    """Have the turn written to the journal before the next step, once for each key. This waits for nothing.

    `request` is what the model has read. The engine estimates missing tokens from its size.
    """
    execution, price = run._execution, _price(run, turn.model)
    calls = [
        {"id": call.id, "tool": call.tool, "arguments": to_json(call.arguments, "the arguments", lenient=True)}
        for call in turn.calls
    ]
    fields = {"key": key, "model": turn.model, "text": storable(turn.text), "calls": calls}
    tokens = {"input": turn.input_tokens, "output": max(turn.output_tokens, turn.total_tokens - turn.input_tokens)}
    if request is not None and not (tokens["input"] and (tokens["output"] or not (turn.text or calls))):
        warn_once(f"the model {turn.model!r} reports no usage, so its tokens are estimated")
        tokens["input_bytes"] = size_of(request)
    tokens |= {"cache_read": turn.cached_tokens, "cache_write": turn.cache_write_tokens}
    if not execution.is_suspended:
        message = {"op": "turn", "execution": execution.number, "price": price and asdict(price)}
        execution.owner.connection.send(message | fields | tokens)


def _price(run: Run, model: str) -> Price | None:
    prices = run.client._prices
    return prices.get(model) or next((price for name, price in prices.items() if fnmatchcase(model, name)), None)


def raise_if_ended(run: Run) -> None:
    """Raise `Suspended` if the run was cancelled or lost, or has used its budget. This asks the store."""
    finish(run._execution.check(blocks=True, unless_cancelled=True))


def raise_if_aborted(run: Run) -> None:
    """Like `raise_if_ended`, from what the engine has said unasked. This costs nothing."""
    if run._execution.owner.is_aborted(run._execution.number):
        raise run._execution.suspend()


async def run_is_live(run: Run) -> None:
    """`raise_if_ended` for code in an event loop."""
    await run._execution.check(blocks=False, unless_cancelled=True)


def input_text(run: Run) -> str:
    """The run's input as a message for a model, also if it looks like JSON."""
    return str(from_text(run._execution.event["input"], str))


def original_thread(run: Run) -> str | None:
    """For a fork, the thread of its original. The fork reads that conversation, and must not add to it."""
    thread: str | None = run._execution.event["original_thread"]
    return thread


def own_map(client: Client, name: str, blocks: bool = False) -> AsyncMap:
    """A map for an adapter's own records. Its requests are no steps, although a run's code makes them."""
    requests: AsyncClient = client._twin if blocks else client.aio

    async def call(op: str, /, **fields: Any) -> Any:
        if op == "map.write" and (run := current_run()) is not None and run._execution.event.get("is_check"):
            return None
        while True:
            try:
                return await requests._call_unrecorded(op, **fields)
            except Unavailable as outage:
                # A caller gets the error. On a worker it would fail a run that needs only to wait, as for the archive.
                if (run := current_run()) is None or run._execution.is_attached:
                    raise
                if run.suspended:
                    raise run._execution.suspend() from None
                _log.warning("run %r waits for its conversation: %s", run.id, outage)
            if blocks:
                time.sleep(_OUTAGE_PAUSE)
            else:
                await asyncio.sleep(_OUTAGE_PAUSE)

    return AsyncMap(call, name)


def own_thread(run: Run, namespace: str, thread: str) -> None:
    """Let erasure, retention and export reach the checkpoints of a thread. Call it before the first write to them."""
    if run._execution.event.get("is_check"):
        return
    fields = {"run": run.id, "namespace": namespace, "thread": thread, "token": run.token}
    finish(run._execution.owner.connection.call(True, "run.checkpoints", **fields))


def thread_map(client: Client, namespace: str, thread: str) -> AsyncMap:
    return own_map(client, f"{namespace}/thread/{thread}")


async def take_thread(run: Run, namespace: str, thread: str, entries: dict[str, str]) -> None:
    """Add entries to a thread's map, fence its former owner off, and keep the map for as long as this run."""
    await asyncio.to_thread(own_thread, run, namespace, thread)
    await thread_map(run.client, namespace, thread).write(add=entries, token=run.token)
