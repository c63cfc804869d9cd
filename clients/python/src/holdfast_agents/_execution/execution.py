"""One execution of a run's code: it passes the steps to the engine, and calls their functions when it is told to."""

# Limits of a replay:
#
# - Changed code. A replay finds that the code does not fit the run when the code has not asked for a recorded step,
#   and all its branches wait for other steps. If a branch is busy outside a step, as in `asyncio.sleep`, the replay
#   waits for that branch. After 10 s, the log and `info.obstacle` show this wait. But if another branch has by then
#   asked for a step that the journal lacks, the code counts as not fitting.
# - Steps that block the event loop. If `async` code calls a blocking tool directly, the event loop is blocked while
#   the function runs, as it would be without Holdfast. If that step must wait, as for an approval, the code unwinds
#   and is replayed later. If cleanup code, such as a `finally` block, makes such a call while an `async` step is
#   open, the call is skipped, and the run's end lists it. `await run.step(tool, …)` has none of these limits.

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import logging
import threading
from collections.abc import Callable, Coroutine
from typing import Any, NoReturn, TypeVar

from .. import _strict_reads, calls
from .._blocking import finish
from .._bridge.connection import Connection, Message, Request, encode
from .._holds import held_locks
from .._process import close_old_connections, is_in_transaction
from ..errors import Disconnected, Invalid, Suspended, from_reply
from ..retries import Exceptions
from ..steps import Step
from . import receptions, refusals, threads, timers, turns, undo_references
from .activity import Activity
from .arguments import restore_arguments
from .branches import Branches
from .causes import failure_of
from .cleanup import is_cleaning_up
from .identity import Identities
from .origins import Origins, traced
from .replay_rules import ReplayRules
from .state import Abandonment, Divergence, Phase, State
from .step_request import StepRequest, run_hooks

T = TypeVar("T")
_LONG_STALL: int = 10
_MOST_SKIPPED: int = 20
_log: logging.Logger = logging.getLogger("holdfast_agents")


