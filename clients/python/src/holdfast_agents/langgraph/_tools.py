"""Surrounds every call of a tool inside an invocation, whether a ToolNode or other code makes it."""

# Rules for special tools and errors:
#
# - An exception of a tool with the effect `delegate` fails the run. If you then repeat the request, the inner agent
#   goes on where it stopped.
# - If your tool's own `handle_tool_error` handles a `ToolException`, what it returns is the call's result.
# - If your code invokes a tool with arguments alone, and not with a model's whole call, a refusal or a denial raises
#   `hf.StepFailed`. A stale write raises `hf.Conflict`.
# - The tool `task` of deepagents has the effect `delegate`, unless the table names it.

from __future__ import annotations

import copy
import functools
import itertools
from collections.abc import Awaitable, Callable, Collection, Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from langchain_core.messages import ToolCall, ToolMessage
from langchain_core.runnables import RunnableConfig
from langchain_core.tools import BaseTool, ToolException
from langgraph.errors import GraphBubbleUp
from langgraph.prebuilt import ToolNode
from langgraph.prebuilt.tool_node import ToolCallRequest, ToolInvocationError
from pydantic import ValidationError

import holdfast_agents as hf

from .._adapters.answers import Place, place_among
from .._adapters.authors import Author, SharedState
from .._adapters.tables import (
    reject_inside_step,
)
from .._adapters.tool_steps import Outcome, as_text
from .._rules import CallRules
from .._values.encoding import to_json
from ._calls import Call
from ._invocation import Invocation, current_invocation
from ._keys import current_task
from ._private import CONFIG_KEY_SCRATCHPAD, PUSH, _handle_validation_error
from ._readers import readers, validated_arguments
from ._table import delegating_tools, recorded_tools, tool_rules

# Their tools report a lost connection, a timeout and any exception of the server as a result.
_MCP_CLIENTS: tuple[str, ...] = ("langchain.mcp.", "langchain_mcp_adapters.")
_GRAPHS_OF_A_DELEGATE: int = 1000


def execute_in_node(
    original: Callable[..., Any], node: ToolNode, request: ToolCallRequest, input_type: str, config: RunnableConfig
) -> Any:
    """Puts the step below all middleware, and below the handler that would show an unknown outcome to the model."""
    if (step := _step_in_node(node, request)) is None:
        request, config = _for_delegate(request, config)
        return original(node, request, input_type, config)

    def call(edited: Any) -> Any:
        with _refusing_wrong_call(request):
            return original(_strict(node), _with_arguments(request, edited), input_type, config)

    return message_of(request.tool_call["name"], request.tool_call["id"], step.perform(call))


async def aexecute_in_node(
    original: Callable[..., Awaitable[Any]],
    node: ToolNode,
    request: ToolCallRequest,
    input_type: str,
    config: RunnableConfig,
) -> Any:
    if (step := _step_in_node(node, request)) is None:
        request, config = _for_delegate(request, config)
        return await original(node, request, input_type, config)

    async def call(edited: Any) -> Any:
        with _refusing_wrong_call(request):
            return await original(_strict(node), _with_arguments(request, edited), input_type, config)

    return message_of(request.tool_call["name"], request.tool_call["id"], await step.aperform(call))


def run_tool(original: Callable[..., Any], tool: BaseTool, tool_input: Any, *args: Any, **kwargs: Any) -> Any:
    if (invocation := current_invocation()) is None:
        return original(tool, tool_input, *args, **kwargs)
    direct = _DirectCall(invocation, tool, tool_input, kwargs.get("tool_call_id"))

    def call(edited: Any) -> Any:
        with direct.executing():
            return original(direct.tool, direct.input(edited), *args, **kwargs)

    return call(None) if direct.step is None else direct.result(direct.step.perform(call))


async def arun_tool(
    original: Callable[..., Awaitable[Any]], tool: BaseTool, tool_input: Any, *args: Any, **kwargs: Any
) -> Any:
    if (invocation := current_invocation()) is None:
        return await original(tool, tool_input, *args, **kwargs)
    direct = _DirectCall(invocation, tool, tool_input, kwargs.get("tool_call_id"))

    async def call(edited: Any) -> Any:
        with direct.executing():
            return await original(direct.tool, direct.input(edited), *args, **kwargs)

    return await call(None) if direct.step is None else direct.result(await direct.step.aperform(call))


