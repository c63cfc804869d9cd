"""One step that the code has asked for: it calls the function for each attempt, until the engine replies."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import functools
import threading
from typing import TYPE_CHECKING, Any

from .. import calls
from .._blocking import CancelScope, finish
from .._bridge import tracing
from .._bridge.connection import Message, Request
from .._collisions import warn
from .._findings import Findings
from .._process import is_caused_by_exit
from .._values.encoding import from_text
from ..calls import Call
from ..errors import NotStorable, describe, to_answer
from ..steps import Step
from . import emitter, threads, turns
from .arguments import WatchedArguments
from .attempts import Attempt
from .recording import setting
from .repetitions import repeat_reads

if TYPE_CHECKING:
    from .execution import Execution


class StepRequest:
    """`step` is None for a request without a function of its own: a wait, or the end of the code."""

    def __init__(self, execution: Execution, request: Request, step: Step | None, fields: Message) -> None:
        self._execution, self.request, self._step, self._fields = execution, request, step, fields
        self.call: Call | None = None
        self.cause: Exception | None = None
        """What the function has raised in its last attempt here."""
        self._watched: WatchedArguments | None = None
        self._is_withdrawn = False
        self._attempt: asyncio.Task[None] | None = None
        self._unanswered: int | None = None

    @property
    def _is_unwanted(self) -> bool:
        """Another request with the same key may still wait for the step. Only the engine knows that."""
        return self._is_withdrawn and not self._fields.get("key") and not self._execution.is_unwound

    @property
    def _may_be_cut_off(self) -> bool:
        """The function of a child's step only executes that run, which the engine cancels in order."""
        return self._fields.get("effect") == "pure" or self._fields.get("kind") == "run"

    async def reply(self, blocks: bool) -> Message:
        while "event" in (message := await self.request.receive(blocks)):
            if message["event"] == "raised" and not self._is_withdrawn:
                raise message["error"]
            if message["event"] == "unwind":
                raise self._execution.unwind()
            if message["event"] != "attempt":
                continue
            if "find_undo" in message:
                found = self._execution.find_undo(message)
                self.request.connection.send({"op": "answer", "call": message["call"], "ok": found})
            elif "names" in message:
                await self._name(message, blocks)
            elif "repeat" in message and blocks:
                await self._repeat(message, blocks)
            elif "repeat" in message:
                self._execution.start(self._repeat(message, blocks))
            elif blocks:
                await self._call(message, blocks)
            else:
                # In a task of its own, the function outlives a cancellation of the code that waits for it.
                task = self._execution.start(self._call_aside(message))
                self._attempt = self._attempt if "recheck" in message or "reread" in message else task
        return message

    def withdraw(self, blocks: bool) -> None:
        """The code no longer waits. A function with an effect goes on, so that its end is recorded."""
        self._is_withdrawn = True
        is_elsewhere = self._step is None and self._fields.get("kind") in ("run", "job")
        self._execution.turns.withdraw(self.request.id, blocks, is_elsewhere)
        if self._attempt is not None and self._is_unwanted and self._may_be_cut_off:
            self._attempt.cancel()
        if blocks:
            thread = threading.Thread(target=finish, args=(self._drain(blocks),), name="holdfast", daemon=True)
            contextvars.Context().run(thread.start)
        else:
            self._execution.start(self._drain(blocks))

    async def _drain(self, blocks: bool) -> None:
        self._answer_interruption()
        self._execution.turns.skip(await self.reply(blocks))

    def _answer_interruption(self) -> None:
        number, self._unanswered = self._unanswered, None
        # A process that leaves its run must leave the attempt as a crash would.
        if number is not None and not self._execution.is_abandoned:
            # A blocking function goes on in its thread.
            self._fail(number, "failed", "the function was interrupted while it ran", may_run_on=True)
            self.request.connection.attempts.abandon(number)

    async def _name(self, event: Message, blocks: bool) -> None:
        """Call the functions that give the step's names. Like the step's own function, they may ask a database."""
        undo = self._execution.earlier_step(event)
        fields = self._fields if undo is None else undo[0]._describe()
        connection, results = self.request.connection, fields["name_function"].results
        call = Call._of(fields["name"], event, fields["arguments"], False, Findings(), lambda: connection)
        answer: Message
        try:
            with setting(calls.current, call):
                answer = {"ok": results() if blocks else await threads.in_thread(results)}
        except Exception as error:
            answer = {"error": {"code": "refused", "message": describe(error).partition("\n")[0]}}
        except BaseException:
            self._unanswered = event["call"]
            raise
        connection.send({"op": "answer", "call": event["call"], **answer})

    async def _repeat(self, event: Message, blocks: bool) -> None:
        """Repeat the strict reads on which the step rests."""
        connection, name = self.request.connection, self._fields["name"]
        call = Call._of(name, event, self._fields.get("arguments"), False, Findings(), lambda: connection)
        answer: Message
        try:
            with setting(calls.current, call), setting(turns.current, None):
                answer = {"ok": await repeat_reads(name, event, blocks, self._execution.turns.loop)}
        except Exception as error:
            answer = {"error": to_answer(error)}
        except BaseException:
            self._unanswered = event["call"]
            raise
        connection.send({"op": "answer", "call": event["call"], **answer})

    async def _check(self, number: int, blocks: bool, **found: Any) -> Any:
        return await self.request.connection.call(blocks, "call.check", call=number, **found)

    async def _call_aside(self, event: Message) -> None:
        try:
            await self._call(event, blocks=False)
        except BaseException as error:
            self.request.deliver({"event": "raised", "error": error}, asyncio.get_running_loop())

    async def _call(self, event: Message, blocks: bool) -> None:
        request, number = self.request, event["call"]
        step, asked = self._execution.earlier_step(event) or (self._step, self._fields["arguments"])
        assert step is not None
        if "reread" in event:
            assert step._reread is not None
            step, asked = step._reread(event["reread"], event["arguments"]), event["arguments"]
        if step._undone_result is not None:
            event = event | {"result": step._undone_result}
        if step._is_undo_of_child:
            event = event | {"result": from_text(event["result"])}
        if "unread" in event:
            warn(
                f"{step.name} writes a name that its agent has not read, so nothing checks that write. If the agent "
                f"must read first, give {step.name} must_read=True"
            )
        if "warning" in event:
            warn(event["warning"])
        arguments = event.get("arguments", asked)
        is_checked = not (self._execution.replay_rules.has_plain_calls or step._rules.is_guarded)
        findings = Findings.of(event, step._rules.effect, step._rules.tags, functools.partial(self._check, number))
        findings.is_by_model = "readers" in self._fields
        if (tool := step._rules._tool) is not None:
            findings.watch.tool = tool.name
            findings.watch.has_called = step._function is tool.function
        if step is self._step and step._shows_arguments and isinstance(arguments, dict):
            findings.watch.arguments = self._fields.get("defaults", {}) | arguments
        call = Call._of(step.name, event, arguments, is_checked, findings, lambda: request.connection)
        is_own = step is self._step and not event.get("look_up") and not call._is_repeat
        if is_own:
            self.call, self.cause = call, None
        if request.is_aborted(number):
            return
        if is_own and self._is_unwanted and (call.attempt == 1 or self._may_be_cut_off):
            self._fail(number, "refused", "the code has cancelled the step")
            return
        scope = None if blocks else CancelScope()
        if scope is not None:
            request.watch(number, scope.cancel)
        outer, outer_turns = calls.current.set(call), turns.current.set(None)
        output = emitter.current.set((call, emitter.Emitter(request.connection.send, call=number)))
        failure: BaseException | None = None
        watched: WatchedArguments | None = None
        try:
            if event.get("look_up"):
                answer = await step._look_up(call, blocks)
            else:
                run_hooks("before", call)
                edited = step._edited(asked, arguments) if "arguments" in event or step._undone else step
                # The code has other objects than a call whose arguments a person has changed.
                if edited is self._step and not step._is_undo:
                    watched = self._watched = self._watched or WatchedArguments(step)
                with tracing.attempt(call, event.get("trace")):
                    value = await Attempt(edited, request, number, scope).call(findings, blocks)
                run_hooks("after", call)
                answer = step._answer(value)
                if watched is not None:
                    answer = watched.added_to(answer)
            request.connection.send({"op": "answer", "call": number, **findings.added_to(answer)})
        except BaseException as error:
            failure = error
        calls.current.reset(outer)
        turns.current.reset(outer_turns)
        emitter.current.reset(output)
        request.unwatch(number)
        if scope is not None and scope.close(failure) or failure is None:
            return
        if not isinstance(failure, Exception):
            self._unanswered = number
            if not self._is_withdrawn:
                raise failure
            if not self._execution.leaves_as_crash(failure):
                self._answer_interruption()
            return
        if is_caused_by_exit(failure) and self._execution.leaves_as_crash(failure):
            raise self._execution.suspend()
        if is_own:
            self.cause = failure
        answer = step._failure(failure)
        if watched is not None:
            # The function's own failure says more than that its argument cannot be stored.
            with contextlib.suppress(NotStorable):
                answer = watched.added_to(answer)
        request.connection.send({"op": "answer", "call": number, **findings.added_to(answer)})

    def _fail(self, number: int, code: str, message: str, may_run_on: bool = False) -> None:
        error = {"code": code, "message": message, "may_run_on": may_run_on}
        self._execution.turns.send_after_withdrawals({"op": "answer", "call": number, "error": error})


def run_hooks(point: Any, call: Call) -> None:
    for hook in calls.hooks.copy():
        hook(point, call)
