"""Makes steps of the calls that a run's code makes without `run.step`: of tools, other runs and the client."""

from __future__ import annotations

import hashlib
import inspect
from collections.abc import Callable
from typing import Any

from .._blocking import finish, is_awaited
from .._bridge.connection import Message, result
from .._collisions import warn
from ..calls import call
from ..errors import Invalid, Refused, StepFailed
from ..runs import Run
from ..steps import Step
from ..tools import Effect, Tool
from . import slots
from .origins import last_result
from .recording import Send, setting
from .request_keys import KEYS, lacks_key, recorded

_REFUSALS: frozenset[str] = frozenset(
    {"invalid", "not_found", "wrong_state", "other_request", "thread_busy", "stale_token"}
)
_NO_TIME_LIMIT: float = 1e9


class _Declined(Refused):
    """Fails the step of a request, so that resuming the run sends it again. The journal keeps `reply`."""

    def __init__(self, reply: Message) -> None:
        super().__init__(reply.get("error", {}).get("message", "it has no result"))
        self.reply: Message = reply


class ReplayedCode:
    """The recorder for code that is executed from its beginning each time."""

    def __init__(self, run: Run) -> None:
        self._run: Run = run

    def call(self, tool: Tool[..., Any], args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        step: Step = Step(tool, *args, **kwargs)
        return self._run.perform(step) if is_awaited(tool.function) else self._run.sync.perform(step)

    async def request(self, op: str, fields: Message, send: Send, blocks: bool) -> Message:
        if (usual := self._run._execution.owner.connection.repetitions.get(op)) is None:
            return await send(fields)
        if op == "run.start" and self._run._execution.has_read:
            warn(
                f"{fields['name']} is started, so it is no child, and its writes are not checked against the reads of "
                "this run: use run.child, or let it read for itself"
            )

        waiter = self._run._execution.waiter

        async def attempt() -> Any:
            key: Message = {KEYS[op]: _derived_id(op)} if lacks_key(op, fields) else {}
            if op == "run.start":
                call()._findings.watch.facts["only_starts"] = True
            with setting(slots.waiter, waiter):
                return _outcome(op, await send(fields | key))

        # A repeated answer is harmless if it names the time of its question.
        effect: Effect = "idempotent" if op == "run.decide" and fields["asked"] else usual
        step: Step = Step((lambda: finish(attempt())) if blocks else attempt)
        try:
            step = step.options(name=op, effect=effect, arguments=recorded(fields), timeout=_NO_TIME_LIMIT)
            return {"ok": await self._perform(step, blocks)}
        except StepFailed as failure:
            reply: Message | None = getattr(failure.__cause__, "reply", None)
            if reply is None or failure.may_have_taken_effect:
                raise
            return reply

    async def child(self, fields: Message, execute: Callable[[Message], Any], blocks: bool) -> str:
        def attempt() -> Any:
            return execute({"child": call().key, "patience": 0})

        async def async_attempt() -> None:
            await attempt()

        step: Step = Step(async_attempt if inspect.iscoroutinefunction(execute) else attempt)
        step = step.options(name=fields["name"], arguments={"input": fields["input"]}, timeout=_NO_TIME_LIMIT)
        step = step._with_fields(kind="run", agent=fields["name"], request=fields, executes=True, continues=True)
        if not self._run._execution.replay_rules.identifies_by_text and fields["identity"]:
            step = step._with_fields(identity=fields["identity"])
        return str(await self._perform(step, blocks))

    async def new_id(self, name: str, blocks: bool) -> str:
        step: Step = Step(_derived_id, "run.execute").options(name="run.id", effect="pure", arguments={"name": name})
        return str(await self._perform(step, blocks))

    async def _perform(self, step: Step, blocks: bool) -> Any:
        return self._run.sync.perform(step) if blocks else await self._run.perform(step)


class CheckpointedCode:
    """The recorder for code that skips what lies before its checkpoint. Only a key could identify a step there."""

    def call(self, tool: Tool[..., Any], args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        if tool.effect != "pure" or tool._rules.is_guarded:
            raise _refusal(tool.name, f"write run.step({tool.name}, …, key=…)")
        return tool.function(*args, **kwargs)

    async def request(self, op: str, fields: Message, send: Send, blocks: bool) -> Message:
        if lacks_key(op, fields):
            keyword: str = "key" if KEYS[op] == "key" else "id"
            raise _refusal(op.partition(".")[2], f"pass {keyword}=…, or call it inside a step")
        last_result.set(None)  # No step has this reply.
        return await send(fields)

    async def child(self, fields: Message, execute: Callable[[Message], Any], blocks: bool) -> str:
        return await self.new_id(fields["name"], blocks)

    async def new_id(self, name: str, blocks: bool) -> str:
        raise _refusal(name, "pass id=…, or write run.child(…, key=…)")


def _refusal(name: str, remedy: str) -> Invalid:
    return Invalid(f"{name} was not called, because code with checkpoints would repeat it after a crash: {remedy}")


def _derived_id(op: str) -> str:
    """The step's idempotency key, or its digest where an id cannot have its length or its characters."""
    key: bytes = call().key.encode()
    return key.decode() if len(key) <= 200 and op != "job.enqueue" else hashlib.sha256(key).hexdigest()[:32]


def _outcome(op: str, reply: Message) -> Any:
    if reply.get("error", {}).get("code") in _REFUSALS:
        raise _Declined(reply)
    value: Any = result(reply)
    if op in ("run.result", "job.result") and value is not None and value["status"] not in ("completed", "finished"):
        # The journal keeps 8,000 characters of an exception's attribute.
        raise _Declined({"ok": {name: part[:3000] if type(part) is str else part for name, part in value.items()}})
    return value