class _DirectCall:
    """A call of the tool's own `run`. It has no step if it delegates, or if a step already surrounds it."""

    def __init__(self, invocation: Invocation, tool: BaseTool, input: Any, id: str | None) -> None:
        outer = hf.current_call()
        is_recorded = outer is not None and outer.name == tool.name
        rules = _rules(invocation, tool.name, tool, None if is_recorded else ())
        self.tool: BaseTool = tool if rules.effect == "pure" else _without_swallowing(tool)
        self.step: Call | None = None
        self._invocation: Invocation = invocation
        self._id: str | None = id
        self._input: Any = input
        self._delegates: bool = outer is None and rules.effect == "delegate"
        if outer is None and not self._delegates:
            given = tool._filter_injected_args(input) if isinstance(input, dict) else self._named(input)
            self._arguments: dict[str, Any] = to_json(given, f"the arguments of {tool.name}", lenient=True)
            values = functools.partial(validated_arguments, tool, given)
            self.step = step_of_call(invocation, tool.name, id, self._arguments, rules, values)
        elif not is_recorded:
            reject_inside_step(tool.name, rules)

    def input(self, edited: Any) -> Any:
        if edited is None:
            return self._input
        # Injected arguments and unchanged objects stay as they are.
        given = self._input if isinstance(self._input, dict) else self._named(self._input)
        kept = {name: value for name, value in given.items() if name in edited or name not in self._arguments}
        return kept | {name: value for name, value in edited.items() if (name, value) not in self._arguments.items()}

    @contextmanager
    def executing(self) -> Iterator[None]:
        try:
            yield
        except (GraphBubbleUp, ToolException, hf.Refused):
            raise
        except Exception as error:
            is_wrong_call = isinstance(error, ValidationError) and not _is_from_function(error)
            if is_wrong_call and self.step is not None:
                raise hf.Refused(str(error)) from error
            if not is_wrong_call and self._delegates:
                # A model that read this error would delegate again, and the inner agent would repeat its effects.
                self._invocation.fail(error)
            raise

    def result(self, outcome: Outcome) -> Any:
        if self._id is not None:
            return message_of(self.tool.name, self._id, outcome)
        return result_for_code(self.tool.name, outcome)

    def _named(self, input: Any) -> dict[str, Any]:
        return {next(iter(self.tool.args), "input"): input}


def result_for_code(name: str, outcome: Outcome) -> Any:
    """No model reads this outcome, so a failure is raised."""
    if outcome.conflict:
        raise hf.Conflict(outcome.value, **outcome.conflict)
    if outcome.kind == "failed" or outcome.is_unknown:
        raise hf.StepFailed(name, outcome.value, may_have_taken_effect=outcome.is_unknown)
    return outcome.value


def _rules(invocation: Invocation, name: str, tool: BaseTool, siblings: Collection[str] | None) -> CallRules:
    invocation.raise_failure()
    try:
        return tool_rules(name, tool, siblings, has_defaults=not invocation.is_released)
    except hf.Invalid as error:
        raise invocation.fail(error) from None


def _step_in_node(node: ToolNode, request: ToolCallRequest) -> Call | None:
    call = request.tool_call
    if (invocation := current_invocation()) is None:
        return None
    if request.tool is None:
        return stand_in(invocation, call)
    rules = _rules(invocation, call["name"], request.tool, node.tools_by_name)
    reject_inside_step(call["name"], rules)
    if hf.current_call() is not None or rules.effect == "delegate":
        return None
    task = current_task.get()
    recorded = None if task is None else task.recorded_call(call["id"])
    names = recorded_tools(node.tools_by_name.values())
    steps = {each["id"]: each["name"] for each in (recorded[0].tool_calls if recorded else []) if each["name"] in names}
    ids = [each["id"] for each in (recorded[0].tool_calls if recorded else []) if each["name"] in names]
    asking = {name for name in set(steps.values()) if _may_ask(name, node.tools_by_name.get(name))}
    arguments = to_json(call["args"], "the arguments", lenient=True)
    values = functools.partial(validated_arguments, request.tool, call["args"])
    place = place_among(ids, call["id"], {id for id, name in steps.items() if name in asking})
    return step_of_call(invocation, call["name"], call["id"], arguments, rules, values, place, node, request)


def stand_in(invocation: Invocation, call: ToolCall) -> Call | None:
    """The step that an earlier execution has asked for, if the call no longer gets to its tool."""
    name, id = call["name"], call["id"]
    if (task := current_task.get()) is None or hf.current_call() is not None or task.recorded_call(id) is None:
        return None
    # A key counts as a variant of its call, so a tool that the model has made up must not get one.
    if not any(record.tool == name for record in list(invocation.own.values())):
        return None
    arguments = to_json(call["args"], "the arguments", lenient=True)
    key = task.key_of_call(name, id, arguments, invocation.mask)
    if key.text not in invocation.own:
        return None
    shared = SharedState(Author(task.graph_author), lambda: call["args"])
    return Call(invocation, name, key, arguments, CallRules(effect="unprotected"), shared, call_id=id)


def _may_ask(name: str, tool: BaseTool | None) -> bool:
    try:
        return tool is None or tool_rules(name, tool, None, has_defaults=True).has_approval
    except hf.Invalid:  # That call reports the mistake itself.
        return False


