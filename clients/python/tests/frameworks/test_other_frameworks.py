"""The last two examples of docs/python/frameworks.md, and the recorded HTTP client on which the second one rests."""

import asyncio
import os
import re
import subprocess
import sys
import threading
from pathlib import Path

import httpx
import openai
import pytest
from support import PATIENCE

import holdfast_agents as hf
from holdfast_agents._adapters.raw_answers import turn_in
from holdfast_agents._adapters.server_events import EventReader
from holdfast_agents.model_requests import recorded
from holdfast_agents.testing import crash_at

ROOT = Path(__file__).parents[4]
REFUND = {"say": "One moment.", "calls": [{"tool": "refund", "arguments": {"order": "7", "cents": 500}}]}
POLICY = {"calls": [{"tool": "policy", "arguments": {"input": "How much?"}}]}
ANSWER = "You have your money back."

pytestmark = pytest.mark.usefixtures("cluster")


def shown_text(run):
    parts = {}
    for event in hf.default_client().handle(run).stream():
        if event.kind == "text":
            parts[event.part] = parts.get(event.part, "") + event.text
        elif event.kind == "void":
            parts.pop(event.part, None)
    return list(parts.values())


@pytest.mark.parametrize(
    ("example", "turns"), [("openai_loop", [REFUND]), ("llama_index", [POLICY, {"say": "Five euros."}, REFUND])]
)
def test_an_example_streams_and_repeats_nothing_after_a_kill(scripted, monkeypatch, name, tmp_path, example, turns):
    path = ROOT / f"Examples/python/durable_{example}.py"
    changed = re.findall(r"(.*)  # (?:new|changed)", path.read_text())
    guide = (ROOT / "docs/python/frameworks.md").read_text()
    assert len(changed) <= 10 and all(line.strip() in guide for line in changed if "import " not in line)

    if example == "llama_index" and not os.environ.get("HOLDFAST_ALL_CELLS"):
        pytest.skip("only `make test-frameworks` installs LlamaIndex, which takes long")
    tries, gate = iter([*turns, {"say": "Nobody reads this."}, {"say": ANSWER}]), threading.Event()
    model = scripted(lambda _: next(tries), on_token=lambda word: word == " this." and gate.wait())
    monkeypatch.setenv("OPENAI_API_BASE", model.url)  # LlamaIndex reads only this name.
    command = [sys.executable, path, name, "Refund order 7."]
    with subprocess.Popen(command, cwd=tmp_path, stderr=subprocess.PIPE) as first:
        try:
            seen = b""
            while b"Nobody reads" not in seen:  # The program shows these words while the model is still writing.
                assert (piece := first.stderr.read1()), seen.decode()
                seen += piece
        finally:
            first.kill()
            gate.set()
    second = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=PATIENCE)
    assert second.stdout == f"{ANSWER}\n", second.stderr
    assert (tmp_path / "refunds.txt").read_text() == "7 500\n" and len(model.requests) == len(turns) + 2
    assert shown_text(name) == ["One moment.", ANSWER]


def asking(answer):
    """A client of OpenAI's package whose server is this function."""
    http = recorded(httpx.AsyncClient(transport=httpx.MockTransport(answer)))
    client = openai.AsyncOpenAI(http_client=http, max_retries=0)

    async def ask(text):
        reply = await client.chat.completions.create(model="m", messages=[{"role": "user", "content": text}])
        return reply.choices[0].message.content

    return ask


def saying(text):
    return httpx.Response(200, json={"choices": [{"message": {"content": text}}]}, headers={"set-cookie": "private"})


def test_an_error_is_replayed_if_the_code_went_on_and_asked_again_if_the_run_failed(client, name):
    responses = [httpx.Response(400, text="too long"), saying("short"), httpx.Response(401), saying("again")]
    ask = asking(lambda request: responses.pop(0))

    async def code(run):
        try:
            first = await ask("A long text.")
        except openai.BadRequestError as error:
            first = f"{error.body}, {await ask('A short text.')}"
        return [first, await ask("More.")]

    with crash_at("model", "before", occurrence=3):
        asyncio.run(hf.run_async(name, code, id=name))
    with pytest.raises(openai.AuthenticationError):
        asyncio.run(hf.run_async(name, code, id=name))
    assert asyncio.run(hf.run_async(name, code, id=name, reopen=True)) == ["too long, short", "again"]
    assert responses == [] and "private" not in str(client.journal(name))


def test_another_request_in_a_replay_stops_the_run_before_it_is_sent(name):
    sent, prompts = [], ["It is noon.", "It is night."]
    ask = asking(lambda request: sent.append(request) or saying("Hello."))

    async def code(run):
        await ask(prompts.pop())
        await run.step(lambda: None, name="pay", effect="idempotent")

    with crash_at("pay"):
        asyncio.run(hf.run_async(name, code, id=name))
    with pytest.raises(hf.RunFailed):
        asyncio.run(hf.run_async(name, code, id=name))
    assert len(sent) == 1
    assert asyncio.run(ask("Outside a run.")) == "Hello."
    with pytest.raises(hf.Invalid, match="AsyncClient"):
        recorded(openai.OpenAI())