class Execution:
    def __init__(self, owner: Request, event: Message, is_attached: bool, width: int | None = None) -> None:
        self.owner, self.event, self.is_attached = owner, event, is_attached
        self.number: int = event["execution"]
        self.replay_rules = ReplayRules(**event["replay_rules"])
        self.state: State = State()
        self.make_input: Callable[..., Any] = lambda input=None: input
        """Turns the arguments of the workflow into the input of a run."""
        self.declared_refusals: Exceptions = ()
        self.parks: bool = not event.get("framework")
        """Whether a failure that is no refusal parks the run. An agent's run fails, and has nothing to undo."""
        self.has_read: bool = False
        self.identities = Identities(None if self.replay_rules.identifies_with_run_id else event["run"])
        self.branches = Branches()
        self.activity = Activity()
        self.receptions = receptions.Receptions()
        self.refusals = refusals.Refusals()
        self.origins = Origins(self.number)
        self.is_unwound = False
        """Whether the code leaves while its steps go on, because one of them would have blocked the event loop."""
        self.on_giving_up: Callable[[], object] = lambda: None
        """Is called when `async` code turns out never to end."""
        self._has_order = self._has_logged_stall = self._is_cleanup_on_loop = False
        self._cleanup_turn = asyncio.Lock()
        self._skipped: dict[str, None] = {}
        self.turns = turns.Turns(owner.connection, self.number, width)
        self._timers: timers.Timers | None = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._open_steps = self._open_cleanups = self._open_requests = 0
        self._is_refused = False
        """Whether the engine takes no more steps, and so answers all open requests at once."""
        self._patches: dict[str, bool] = {}
        # Functions that are called after their step has ended, with their arguments, by the id of that step.
        self._undos: dict[int, tuple[Step, Any]] = {}
        self._rechecks: dict[int, tuple[Step, Any]] = {}
        self._kept_arguments = _strict_reads.kept[event["run"]] = _strict_reads.KeptArguments()

    @property
    def is_suspended(self) -> bool:
        return self.state.phase > Phase.RUNNING or self.owner.is_aborted(self.number)

    @property
    def is_abandoned(self) -> bool:
        return isinstance(self.state.cause, Abandonment)

    @property
    def has_open_steps(self) -> bool:
        """Whether a function runs, or the engine may be about to call one or to record its result."""
        return self._open_steps + self._open_cleanups > 0 or bool(self._tasks)

    @property
    def waiter(self) -> tuple[Connection, int] | None:
        """Lets a cancellation of the run end a request that waits. Code that cleans up must get its answer."""
        return None if self.is_suspended else (self.owner.connection, self.number)

    def suspend(self) -> Suspended:
        self.state = self.state.reaching(Phase.LEFT)
        self.refusals.count += 1
        if self._timers is not None:
            self._timers.is_open = False
        return Suspended(f"the run {self.event['run']} does not continue here now")

    def unwind(self) -> Suspended:
        self.is_unwound = True
        self.turns.close()
        return self.suspend()

    def diverge(self, reason: str) -> Suspended:
        """Leave the run unharmed, whatever the code makes of the exception."""
        if not self.is_suspended:
            self.state = self.state.leaving(Divergence(reason))
            self.turns.close()
        return self.suspend()

    def enter(self, blocks: bool, has_order: bool) -> None:
        """Call this in the task or the thread of the run's code. Code with checkpoints has no order to keep."""
        self.identities.begin(blocks)
        self.activity.home, self._has_order = threading.get_ident(), has_order
        receptions.current.set(None)
        # A framework's adapter names the authors itself, whatever tasks the framework makes.
        if not self.event.get("framework"):
            self.branches.enter()
        if not blocks:
            self.turns.loop = asyncio.get_running_loop()
            turns.current.set(self.turns)
            self._timers = timers.Timers(self.turns, self.turns.loop) if has_order else None
            timers.current.set(self._timers)
        self.owner.listen(self.number, self._receive)

    def _receive(self, event: Message) -> None:
        """Any thread may call this."""
        if event["event"] == "timer":
            if self._timers is None:
                self.turns.arrive(event, None)
            else:
                self._timers.receive(event)
        elif self.turns.loop is None or self.activity.is_home_blocked:
            self._inspect(event)
        else:
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self.turns.loop.call_soon_threadsafe(self._inspect, event, context=contextvars.Context())

    def _inspect(self, event: Message) -> None:
        """Tell the engine if the code can never ask for the step that the replay waits for."""
        # Without an order, the event loop keeps the time limits, and any of them may wake a task.
        may_look: bool = self._has_order and self.turns.is_at_home and self.turns.is_at_rest
        if self.activity.is_home_blocked or may_look and self.activity.are_tasks_blocked:
            self.owner.connection.send({"op": "stuck", "execution": self.number, "inquiry": event["inquiry"]})
        elif event["seconds"] >= _LONG_STALL and not self._has_logged_stall:
            self._has_logged_stall = True
            places: str = ", ".join(self.activity.places()) or "a thread or a library"
            _log.warning("the replay of the run %r waits for code outside of a step: %s", self.event["run"], places)

    def abandon(self, interrupt: BaseException | None = None) -> None:
        self.state = self.state.leaving(Abandonment(interrupt))
        self.turns.close()

    async def close(self) -> None:
        """Stop the functions that still run."""
        self.state = self.state.reaching(Phase.CLOSED)
        self.owner.listen(self.number, None)
        self._kept_arguments.clear()
        self.turns.close()
        if self._timers is not None:
            self._timers.close()
        if self.turns.is_at_home and (tasks := [task for task in self._tasks if task.get_loop() is self.turns.loop]):
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)

    def start(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.get_running_loop().create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def earlier_step(self, attempt: Message) -> tuple[Step, Any] | None:
        """The step and the arguments of an undo or a repeated read. Any open request may get those attempts."""
        if "recheck" in attempt:
            return self._rechecks[attempt["recheck"]]
        return self._undos[attempt["undo"]] if "undo" in attempt else None

    def find_undo(self, question: Message) -> Message | None:
        """Describe the undo of a recorded step that the code has not asked for. None if this process lacks it."""
        if (found := undo_references.resolve(question["find_undo"], question["arguments"])) is None:
            return None
        step = Step(found[0], **found[1]).options(name=f"undo {question['name']}")
        step._is_undo = True
        try:
            described = step._describe()
        except Invalid:  # The function has other parameters now.
            return None
        # No request has a negative id.
        number = -question["call"]
        self._undos[number] = (step, question["arguments"])
        return described | {"id": number}

    def patched(self, name: str) -> bool:
        if (outer := calls.current.get()) is not None and outer.run == self.event["run"]:
            raise Invalid(f"run.patched cannot be called inside the step {outer.name}: call it between steps")
        if name not in self._patches and not self.is_suspended:
            self.turns.flush()
            reply = finish(self.owner.connection.request("run.patched", execution=self.number, name=name).reply(True))
            self._patches[name] = self._outcome(name, reply, None)
        if name not in self._patches:
            raise self.suspend()
        return self._patches[name]

    async def check(self, blocks: bool, unless_cancelled: bool = False) -> None:
        if self.refusals.count_round():
            await self._give_up(blocks)
        fields = {"execution": self.number, "unless_cancelled": unless_cancelled}
        try:
            if not self.is_suspended and await self.owner.connection.call(blocks, "run.check", **fields):
                return
        except Disconnected:
            pass
        raise self.suspend()

    async def perform(self, steps: list[Step], blocks: bool) -> list[Any]:
        """Execute steps together. Raises the first failure when all have ended."""
        if (outer := calls.current.get()) is not None and outer.run == self.event["run"]:
            # The outer step is recorded as a whole.
            for step in steps:
                if step._rules.is_guarded:
                    raise Invalid(
                        f"{step.name} would skip its approval, lock, reads or writes inside the step {outer.name}: "
                        "call it between steps"
                    )
            return [await step._call(blocks) for step in steps]
        if self.refusals.count_round():
            await self._give_up(blocks)
        if blocks and len(steps) > 1:
            with self.activity.waiting(None, blocks):
                return asyncio.run(self.perform(steps, blocks=False))
        # The chat of an agent that is cancelled must not take back what it has done.
        if self._has_order and self.event.get("framework") is None:
            steps = [step._with_undo_of_tool() for step in steps]
        described = [self._with_author(step._describe()) for step in steps]
        if self.is_suspended and self._may_clean_up(described[0]):
            return [await self._clean_up(step, fields, blocks) for step, fields in zip(steps, described, strict=True)]
        requests = self._ask(described, blocks)
        for index, fields in enumerate(described):
            if "undo" in fields:
                self._keep_undo(requests[index], steps[index]._undo(), fields["arguments"])
            elif "continues" in fields:
                self._keep_undo(requests[index], steps[index], fields["arguments"])
            if "repeatable" in fields:
                self._rechecks[requests[index].id] = (steps[index], fields["arguments"])
        if len(steps) == 1:
            return [await self._complete(steps[0], described[0], requests[0], blocks)]
        work = (self._complete(*parts, blocks) for parts in zip(steps, described, requests, strict=True))
        outcomes = await asyncio.gather(*work, return_exceptions=True)
        failures = [outcome for outcome in outcomes if isinstance(outcome, BaseException)]
        if failures:
            raise next((failure for failure in failures if not isinstance(failure, Exception)), failures[0])
        return outcomes

    async def wait(self, fields: Message, blocks: bool, undo: Step | None = None) -> Any:
        """Execute a step that has no function here: a question, a pause, a job or a run."""
        if (outer := calls.current.get()) is not None and outer.run == self.event["run"]:
            raise RuntimeError(f"{fields['name']} cannot wait inside the step {outer.name}: call it between steps")
        if self.refusals.count_round():
            await self._give_up(blocks)
        fields = self._with_author(fields)
        if self.is_suspended and self._may_clean_up(fields):
            # The engine refuses a step that would wait, and lists it at the run's end.
            reply = await self.owner.connection.request("cleanup", execution=self.number, step=fields).reply(blocks)
            return self._outcome(fields["name"], reply, None)
        if undo is not None:
            fields["undo"] = undo._describe()
        request = self._ask([fields], blocks)[0]
        if undo is not None:
            self._keep_undo(request, undo, fields["undo"]["arguments"])
        return await self._complete(None, fields, request, blocks)

    def _keep_undo(self, request: Request, undo: Step, arguments: Any) -> None:
        self._undos[request.id] = (undo, arguments)

    async def end(self, fields: Message, blocks: bool) -> None:
        """Tell how the code has ended, and undo steps if the engine asks for that."""
        self.turns.flush()
        self.state = self.state.reaching(Phase.ENDED)
        fields = fields | {"skipped": list(self._skipped)} | (self.receptions.fields() if self._has_order else {})
        request = self.owner.connection.request("end", execution=self.number, finds_undos=True, **fields)
        await StepRequest(self, request, None, {}).reply(blocks)

    async def leave(self, blocks: bool, cleanup_error: str | None = None) -> None:
        """End code that has got `Suspended`."""
        reason = self.state.divergence
        await self._finish_cleanups(blocks)
        fields = {"failure": reason or "the code has left the run", "changed": reason is not None}
        await self.end(fields | {"cleanup_error": cleanup_error}, blocks)

    async def _give_up(self, blocks: bool) -> NoReturn:
        is_first: bool = not self.refusals.is_given_up
        self.refusals.give_up(self.event["run"])
        if blocks and self.turns.is_at_home:
            raise self.suspend()  # Waiting here would stop all other tasks too.
        if self.turns.loop is not None:
            self.turns.loop.call_soon_threadsafe(self.on_giving_up)
        elif is_first:
            await self.leave(blocks)
            await self.close()
        if blocks:
            threads.park()
        await refusals.park(self.activity.tasks)

    async def _finish_cleanups(self, blocks: bool) -> None:
        """`gather` lets the code end with the first branch, while the others may still clean up."""
        while not blocks and self._is_refused and self.state.cause is None:
            await self.turns.rest()
            if self._open_cleanups + self._open_requests == 0:
                return
            await asyncio.sleep(0.002)

    def _with_author(self, fields: Message) -> Message:
        """A child may read and write whatever its step declares."""
        self.has_read = self.has_read or bool(fields.get("reads") or fields.get("tags"))
        has_names = fields.get("kind") == "run" or any(map(fields.get, ("reads", "writes", "locks", "tags")))
        if _strict_reads.can_repeat() and fields.get("effect") != "pure":
            fields = fields | {"repeats": True, "follows": self.branches.predecessors()}
            if not has_names:
                return {"author": self.branches.known_path()} | fields
        if "author" in fields or not has_names:
            return fields
        identity = fields.get("key") or fields.get("identity") or fields.get("arguments")
        return fields | {"author": self.branches.path([fields["name"], identity])}

    def _may_clean_up(self, fields: Message) -> bool:
        """Only the engine knows whether the run is cancelled. It refuses the step if the run only waits."""
        is_leaving = self.state.phase <= Phase.LEFT and self.state.cause is None and not self.is_unwound
        return is_leaving and not fields.get("role") and not self.owner.is_aborted(self.number) and is_cleaning_up(self)

    async def _clean_up(self, step: Step, fields: Message, blocks: bool) -> Any:
        if blocks and self.turns.is_at_home and self._is_cleanup_on_loop:
            raise self._skip([fields])  # The engine makes one at a time, and the open one needs this thread.
        fields = {name: value for name, value in fields.items() if name != "undo"}
        self._open_cleanups += 1
        try:
            work = self._make_cleanup(step, fields, blocks)
            asked, reply = await (work if blocks else self._despite_cancellation(work))
        except BaseException as error:
            self.leaves_as_crash(error)
            raise
        finally:
            self._open_cleanups -= 1
        return self._result(step, asked, reply)

    async def _make_cleanup(self, step: Step, fields: Message, blocks: bool) -> tuple[StepRequest, Message]:
        async with contextlib.AsyncExitStack() as stack:
            if not blocks and self.turns.is_at_home:
                # The branches that block the event loop go first.
                await stack.enter_async_context(self._cleanup_turn)
                await self.turns.rest()
                self._is_cleanup_on_loop = True
                stack.callback(setattr, self, "_is_cleanup_on_loop", False)
            request = self.owner.connection.request("cleanup", execution=self.number, step=fields)
            asked = StepRequest(self, request, step, fields)
            return asked, await asked.reply(blocks)

    async def _despite_cancellation(self, work: Coroutine[Any, Any, T]) -> T:
        """A task group cancels its other tasks when one of them leaves, which must not end their cleanup."""
        task: asyncio.Future[T] = asyncio.ensure_future(work)
        while True:
            try:
                return await asyncio.shield(task)
            except asyncio.CancelledError:
                if task.cancelled() or self.is_abandoned or self.state.phase > Phase.LEFT:
                    task.cancel()
                    raise

    def _skip(self, steps: list[Message]) -> Suspended:
        """The end of a cancelled run lists these steps."""
        for step in steps[: _MOST_SKIPPED - len(self._skipped)]:
            if "kind" not in step and not self.event.get("framework"):
                self._skipped[step["name"]] = None
        return self.suspend()

    def _ask(self, steps: list[Message], blocks: bool) -> list[Request]:
        if self.is_suspended:
            raise self._skip(steps)
        connection = self.owner.connection
        requests: list[Request] = []
        lines: list[bytes] = []
        more: Message = self._held_by_caller(blocks)
        if blocks and not self.is_attached and not more and "kind" in steps[0]:
            close_old_connections()  # This thread may now wait for a long time.
        try:
            for step in steps:
                requests.append(connection.open())
                lines.append(encode(step | more | {"id": requests[-1].id}, end=b""))
            if not self.turns.ask(lines, blocks):
                raise self._skip(steps)
        except BaseException:
            for request in requests:
                connection.discard(request)
            raise
        return requests

    def _held_by_caller(self, blocks: bool) -> Message:
        """Code that holds what others need must unwind when its run waits, and not stay in memory."""
        held: list[str] = held_locks() + (["a transaction of Django"] if blocks and is_in_transaction() else [])
        if blocks and asyncio._get_running_loop() is not None:
            return {"held": [*held, "an event loop"], "blocks_loop": True}
        if threading.get_ident() != self.activity.home:
            held.append("a thread")
        return {"held": held} if held else {}

    async def _complete(self, step: Step | None, fields: Message, request: Request, blocks: bool) -> Any:
        asked = StepRequest(self, request, step, fields)
        self._open_steps += step is not None
        self._open_requests += 1
        try:
            with self.activity.waiting(request, blocks):
                reply = await asked.reply(blocks)
        except BaseException as error:
            if not self.leaves_as_crash(error) and self.state.phase < Phase.CLOSED:
                asked.withdraw(blocks)
            raise
        finally:
            self._open_steps -= step is not None
            self._open_requests -= 1
        self._is_refused |= reply.get("error", {}).get("code") == "suspended"
        await self.turns.take(reply, blocks)
        self.origins.note(reply)
        if self.state.phase >= Phase.ENDED and not blocks:
            raise asyncio.CancelledError  # The code has left this task behind.
        if step is None:
            if fields["kind"] in ("receive", "next"):
                self.receptions.note(fields["name"], reply)
            return self._outcome(fields["name"], reply, None)
        if reply.get("error", {}).get("unbegun") and self._may_clean_up(fields):
            self.suspend()
            return await self._clean_up(step, fields, blocks)
        return self._result(step, asked, reply)

    def _result(self, step: Step, asked: StepRequest, reply: Message) -> Any:
        if asked.call is not None and "ok" in reply:
            try:
                run_hooks("recorded", asked.call)
            except BaseException as error:
                self.leaves_as_crash(error)
                raise
        step._verify(reply)
        if asked.call is None and (notes := reply.get("type")) and (loss := restore_arguments(step, notes)):
            raise self.diverge(loss)
        return step._restored(self._outcome(step.name, reply, asked.cause), reply)

    def _outcome(self, name: str, reply: Message, cause: Exception | None) -> Any:
        if (error := reply.get("error")) is None:
            return reply["ok"]
        if error["code"] in ("suspended", "disconnected", "cancelled"):
            raise self.suspend() from cause
        if error["code"] == "step_failed":
            raise traced(failure_of(name, reply, cause))
        raise from_reply(error)

    def leaves_as_crash(self, error: BaseException) -> bool:
        """An interrupt in the caller's own process leaves the run at once, whatever the code makes of it."""
        if self.is_attached and not isinstance(error, (asyncio.CancelledError, Suspended)):
            self.abandon(error)
            self.owner.cancel()
        return self.is_abandoned
