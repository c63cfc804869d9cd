"""Executes any function as a durable run, in the caller's own task or thread."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import uuid
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from typing import Any, TypeVar

from . import calls, runs
from ._blocking import finish
from ._bridge.connection import Message, Request, result
from ._client.options import Definition, Order, RunOptions
from ._collisions import warn
from ._durations import Seconds
from ._execution import branch_arguments, lock_gaps, patches, recording, threads
from ._execution.causes import record_origin
from ._execution.continuation import Continuation, continuation_in
from ._execution.decisions import error_types, is_decision, is_timeout
from ._execution.execution import Execution
from ._execution.greenlets import own_event_loop
from ._execution.implicit_steps import CheckpointedCode, ReplayedCode
from ._execution.slots import slot_field
from ._process import is_caused_by_exit
from ._values.encoding import from_text, to_text
from .client import Client, OnBusy, default_client
from .costs import Budget
from .errors import Invalid, LeaseLost, NotFound, RunFailed, RunWaiting, Suspended, describe
from .limits import Limits
from .reports import RunInfo
from .runs import Run, SyncRun

T = TypeVar("T")

_executing: set[asyncio.Task[Any]] = set()
_leaving: set[asyncio.Task[Any]] = set()


async def run_async(
    name: str,
    function: Callable[[Run], Awaitable[Any]],
    input: Any = None,
    *,
    id: str | None = None,
    thread: str | None = None,
    on_busy: OnBusy = "reject",
    context: Mapping[str, str] | None = None,
    secrets: Mapping[str, str] | None = None,
    patience: Seconds = 30.0,
    reopen: bool = False,
    checkpoints: bool = False,
    client: Client | None = None,
    width: int | None = None,
    labels: Mapping[str, str] | None = None,
    budget: Budget | None = None,
    limits: Limits | None = None,
    cancel_with_caller: bool = False,
) -> Any:
    """Execute `function` as the run `id`, and return its result as JSON. The same call after a crash takes it up.

    Raises `RunWaiting` if the run needs a person, `RunBusy` if another process executes it for more than `patience`
    seconds, `LeaseLost`, `RunFailed`, and what `function` raises. If the caller is cancelled, the steps that are
    running finish in the background, and then the workers get the run.

    Args:
        name: The name of the workflow. A worker that serves this name continues the run if this process leaves it.
        function: The run's code. It gets the run as its only argument.
        input: A value for `run.input`. An id with another input raises `OtherRequest`.
        id: The id of the run, 1 to 200 bytes; random by default.
        thread: The conversation of the run. Only one run of a thread is active at a time.
        on_busy: If the thread has an active run: `"reject"` this one, `"queue"` it, or cancel the other with
            `"interrupt"` or `"replace"`.
        context: Texts by name, which steps read from `hf.call().context`.
        secrets: Like `context`, but masked in all that the run records.
        patience: The seconds to wait while another process executes the run, or behind a run that nobody executes.
        reopen: Whether to continue a run that has failed.
        checkpoints: Whether the code resumes from its own checkpoints. Each step then needs a `key`, and has no `undo`.
        client: The client to use instead of the default one.
        width: The most steps that execute at once; eight by default.
        labels: Texts by name, by which people find the run.
        budget: The run stops when its models have used this up.
        limits: How many runs execute at once, how often they begin, and how long this one may take.
        cancel_with_caller: Whether a cancellation of the caller's task cancels the run too.
    """
    order = Order(name, input, RunOptions.among(locals()), Definition(checkpoints=checkpoints, width=width))
    return from_text(await attach(order, function, blocks=False))


def run_sync(
    name: str,
    function: Callable[[SyncRun], Any],
    input: Any = None,
    *,
    id: str | None = None,
    thread: str | None = None,
    on_busy: OnBusy = "reject",
    context: Mapping[str, str] | None = None,
    secrets: Mapping[str, str] | None = None,
    patience: Seconds = 30.0,
    reopen: bool = False,
    checkpoints: bool = False,
    client: Client | None = None,
    width: int | None = None,
    labels: Mapping[str, str] | None = None,
    budget: Budget | None = None,
    limits: Limits | None = None,
) -> Any:
    """Like `run_async`, for blocking code.

    Args:
        name: The name of the workflow. A worker that serves this name continues the run if this process leaves it.
        function: The run's code. It gets the run as its only argument.
        input: A value for `run.input`. An id with another input raises `OtherRequest`.
        id: The id of the run, 1 to 200 bytes; random by default.
        thread: The conversation of the run. Only one run of a thread is active at a time.
        on_busy: If the thread has an active run: `"reject"` this one, `"queue"` it, or cancel the other with
            `"interrupt"` or `"replace"`.
        context: Texts by name, which steps read from `hf.call().context`.
        secrets: Like `context`, but masked in all that the run records.
        patience: The seconds to wait while another process executes the run, or behind a run that nobody executes.
        reopen: Whether to continue a run that has failed.
        checkpoints: Whether the code resumes from its own checkpoints. Each step then needs a `key`, and has no `undo`.
        client: The client to use instead of the default one.
        width: The most steps that execute at once; eight by default.
        labels: Texts by name, by which people find the run.
        budget: The run stops when its models have used this up.
        limits: How many runs execute at once, how often they begin, and how long this one may take.
    """
    order = Order(name, input, RunOptions.among(locals()), Definition(checkpoints=checkpoints, width=width))
    return from_text(finish(attach(order, function, blocks=True)))


async def attach(order: Order, function: Callable[[Any], Any], blocks: bool, in_thread: bool = False) -> str:
    """Execute a run here until it has completed, and return its result as it is stored.

    With `in_thread`, a caller that must not block has a blocking function executed in another thread.
    """
    options, parent = order.options, runs.current.get()
    recorder = recording.active() if options.id is None else None
    if options.id is None and not recorder:
        recording.check_unrecorded(order.name)
    if parent and parent._execution.has_read and (options.id or options.thread) and recording.active():
        warn(
            f"{order.name} has an id or a thread, so it is no child, and its writes are not checked against the reads "
            "of this run: leave them out, or let it read for itself"
        )
    if options.cancel_with_caller and not recorder:
        if blocks:
            raise Invalid("cancel_with_caller needs an async call, because only a task can be cancelled")
        order = order.with_options(id=options.id or uuid.uuid4().hex[:16], cancel_with_caller=False)
        return await _cancelled_with_caller(order, _keep(attach(order, function, blocks, in_thread), _leaving))
    if recorder and parent and (options.thread or (options.client or default_client()) is not parent.client):
        # A child has neither a thread nor a store of its own.
        order, recorder = order.with_options(id=await recorder.new_id(order.name, blocks)), None
    fields, function_blocks = order.fields(), blocks or in_thread

    async def execute_here(more: Message) -> str:
        info, failure = await _attach(order, fields | more, function, function_blocks)
        # The engine reads a child's end by itself.
        return "" if recorder else _completed(info, failure).text or ""

    def execute_blocking(more: Message) -> str:
        return finish(execute_here(more))

    if recorder:
        fields["identity"] = order.identity
        return await recorder.child(fields, execute_blocking if function_blocks else execute_here, blocks)
    # Runs that wait for a slot would fill the event loop's own pool.
    return await (threads.in_thread(lambda: execute_blocking({})) if in_thread else execute_here({}))


async def _cancelled_with_caller(order: Order, task: asyncio.Task[str]) -> str:
    """`task` goes on after the caller, so that the run ends in order and needs no worker for that."""

    async def cancel() -> None:
        client = (order.options.client or default_client()).aio
        while not task.done():
            try:
                await client._call_unrecorded("run.cancel", run=order.options.id, reason="its caller was cancelled")
                return
            except NotFound:  # The run is about to start.
                await asyncio.sleep(0.01)

    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        task.add_done_callback(lambda _: task.cancelled() or task.exception())
        await asyncio.wait([_keep(cancel(), _leaving)])
        raise


async def _attach(
    order: Order, fields: Message, function: Callable[[Any], Any], blocks: bool
) -> tuple[RunInfo, Exception | None]:
    """The engine may ask for several executions, with waits between them."""
    client = order.options.client or default_client()
    definition = order.definition or Definition()
    declared = definition.limits and definition.limits._fields()
    connection = client._child.connection()
    options: Message = {"independent": True, "keeps": True, "declared_limits": declared} | slot_field(connection)
    request = connection.request("run.execute", **options, **fields, **calls.started_in())
    attachment = _Attachment(request, definition, client, function)
    reply = await (attachment.execute(blocks) if blocks else attachment.execute_in_task())
    info = RunInfo._read(result(reply))
    if blocks and info.questions and not await client._twin._call_unrecorded("run.questions", run=info.id):
        # A step has held this thread beyond its time limit, and its late result has answered the question about it.
        return await _attach(order, fields | {"run": fields["run"] or attachment.first_run}, function, blocks)
    return info, attachment.failure


class _Attachment:
    """The executions of one run in the caller's process."""

    def __init__(
        self, request: Request, definition: Definition, client: Client, function: Callable[[Any], Any]
    ) -> None:
        self._request, self._definition, self._client, self._function = request, definition, client, function
        self._execution: Execution | None = None
        self.failure: Exception | None = None
        self.first_run: str | None = None

    async def execute(self, blocks: bool) -> Message:
        request, definition = self._request, self._definition
        is_lost = False
        try:
            while not is_lost and "event" in (message := await request.receive(blocks)):
                if message["event"] == "execute":
                    self.first_run = self.first_run or message["run"]
                    self._execution = Execution(request, message, is_attached=True, width=definition.width)
                    run = Run(self._execution, self._client, definition.checkpoints)
                    self.failure = await execute(run, self._function, blocks)
                    is_lost = request.has_lost(self._execution.number)
        except BaseException as error:
            request.cancel()
            if not isinstance(error, (KeyboardInterrupt, GeneratorExit)):
                # After the reply, the next call finds the run free.
                await request.reply(blocks)
            raise
        if is_lost:
            request.cancel()
        reply = await request.reply(blocks)
        # Cancelling the request may cut off a command, which then fails as if the store were away.
        if reply.get("error", {}).get("code") in (("cancelled", "unavailable") if is_lost else ("cancelled",)):
            what = "its run" if self._execution is None else f"the run {self._execution.event['run']}"
            raise LeaseLost(f"this process has lost {what}: call it again to take it up")
        return reply

    async def execute_in_task(self) -> Message:
        """The task outlives a cancelled caller, such as a request whose browser has gone, while steps are running."""
        task = _keep(self._outcome(), _executing)
        # A task that is cancelled before its first line would leave the request open.
        task.add_done_callback(lambda _: self._request.cancel() if task.cancelled() else None)
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError:
            if self._is_busy:
                self._request.stop()
                _keep(self._leave_after_steps(task), _leaving)
            else:
                task.cancel()
                await asyncio.wait([task])
            raise
        if isinstance(outcome := task.result(), BaseException):
            raise outcome
        return outcome

    @property
    def _is_busy(self) -> bool:
        return self._execution is not None and self._execution.has_open_steps

    async def _outcome(self) -> Message | BaseException:
        # A task that ends with SystemExit or KeyboardInterrupt would stop the event loop, and not reach the caller.
        try:
            return await self.execute(blocks=False)
        except BaseException as error:
            return error

    async def _leave_after_steps(self, task: asyncio.Task[Any]) -> None:
        while self._is_busy and not task.done():
            await asyncio.wait([task], timeout=0.05)
        task.cancel()
        await asyncio.wait([task])


