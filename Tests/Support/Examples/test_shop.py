"""Runs Examples/shop with a real gateway and store. One server plays the model, the bank and a collector."""

import base64
import contextlib
import http.server
import json
import os
import socket
import subprocess
import sys
import threading
import time
import urllib.parse
from pathlib import Path

import httpx
import pytest

SHOP = Path(__file__).parents[3] / "Examples/shop"
HOLDFAST = os.environ["HOLDFAST_PROGRAM"]


class Outside(http.server.BaseHTTPRequestHandler):
    refunds = {}
    prompts = []
    traces = []

    def log_message(self, *_):
        pass

    def do_GET(self):
        customer = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)["customer"][0]
        self.answer(200, [refund for _, refund in self.refunds.values() if refund["customer"] == customer])

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode(errors="replace")
        routes = {"/v1/refunds": self.refund, "/v1/messages": self.think, "/v1/traces": self.trace}
        self.answer(*routes[self.path](body))

    def answer(self, status, answer):
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def refund(self, body):
        """Loses the first answer for each key, and repeats the credentials in the second."""
        key, credentials = self.headers["Idempotency-Key"], self.headers["Authorization"]
        if key in self.refunds:
            return 200, {"status": "succeeded", "account": credentials}
        self.refunds[key] = (credentials, dict(urllib.parse.parse_qsl(body)))
        return 504, {"error": f"no answer to {body}"}

    def trace(self, body):
        self.traces.append(body)
        return 200, {}

    def think(self, body):
        self.prompts.append(body)
        messages = json.loads(body)["messages"]
        payment = base64.b64decode(messages[0]["content"][0]["source"]["data"])[8:].decode()
        calls = [
            ("recall", {"about": "card"}),
            ("list_refunds", {}),
            ("refund", {"payment": payment, "amount": 500, "metadata": {"reason": "broken"}}),
            ("remember", {"name": "card", "text": messages[0]["content"][1]["text"]}),
        ]
        turn = len(messages) // 2
        if turn == len(calls):
            return 200, {"content": [{"type": "text", "text": f"Refunded {payment}."}], "stop_reason": "end_turn"}
        call = {"type": "tool_use", "id": f"t{len(self.prompts)}", "name": calls[turn][0], "input": calls[turn][1]}
        return 200, {"content": [call], "stop_reason": "tool_use"}


@contextlib.contextmanager
def serving(words, environment):
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    with subprocess.Popen([*words, "--port", str(port)], env=environment) as process:
        try:
            while True:
                assert process.poll() is None
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.05)
            yield f"http://127.0.0.1:{port}"
        finally:
            process.terminate()


@pytest.fixture
def shop(tmp_path):
    outside = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Outside)
    threading.Thread(target=outside.serve_forever, daemon=True).start()
    url = f"http://127.0.0.1:{outside.server_port}"
    model = "anthropic:claude-sonnet-4-5"
    agent = (SHOP / "clerk.yml").read_text().replace(model, f'{{name: "{model}", base_url: "{url}/v1"}}')
    (tmp_path / "clerk.yml").write_text(agent)
    customers = {f"session-{name}": {"id": name, "payment_key": f"sk_of_{name}_12345"} for name in ("ann", "bob")}
    (tmp_path / "customers.json").write_text(json.dumps(customers))
    environment = os.environ | {
        "HOLDFAST_GATEWAY_TOKEN": "the-token-of-this-test",
        "HOLDFAST_LIBRARY": str(tmp_path / "library"),
        "OTEL_EXPORTER_OTLP_ENDPOINT": url,
        "PAYMENTS_URL": url,
        "SHOP_CUSTOMERS": str(tmp_path / "customers.json"),
        "no_proxy": "127.0.0.1",
    }
    with serving([HOLDFAST, "serve", "--agents", str(tmp_path / "clerk.yml")], environment) as gateway:
        uvicorn = [sys.executable, "-m", "uvicorn", "--app-dir", str(SHOP), "app:app", "--log-level", "warning"]
        with (
            serving(uvicorn, environment | {"HOLDFAST_URL": gateway}) as address,
            httpx.Client(base_url=address, timeout=120, trust_env=False) as client,
        ):
            yield client
    outside.shutdown()


def stored(library):
    """All bytes of the store, without compression, and of the library."""
    redis = ["redis-cli", "-u", os.environ["HOLDFAST_STORE"]]
    subprocess.run([*redis, "CONFIG", "SET", "rdbcompression", "no"], check=True, capture_output=True)
    library.mkdir(exist_ok=True)
    subprocess.run([*redis, "--rdb", str(library / "store.rdb")], check=True, capture_output=True)
    return b"".join(path.read_bytes() for path in library.iterdir())


def test_two_customers_are_served_and_one_is_erased(shop, tmp_path):
    for name in ("ann", "bob", "ann"):
        state = {"status": "queued"}
        while state["status"] in ("queued", "running", "waiting"):
            answer = shop.put(
                "/refunds/1",
                params={"text": f"Use my card zq{name}zq."},
                content=b"\x89PNG\r\n\x1a\n" + f"pay-zq{name}zq".encode(),
                headers={"Authorization": f"Bearer session-{name}"},
            )
            state = answer.raise_for_status().json()
        assert state == {"status": "completed", "answer": f"Refunded pay-zq{name}zq."}

    assert list(Outside.refunds.values()) == [
        (
            f"Bearer sk_of_{name}_12345",
            {"customer": name, "payment": f"pay-zq{name}zq", "amount": "500", "metadata[reason]": "broken"},
        )
        for name in ("ann", "bob")
    ]
    assert not any("zqannzq" in prompt and "zqbobzq" in prompt or "sk_of_" in prompt for prompt in Outside.prompts)
    before = stored(tmp_path / "library")
    assert b"zqannzq" in before and b"sk_of_" not in before

    while not any("outcome_unknown" in trace for trace in Outside.traces):
        time.sleep(0.05)
    traces = "".join(Outside.traces)
    assert "gen_ai.provider.name" in traces and "chat claude-sonnet-4-5" in traces
    assert "zqannzq" not in traces and "sk_of_" not in traces

    erased = shop.delete("/me", headers={"Authorization": "Bearer session-ann"})
    assert (erased.status_code, erased.json()["runs"], erased.json()["facts"]) == (200, 1, 1)
    after = stored(tmp_path / "library")
    assert b"annzq" not in after and b"zqbobzq" in after