def step_of_call(
    invocation: Invocation,
    name: str,
    id: str | None,
    arguments: Any,
    rules: CallRules,
    values: Callable[[], dict[str, Any]],
    place: Place | None = None,
    tools: ToolNode | None = None,
    request: ToolCallRequest | None = None,
) -> Call:
    """Refuses a call with an effect that a later execution could not recognise."""

    def refusal(reason: str) -> Exception:
        return invocation.fail(hf.Invalid(f"{name!r} was not called, because {reason}"))

    if (task := current_task.get()) is None:
        raise refusal("its caller is no node of the durable graph: call it from a node")
    key, node = task.key_of_call(name, id, arguments, invocation.mask), task.task.name
    if rules.effect != "pure" and task.recorded_call(id) is None:
        if task.unrecorded_answers:
            raise refusal(
                f"a model has answered inside {node!r}, and would answer differently after a crash. Ask the model in a "
                "node or a task of its own, call an inner agent without a thread or a checkpointer of its own, or name "
                f"{node!r} in `nodes`"
            )
        known = {each for each in [*invocation.earlier, *invocation.own] if each.startswith(task.prefix(name))}
        if key.text not in known and known - task.keys:
            raise refusal(
                f"an earlier execution of {node!r} called it with other arguments, so it could take effect twice. "
                "Compute ids, times and other changing values in an earlier node"
            )
    # A call with an id comes from a model, and all calls of a graph's model have one author.
    author = Author(task.author) if id is None else Author(task.graph_author, lambda: readers(tools, request))
    return Call(invocation, name, key, arguments, rules, SharedState(author, values), place, id)


def _for_delegate(request: ToolCallRequest, config: RunnableConfig) -> tuple[ToolCallRequest, RunnableConfig]:
    """LangGraph numbers the inner graphs of a task as they begin. Parallel calls could swap their checkpoints."""
    task, id = current_task.get(), request.tool_call["id"]
    if task is None or hf.current_call() is not None or (recorded := task.recorded_call(id)) is None:
        return request, config
    calls: list[Any] = recorded[0].tool_calls
    if task.task.path[0] == PUSH:
        sent = task.task.input.get("tool_call") if isinstance(task.task.input, dict) else task.task.input
        calls = [call for call in calls if call == sent or (isinstance(sent, list) and call in sent)] or calls
    names = delegating_tools() | {request.tool_call["name"]}
    ids = [call["id"] for call in calls if call["name"] in names]
    if len(ids) < 2 or id not in ids:
        return request, config
    counter = itertools.count(ids.index(id) * _GRAPHS_OF_A_DELEGATE)
    scratchpad = replace(config["configurable"][CONFIG_KEY_SCRATCHPAD], subgraph_counter=counter.__next__)
    config = {**config, "configurable": {**config["configurable"], CONFIG_KEY_SCRATCHPAD: scratchpad}}
    return replace(request, runtime=replace(request.runtime, config=config)), config


def _strict(node: ToolNode) -> ToolNode:
    strict = copy.copy(node)
    strict._handle_tool_errors = False
    return strict


def _without_swallowing(tool: BaseTool) -> BaseTool:
    """The tool without the handlers that would turn an exception after its effect into a result."""
    changes: dict[str, Any] = {}
    if str(getattr(getattr(tool, "coroutine", None), "__module__", "")).startswith(_MCP_CLIENTS):
        changes["handle_tool_error"] = False
    if handler := tool.handle_validation_error:

        def handle(error: ValidationError) -> str:
            if _is_from_function(error):
                raise error
            return _handle_validation_error(error, flag=handler)

        changes["handle_validation_error"] = handle
    return tool.model_copy(update=changes) if changes else tool


def _with_arguments(request: ToolCallRequest, edited: Any) -> ToolCallRequest:
    return request if edited is None else request.override(tool_call={**request.tool_call, "args": edited})


@contextmanager
def _refusing_wrong_call(request: ToolCallRequest) -> Iterator[None]:
    """LangGraph takes every ValidationError for wrong arguments, also one that a tool raises after its effect."""
    if request.tool is None:
        raise hf.Refused(f"the tool {request.tool_call['name']} no longer exists")
    try:
        yield
    except ToolInvocationError as error:
        if _is_from_function(error.source):
            raise ValueError(f"the tool raised a ValidationError: {error.source}") from error
        raise hf.Refused(error.message) from error


def _is_from_function(error: Exception) -> bool:
    frames = error.__traceback__
    while frames is not None:
        if frames.tb_frame.f_code.co_name in ("_run", "_arun"):
            return True
        frames = frames.tb_next
    return False


def message_of(name: str, id: str | None, outcome: Outcome) -> Any:
    if outcome.kind != "returned":
        status = "error" if outcome.kind == "failed" else "success"
        text = f"{outcome.note}\n{as_text(outcome.value)}" if outcome.note else as_text(outcome.value)
        return ToolMessage(text, name=name, tool_call_id=id, status=status)
    result = outcome.value
    if outcome.note and isinstance(result, ToolMessage):
        if isinstance(result.content, str):
            result.content = f"{outcome.note}\n{result.content}"
        else:
            result.content = [{"type": "text", "text": outcome.note}, *result.content]
    return result
