"""Repairs what an unfinished run has left and providers refuse: calls without results, and input that was refused."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from itertools import takewhile
from typing import Any

from langchain_core.messages import AIMessage, HumanMessage, ToolCall, ToolMessage
from langchain_core.runnables import RunnableConfig
from langgraph.channels import LastValue, Topic
from langgraph.checkpoint.base import WRITES_IDX_MAP, CheckpointTuple
from langgraph.prebuilt import ToolNode
from langgraph.pregel import Pregel
from langgraph.types import Overwrite, StateSnapshot

from .._adapters.call_states import NOT_MADE, UNKNOWN
from .._adapters.failures import REFUSED_RESULT
from .._adapters.tool_steps import as_text
from ._descriptions import readable
from ._keys import ANSWERED, answered_key, code_key, code_prefix
from ._private import NULL_TASK_ID
from ._records import Record
from ._saver import HoldfastSaver
from ._table import recorded_tools

_FILTERS: frozenset[str] = frozenset(
    {"content_filter", "content_filtered", "guardrail_intervened", "prohibited_content", "refusal", "safety"}
)


def answer_open_calls(
    graph: Pregel[Any],
    saver: HoldfastSaver,
    config: RunnableConfig,
    input: Any,
    records: Mapping[str, Record],
    mask: Callable[[str], str],
) -> None:
    """Stores the results as `Command(update=…)` does, so LangGraph applies them before the new input."""
    if (saved := saver.get_tuple(config)) is None:
        return
    kept = _by_channel(graph, saved.config)
    # Without a recorded call, a subgraph has done nothing that the model must learn of.
    inner = dict(_in_subgraphs(graph, graph.get_state(config, subgraphs=True), kept)) if records else {}
    if not inner and not any(map(open_calls, kept.values())):
        return
    # A new input discards what the tasks of the last checkpoint have written. Only the live state has that.
    live = _by_channel(graph, config)
    given = {_answered_id(message) for message in _items(input)}
    tool_nodes = [node.bound for node in graph.nodes.values() if isinstance(node.bound, ToolNode)]
    recorded = recorded_tools(tool for node in tool_nodes for tool in node.tools_by_name.values())
    recorded |= {record.tool for record in records.values()}
    own_tasks = [task.id for task in graph.get_state(config).tasks]
    writes: list[tuple[str, Any]] = []
    for channel, before in kept.items():
        messages, tasks = inner.get(channel, (before, own_tasks))
        if channel not in inner and _last_answer(messages) is None:
            continue
        finished = {_answered_id(message): message for message in live[channel][len(before) :]}
        added = messages[len(before) :] + [
            finished.get(call["id"])
            or _result(call, _record(answer, call, tasks, records, mask), saver, call["name"] in recorded)
            for call in open_calls(messages)
            if call["id"] not in given and (answer := _last_answer(messages)) is not None
        ]
        if added:
            writes.append((channel, before + added if isinstance(graph.channels[channel], LastValue) else added))
    _add_writes(saver, saved, writes)


def _in_subgraphs(
    graph: Pregel[Any], state: StateSnapshot, kept: Mapping[str, Any]
) -> Iterator[tuple[str, tuple[list[Any], list[str]]]]:
    """A graph that is a node gives its messages to the outer one only at its end.

    Yields each channel that an unfinished one has added calls to, with its messages and the ids of the next tasks.
    """
    for task in state.tasks:
        node = graph.nodes.get(task.name)
        if node is None or not isinstance(node.bound, Pregel) or not isinstance(task.state, StateSnapshot):
            continue
        shared = {name: each for name, each in kept.items() if name in node.bound.output_channels}
        for channel, before in shared.items():
            messages = task.state.values.get(channel)
            if not isinstance(before, list) or not isinstance(messages, list) or messages[: len(before)] != before:
                continue
            if any(isinstance(each, AIMessage) and each.tool_calls for each in messages[len(before) :]):
                yield channel, (messages, [each.id for each in task.state.tasks])
        yield from _in_subgraphs(node.bound, task.state, shared)


def remove_refused_input(graph: Pregel[Any], saver: HoldfastSaver, config: RunnableConfig, checkpoint: str) -> None:
    """Takes out what follows the model's last answer, if the thread is still at the checkpoint of the refusal."""
    if (saved := saver.get_tuple(config)) is None or saved.checkpoint["id"] != checkpoint:
        return
    repaired = {channel for channel, _ in _earlier_writes(saved)}
    writes: list[tuple[str, Any]] = []
    for channel, messages in _by_channel(graph, saved.config).items():
        kind = graph.channels.get(channel)
        if not isinstance(messages, list) or channel in repaired or isinstance(kind, Topic):
            continue
        if (accepted := without_input(messages)) is not None:
            writes.append((channel, accepted if isinstance(kind, LastValue) else Overwrite(accepted)))
    _add_writes(saver, saved, writes)


def ends_withheld(messages: Any) -> bool:
    """Whether a provider's filter has refused to give the last message, which it reports with the status 200."""
    if not isinstance(messages, list) or not messages or not isinstance(messages[-1], AIMessage):
        return False
    said: dict[str, Any] = messages[-1].response_metadata
    reasons = [said.get(name) for name in ("finish_reason", "stop_reason", "stopReason")]
    reasons.append((said.get("incomplete_details") or {}).get("reason"))
    return any(str(reason).lower() in _FILTERS for reason in reasons)


