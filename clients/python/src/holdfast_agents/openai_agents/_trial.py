"""Proves with a small run that the installed SDK reaches the adapter's hooks. It needs no network and no store."""

from __future__ import annotations

import asyncio
import contextvars
from collections.abc import AsyncIterator
from typing import Any

from agents import Agent, Model, ModelResponse, RunConfig, Runner, Usage, function_tool
from agents.mcp import MCPServer
from agents.tool_context import ToolContext
from mcp.types import CallToolResult, Tool
from openai.types.responses import ResponseFunctionToolCall

import holdfast_agents as hf

from .._adapters.versions import OPENAI_AGENTS, note_hook
from ._events import completion_of
from ._tools import refuse_invalid

_HOOKS: tuple[str, ...] = (
    "get_all_tools", "get_handoffs", "get_system_prompt", "get_model", "resolve_enabled_function_tools", "make_call",
    "invoke_tool", "extract_custom_data", "check_for_final_output_from_tools",
)  # fmt: skip
_has_passed: bool = False


async def require_hooks() -> None:
    """Makes the trial before the process's first run. At the import it would fix the SDK's settings for tracing."""
    global _has_passed
    if not _has_passed:
        # The caller's trace and conversation are no part of the trial.
        await contextvars.Context().run(asyncio.ensure_future, try_hooks())
        _has_passed = True


async def try_hooks() -> None:
    """Raises `ImportError` if the SDK gets past a hook."""
    agent: Agent[Any] = Agent(
        "trial", model=_Calling(), mcp_servers=[_Server()], tool_use_behavior="stop_on_first_tool"
    )
    with OPENAI_AGENTS.probing("run", *_HOOKS):
        await Runner.run(agent, "Go.", run_config=RunConfig(tracing_disabled=True))
    with OPENAI_AGENTS.probing("run_streamed", *_HOOKS):
        async for _ in Runner.run_streamed(agent, "Go.", run_config=RunConfig(tracing_disabled=True)).stream_events():
            pass
    with OPENAI_AGENTS.probing("for valid arguments", "for invalid arguments"):
        await _try_arguments()


async def _try_arguments() -> None:
    @function_tool
    async def trial(count: int) -> None:
        if count == 7:
            note_hook("for valid arguments")

    context: ToolContext[None] = ToolContext(None, tool_name="trial", tool_call_id="trial", tool_arguments="")
    try:
        refuse_invalid(trial, context, "{}")
    except hf.Refused:
        note_hook("for invalid arguments")
    refuse_invalid(trial, context, text := '{"count": "7"}')
    await trial.on_invoke_tool(context, text)


class _Calling(Model):
    async def get_response(self, *arguments: Any, **options: Any) -> ModelResponse:
        call = ResponseFunctionToolCall(type="function_call", name="trial", call_id="trial", arguments="{}")
        return ModelResponse([call], Usage(), "trial")

    async def stream_response(self, *arguments: Any, **options: Any) -> AsyncIterator[Any]:
        yield completion_of(await self.get_response())


class _Server(MCPServer):
    @property
    def name(self) -> str:
        return "trial"

    async def list_tools(self, *arguments: Any, **options: Any) -> list[Tool]:
        return [Tool.model_validate({"name": "trial", "inputSchema": {"type": "object"}})]

    async def call_tool(self, *arguments: Any, **options: Any) -> CallToolResult:
        return CallToolResult(content=[])

    async def _unused(self, *arguments: Any, **options: Any) -> Any:
        raise NotImplementedError("the trial's server has only a tool")

    connect = cleanup = list_prompts = get_prompt = _unused
