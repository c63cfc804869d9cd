"""Tells a session's next run about the calls that a run has left open, because it did not reach its answer.

The SDK adds an answer to the session only when all its calls have ended. A model that never learns of a payment among
them would pay again.
"""

# The calls that a run leaves open:
#
# - A run that is cancelled, stops or fails during its tool calls leaves these calls without results. If one of them
#   had begun or was denied, the session's next run adds them to the session. Each gets a result that says whether
#   the call succeeded, had no effect, or has an unknown outcome.

from __future__ import annotations

import asyncio
import json
from typing import Any

import holdfast_agents as hf

from .._adapters.call_states import endings
from .._adapters.conversation import own_thread, thread_map
from .._adapters.journal_steps import JournalStep, journal_steps
from .._adapters.tool_steps import digest
from ._models import qualified
from ._rejections import is_rejected
from ._scope import parsed_arguments

_NAMESPACE: str = "openai-agents"


def session_map(run: hf.Run, session_id: str) -> hf.AsyncMap:
    return thread_map(run.client, _NAMESPACE, session_id)


async def remember_run(run: hf.Run, session_id: str) -> None:
    await asyncio.to_thread(own_thread, run, _NAMESPACE, session_id)
    # Only the tokens of one thread have an order, and runs of several threads may share a session.
    token = run.token if run.thread == session_id else None
    await session_map(run, session_id).write(put={"run": run.id}, token=token)


async def open_calls_of_earlier_run(run: hf.Run, session_id: str, is_shown: bool = False) -> list[Any]:
    """The last answer of the session's previous run, with a result for each call.

    It is empty if no call has begun or was denied, unless a page `is_shown` these calls.
    """
    client = run.client.aio
    (earlier,) = await session_map(run, session_id).read(["run"])
    info = None if earlier in (None, run.id) else await client.info(str(earlier))
    if info is None or not (info.status in ("cancelled", "stopped", "failed") or is_rejected(info)):
        return []
    steps = journal_steps(await client.journal(info.id))
    for position in reversed(range(len(steps))):
        if (answer := _answer(steps[position])).get("session") == session_id:
            return _with_results(answer, steps[position + 1 :], is_shown)
    return []


def _answer(step: JournalStep) -> dict[str, Any]:
    if step.name != "model" or step.end is None:
        return {}
    try:
        answer = json.loads(step.end["result"])
    except (KeyError, TypeError, ValueError):  # The step has failed, or is a workflow's own.
        return {}
    return answer if isinstance(answer, dict) else {}


def _with_results(answer: dict[str, Any], later: list[JournalStep], is_shown: bool) -> list[Any]:
    if any(step.name == "session.add_items" and _has_succeeded(step) and _is_of(answer, step) for step in later):
        return []
    others = [step for step in later if step.name != "model" and not step.name.startswith("session.")]
    has_news: bool = any(step.has_begun or step.is_denied for step in others)
    calls = [item for item in answer["output"] if item["type"] == "function_call"]
    stems = [
        digest([answer["scope"], qualified(call["name"], call.get("namespace")), call["call_id"], arguments])
        for call in calls
        for arguments in [parsed_arguments(call["arguments"])]
    ]
    results = [
        {"type": "function_call_output", "call_id": call["call_id"], "output": text}
        for call, (text, _) in zip(calls, endings(stems, others, {}), strict=True)
    ]
    return answer["output"] + results if (has_news or is_shown) and calls else []


def _is_of(answer: dict[str, Any], step: JournalStep) -> bool:
    return step.key.startswith(digest([answer["scope"], step.name]))


def _has_succeeded(step: JournalStep) -> bool:
    return step.end is not None and "failed" not in step.end
