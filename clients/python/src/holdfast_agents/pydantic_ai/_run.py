"""Runs an agent as a run of its own."""

from __future__ import annotations

import functools
import inspect
import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, replace
from typing import Any, TypeVar

from pydantic import TypeAdapter
from pydantic_ai import AgentRunResult, UserContent, UserError
from pydantic_ai.agent import AbstractAgent

import holdfast_agents as hf

from .._adapters import contract
from .._adapters.conversation import original_thread
from .._adapters.given_history import GivenHistory
from .._adapters.kept_state import KeptState
from .._adapters.pages import PAGE, Start, Turn, factories_of, page_agent
from .._adapters.served import workflow_of
from .._adapters.stored_calls import Factory, StoredCall
from .._adapters.tool_steps import wait_for
from .._blocking import finish
from .._client.options import Definition, Order, RunOptions
from .._execution.recording import setting
from ..web._turns import take_turn
from ._arguments import FRAMEWORK, requested_input, restored_arguments, stored_call
from ._durability import HoldfastDurability
from ._history import HISTORY, ThreadTurn, dumped, turns_before
from ._outputs import restored_output, stored_output
from ._page_memory import ThreadMemory
from ._pages import closing_of, page_arguments
from ._scope import Started, started

_Output = TypeVar("_Output")
_RESULT: TypeAdapter[AgentRunResult[Any]] = TypeAdapter(AgentRunResult[Any])
_RECORDED_FIELDS: set[str] = {"output", "output_tool_name", "usage", "run_id", "conversation_id", "metadata"}
_NOT_FOR_PAGES: set[str] = {HISTORY, "user_prompt", "conversation", "deferred_tool_results", "event_stream_handler"}


async def run(
    agent: AbstractAgent[Any, Any],
    prompt: str | Sequence[UserContent] | None = None,
    *,
    id: str,
    thread: str | None = None,
    on_busy: hf.OnBusy = "reject",
    client: hf.Client | None = None,
    run_context: Mapping[str, str] | None = None,
    secrets: Mapping[str, str] | None = None,
    labels: Mapping[str, str] | None = None,
    budget: hf.Budget | None = None,
    limits: hf.Limits | None = None,
    delay: float | None = None,
    cancel_with_caller: bool = False,
    **options: Any,
) -> AgentRunResult[Any]:
    """Like `agent.run(prompt, **options)`, as a durable run in this process.

    After a crash, a worker that serves the agent continues the run. So does the same call, also after a failure. If the
    run has completed before, the result is rebuilt from the journal.

    Args:
        agent: An agent with the capability `HoldfastDurability`.
        prompt: The user's message.
        id: The run's id.
        thread: A conversation, which has one active run at a time. The default is the option `conversation_id`.
        on_busy: What the run does while its thread has another active one.
        client: The default is `hf.default_client()`.
        run_context: Values for `hf.call().context`, by which runs are also found, limited and erased.
        secrets: Like `run_context`, but masked in what the run stores.
        labels: Names and values by which people find the run.
        budget: The most tokens or money that the run may use.
        limits: Limits for this run, in place of those of the capability.
        delay: The seconds to wait before the run begins.
        cancel_with_caller: Whether a cancellation of the caller's task cancels the run too.
        **options: Those of `agent.run`.

    Raises:
        hf.RunWaiting: A person must answer first.
    """
    order, history = _order(agent, prompt, options, contract.run_options(locals()), is_started=False)
    live: list[AgentRunResult[Any]] = []

    async def execute(run: hf.Run) -> Any:
        if history is not None:
            await history.save(run)
        result, recorded = await _converse(run, StoredCall.read(run, FRAMEWORK), agent, prompt, options)
        live.append(result)
        return recorded

    recorded: Any = await contract.execute(order, execute)
    if live:
        return live[-1]
    result: AgentRunResult[Any] = await _restored(recorded, agent, options, client)
    # The caller's next run may rest on what this one has changed in these objects.
    if options.get("deps") is not None:
        KeptState("deps", options["deps"]).restore_all(id, await (client or hf.default_client()).aio.journal(id))
    if (usage := options.get("usage")) is not None and usage.requests < result.usage.requests:
        vars(usage).update(vars(result.usage))
    return result


