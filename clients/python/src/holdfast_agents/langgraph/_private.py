"""The private names of LangGraph and LangChain that the adapter needs. No other file of it imports any."""

from langchain_core.tools.base import BaseTool, _handle_validation_error
from langgraph._internal._constants import (
    CONFIG_KEY_CALL,
    CONFIG_KEY_CHECKPOINTER,
    CONFIG_KEY_DURABILITY,
    CONFIG_KEY_RUNTIME,
    CONFIG_KEY_SCRATCHPAD,
    CONFIG_KEY_SEND,
    NULL_TASK_ID,
    PUSH,
    RESUME,
)
from langgraph._internal._runnable import RunnableCallable, RunnableSeq
from langgraph._internal._scratchpad import PregelScratchpad
from langgraph.func import _TaskFunction
from langgraph.graph.state import CompiledStateGraph
from langgraph.prebuilt import ToolNode
from langgraph.pregel import _runner
from langgraph.pregel._algo import task_path_str
from langgraph.pregel._loop import PregelLoop, SyncPregelLoop

from .._adapters.private_names import PrivateNames

__all__ = [
    "CONFIG_KEY_CALL", "CONFIG_KEY_CHECKPOINTER", "CONFIG_KEY_DURABILITY", "CONFIG_KEY_RUNTIME",
    "CONFIG_KEY_SCRATCHPAD", "CONFIG_KEY_SEND", "NULL_TASK_ID", "PUSH", "RESUME", "PregelLoop", "RunnableCallable",
    "RunnableSeq", "_TaskFunction", "_handle_validation_error", "_runner", "task_path_str",
]  # fmt: skip

NAMES = PrivateNames(
    members={
        BaseTool: "_arun _filter_injected_args _run",
        CompiledStateGraph: "_output_mapper",
        PregelScratchpad: "resume subgraph_counter",
        RunnableCallable: "func",
        RunnableSeq: "steps",
        SyncPregelLoop: "_put_checkpoint_fut channels checkpoint checkpoint_config checkpoint_ns "
        "checkpoint_pending_writes checkpointer config durability is_nested nodes status tasks",
        ToolNode: "_awrap_tool_call _handle_tool_errors _inject_tool_args _wrap_tool_call",
        _TaskFunction: "func",
    },
    replaced=[
        (_runner, "run_with_retry", "task retry_policy configurable"),
        (_runner, "arun_with_retry", "task retry_policy stream configurable"),
        (ToolNode, "_parse_input", "self input"),
        (ToolNode, "_run_one", "self call input_type tool_runtime"),
        (ToolNode, "_arun_one", "self call input_type tool_runtime"),
        (ToolNode, "_execute_tool_sync", "self request input_type config"),
        (ToolNode, "_execute_tool_async", "self request input_type config"),
        (BaseTool, "run", "self tool_input * config tool_call_id ..."),
        (BaseTool, "arun", "self tool_input * config tool_call_id ..."),
    ],
    called=[
        (BaseTool._filter_injected_args, 2, ""),
        (ToolNode._inject_tool_args, 4, ""),
        (_handle_validation_error, 1, "flag"),
        (task_path_str, 1, ""),
    ],
)
NAMES.check()
