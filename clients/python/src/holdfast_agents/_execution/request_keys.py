"""Makes the ids and keys with which a request of the client is safe to repeat."""

from __future__ import annotations

import hashlib
import json

from .._bridge.connection import Message
from ..calls import Call

KEYS: dict[str, str] = {
    "run.start": "run",
    "schedule.trigger": "run",
    "run.fork": "copy",
    "job.enqueue": "job",
    "run.request": "key",
    "run.send": "key",
    "thread.send": "key",
}
"""For each request that needs one, the field without which it would happen twice."""

# These differ between executions, or must stay out of the journal.
_UNRECORDED: frozenset[str] = frozenset(
    {"secrets", "trace", "delay", "token", "settings", "kind", "limits", "budget", "in_run"}
)


def lacks_key(op: str, fields: Message) -> bool:
    return op in KEYS and fields.get(KEYS[op]) is None


def recorded(fields: Message) -> Message:
    return {name: value for name, value in fields.items() if name not in _UNRECORDED and value}


def key_in_step(call: Call, op: str, fields: Message) -> Message:
    """The field with which the step's next attempt finds this request, if it sends an equal one."""
    request: str = json.dumps([call.key, op, recorded(fields)], sort_keys=True)
    number: int = call._count(request)
    return {KEYS[op]: hashlib.sha256(f"{number} {request}".encode()).hexdigest()[:32]}
