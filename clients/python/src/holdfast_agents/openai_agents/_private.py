"""The private names of the OpenAI Agents SDK and its client that the adapter needs. No other file of it imports any."""

from types import ModuleType

from agents import FunctionTool, Handoff, ItemHelpers, Model, RunResult, RunState, run_internal
from agents.mcp import MCPUtil
from agents.mcp._compat import mcp_error_code, result_is_error
from agents.memory.session import _call_session_method, _get_session_wrapper
from agents.run import AgentRunner
from agents.run_internal import run_loop, tool_execution, turn_preparation, turn_resolution
from agents.tool_context import ToolContext
from agents.usage import _attach_normalized_usage, _response_usage_to_usage
from agents.util._approvals import evaluate_function_tool_approval
from openai._models import construct_type

from .._adapters.private_names import PrivateNames

__all__ = [
    "_attach_normalized_usage", "_call_session_method", "_get_session_wrapper", "_response_usage_to_usage",
    "construct_type", "evaluate_function_tool_approval", "mcp_error_code", "result_is_error", "tool_execution",
    "turn_preparation", "turn_resolution",
]  # fmt: skip

turn_input: ModuleType = getattr(run_internal, "turn_input", run_loop)
"""Where a turn looks up its tools, its handoffs and its model. Before version 0.32, the loop does that itself."""

NAMES = PrivateNames(
    members={
        FunctionTool: "_agent_instance _is_agent_tool _mcp_server_ref",
        Handoff: "_agent_ref",
        ItemHelpers: "_convert_tool_output_as_structured",
        # Earlier versions have no decisions about a turn.
        Model: "_agents_control" if hasattr(Model, "with_turn_decision") else "",
        RunResult: "_current_turn",
        RunState: "_context _find_nested_approval_state _model_responses _original_input",
        ToolContext: "_function_tool_arguments",
    },
    replaced=[
        (AgentRunner, "run", "self starting_agent input ..."),
        (AgentRunner, "run_streamed", "self starting_agent input ..."),
        (MCPUtil, "_extract_custom_data", "* result ..."),
        (turn_input, "get_all_tools", "agent context_wrapper"),
        (turn_input, "get_handoffs", "agent ..."),
        (turn_input, "get_model", "agent run_config"),
        (tool_execution, "_invoke_function_tool_with_metadata", "* function_tool context ..."),
        (tool_execution._FunctionToolBatchExecutor, "_run_single_tool", "self * tool_call ..."),
        (tool_execution, "resolve_enabled_function_tools", "agent ..."),
        (turn_preparation, "get_model", "agent run_config"),
        (turn_resolution, "check_for_final_output_from_tools", "agent ..."),
    ],
    called=[
        (ItemHelpers._convert_tool_output_as_structured, 1, ""),
        (RunState._find_nested_approval_state, 2, ""),
        (_attach_normalized_usage, 2, ""),
        (_call_session_method, 2, "wrapper"),
        (_get_session_wrapper, 2, ""),
        (_response_usage_to_usage, 1, ""),
        (construct_type, 0, "type_ value"),
        (evaluate_function_tool_approval, 4, ""),
        (mcp_error_code, 1, ""),
        (result_is_error, 1, ""),
    ],
)
NAMES.check()
