"""What real providers do to a served run of each framework: errors inside streams, refusals, and missing usage."""

import base64
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

import agents
import httpx
import openai
import pydantic
import pydantic_ai
import pytest
from langchain.agents import create_agent
from langchain_openai import ChatOpenAI

import holdfast_agents as hf
from holdfast_agents._adapters import outages, usage
from holdfast_agents.langgraph import durable
from holdfast_agents.model_requests import recorded

from .chats import LangGraph, OpenAIAgents, PydanticAI
from .test_serving import client, in_loop, kind  # noqa: F401

pytestmark = pytest.mark.usefixtures("own_cluster", "effects")
REFUSAL = (400, {"error": {"type": "invalid_request_error", "message": "No."}})


def reply(messages):
    return {"calls": [{"tool": "pay"}]} if messages[-1].text == "Pay." else {"say": "Gladly."}


@pytest.fixture
def provider(scripted, monkeypatch):
    """Its `change` gets the text of a request and the events of the answer. It returns events, or an error."""
    model = scripted(reply)
    provider = SimpleNamespace(requests=[], change=lambda text, events: events)

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            provider.requests.append(body.decode())
            status, _, pieces = model._answer(self.path, body)
            events = [json.loads(piece[5:]) for piece in pieces if piece.startswith(b"data: {")]
            answer = provider.change(body.decode(), events) if status == 200 else REFUSAL
            streams = isinstance(answer, list)
            self.send_response(200 if streams else answer[0])
            self.send_header("Content-Type", "text/event-stream" if streams else "application/json")
            self.send_header("X-Should-Retry", "false")
            self.end_headers()
            texts = [f"data: {json.dumps(event)}\n\n" for event in answer] if streams else [json.dumps(answer[1])]
            self.wfile.write("".join(texts).encode())

    monkeypatch.setattr(outages, "retry_after", lambda error: 0)
    monkeypatch.setattr(usage, "_refusing_servers", set())
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        monkeypatch.setenv("OPENAI_BASE_URL", f"http://127.0.0.1:{server.server_port}/v1")
        yield provider
        server.shutdown()


async def say(chat, prompt, thread, **options):
    return await (await chat.call("start", prompt, thread, **options)).wait()


def graph_with_responses(name):
    chat = LangGraph(name)
    chat.thing = durable(create_agent(ChatOpenAI(model="scripted", use_responses_api=True), []), name=name)
    return chat


def failed(events, code):
    error = {"code": code, "message": "Sorry."}
    if "choices" in events[0]:
        return [{"error": error}]
    response = events[0]["response"] | {"status": "failed", "error": error}
    return [events[0], {"type": "response.failed", "response": response, "sequence_number": 1}]


@pytest.mark.parametrize("make", [LangGraph, graph_with_responses, PydanticAI, OpenAIAgents])
@in_loop
async def test_an_error_inside_a_stream_is_an_outage_unless_it_is_final(make, provider, name):
    chat, codes = make(name), ["never_seen_before"]
    provider.change = lambda text, events: failed(events, codes.pop()) if codes else events
    async with hf.serving(chat.thing):
        assert (await say(chat, "Hello.", name)).status == "completed"
        codes.append("invalid_api_key")
        assert (await say(chat, "Hello.", name)).status == "failed"
    assert len(provider.requests) == 3


@pytest.mark.parametrize(("status", "code"), [(429, "insufficient_quota"), (400, "Arrearage"), (402, None)])
@in_loop
async def test_a_run_waits_for_an_empty_account(kind, provider, name, status, code):  # noqa: F811
    chat, errors = kind(name), [(status, {"error": {"code": code, "message": "Pay."}})]
    provider.change = lambda text, events: errors.pop() if errors else events
    async with hf.serving(chat.thing):
        assert (await say(chat, "Hello.", name)).status == "completed"


@in_loop
async def test_input_stays_if_the_provider_refuses_every_request(kind, provider, name, effects):  # noqa: F811
    """Providers answer 400 for an empty balance, an expired key or a wrong setting too, so the run waits."""
    chat, refusals = kind(name), [REFUSAL] * 2  # These meet a request and its probe.
    async with hf.serving(chat.thing):
        provider.change = lambda text, events: refusals.pop() if refusals else events
        assert (await say(chat, "I am Ada.", name)).status == "completed" and not refusals
        refusals += [REFUSAL] * 2
        provider.change = lambda text, events: refusals.pop() if refusals and effects.lines() else events
        assert (await say(chat, "Pay.", name)).status == "completed" and not refusals
        assert (await say(chat, "Thanks.", name)).status == "completed"
    assert all(text in provider.requests[-1] for text in ("I am Ada.", "receipt"))


@in_loop
async def test_no_reader_sees_the_answer_to_a_probe(kind, provider, name):  # noqa: F811
    chat = kind(name)
    provider.change = lambda text, events: REFUSAL if "Rude" in text else events
    async with hf.serving(chat.thing):
        events = [event.sse() async for event in (await chat.call("start", "Rude.", name)).stream()]
    assert len(provider.requests) == 2 and "Gladly" not in "".join(events)


@in_loop
async def test_an_empty_stream_is_an_outage_of_a_graph(provider, name):
    chat = LangGraph(name)
    provider.change = lambda text, events: events if provider.requests[1:] else []
    async with hf.serving(chat.thing):
        assert (await say(chat, "Hello.", name)).status == "completed" and len(provider.requests) == 2


