"""Starts the example: a temporary cluster, the dashboard, a scripted model and two web servers on one port."""

import argparse
import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import holdfast_agents as hf
import script
from holdfast_agents.testing import ScriptedModel


class Servers:
    """Two processes that accept connections from one socket, as under `uvicorn --workers 2`."""

    def __init__(self, listener: socket.socket, app: str, environment: dict[str, str]) -> None:
        self.url: str = f"http://127.0.0.1:{listener.getsockname()[1]}"
        self.environment: dict[str, str] = environment
        self._socket: int = listener.fileno()
        self._command: list[str] = [sys.executable, "-m", "uvicorn", app, f"--fd={self._socket}", "--log-level=warning"]
        self._processes: list[subprocess.Popen[bytes]] = []

    @property
    def dashboard_link(self) -> str:
        return f"{self.environment['CHAT_DASHBOARD']}/sign-in?token={self.environment['HOLDFAST_GATEWAY_TOKEN']}"

    def start(self) -> None:
        self._processes = [
            subprocess.Popen(self._command, cwd=Path(__file__).parent, env=self.environment, pass_fds=[self._socket])
            for _ in range(2)
        ]

    def kill(self) -> None:
        for process in self._processes:
            process.kill()
        for process in self._processes:
            process.wait()


@contextmanager
def running(listener: socket.socket, variables: dict[str, str], app: str = "app:app") -> Iterator[Servers]:
    with ExitStack() as parts:
        cluster: hf.LocalCluster = parts.enter_context(hf.LocalCluster(nodes=3))
        with socket.create_server(("127.0.0.1", 0)) as free:
            port: int = free.getsockname()[1]
        environment: dict[str, str] = {**os.environ, **cluster.environment, **variables}
        environment |= {"CHAT_LEDGER": f"{cluster.directory}/bank.db", "CHAT_DASHBOARD": f"http://127.0.0.1:{port}"}
        environment["HOLDFAST_GATEWAY_TOKEN"] = secrets.token_hex(32)
        for name in ("HOLDFAST_NODES", "HOLDFAST_STORE"):  # They would win over the temporary cluster.
            environment.pop(name, None)
        installed: str | None = shutil.which("holdfast", path=Path(sys.executable).parent)
        command: list[str] = [os.environ.get("HOLDFAST_PROGRAM") or installed or "holdfast", "serve", f"--port={port}"]
        parts.callback(parts.enter_context(subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL)).kill)
        servers: Servers = Servers(listener, app, environment)
        parts.callback(servers.kill)
        servers.start()
        yield servers


def main() -> None:
    parser: argparse.ArgumentParser = argparse.ArgumentParser(
        description=__doc__, epilog="example: OPENAI_API_KEY=… Examples/chat/run.sh --model gpt-5-mini"
    )
    parser.add_argument("--port", type=int, default=8000, help="the port of the page (default: 8000)")
    parser.add_argument("--model", help="a model behind OpenAI's API, in place of the script")
    options: argparse.Namespace = parser.parse_args()
    if options.model and not os.environ.get("OPENAI_API_KEY"):
        parser.error("--model needs a key: set OPENAI_API_KEY")
    try:
        listener: socket.socket = socket.create_server(("127.0.0.1", options.port))
    except (OSError, OverflowError) as error:
        parser.error(f"cannot listen on port {options.port}: {error}. Choose another one with --port")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt), listener, ExitStack() as parts:
        variables: dict[str, str] = {"CHAT_MODEL": options.model or "scripted"}
        if not options.model:
            model: ScriptedModel = ScriptedModel(script.answer, on_token=lambda word: time.sleep(0.15))
            variables |= parts.enter_context(model).environment
        servers: Servers = parts.enter_context(running(listener, variables))
        print(f"Chat:      {servers.url}\nDashboard: {servers.dashboard_link}")
        print("Press Enter to kill both servers, and Ctrl-C to end.", flush=True)
        for _ in sys.stdin:
            servers.kill()
            servers.start()
            print("Killed both servers with SIGKILL. Two new ones are starting.", flush=True)
        signal.pause()


if __name__ == "__main__":
    main()