def run_sync(
    agent: AbstractAgent[Any, Any], prompt: str | Sequence[UserContent] | None = None, *, id: str, **options: Any
) -> AgentRunResult[Any]:
    """The blocking form of `run`."""
    return wait_for(run(agent, prompt, id=id, **options))


async def start(
    agent: AbstractAgent[Any, _Output], prompt: str | Sequence[UserContent] | None = None, **options: Any
) -> hf.AsyncRunHandle[AgentRunResult[_Output]]:
    """Starts a run for the workers that serve the agent. Its `thread` remembers the conversation.

    Args:
        agent: An agent with the capability `HoldfastDurability`.
        prompt: The user's message.
        **options: Those of `run`, and a `transaction` as in `Workflow.start`. The default `id` is a random one. With a
            `message_history`, the run neither reads the thread's conversation nor adds to it.

    Raises:
        hf.Invalid: An argument cannot be stored, such as `deps`. A worker can make it, see `served`.
        hf.ThreadBusy: The thread has another active run.
    """
    return (await _start(agent, prompt, options, blocks=False)).aio


def start_sync(
    agent: AbstractAgent[Any, _Output], prompt: str | Sequence[UserContent] | None = None, **options: Any
) -> hf.RunHandle[AgentRunResult[_Output]]:
    """The blocking form of `start`."""
    return finish(_start(agent, prompt, options, blocks=True))


def served(agent: AbstractAgent[Any, Any], **factories: Factory) -> hf.Workflow[[Any], Any]:
    """Returns the agent for `hf.serve`, with functions that make what a run cannot store.

    Args:
        agent: An agent with the capability `HoldfastDurability`. If it needs no factory, serve it as it is.
        **factories: By the options of `agent.run`, such as `deps=lambda run: Shop(run.context["customer"])`. Each gets
            the `hf.Run`, and may be `async`.
    """
    known = inspect.signature(agent.run).parameters.keys() - {"user_prompt"}
    return _durable(agent).served(factories, known, functools.partial(_continue, agent))


class _AgentPages:
    """The agent behind a page."""

    def __init__(self, agent: AbstractAgent[Any, Any], options: dict[str, Any], client: hf.Client | None) -> None:
        if refused := sorted(options.keys() & _NOT_FOR_PAGES):
            raise hf.Invalid(f"a page's run takes no {refused[0]!r}: its thread and its request supply that")
        self._agent: AbstractAgent[Any, Any] = agent
        self._options: dict[str, Any] = options
        self.client: hf.Client = client or hf.default_client()

    def memory(self, thread: str) -> ThreadMemory:
        return ThreadMemory(self.client, thread)

    def turn_of(self, stored: Any) -> Turn:
        return Turn(**stored)

    def order(self, turn: Turn, options: RunOptions) -> Order:
        inspect.signature(self._agent.run).bind(**self._options)
        call, _ = stored_call("", self._options, options, is_started=False)
        call.details[PAGE] = asdict(turn)
        return _durable(self._agent).order(call, "", options)

    async def execute(self, run: hf.Run) -> dict[str, Any]:
        return await _continue(
            self._agent, run, *await StoredCall.for_worker(run, FRAMEWORK, factories_of(self._options))
        )


workflow_of.register(AbstractAgent, served)
page_agent.register(AbstractAgent, _AgentPages)


async def _continue(
    agent: AbstractAgent[Any, Any], run: hf.Run, call: StoredCall, made: dict[str, Any]
) -> dict[str, Any]:
    prompt, options = await restored_arguments(run, call, made)
    if PAGE not in call.details:
        return (await _converse(run, call, agent, prompt, options))[1]

    async def converse(turn: Turn, start: Start) -> dict[str, Any]:
        return (await _converse(run, call, agent, prompt, options, turn))[1]

    return await take_turn(run, Turn(**call.details[PAGE]), ThreadMemory(run.client, call.details["thread"]), converse)