@in_loop
async def test_a_recorded_client_does_not_record_an_error_as_an_answer(provider, name):
    codes = ["overloaded"]
    provider.change = lambda text, events: failed(events, codes.pop()) if codes else events
    model = openai.AsyncOpenAI(http_client=recorded(httpx.AsyncClient()))

    @hf.workflow(name=name, refusals=openai.APIError)
    async def greet(run, text: str) -> str:
        messages = [{"role": "user", "content": text}]
        chunks = await model.chat.completions.create(model="scripted", messages=messages, stream=True)
        return "".join([chunk.choices[0].delta.content async for chunk in chunks])

    async with model, hf.serving(greet):
        assert await greet.start("Hello.").aio.result() == "Gladly."
        codes.append("invalid_prompt")
        assert "Sorry." in (await greet.start("Hello.").aio.wait()).reason


@in_loop
async def test_refused_input_leaves_the_conversation(kind, provider, name, effects):  # noqa: F811
    chat = kind(name)
    provider.change = lambda text, events: REFUSAL if "Rude" in text or "receipt" in text else events
    async with hf.serving(chat.thing):
        ends = [await say(chat, text, name) for text in ("Rude.", "I am Ada.", "Rude.", "Rude!", "Pay.", "Thanks.")]
    assert [end.status for end in ends] == ["failed", "completed", "failed", "failed", "failed", "completed"]
    assert all(text in provider.requests[-1] for text in ("I am Ada.", "Pay.", "may have taken effect"))
    assert effects.lines() == ["paid"]


@in_loop
async def test_input_that_a_filter_answers_leaves_the_conversation(kind, provider, name):  # noqa: F811
    chat = kind(name)
    if kind is OpenAIAgents:
        chat.agent.model = agents.OpenAIChatCompletionsModel(name, openai.AsyncOpenAI())
    withheld = {"choices": [{"index": 0, "delta": {"role": "assistant"}, "finish_reason": "content_filter"}]}
    provider.change = lambda text, events: [events[0] | withheld] if "Rude" in text else events
    async with hf.serving(chat.thing):
        ends = [await say(chat, text, name) for text in ("I am Ada.", "Rude.", "Thanks.")]
    assert ends[-1].status == "completed"
    assert "Ada" in provider.requests[-1] and "Rude" not in provider.requests[-1]


@in_loop
async def test_input_stays_if_it_is_accepted_later_or_was_not_the_cause(kind, provider, client, name):  # noqa: F811
    chat, errors = kind(name), [REFUSAL]
    provider.change = lambda text, events: errors.pop() if errors else events
    async with hf.serving(chat.thing):
        assert (await say(chat, "I am Ada.", name, id=name)).status == "failed"
        await client.aio.reopen(name)
        assert (await client.aio.handle(name).wait()).status == "completed"
        errors.append((401, {"error": {"message": "The key is wrong."}}))
        assert (await say(chat, "I live in Rome.", name)).status == "failed"
        await say(chat, "Hello.", name)
    assert [provider.requests[-1].count(text) for text in ("Ada", "Rome")] == [1, 1]


@in_loop
async def test_a_run_waits_while_its_provider_refuses_every_request(kind, provider, name):  # noqa: F811
    chat, errors = kind(name), [REFUSAL] * 2
    provider.change = lambda text, events: errors.pop() if errors else events
    async with hf.serving(chat.thing):
        assert (await say(chat, "I am Ada.", name)).status == "completed"
    assert ["Ada" in text for text in provider.requests] == [True, False, True]


@in_loop
async def test_the_photo_of_a_phone_reaches_the_model(kind, provider, name):  # noqa: F811
    chat, photo = kind(name), b"\xff\xd8\xff" + bytes(5_000_000)
    url = f"data:image/jpeg;base64,{base64.b64encode(photo).decode()}"
    prompt = {
        LangGraph: [{"type": "image_url", "image_url": {"url": url}}],
        PydanticAI: [pydantic_ai.BinaryContent(photo, media_type="image/jpeg")],
        OpenAIAgents: [{"role": "user", "content": [{"type": "input_image", "image_url": url}]}],
    }[kind]
    async with hf.serving(chat.thing):
        assert (await say(chat, prompt, name)).status == "completed"
    assert [url in text for text in provider.requests] == [True]


@in_loop
async def test_usage_is_asked_for_and_estimated_if_it_is_missing(kind, provider, client, name, caplog):  # noqa: F811
    chat = kind(name)
    if kind is OpenAIAgents:
        chat.agent.model = agents.OpenAIChatCompletionsModel(name, openai.AsyncOpenAI())

    def without_usage(text, events):
        # Pydantic AI itself always asks.
        if "stream_options" in text and kind is not PydanticAI:
            return 422, {"detail": [{"type": "extra_forbidden", "loc": ["body", "stream_options"]}]}
        return [event | {"usage": None, "model": name} for event in events]

    async with hf.serving(chat.thing):
        assert (await say(chat, "Pay.", name, budget=hf.Budget(tokens=10))).status == "completed"
        assert all("include_usage" in text for text in provider.requests) and "estimated" not in caplog.text
        provider.change = without_usage
        assert (await say(chat, "Pay.", name, budget=hf.Budget(tokens=10))).status == "stopped"
    assert caplog.text.count("its tokens are estimated") == 1


@in_loop
async def test_a_result_keeps_its_aliases_in_pydantic_ai(provider, name):
    class Receipt(pydantic.BaseModel):
        total: float
        order_id: int = pydantic.Field(alias="orderId")

    chat = PydanticAI(name)
    chat.pay = lambda customer: [Receipt(total=1, orderId=7)]
    async with hf.serving(chat.thing):
        await say(chat, "Pay.", name)
        await say(chat, "Thanks.", name)
    results = [json.loads(text)["messages"][2]["content"] for text in provider.requests[1:]]
    assert results == ['[{"total":1.0,"orderId":7}]'] * 2
