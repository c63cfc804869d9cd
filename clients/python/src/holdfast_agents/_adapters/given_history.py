"""Keeps a caller's own history in the map of its thread, because a copy in each run would grow quadratically.

given/DIGEST       a message, with the digest of those before it
"""

from __future__ import annotations

import json
from typing import Any

import holdfast_agents as hf

from .._client.options import RunOptions
from .conversation import take_thread, thread_map
from .masks import masked
from .stored_calls import refusal
from .tool_steps import digest

_GIVEN: str = "given/"


def sharing_thread(run: RunOptions, is_started: bool) -> str | None:
    """The thread that may keep the history. A run that may wait needs its own copy, as it may lose its caller first."""
    may_wait: bool = is_started or run.on_busy != "reject" or bool(run.limits or run.delay)
    return None if may_wait else run.thread


class GivenHistory:
    """A run stores only the `address`, and its first execution saves the messages."""

    def __init__(self, namespace: str, thread: str, messages: list[Any]) -> None:
        self._namespace: str = namespace
        self._entries: dict[str, str] = {}
        key: str = ""
        for message in messages:
            text: str = json.dumps([key, message], separators=(",", ":"))
            key = _GIVEN + digest(text)
            self._entries[key] = text
        self.address: list[str] = [thread, key]

    async def save(self, run: hf.Run) -> None:
        entries: dict[str, str] = {key: masked(run, text) for key, text in self._entries.items()}
        await take_thread(run, self._namespace, self.address[0], entries)


async def given_history(run: hf.Run, namespace: str, address: list[str], name: str) -> list[Any]:
    """Stops the run unharmed if its caller has ended before it could store the argument `name`."""
    thread, key = address
    entries: dict[str, str] = dict(await thread_map(run.client, namespace, thread).range(_GIVEN))
    messages: list[Any] = []
    while key in entries:
        key, message = json.loads(entries[key])
        messages.append(message)
    if key:
        raise refusal(run, f"its caller has ended before {name!r} was stored", "send the request again")
    return messages[::-1]
