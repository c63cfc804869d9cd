"""The model of an agent file reads schemas, arguments and results as their authors wrote them."""

import json
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support import holdfast

from holdfast_agents._program import find_program

RESULT = '{"total":1.0,"items":[{"sku":"x","count":1}]}'
TEXT = {"type": "string"}
FIELDS = {"why": TEXT, "act": {"type": "object", "properties": {"to": TEXT, "from": TEXT}}}
SCHEMA = {"type": "object", "properties": FIELDS}
ARGUMENTS = {"why": "late", "act": {"to": "a", "from": "b"}}
MODULE = f"""
from typing import TypedDict
import holdfast_agents as hf

@hf.tool(effect="pure")
def function(why: str, act: TypedDict("Act", {{"to": str, "from": str}}, total=False)) -> dict:
    "Acts."
    return {RESULT}
"""
SERVER = f"""
import json, sys
results = {{
    "initialize": {{"protocolVersion": "2025-06-18", "capabilities": {{"tools": {{}}}}}},
    "tools/list": {{"tools": [{{"name": "server", "inputSchema": {SCHEMA}}}]}},
    "tools/call": {{"content": [], "structuredContent": {RESULT}}},
}}
for asked in map(json.loads, sys.stdin):
    reply = {{"result": results[asked["method"]]}} if asked["method"] in results else {{"error": {{"code": -32601}}}}
    if "id" in asked:
        print(json.dumps({{"jsonrpc": "2.0", "id": asked["id"]}} | reply), flush=True)
"""


def test_each_kind_of_tool_keeps_its_order(cluster, tmp_path, name, monkeypatch):
    requests = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            request, reply = json.loads(self.rfile.read(int(self.headers["Content-Length"]))), RESULT
            if self.path == "/messages":
                requests.append(request)
                names = [tool["name"] for tool in request["tools"] if len(requests) == 1]
                calls = [{"type": "tool_use", "id": each, "name": each, "input": ARGUMENTS} for each in names]
                content = calls or [{"type": "text", "text": json.dumps(ARGUMENTS)}]
                reply = json.dumps({"content": content, "stop_reason": "end_turn"})
            self.send_response(200)
            self.end_headers()
            self.wfile.write(reply.encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        operation = {"operationId": "api", "requestBody": {"content": {"application/json": {"schema": SCHEMA}}}}
        tools = [
            {"python": "acts"},
            {"mcp": [sys.executable, "server.py"]},
            {"openapi": "api.json", "server": url},
            {"name": "program", "description": "Acts.", "command": ["echo", RESULT], "arguments": FIELDS},
        ]
        agent = {"name": name, "model": {"name": "anthropic:m", "base_url": url}, "tools": tools, "answer": FIELDS}
        (tmp_path / "agent.yml").write_text(json.dumps(agent))
        (tmp_path / "api.json").write_text(json.dumps({"openapi": "3.1.0", "paths": {"/act": {"post": operation}}}))
        (tmp_path / "acts.py").write_text(MODULE)
        (tmp_path / "server.py").write_text(SERVER)
        monkeypatch.setenv("HOLDFAST_PYTHON", sys.executable)
        holdfast("agent", "run", tmp_path / "agent.yml", "Go.", "--run-id", name)
        # A fork has only the journal.
        holdfast("agent", "fork", name, "--at", "1")
        server.shutdown()

    _, second, forked = requests
    answer = json.loads(second["system"][0]["text"].partition(": ")[2])
    for schema in [answer, *(tool["input_schema"] for tool in second["tools"])]:
        assert [*schema["properties"], *schema["properties"]["act"]["properties"]] == ["why", "act", "to", "from"]
    for _, calls, results in (second["messages"], forked["messages"]):
        assert [json.dumps(call["input"]) for call in calls["content"]] == [json.dumps(ARGUMENTS)] * 4
        assert [result["content"] for result in results["content"]] == [RESULT] * 4


def test_the_check_names_an_option_that_would_replace_the_tools(tmp_path):
    def check(**more):
        model = {"name": "m", "base_url": "http://127.0.0.1:1", "options": {"tools": [{"type": "web_search"}]}}
        (tmp_path / "agent.yml").write_text(json.dumps({"name": "a", "model": model} | more))
        return subprocess.run([find_program(), "agent", "check", tmp_path], capture_output=True, text=True)

    assert check().returncode == 0
    refused = check(tools=[{"name": "a", "description": "Acts.", "command": "cat"}])
    assert refused.returncode and "model.options.tools: it would replace" in refused.stdout + refused.stderr
