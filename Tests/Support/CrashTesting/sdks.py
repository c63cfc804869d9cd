"""Runs the script once in each form of each API, with the official SDKs, and calls the tools over MCP."""

import asyncio
import json
import os

import anthropic
import openai
from mcp import Client

TASK = {"role": "user", "content": "Pay the bills."}
# The SDKs then refuse an answer that does not fit their types.
gpt = openai.AsyncOpenAI(base_url=os.environ["OPENAI_BASE_URL"], _strict_response_validation=True, max_retries=0)
claude = anthropic.AsyncAnthropic(
    base_url=os.environ["ANTHROPIC_BASE_URL"], _strict_response_validation=True, max_retries=0
)


async def chat(tools, call, streams):
    request = {"model": "m", "messages": [TASK], "tools": [{"type": "function", "function": tool} for tool in tools]}
    while True:
        if streams:
            strict = [{"type": "function", "function": tool | {"strict": True}} for tool in tools]
            options = {"tools": strict, "stream_options": {"include_usage": True}}
            async with gpt.chat.completions.stream(**request | options) as stream:
                completion = await stream.get_final_completion()
        else:
            completion = await gpt.chat.completions.create(**request)
        assert completion.usage.total_tokens > 0
        message = completion.choices[0].message
        if not message.tool_calls:
            return message.content
        request["messages"].append(message.model_dump(exclude_none=True))
        for one in message.tool_calls:
            result = await call(one.function.name, json.loads(one.function.arguments))
            request["messages"].append({"role": "tool", "tool_call_id": one.id, "content": result})


async def responses(tools, call, streams):
    request = {"model": "m", "input": TASK["content"], "tools": [tool | {"type": "function"} for tool in tools]}
    while True:
        if streams:
            async with gpt.responses.stream(**request) as stream:
                response = await stream.get_final_response()
        else:
            response = await gpt.responses.create(**request)
        calls = [item for item in response.output if item.type == "function_call"]
        if not calls:
            return response.output_text
        request |= {"previous_response_id": response.id, "input": []}
        for one in calls:
            result = await call(one.name, json.loads(one.arguments))
            request["input"].append({"type": "function_call_output", "call_id": one.call_id, "output": result})


async def messages(tools, call, streams):
    offered = [{"name": tool["name"], "input_schema": tool["parameters"]} for tool in tools]
    request = {"model": "m", "max_tokens": 100, "messages": [TASK], "tools": offered}
    while True:
        if streams:
            async with claude.messages.stream(**request) as stream:
                message = await stream.get_final_message()
        else:
            message = await claude.messages.create(**request)
        if message.stop_reason == "end_turn":
            return message.content[0].text
        results = [
            {"type": "tool_result", "tool_use_id": block.id, "content": await call(block.name, block.input)}
            for block in message.content
            if block.type == "tool_use"
        ]
        request["messages"] += [{"role": "assistant", "content": message.content}, {"role": "user", "content": results}]


async def refusal():
    call = {"id": "lonely", "type": "function", "function": {"name": "transfer", "arguments": "{}"}}
    try:
        await gpt.chat.completions.create(model="m", messages=[TASK, {"role": "assistant", "tool_calls": [call]}])
    except openai.BadRequestError as error:
        print(error.body["message"])


async def main():
    await refusal()
    async with Client(os.environ["TOOLS_URL"]) as server:
        tools = [{"name": tool.name, "parameters": tool.input_schema} for tool in (await server.list_tools()).tools]

        async def call(name, arguments):
            result = await server.call_tool(name, arguments)
            assert not result.is_error
            return result.content[0].text

        for api in (chat, responses, messages):
            for streams in (False, True):
                print(api.__name__, await api(tools, call, streams))


asyncio.run(main())