def without_input(messages: list[Any]) -> list[Any] | None:
    """None if the list ends neither with messages of the user nor with results, apart from a withheld answer."""
    if ends_withheld(messages):
        messages = messages[:-1]
    if said := list(takewhile(_is_of_user, reversed(messages))):
        return messages[: -len(said)]
    if open_calls(messages) or not (count := len(list(takewhile(_answered_id, reversed(messages))))):
        return None
    note = {"content": REFUSED_RESULT}
    notes = [each | note if isinstance(each, dict) else each.model_copy(update=note) for each in messages[-count:]]
    return messages[:-count] + notes


def _is_of_user(message: Any) -> bool:
    """A channel without `add_messages` has them as they were given."""
    if isinstance(message, list | tuple) and len(message) == 2 and isinstance(message[0], str):
        return message[0] in ("user", "human")
    if isinstance(message, dict):
        return "content" in message and message.get("role") in ("user", "human")
    return isinstance(message, HumanMessage)


def _earlier_writes(saved: CheckpointTuple) -> list[tuple[str, Any]]:
    pending = saved.pending_writes or []
    return [write[1:] for write in pending if write[0] == NULL_TASK_ID and write[1] not in WRITES_IDX_MAP]


def _add_writes(saver: HoldfastSaver, saved: CheckpointTuple, writes: list[tuple[str, Any]]) -> None:
    if writes:
        # The saver knows a write by its position, so the earlier ones must come first.
        saver.put_writes(saved.config, _earlier_writes(saved) + writes, NULL_TASK_ID)


def open_calls(messages: Any) -> list[ToolCall]:
    """The calls without a result at the end of a channel's messages."""
    if (answer := _last_answer(messages)) is None:
        return []
    answered = set(map(_answered_id, messages[messages.index(answer) :]))
    return [call for call in answer.tool_calls if call["id"] not in answered]


def _by_channel(graph: Pregel[Any], config: RunnableConfig) -> dict[str, Any]:
    values, channels = graph.get_state(config).values, graph.stream_channels_asis
    return {channels: values} if isinstance(channels, str) else dict(values)


def _last_answer(messages: Any) -> AIMessage | None:
    others = (each for each in reversed(messages if isinstance(messages, list) else []) if not _answered_id(each))
    return last if isinstance(last := next(others, None), AIMessage) else None


def _items(input: Any) -> Iterator[Any]:
    for value in input.values() if isinstance(input, dict) else [input]:
        yield from value if isinstance(value, list) else [value]


def _answered_id(message: Any) -> Any:
    return message.get("tool_call_id") if isinstance(message, dict) else getattr(message, "tool_call_id", None)


def _record(
    answer: AIMessage, call: ToolCall, tasks: list[str], records: Mapping[str, Record], mask: Callable[[str], str]
) -> Record | None:
    """`tasks` has the ids of the nodes that follow the answer."""
    if (record := records.get(answered_key(answer, call, 0, mask))) is not None:
        return record
    # A node of the user's own may have passed on only the arguments.
    twins = [each for each in answer.tool_calls if each["name"] == call["name"]]
    for task in tasks:
        own = {key: record for key, record in records.items() if key.startswith(code_prefix(task, call["name"]))}
        keys = [_key_in_node(task, twin, twins, mask) for twin in twins]
        if own and own.keys() <= set(keys):
            return own.get(keys[twins.index(call)])
        if len(own) == len(twins) == 1:  # The node has added an argument.
            return next(iter(own.values()))
    # Any other step may as well belong to an earlier, equal call.
    others = (record for key, record in records.items() if not key.startswith(ANSWERED))
    is_begun = any(record.tool == call["name"] and record.idempotency_key for record in others)
    return Record(call["name"], is_uncertain=True) if is_begun else None


def _key_in_node(task: str, call: ToolCall, twins: list[ToolCall], mask: Callable[[str], str]) -> str:
    count: int = sum(each["args"] == call["args"] for each in twins[: twins.index(call) + 1])
    return code_key(task, call["name"], call["args"], count, mask)


def _result(call: ToolCall, record: Record | None, saver: HoldfastSaver, is_recorded: bool) -> ToolMessage:
    """`is_recorded` says that the call cannot have run without a record."""

    def message(text: str, status: str) -> ToolMessage:
        return ToolMessage(text, name=call["name"], tool_call_id=call["id"], status=status)

    if record is None or record.outcome is None:
        # A tool that has interrupted may have acted before.
        is_unknown = not is_recorded if record is None else record.is_uncertain or record.idempotency_key is not None
        return message(UNKNOWN, "success") if is_unknown else message(NOT_MADE, "error")
    outcome = record.outcome
    value = saver.decode(outcome.value["value"]) if outcome.kind == "returned" else outcome.value
    status = "error" if outcome.kind == "failed" else getattr(value, "status", "success")
    return message(f"{outcome.note}\n{as_text(readable(value))}".lstrip(), status)
