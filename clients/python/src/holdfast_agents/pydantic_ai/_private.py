"""The private names of Pydantic AI that the adapter needs. No other file of it imports any."""

from pydantic_ai import Agent
from pydantic_ai._output import OutputValidator
from pydantic_ai._system_prompt import SystemPromptRunner
from pydantic_ai._tool_execution import _ToolCallProcessor
from pydantic_ai.capabilities import Hooks, ModelFallback
from pydantic_ai.durable_exec import BaseDurabilityCapability
from pydantic_ai.durable_exec._toolset import unwrap_tool_call_result, wrap_tool_call_result
from pydantic_ai.toolsets._deferred_capability_loader import DeferredCapabilityLoaderToolset
from pydantic_ai.toolsets._tool_search import ToolSearchToolset

from .._adapters.private_names import PrivateNames

__all__ = [
    "DeferredCapabilityLoaderToolset",
    "OutputValidator",
    "SystemPromptRunner",
    "ToolSearchToolset",
    "_ToolCallProcessor",
    "unwrap_tool_call_result",
    "wrap_tool_call_result",
]

NAMES = PrivateNames(
    members={
        Agent: "_output_validators",
        BaseDurabilityCapability: "_model_request_stream_operation _toolsets_by_id",
        Hooks: "_get",
        ModelFallback: "_remaining",
    },
    replaced=[
        (Agent, "iter", "self * capabilities ..."),
        (BaseDurabilityCapability, "_model_request_operation", "self params"),
        (BaseDurabilityCapability, "_model_stream_event_handler", "self"),
        (OutputValidator, "validate", "self result run_context"),
        (SystemPromptRunner, "run", "self run_context"),
        (_ToolCallProcessor, "_call_tool_stamped", "self tool_call ..."),
    ],
    called=[
        (BaseDurabilityCapability._model_request_stream_operation, 2, ""),
        (Hooks._get, 2, ""),
        (unwrap_tool_call_result, 1, ""),
        (wrap_tool_call_result, 1, ""),
    ],
)
NAMES.check()