@pytest.mark.parametrize("streams", [False, True])
def test_a_blocking_client_is_recorded_too(scripted, name, streams):
    model = scripted(lambda messages: {"say": f"Answer {len(model.requests)}."}, on_token=lambda word: None)
    client = openai.OpenAI(http_client=recorded(httpx.Client()), max_retries=0)

    def ask():
        reply = client.chat.completions.create(model="m", messages=[{"role": "user", "content": "Hi."}], stream=streams)
        if streams:
            return "".join(choice.delta.content or "" for chunk in reply for choice in chunk.choices)
        return reply.choices[0].message.content

    def code(run):
        return [ask(), run.step(lambda: "paid", name="pay", effect="idempotent"), ask()]

    with crash_at("pay"):
        hf.run_sync(name, code, id=name)
    assert hf.run_sync(name, code, id=name) == ["Answer 1.", "paid", "Answer 2."]
    assert shown_text(name) == (["Answer 1.", "Answer 2."] if streams else [])
    assert ask() == "Answer 3.", "outside a run it asks as before"


def test_a_blocking_client_gets_a_recorded_error_as_its_own(name):
    responses = [httpx.Response(400, text="too long")]
    http = recorded(httpx.Client(transport=httpx.MockTransport(lambda request: responses.pop())))

    def code(run):
        response = http.post("http://127.0.0.1:1/ask")
        return [response.status_code, response.text, run.step(lambda: "paid", name="pay", effect="idempotent")]

    with crash_at("pay"):
        hf.run_sync(name, code, id=name)
    assert hf.run_sync(name, code, id=name) == [400, "too long", "paid"]


@pytest.mark.parametrize(
    "events",
    [
        ['{"choices":[{"delta":{"content":"%s"}}]}', '{"choices":[{"delta":{"tool_calls":[{}]}}]}'],
        ['{"type":"response.output_text.delta","delta":"%s"}', '{"type":"added","item":{"type":"function_call"}}'],
        [
            '{"type":"content_block_delta","delta":{"text":"%s"}}',
            '{"type":"start","content_block":{"type":"tool_use"}}',
        ],
    ],
)
def test_nothing_behind_the_beginning_of_a_call_is_passed_on_before_it_is_recorded(events):
    text, call = (f"event: any\r\ndata: {event}\r\n\r\n" for event in events)
    body, reader = f"{text % 'a'}{call}{text % 'b'}data: [DONE]\n\n".encode(), EventReader()
    found = [each for index in range(len(body)) for each in reader.texts(body[index : index + 1])]
    assert found == [("a", len(text % "a")), ("b", None)]


@pytest.mark.parametrize("usage", [{"prompt_tokens": 30, "completion_tokens": 1}, None])
def test_a_budget_counts_the_answers_of_a_recorded_client(name, usage):
    requests = []
    answer = {"model": "m", "choices": [{"message": {"content": "Yes."}}], "usage": usage}
    transport = httpx.MockTransport(lambda request: requests.append(request) or httpx.Response(200, json=answer))

    @hf.workflow(name=name)
    def chat(run, text: str) -> None:
        with recorded(httpx.Client(transport=transport)) as http:
            for _ in range(5):
                http.post("http://model.invalid/v1/chat/completions", json={"messages": [text]})

    with hf.serving(chat):
        assert chat.start("Pay. " * 30, budget=hf.Budget(tokens=20)).wait().status == "stopped"
    assert len(requests) == 1


@pytest.mark.parametrize(
    "body",
    [
        'data: {"type":"message_start","message":{"usage":{"input_tokens":3,"cache_read_input_tokens":4}}}\n\n'
        'data: {"type":"content_block_delta","delta":{"text":"Yes."}}\n\n'
        'data: {"type":"message_delta","delta":{"stop_reason":"end_turn"},"usage":{"output_tokens":2}}\n\n',
        'data: {"type":"response.completed","response":{"output":[{"content":[{"text":"Yes."}]}],'
        '"usage":{"input_tokens":7,"output_tokens":2,"input_tokens_details":{"cached_tokens":4}}}}\n\n',
        '{"candidates":[{"content":{"parts":[{"text":"Yes."}]}}],'
        '"usageMetadata":{"promptTokenCount":7,"candidatesTokenCount":2,"cachedContentTokenCount":4}}',
    ],
)
def test_the_tokens_of_each_format_are_read(body):
    turn = turn_in(body)
    assert (turn.text, turn.input_tokens, turn.cached_tokens, turn.output_tokens) == ("Yes.", 7, 4, 2)
