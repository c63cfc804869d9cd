"""Values of the providers' packages come back in a process that has never made their generic classes."""

import json
import subprocess
import sys
from typing import Generic, TypeVar

import openai
import pytest
from anthropic.types import Message, ParsedMessage
from openai.types.chat import ChatCompletion
from openai.types.responses import Response
from pydantic import BaseModel

from holdfast_agents._values.results import record, replay

T = TypeVar("T")
HELLO = {"model": "m", "messages": [{"role": "user", "content": "Hello."}]}


class Refund(BaseModel):
    cents: int


class Page(BaseModel, Generic[T]):
    items: T


def described(value):
    """What the value's package would send back to its provider, and the classes of its parts."""
    return [json.loads(value.model_dump_json(exclude_unset=True, warnings=False)), repr(value).count("Refund(")]


def read_back(records):
    return [described(replay(data, shape, ChatCompletion | Response | Message | Page)) for data, shape in records]


def streamed(manager, final):
    with manager as stream:
        return getattr(stream, final)()


@pytest.fixture
def values(scripted):
    scripted([{"say": '{"cents": 5}', "calls": [{"tool": "Refund", "arguments": {"cents": 7}}]}])
    client, tools = openai.OpenAI(), [openai.pydantic_function_tool(Refund)]
    message = {"role": "assistant", "content": [{"type": "text", "text": "Hello."}], "stop_reason": "a new one"}
    return [
        streamed(client.chat.completions.stream(**HELLO), "get_final_completion"),
        client.chat.completions.parse(**HELLO, response_format=Refund, tools=tools),
        streamed(client.responses.stream(model="m", input="Hello.", text_format=Refund), "get_final_response"),
        ParsedMessage[None].construct(**message, unknown=1.0),
        Page[list[Refund | None]](items=[Refund(cents=5), None]),
    ]


def test_the_answers_of_providers_come_back_in_a_new_process(values):
    records = [record(value, ChatCompletion | Response | Message | Page, "the answer") for value in values]
    code = f"import json, sys; sys.path[:] = {sys.path}; import {__name__} as test\n"
    code += "print(json.dumps(test.read_back(json.load(sys.stdin))))"
    text = json.dumps(records, sort_keys=True)
    process = subprocess.run([sys.executable, "-c", code], input=text, text=True, capture_output=True)
    assert process.returncode == 0, process.stderr
    assert json.loads(process.stdout) == list(map(described, values))
    assert [count for _, count in map(described, values)] == [0, 2, 1, 0, 1]


def test_a_streamed_answer_that_a_release_has_stored_comes_back(values):
    shape = {"class": "openai.types.chat.parsed_chat_completion:ParsedChatCompletion[~Gone]"}
    assert replay(values[0].model_dump(mode="json"), shape, ChatCompletion).choices[0].message.content == '{"cents": 5}'
