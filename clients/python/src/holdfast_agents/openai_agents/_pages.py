"""Makes the input of an agent from what a page has sent, and shows the page the agent's calls."""

from __future__ import annotations

from typing import Any

from agents import Agent, ModelResponse, RunContextWrapper, RunHooks, TResponseInputItem
from pydantic_core import to_jsonable_python

import holdfast_agents as hf

from .._adapters.page_items import replayed_items
from .._adapters.pages import Closing, Start, Turn
from .._adapters.tool_steps import as_text
from ._scope import parsed_arguments


def page_input(turn: Turn, start: Start) -> list[Any]:
    return [*start.messages, {"role": "user", "content": [_part(each) for each in turn.content]}]


def closing_of(result: dict[str, Any], is_rejected: bool) -> Closing:
    """`result` is that of the run. It has the text for a guardrail's rejection too."""
    text: str = "" if result["output"] is None else as_text(result["output"])
    return Closing(text, ending="rejected" if is_rejected else "completed")


def _part(part: dict[str, str]) -> dict[str, str]:
    if "text" in part:
        return {"type": "input_text", "text": part["text"]}
    if part["media_type"].startswith("image/"):
        return {"type": "input_image", "image_url": part["url"], "detail": "auto"}
    if part["url"].startswith("data:"):
        return {"type": "input_file", "file_data": part["url"], "filename": part["media_type"].replace("/", ".")}
    return {"type": "input_file", "file_url": part["url"]}


class PageHooks(RunHooks[Any]):
    """Passes each hook on to the user's own."""

    def __init__(self, run: hf.Run, own: RunHooks[Any] | None) -> None:
        self._run: hf.Run = run
        self._own: RunHooks[Any] = own or RunHooks()
        self._answers: int = 0
        self._open: set[str] = set()
        for name in dir(RunHooks()):
            if name.startswith("on_") and name not in vars(PageHooks):
                setattr(self, name, getattr(self._own, name))

    async def on_llm_start(
        self, context: RunContextWrapper[Any], agent: Agent[Any], prompt: str | None, items: list[TResponseInputItem]
    ) -> None:
        # A handoff, and a call that a guardrail has rejected, get their results without a tool.
        for item in map(dict, reversed(items) if self._open else ()):
            if item.get("type") == "function_call_output":
                await self._show_result(str(item["call_id"]), item["output"])
        await self._own.on_llm_start(context, agent, prompt, items)

    async def on_llm_end(self, context: RunContextWrapper[Any], agent: Agent[Any], response: ModelResponse) -> None:
        self._answers += 1
        async with replayed_items(self._run) as shown:
            for call in response.output:
                if call.type == "function_call":
                    self._open.add(id := call.call_id)
                    shown.call(f"{self._answers}/{id}", id, call.name, parsed_arguments(call.arguments))
        await self._own.on_llm_end(context, agent, response)

    async def on_tool_end(self, context: RunContextWrapper[Any], agent: Any, tool: Any, result: object) -> None:
        await self._show_result(getattr(context, "tool_call_id", ""), result)
        await self._own.on_tool_end(context, agent, tool, result)

    async def _show_result(self, id: str, output: object) -> None:
        if id in self._open:
            self._open.remove(id)
            async with replayed_items(self._run) as shown:
                plain: Any = to_jsonable_python(output, bytes_mode="base64", fallback=str)
                shown.result(f"{self._answers}/{id}", id, plain)
