"""Says how each request of the client repeats, and makes the ids and keys with which that is safe."""

from __future__ import annotations

import hashlib
import json
from dataclasses import dataclass
from typing import Literal

from .._bridge.connection import Message
from ..calls import Call


@dataclass(frozen=True)
class Repetition:
    """What sending a request a second time does."""

    effect: Literal["pure", "idempotent", "unprotected"] | None
    """That of its step. None stands for a read that is no step."""
    key: str | None = None
    """The field without which it would happen twice."""
    keyword: str = "id"
    """The name under which users give that field."""
    waits: bool = False
    """Whether it may wait for a long time."""


REQUESTS: dict[str, Repetition] = {
    "run.journal": Repetition(None),
    **dict.fromkeys(("run.info", "run.find", "run.questions", "schedule.list", "job.status"), Repetition("pure")),
    **dict.fromkeys(("run.count", "run.published", "value.read", "map.read", "map.range"), Repetition("pure")),
    **dict.fromkeys(("run.wait", "run.result", "run.value", "job.result"), Repetition("pure", waits=True)),
    **dict.fromkeys(("run.cancel", "run.delete", "run.erase", "job.cancel"), Repetition("idempotent")),
    **dict.fromkeys(
        ("schedule.set", "schedule.remove", "schedule.pause", "schedule.backfill", "map.write"),
        Repetition("idempotent"),
    ),
    **dict.fromkeys(("run.start", "schedule.trigger"), Repetition("idempotent", "run")),
    "run.request": Repetition("idempotent", "key", keyword="key", waits=True),
    "thread.make_way": Repetition("idempotent", waits=True),
    "run.fork": Repetition("idempotent", "copy"),
    "job.enqueue": Repetition("idempotent", "job"),
    **dict.fromkeys(("run.send", "thread.send"), Repetition("idempotent", "key", keyword="key")),
    **dict.fromkeys(("effects.status", "effects.list", "effects.plan"), Repetition("pure")),
    **dict.fromkeys(("effects.switch", "effects.cap", "effects.uncap", "effects.undo"), Repetition("idempotent")),
    **dict.fromkeys(("run.decide", "run.reopen"), Repetition("unprotected")),
}
"""The client sends no request that is missing here."""

# These differ between executions, or must stay out of the journal.
_UNRECORDED: frozenset[str] = frozenset({"secrets", "trace", "delay", "token", "settings", "kind", "limits", "budget"})


def lacks_key(op: str, fields: Message) -> bool:
    return (key := REQUESTS[op].key) is not None and fields.get(key) is None


def recorded(fields: Message) -> Message:
    return {name: value for name, value in fields.items() if name not in _UNRECORDED and value}


def key_in_step(call: Call, op: str, fields: Message) -> Message:
    """The field with which the step's next attempt finds this request, if it sends an equal one."""
    request: str = json.dumps([call.key, op, recorded(fields)], sort_keys=True)
    number: int = call._count(request)
    return {str(REQUESTS[op].key): hashlib.sha256(f"{number} {request}".encode()).hexdigest()[:32]}