async def finish_leaving(timeout: float) -> None:
    """Wait for the steps that cancelled callers have left running in this event loop."""
    if tasks := [task for task in _leaving.copy() if task.get_loop() is asyncio.get_running_loop()]:
        await asyncio.wait(tasks, timeout=timeout)


def _keep(work: Coroutine[Any, Any, T], tasks: set[asyncio.Task[Any]]) -> asyncio.Task[T]:
    """The event loop keeps only weak references to its tasks."""
    tasks.add(task := asyncio.create_task(work))
    task.add_done_callback(tasks.discard)
    return task


def _completed(info: RunInfo, failure: Exception | None) -> RunInfo:
    if info.unused:
        logging.getLogger("holdfast_agents").warning("run %r has not used %r", info.id, info.unused)
    if info.status == "completed":
        return info
    if info.reason is None:
        raise RunWaiting(info.id, info.questions)
    if failure is None or info.status != "failed":
        raise RunFailed(info.id, info.status, info.reason)
    if len(info.not_undone) > len(info.overwriting):
        # The caller must not take this for a failure that left nothing behind.
        rest = info.reason.rpartition(describe(failure)[-200:])[2].strip()
        raise RunFailed(info.id, info.status, f"{failure!r}. {rest}") from failure
    if info.changed and hasattr(failure, "add_note"):  # Python 3.10 has no notes.
        failure.add_note(f"The run {info.id} has stopped, and nothing was undone. Remove the cause, and resume it.")
    raise failure


