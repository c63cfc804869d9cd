import contextlib
import json
import os
import signal
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from holdfast_agents._program import find_program
from holdfast_agents.testing import ScriptedModel

pytest.register_assert_rewrite("grid.rules", "grid.options", "grid.stopping")


SILENCES = {}
"""For a user's message, what the model waits for before it answers."""


def think(messages):
    """The user's message lists the calls, as `act:7`, one for each turn. Calls joined by `+` share an answer."""
    orders = [index for index, one in enumerate(messages) if one.role == "user" and one.text.startswith("Do ")]
    SILENCES.get(messages[orders[-1]].text, lambda: None)()
    wanted = messages[orders[-1]].text.split()[1:]
    made = sum(message.role == "assistant" for message in messages[orders[-1] :])
    if made >= len(wanted):
        return {"say": "Done. " + " ".join(message.text for message in messages if message.role == "user")}
    calls = [word.split(":") for word in wanted[made].split("+")]
    return {
        "calls": [
            {"tool": tool, "arguments": {"order": order} | ({"cents": int(cents[0])} if cents else {})}
            for tool, order, *cents in calls
        ]
    }


class World:
    """The other side of the tools, a model, and the workers that are processes of their own."""

    def __init__(self, model, stack):
        self.model, self._stack = model, stack
        self.calls, self.behaviours, self.silences = [], {}, SILENCES

    def calls_for(self, order, tool="act"):
        return [call for call in self.calls if (call["order"], call["tool"]) == (order, tool)]

    def answer(self, call):
        """A test's behaviour returns the tool's result, or None for a failure with an unknown outcome."""
        self.calls.append(call)
        return self.behaviours.get(call["order"], lambda call: "done")(call)

    def launch(self, *arguments):
        process = self._stack.enter_context(subprocess.Popen([find_program(), *arguments], stdout=subprocess.DEVNULL))
        self._stack.callback(process.send_signal, signal.SIGKILL)


@pytest.fixture(scope="module")
def world(cluster):
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            result = world.answer(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            with contextlib.suppress(ConnectionError):
                self.send_response(500 if result is None else 200)
                self.end_headers()
                self.wfile.write((result or "").encode())

        def log_message(self, *_):
            pass

    with contextlib.ExitStack() as stack:
        server = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        stack.callback(server.shutdown)
        world, patch = (
            World(stack.enter_context(ScriptedModel(think)), stack),
            stack.enter_context(pytest.MonkeyPatch.context()),
        )
        for name, value in {**world.model.environment, "GRID_URL": f"http://127.0.0.1:{server.server_port}"}.items():
            patch.setenv(name, value)
        patch.setenv("PYTHONPATH", os.pathsep.join([str(Path(__file__).parents[1]), os.environ.get("PYTHONPATH", "")]))
        yield world
