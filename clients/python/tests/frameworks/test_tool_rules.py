"""One table of cases, for every place in which a tool's rules are written."""

import json
import subprocess
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from framework_agents import BUILDERS
from support import PATIENCE

import holdfast_agents as hf
from holdfast_agents._blocking import finish
from holdfast_agents._program import find_program

CASES = json.loads((Path(__file__).parents[4] / "Tests/Support/Cases/tool-rules.json").read_text())["cases"]
MODULE = '''
import urllib.request
import holdfast_agents as hf

@hf.tool(**{options!r}, {retry})
def act(order: str | None = None, cents: int | None = None) -> str:
    """Acts."""
    urllib.request.urlopen({url!r}, b"", timeout=120).close()
    return "done"
'''


class Trial:
    """Has a method for each place. It returns False if the rules are rejected."""

    def __init__(self, case, id, folder, scripted):
        self.case, self.id, self.folder, self.scripted = case, id, folder, scripted
        self.options = {"lock" if rule == "locks" else rule: value for rule, value in case["rules"].items()}
        self.written = dict(self.options)
        if "retry" in self.options:
            self.options["retry"] = hf.Retry(**self.options["retry"])
        self.context = case.get("context", {})
        self.turns = [{"calls": [{"tool": "act", "arguments": case["arguments"]}]}, {"say": "Done."}]
        self.url, self.calls = None, []

    def note_call(self):
        """Returns whether the call succeeds."""
        self.calls.append(sorted(filter(is_locked, {*self.case.get("locked", ()), *self.case.get("reads", ())})))
        return len(self.calls) > self.case.get("fails", 0)

    def function(self):
        def act(order: str | None = None, cents: int | None = None) -> str:
            """Acts."""
            urllib.request.urlopen(self.url, b"", timeout=PATIENCE).close()
            return "done"

        return act

    def agent_file(self):
        kinds, rules = {"order": "string", "cents": "integer"}, json.dumps(self.written)
        arguments = {name: {"type": kind, "optional": f"{{{name}}}" not in rules} for name, kind in kinds.items()}
        tool = {"name": "act", "description": "Acts.", "http": f"POST {self.url}", "arguments": arguments}
        always = {"approve": "always"} if self.options.get("approve") is True else {}
        if retry := self.written.get("retry"):
            always["retry"] = {name: f"{round(value * 1000)}ms" for name, value in retry.items()}
            always["retry"] |= {"factor": retry["factor"]} if "factor" in retry else {}
        return self.run_agent(tool | self.written | always)

    def python_tool(self):
        retry = f"retry=hf.Retry(**{self.written['retry']})" if "retry" in self.written else ""
        options = {rule: value for rule, value in self.written.items() if rule != "retry"}
        (self.folder / "acts.py").write_text(MODULE.format(options=options, retry=retry, url=self.url))
        return self.run_agent({"python": "acts"})

    def run_agent(self, tool):
        (self.folder / "script.json").write_text(json.dumps({"turns": self.turns}))
        file = {"name": "clerk", "model": "scripted:script.json", "context": list(self.context), "tools": [tool]}
        (self.folder / "agent.yml").write_text(json.dumps(file))
        context = [word for name, value in self.context.items() for word in ("--context", f"{name}={value}")]
        command = [find_program(), "agent", "run", self.folder / "agent.yml", "go", "--run-id", self.id, *context]
        return subprocess.run(command, timeout=PATIENCE, stdin=subprocess.DEVNULL).returncode in (0, 77)

    def step(self):
        return self.run_step(hf.Step(self.function(), **self.case["arguments"]).options(**self.options))

    def tool_as_step(self):
        return self.run_step(hf.Step(hf.tool(**self.options)(self.function()), **self.case["arguments"]))

    def run_step(self, step):
        try:
            hf.run_sync("rules", lambda run: run.perform(step), id=self.id, context=self.context)
        except (hf.StepFailed, hf.RunWaiting):
            pass
        except hf.Invalid:
            return False
        return True

    def bridge(self):
        connection = hf.default_client()._child.connection()
        run = connection.request("run.execute", name="rules", input="null", run=self.id, context=self.context)
        execution, step = finish(run.receive(True))["execution"], connection.open()
        fields = {"id": step.id, "name": "act", "arguments": self.case["arguments"], **self.case["rules"]}
        connection.send({"op": "steps", "execution": execution, "steps": [fields]})
        while "event" in (message := finish(step.receive(True))):
            answer = {"ok": "done"} if self.note_call() else {"error": {"code": "failed", "message": "down"}}
            connection.send({"op": "answer", "call": message["call"], **answer})
        connection.request("end", execution=execution, result="null")
        finish(run.reply(True))
        return message.get("error", {}).get("code") != "invalid"

    def framework(self):
        """The adapters share their code for rules. LangGraph passes on the arguments just as the model gave them."""
        self.scripted(self.turns)
        try:
            BUILDERS["langgraph"]([self.function()], {"act": self.options})("Go.", self.id)
        except hf.RunWaiting:
            pass
        except ValueError:
            return False
        return True


def is_locked(name):
    try:
        with hf.lock(name, wait=0):
            return False
    except hf.LockBusy:
        return True


@pytest.fixture(scope="module")
def service():
    """The other side of the tool. It tells its `trial` of each call."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.send_response(200 if self.server.trial.note_call() else 500)
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


PLACES = ["agent_file", "python_tool", "step", "tool_as_step", "bridge", "framework"]


@pytest.mark.parametrize(
    ("place", "case"),
    [
        pytest.param(place, case, id=f"{place}: {case['name']}")
        for place in PLACES
        for case in CASES
        # The run of a framework's agent takes no context.
        if place != "framework" or "context" not in case
    ],
)
def test_a_rule_means_the_same_everywhere(place, case, client, name, service, scripted, tmp_path):
    trial = service.trial = Trial(case, name, tmp_path, scripted)
    trial.url = f"http://127.0.0.1:{service.server_port}/act"
    is_valid = getattr(trial, place)()
    found = "invalid" if not is_valid else "asks" if client.questions(name) else "made" if trial.calls else "refused"
    assert found == case["expect"]
    assert trial.calls == [case.get("locked", [])] * case.get("calls", 1 if found == "made" else 0)
    if found == "made":
        observed = [entry["data"] for entry in client.journal(name) if entry["kind"] == "observed"] or [{}]
        assert sorted([*observed[-1].get("reads", ()), *observed[-1].get("needs", ())]) == case.get("reads", [])
        assert sorted(observed[-1].get("writes", ())) == case.get("writes", [])