async def execute(run: Run, function: Callable[[Any], Any], blocks: bool) -> Exception | None:
    """Execute a run's code once, and tell the engine how it ended. Returns the exception with which it failed."""
    execution = run._execution
    if execution.is_suspended:
        return None
    try:
        with own_event_loop():
            failure = await _execute(run, function, blocks)
        if execution.state.interrupt is not None:  # In a step that has outlasted the code.
            raise execution.state.interrupt
        return failure
    except BaseException:
        if execution.is_attached:
            execution.abandon()
        raise
    finally:
        if not execution.turns.loop or execution.turns.is_at_home:
            await execution.close()


async def _code(run: Run, function: Callable[[Any], Any], blocks: bool) -> str | BaseException:
    """Returns the result as it is stored, or what the code has raised."""
    execution = run._execution
    execution.enter(blocks, has_order=not run.checkpoints)
    outer_run, outer_call = runs.current.set(run), calls.current.set(None)
    recorder = CheckpointedCode() if run.checkpoints else ReplayedCode(run)
    patches.install(execution.turns.loop)
    outer_recorder = recording.current.set(None if execution.replay_rules.has_plain_calls else recorder)
    outer_locks = lock_gaps.current.set(lock_gaps.LockBlocks(execution) if not run.checkpoints else None)
    outer_branch = branch_arguments.current.set(None)
    try:
        return to_text(function(run.sync) if blocks else await function(run), "the result of the run")
    except BaseException as error:
        if execution.is_attached and not _is_harmless(error):
            execution.abandon()
        if execution.parks and isinstance(error, Exception) and not is_decision(error, execution.declared_refusals):
            execution.turns.spare_work_elsewhere()
        return error
    finally:
        execution.turns.has_code_ended = not execution.is_suspended
        with contextlib.suppress(ValueError):  # The garbage collector closes a task in another context.
            runs.current.reset(outer_run)
            calls.current.reset(outer_call)
            recording.current.reset(outer_recorder)
            branch_arguments.current.reset(outer_branch)
            lock_gaps.current.reset(outer_locks)


