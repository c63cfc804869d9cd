"""Runs an agent as a run of Holdfast."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping
from dataclasses import asdict, replace
from typing import Any

from agents import Agent, Runner, RunResultStreaming, RunState, Session, StreamEvent, UserError

import holdfast_agents as hf

from .._adapters import contract
from .._adapters.authors import conversation_path
from .._adapters.conflicts import raising_conflicts
from .._adapters.conversation import input_text, original_thread, run_is_live, streaming
from .._adapters.given_history import GivenHistory, given_history, sharing_thread
from .._adapters.kept_state import KeptState
from .._adapters.pages import PAGE, Start, Turn, factories_of, page_agent
from .._adapters.stored_calls import INPUT, Factory, StoredCall, refusal
from .._adapters.tables import (
    Tools,
    read_table,
)
from .._adapters.tool_steps import recording_run, shown, wait_for
from .._blocking import finish
from .._client.options import Definition, Order, RunOptions
from .._collisions import warn
from .._rules import CallRules
from ..web._turns import take_turn
from ._hooks import refuse_unrecordable_run
from ._open_calls import _NAMESPACE
from ._page_memory import BranchSession, SessionMemory
from ._pages import PageHooks, closing_of, page_input
from ._plain_calls import tables
from ._rejections import TRIPWIRES
from ._result import Input, Result, SDKResult
from ._scope import Scope, conversation_of, current_scope
from ._session import RecordedSession
from ._states import requested_input, run_id
from ._streamed import Reader, StreamedResult
from ._summary import is_interrupted, restored_result, summary
from ._table import checked_table, reachable
from ._thread_session import ThreadSession
from ._trial import require_hooks

_FRAMEWORK: str = "the OpenAI Agents SDK"
_SDK_OPTIONS: frozenset[str] = frozenset(inspect.signature(Runner.run).parameters) - {"starting_agent", "input"}


class DurableRunner:
    """Takes the place of the SDK's Runner.

    Args:
        tools: The effect or the options of tools, by name. All other tools are unprotected. A tool in a namespace is
            "NAMESPACE.NAME". Tools from `as_tool` have the effect "delegate".
        on_busy: What a new run does while its thread has an active one.
        client: The default is `hf.default_client()`.
        limits: Limits for the runs of each agent.
        stream_tokens: Whether the model's tokens go to the run's stream. False keeps all its text out. By default,
            runs from `start` and streamed calls send tokens, and other calls send each answer in one piece.
            Agents with guardrails send nothing by default, because readers would see it before the guardrails end.
        interruptions: Whether `needs_approval` ends a call with the SDK's `interruptions`, and does not ask through
            Holdfast. Go on by passing the RunState with the same `id`. Each such call is a run of its own, which a
            worker cannot begin.
    """

    def __init__(
        self,
        tools: Tools | None = None,
        *,
        on_busy: hf.OnBusy = "reject",
        client: hf.Client | None = None,
        limits: hf.Limits | None = None,
        stream_tokens: bool | None = None,
        interruptions: bool = False,
    ):
        self._tools: dict[str, CallRules] = read_table(tools)
        tables[self] = self._tools
        self._on_busy: hf.OnBusy = on_busy
        self._client: hf.Client | None = client
        self._limits: hf.Limits | None = limits
        self._stream_tokens: bool | None = stream_tokens
        self._interrupts: bool = interruptions

    async def run(
        self,
        agent: Agent[Any],
        input: Input,
        *,
        id: str | None = None,
        thread: str | None = None,
        session: Session | None = None,
        on_event: Callable[[StreamEvent], object] | None = None,
        run_context: Mapping[str, str] | None = None,
        secrets: Mapping[str, str] | None = None,
        labels: Mapping[str, str] | None = None,
        budget: hf.Budget | None = None,
        limits: hf.Limits | None = None,
        delay: float | None = None,
        cancel_with_caller: bool = False,
        **options: Any,
    ) -> Result:
        """Like `Runner.run`, as a durable run in this process.

        After a crash, a worker that serves the agent continues the run. So does the same call, also after a failure.
        If the run has completed, the SDK is replayed over its journal, with hooks but without tools and requests.

        Args:
            agent: The agent that begins. Workers know the run by its name.
            input: The user's message, or a list of items.
            id: The run's id. Without one, the agent's steps are a part of the workflow that calls this.
            thread: A conversation, which has one active run at a time. The default is the session's id.
            session: The SDK's session. Its reads and writes become steps.
            on_event: Gets the SDK's events while the run is executed here. It may be `async`.
            run_context: Values for `hf.call().context`, by which runs are also found, limited and erased.
            secrets: Like `run_context`, but masked in what the run stores.
            labels: Names and values by which people find the run.
            budget: The most tokens or money that the run may use.
            limits: Limits for this run, in place of those of the runner.
            delay: The seconds to wait before the run begins.
            cancel_with_caller: Whether a cancellation of the caller's task cancels the run too.
            **options: Those of `Runner.run`, also its `context`.

        Raises:
            hf.RunWaiting: A person must answer first.
        """
        given: dict[str, Any] = {name: value for name, value in locals().items() if name in contract.OPTION_NAMES}
        return await self._run(agent, input, on_event and Reader(on_event), given | options | {"session": session})

    def run_streamed(self, agent: Agent[Any], input: Input, **options: Any) -> RunResultStreaming:
        """Like `Runner.run_streamed`, as a durable run in this process. A recorded answer comes in one piece.

        Args:
            agent: The agent that begins.
            input: The user's message, or a list of items.
            **options: Those of `run`, without `on_event`. Its errors come from the result's `stream_events`.
        """
        self._check(input, _sdk_options(options))
        return StreamedResult(agent, input, lambda reader: self._run(agent, input, reader, options))

    def run_sync(self, agent: Agent[Any], input: Input, **options: Any) -> Result:
        """The blocking form of `run`."""
        return wait_for(self.run(agent, input, **options))

    async def start(self, agent: Agent[Any], input: Input, **options: Any) -> hf.AsyncRunHandle[Result]:
        """Starts a run for the workers that serve the agent.

        Its `thread` remembers the conversation, unless the workers make a session or OpenAI keeps the conversation.

        Args:
            agent: The agent that begins.
            input: The user's message, or a list of items.
            **options: Those of `run`, without `on_event`, and a `transaction` as in `Workflow.start`. The default
                `id` is a random one.

        Raises:
            hf.Invalid: An argument cannot be stored, such as `context`. A worker can make it, see `served`.
            hf.ThreadBusy: The thread has another active run.
        """
        return (await self._start(agent, input, options, blocks=False)).aio

    def start_sync(self, agent: Agent[Any], input: Input, **options: Any) -> hf.RunHandle[Result]:
        """The blocking form of `start`."""
        return finish(self._start(agent, input, options, blocks=True))

    def served(self, agent: Agent[Any], **factories: Factory) -> hf.Workflow[[Any], Any]:
        """Returns the agent for `hf.serve`.

        Args:
            agent: The agent with which the runs begin.
            **factories: They make the options of `Runner.run` that a run cannot store, such as
                `context=lambda run: Shop(run.context["customer"])`. Each gets the `hf.Run`, and may be `async`.
        """
        return self._durable(agent).served(factories, _SDK_OPTIONS, functools.partial(self._continue, agent))

    async def _continue(self, agent: Agent[Any], run: hf.Run, call: StoredCall, made: dict[str, Any]) -> dict[str, Any]:
        if call.details.get("session") not in (None, getattr(made.get("session"), "session_id", None)):
            raise refusal(run, f"it began with the session {call.details['session']!r}", "let the factory open it")
        options: dict[str, Any] = call.values | made
        if INPUT in call.details:
            options[INPUT] = await given_history(run, _NAMESPACE, call.details[INPUT], INPUT)
        input = options.pop(INPUT, input_text(run))
        await require_hooks()
        if PAGE not in call.details:
            return summary(await self._outcome(run, call, agent, input, None, options), agent)
        options["hooks"] = PageHooks(run, options.get("hooks"))

        async def converse(turn: Turn, start: Start) -> dict[str, Any]:
            items: Any = page_input(turn, start) if turn.first else input
            outcome: SDKResult | Exception = await self._outcome(run, call, agent, items, None, options)
            result: dict[str, Any] = summary(outcome, agent)
            return closing_of(result, isinstance(outcome, Exception)).added_to(result)

        # Earlier releases stored the input, and no turn.
        turn = Turn() if INPUT in call.values else Turn(**call.details[PAGE])
        memory = SessionMemory(run.client, str(run.thread or original_thread(run)), options)
        return await take_turn(run, turn, memory, converse)

    def _durable(self, agent: Agent[Any]) -> contract.DurableAgent:
        return contract.DurableAgent(agent.name, Definition(framework=_FRAMEWORK, limits=self._limits))

    async def _run(self, agent: Agent[Any], input: Input, reader: Reader | None, given: dict[str, Any]) -> Result:
        options: dict[str, Any] = _sdk_options(given)
        self._check(input, options)
        await require_hooks()
        session: Session | None = options.get("session")
        finished = functools.partial(Result._of, input=input, has_session=session is not None)
        if given.get("id") is None:
            return finished(await self._converse(_calling_run(given), None, agent, input, reader, options))
        given = given | {"id": run_id(given["id"], input)}
        if session is not None:
            given["thread"] = given.get("thread") or session.session_id
        call = StoredCall(_FRAMEWORK, is_streamed=reader is not None)
        order, history = self._order(call, agent, input, options, given)
        live: list[SDKResult | Exception] = []

        async def execute(run: hf.Run) -> dict[str, Any]:
            if history is not None:
                await history.save(run)
            live.append(await self._outcome(run, StoredCall.read(run, _FRAMEWORK), agent, input, reader, options))
            if reader is not None and reader.cancel_mode is not None and _is_unfinished(live[-1]):
                await run.client.aio._call_unrecorded("run.cancel", run=run.id, reason="its caller has cancelled it")
                await run_is_live(run)
            return summary(live[-1], agent)

        recorded: Any = await contract.execute(order, execute)
        if live:
            if isinstance(live[-1], Exception):
                raise live[-1]
            return finished(live[-1])
        restored: Result = restored_result(recorded, agent, input)
        # `on_event` gets only the events of what is executed now.
        reader = reader if reader is not None and reader.on_source is not None else None
        if await contract.replay(order, execute) and live and not isinstance(live[-1], Exception):
            live[-1].final_output = restored.final_output  # A default such as a random id must keep its first value.
            return finished(live[-1])
        if is_interrupted(recorded):
            raise hf.Invalid(f"the run {given['id']} has interruptions, but its journal does not fit today's agent")
        if (context := options.get("context")) is not None:
            journal = await (order.options.client or hf.default_client()).aio.journal(given["id"])
            KeptState("context", context).restore_all(given["id"], journal)
            restored.context_wrapper.context = context
        return restored

    async def _start(self, agent: Agent[Any], input: Input, given: dict[str, Any], blocks: bool) -> hf.RunHandle[Any]:
        transaction: Any = given.pop("transaction", None)
        options: dict[str, Any] = _sdk_options(given)
        self._check(input, options)
        if self._interrupts:
            raise UserError("a started run has no caller who could answer interruptions: let it ask through Holdfast")
        order, _ = self._order(StoredCall(_FRAMEWORK, is_started=True), agent, input, options, given)
        order = replace(order, transaction=transaction)
        return await contract.start(order, lambda info: restored_result(info.result, agent, input), blocks)

    def _order(
        self, call: StoredCall, agent: Agent[Any], input: Input, options: dict[str, Any], given: dict[str, Any]
    ) -> tuple[Order, GivenHistory | None]:
        """Also returns the history that the run's first execution must save."""
        ours: RunOptions = contract.run_options(given, on_busy=self._on_busy, client=self._client)
        described: Any = shown(plain := requested_input(input))
        if isinstance(input, RunState):
            call.lacking.append(INPUT)
        elif not isinstance(described, str):
            call.keep(INPUT, plain, ours.secrets)
        history: GivenHistory | None = None
        is_long: bool = described is not plain and isinstance(call.values.get(INPUT), list) and len(plain) > 1
        if is_long and (thread := sharing_thread(ours, call.is_started)):
            history = GivenHistory(_NAMESPACE, thread, call.values.pop(INPUT))
            call.details[INPUT] = history.address
        for name, value in options.items():
            if name in ("context", "run_config") and value is not None:  # They often have credentials.
                call.lacking.append(name)
            elif value is not None or name == "max_turns":
                call.keep(name, value, ours.secrets)
        if options.get("session") is not None:
            call.details["session"] = options["session"].session_id
        return self._durable(agent).order(call, described, ours), history

    def _check(self, input: Input, options: dict[str, Any]) -> None:
        if unknown := sorted(options.keys() - _SDK_OPTIONS):
            raise TypeError(f"neither DurableRunner nor the SDK's Runner.run has the option {unknown[0]!r}")
        refuse_unrecordable_run(input, options, self._interrupts)

    async def _outcome(self, *arguments: Any) -> SDKResult | Exception:
        """Like `_converse`. A tripwire completes the run: after a failure, the same call would try its luck again."""
        try:
            return await self._converse(*arguments)
        except TRIPWIRES as rejection:
            return rejection

    async def _converse(
        self,
        run: hf.Run,
        call: StoredCall | None,
        agent: Agent[Any],
        input: Input,
        reader: Reader | None,
        options: dict[str, Any],
    ) -> SDKResult:
        conversation, outer = conversation_of(run, agent, input), current_scope()
        is_of_earlier_release = not run.checkpoints and not run.patched("holdfast: inner agents of OpenAI's SDK")
        table = await checked_table(self._tools, agent, options.get("context"), outer.table if outer else None)
        scope = Scope(run, table, conversation.name, agent, is_of_earlier_release, change=conversation.change)
        scope.author = conversation_path(run, scope.name, outer.author if outer else None)
        scope.is_whole_run = call is not None
        scope.interrupts, scope.context = self._interrupts, options.get("context")
        is_started: bool = call is not None and (call.is_started or PAGE in call.details)
        if self._stream_tokens or (outer is None and not _has_guardrails(agent, options.get("run_config"))):
            scope.streaming = streaming(self._stream_tokens, is_started or (call is not None and call.is_streamed))
        session: Session | None = options.get("session")
        is_remote: bool = bool(options.get("previous_response_id") or options.get("auto_previous_response_id"))
        original: str | None = None if call is None else original_thread(run)
        if is_started and session is None and (thread := run.thread or original) and not is_remote:
            session = BranchSession(ThreadSession(run, thread), run, thread)
        elif session is not None and call is not None and PAGE in call.details:
            session = BranchSession(session, run, str(run.thread or original))
        options = options | {"session": None if session is None else RecordedSession(session, scope, bool(original))}
        result: SDKResult
        with scope.entered():
            async with raising_conflicts(run):
                if reader is None:
                    result = await Runner.run(agent, input, **options)
                else:
                    await reader.read(result := Runner.run_streamed(agent, input, **options))
        if result.interruptions and not self._interrupts:
            raise UserError(
                "a hosted MCP tool asks for an approval, which Holdfast cannot give: set on_approval_request"
            )
        return result


