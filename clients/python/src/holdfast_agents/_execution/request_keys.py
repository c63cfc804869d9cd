"""The ids and keys that make requests of the client safe to repeat."""

from __future__ import annotations

import hashlib
import json

from .._bridge.connection import Message
from ..calls import Call

KEYS: dict[str, tuple[str, str]] = {
    "run.start": ("run", "id"),
    "run.fork": ("copy", "id"),
    "job.enqueue": ("job", "id"),
    "run.send": ("key", "key"),
}
"""For each request, that field, and the keyword by which users give it."""

# These differ between executions, or must stay out of the journal.
_UNRECORDED: frozenset[str] = frozenset({"secrets", "trace", "delay", "token", "settings", "kind", "limits", "budget"})


def lacks_key(op: str, fields: Message) -> bool:
    return op in KEYS and fields.get(KEYS[op][0]) is None


def recorded(fields: Message) -> Message:
    return {name: value for name, value in fields.items() if name not in _UNRECORDED and value}


def key_in_step(call: Call, op: str, fields: Message) -> Message:
    """The field with which the step's next attempt finds this request, if it sends an equal one."""
    request: str = json.dumps([call.key, op, recorded(fields)], sort_keys=True)
    number: int = call._count(request)
    return {KEYS[op][0]: hashlib.sha256(f"{number} {request}".encode()).hexdigest()[:32]}