async def _code_in_task(run: Run, function: Callable[[Any], Any]) -> str | BaseException:
    """The task tells a cancellation of the caller from those within the code, which are recorded."""
    execution, loop = run._execution, asyncio.get_running_loop()
    task = loop.create_task(_code(run, function, blocks=False))
    execution.activity.tasks.add(task)
    is_over = asyncio.Event()
    task.add_done_callback(lambda _: is_over.set())
    execution.on_giving_up = is_over.set
    is_aborted = False

    def abort() -> None:
        nonlocal is_aborted
        if not is_aborted:
            is_aborted = True
            execution.abandon()
            task.cancel()

    def abort_soon() -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(abort)

    execution.owner.watch(execution.number, abort_soon)
    try:
        await is_over.wait()
    except asyncio.CancelledError:
        abort()
        await is_over.wait()
        raise
    finally:
        execution.owner.unwatch(execution.number)
    if not task.done():
        return execution.suspend()
    outcome = asyncio.CancelledError() if task.cancelled() else task.result()
    return execution.suspend() if is_aborted and isinstance(outcome, asyncio.CancelledError) else outcome


async def _execute(run: Run, function: Callable[[Any], Any], blocks: bool) -> Exception | None:
    execution = run._execution
    outcome = await (_code(run, function, blocks) if blocks else _code_in_task(run, function))
    failure = outcome if isinstance(outcome, BaseException) else None
    if execution.state.interrupt is not None:
        raise execution.state.interrupt
    if execution.is_suspended and (failure is None or _is_harmless(failure)):
        # A framework makes exceptions of its own from `Suspended`.
        await execution.leave(blocks, None if execution.event.get("framework") else _cleanup_error(failure))
        return None
    if failure is None:
        await execution.end({"result": outcome}, blocks)
        return None
    if continuation := continuation_in(failure):
        await execution.end({"continue": continuation.input}, blocks)
        return None
    # On a worker, a SystemExit in one run must not end the others, nor leave the run with a lease and no code.
    if execution.is_attached and (not isinstance(failure, Exception) or is_caused_by_exit(failure)):
        raise failure
    await execution.end(_failure_fields(execution, failure), blocks)
    return failure if isinstance(failure, Exception) else None


def _failure_fields(execution: Execution, failure: BaseException) -> Message:
    refusals = execution.declared_refusals
    is_decided = is_decision(failure, refusals)
    return {
        "failure": describe(failure),
        "raised": record_origin(failure),
        "error_types": error_types(failure),
        "refusals": execution.parks,
        "decided": is_decided,
        "timeout": is_timeout(failure),
        # A decision beside a bug stays when the run goes back.
        **execution.origins.fields(failure, stays=lambda part: not is_decided and is_decision(part, refusals)),
    }


def _cleanup_error(error: BaseException | None) -> str | None:
    """Describe what the code has raised in place of `Suspended`, also in one task of a group."""
    if (members := getattr(error, "exceptions", None)) is not None:
        return next(filter(None, map(_cleanup_error, members)), None)
    return describe(error).partition("\n")[0] if isinstance(error, Exception) else None


def _is_harmless(error: BaseException) -> bool:
    """Whether this is what code may make of `Suspended`, and no request to end the task or the process."""
    if isinstance(error, (Exception, Suspended, Continuation)):
        return True
    members = getattr(error, "exceptions", None)
    return members is not None and all(map(_is_harmless, members))