def _durable(agent: AbstractAgent[Any, Any]) -> contract.DurableAgent:
    if (durability := HoldfastDurability.from_agent(agent)) is None:
        raise UserError("the agent would record nothing: create it with `capabilities=[HoldfastDurability()]`")
    return contract.DurableAgent(durability.name, Definition(framework=FRAMEWORK, limits=durability._limits))


def _order(
    agent: AbstractAgent[Any, Any], prompt: Any, options: dict[str, Any], ours: RunOptions, is_started: bool
) -> tuple[Order, GivenHistory | None]:
    durable: contract.DurableAgent = _durable(agent)
    inspect.signature(agent.run).bind(prompt, **options)  # An unknown option must not leave a failed run behind.
    ours = replace(ours, thread=ours.thread or options.get("conversation_id"))
    call, history = stored_call(prompt, options, ours, is_started)
    return durable.order(call, requested_input(prompt, options), ours), history


async def _start(agent: AbstractAgent[Any, Any], prompt: Any, given: dict[str, Any], blocks: bool) -> hf.RunHandle[Any]:
    transaction: Any = given.pop("transaction", None)
    options: dict[str, Any] = {name: value for name, value in given.items() if name not in contract.OPTION_NAMES}
    order, _ = _order(agent, prompt, options, contract.run_options(given), is_started=True)
    order = replace(order, transaction=transaction)
    return await contract.start(
        order, lambda info: _restored(info.result, agent, options, order.options.client), blocks
    )


async def _converse(
    run: hf.Run,
    call: StoredCall | None,
    agent: AbstractAgent[Any, Any],
    prompt: Any,
    options: dict[str, Any],
    page: Turn | None = None,
) -> tuple[AgentRunResult[Any], dict[str, Any]]:
    """Returns the agent's result, and that of the run."""
    turn: ThreadTurn | None = None
    is_started: bool = call is not None and (call.is_started or page is not None)
    if call is not None and is_started:
        # A fork reads the thread of its original. Earlier releases had that only in the stored call.
        thread: str | None = run.thread or original_thread(run) or call.details.get("thread")
        if thread is not None and options.get(HISTORY) is None and options.get("conversation") is None:
            turn = await ThreadTurn.begin(run, thread)
            options = options | {HISTORY: await turns_before(run.client, *turn.address)}
    if page is not None:
        prompt, options = page_arguments(run, page, agent, options)
    with setting(started, Started(run, turn) if is_started else None):
        result: AgentRunResult[Any] = await agent.run(prompt, **options)
    # The caller or the thread has the earlier messages, and they could exceed the size of a result.
    details = _RESULT.dump_python(result, mode="json", include=_RECORDED_FIELDS)
    details["messages"] = dumped(result.new_messages())
    if turn is not None:
        await turn.save(result.new_messages(), is_complete=True)
        details["turn"] = turn.address
    output = details.pop("output")
    details |= stored_output(result.output, output, options.get("output_type") or agent.output_type)
    recorded: dict[str, Any] = contract.run_result(output, details)
    return result, recorded if page is None else closing_of(run, result).added_to(recorded)


async def _restored(
    recorded: Any, agent: AbstractAgent[Any, Any], options: dict[str, Any], client: hf.Client | None
) -> AgentRunResult[Any]:
    conversation = options.get("conversation")
    details = json.loads(recorded["details"])
    history = list((options.get(HISTORY) or ()) if conversation is None else conversation.messages)
    if "turn" in details:
        history = await turns_before(client or hf.default_client(), *details.pop("turn"))
    output = restored_output(recorded["output"], details, options.get("output_type") or agent.output_type)
    return _RESULT.validate_python(
        details | {"output": output, "messages": history + details["messages"], "new_message_index": len(history)}
    )