class _AgentPages:
    """The agent behind a page."""

    def __init__(self, agent: Agent[Any], options: dict[str, Any], client: hf.Client | None) -> None:
        runner: object = options.pop("runner", None)
        if not isinstance(runner, DurableRunner) or runner._interrupts:
            raise hf.Invalid("an agent of OpenAI's SDK needs runner=DurableRunner(…), without `interruptions`")
        runner._check("", options)
        self._runner: DurableRunner = runner
        self._agent: Agent[Any] = agent
        self._options: dict[str, Any] = options
        self.client: hf.Client = client or runner._client or hf.default_client()

    def memory(self, thread: str) -> SessionMemory:
        return SessionMemory(self.client, thread, self._options)

    def turn_of(self, stored: Any) -> Turn:
        return Turn(**stored)

    def order(self, turn: Turn, options: RunOptions) -> Order:
        if turn.tools:  # Front ends offer tools that a back end need not use, so this only warns.
            warn(f"an agent of {_FRAMEWORK} does not get the tools that its page offers: give it tools of its own")
        call = StoredCall(_FRAMEWORK, details={PAGE: asdict(turn)})
        order, _ = self._runner._order(call, self._agent, "", self._options, {})
        return replace(order, options=options)

    async def execute(self, run: hf.Run) -> dict[str, Any]:
        call, made = await StoredCall.for_worker(run, _FRAMEWORK, factories_of(self._options))
        return await self._runner._continue(self._agent, run, call, made)


page_agent.register(Agent, _AgentPages)


def _sdk_options(given: dict[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in given.items() if name not in contract.OPTION_NAMES}


def _calling_run(given: dict[str, Any]) -> hf.Run:
    if (run := recording_run()) is None:
        raise UserError(
            'a run needs an id by which it continues after a crash: pass id="…". '
            'If a tool runs this agent, give that tool the effect "delegate"'
        )
    if any(given.get(name) for name in contract.OPTION_NAMES - {"thread"}):
        raise TypeError("without an id the agent is part of the calling run: give that run these options")
    return run


def _is_unfinished(result: SDKResult | Exception) -> bool:
    return not isinstance(result, Exception) and result.final_output is None and not result.interruptions


def _has_guardrails(agent: Agent[Any], config: Any) -> bool:
    """Whether a guardrail may still reject an answer when the model has begun it."""
    owners: list[Any] = [*reachable(agent), config or {}]
    return any(
        fields.get("output_guardrails") or any(each.run_in_parallel for each in fields.get("input_guardrails") or ())
        for fields in (owner if isinstance(owner, dict) else vars(owner) for owner in owners)
    )
