"""Acts as a new user on a bare system. scripts/test-install.sh runs this there.

The argument `wheel` or `git` installs from that source and tries everything. `https` repeats one step with the wheel.
"""

import contextlib
import http.server
import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import threading
import time
from pathlib import Path

GIVEN = Path(__file__).parent
SOURCE = sys.argv[1]
HOME = Path.home() / f"from {SOURCE}"
PIP = ("pip", "install", "--quiet", "--no-index", "--find-links", GIVEN / "wheels")

FIXTURE_TEST = """
import holdfast_agents as hf

def test_a_crash(holdfast):
    keys = []

    @hf.tool(effect="idempotent")
    def charge(): keys.append(hf.call().key)

    @hf.workflow
    def buy(run): run.step(charge)

    with holdfast.crash_at("charge"):
        buy.run(id="a")
    buy.run(id="a")
    assert keys == ["a:1:0", "a:1:0"]
"""


def run(*command, status=0):
    ended = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
    assert ended.returncode == status, f"{command} ended with {ended.returncode}:\n{ended.stdout}"
    return ended.stdout


def block(language, page="README.md"):
    return re.search(rf"```{language}\n(.*?)```", (GIVEN / page).read_text(), re.DOTALL)[1]


@contextlib.contextmanager
def step(name):
    (HOME / name).mkdir()
    os.chdir(HOME / name)
    began = time.monotonic()
    yield
    print(f"  {name}: {time.monotonic() - began:.1f} s", flush=True)


def install():
    if SOURCE == "wheel":
        (wheel,) = GIVEN.glob("*-manylinux_2_34_*.whl")
        print(f"  {wheel.name}: {wheel.stat().st_size / 1e6:.1f} MB")
        assert wheel.stat().st_size < 60e6
        run(*PIP, wheel)
    else:
        run("tar", "--extract", "--directory", HOME, "--file", *GIVEN.glob("*.tar.gz"))
        run(*PIP, f"git+file://{GIVEN}/repository#subdirectory=clients/python")


def python_example():
    Path("clerks.py").write_text(block("python"))
    printed = run("python", "clerks.py")
    assert printed.endswith("the order has changed\nrefunds: ['7']\n"), printed


def https_requests(certificate):
    """How many requests of an agent's tool reach a server that has this certificate."""
    requests = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            requests.append(self.path)

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(GIVEN / f"{certificate}.pem", GIVEN / f"{certificate}.key")
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        tool = {"name": "get", "description": "Gets.", "http": f"GET https://127.0.0.1:{server.server_port}/"}
        Path("a.yml").write_text(json.dumps({"name": "a", "model": "scripted:script.json", "tools": [tool]}))
        Path("script.json").write_text('{"turns": [{"calls": [{"tool": "get"}]}, {"say": "Done."}]}')
        output = run("holdfast", "agent", "run", "a.yml", "go")
        server.shutdown()
    assert requests or "certificate" in output, output
    return len(requests)


def https():
    with step("HTTPS"):
        assert (https_requests("trusted"), https_requests("unknown")) == (1, 0)


assert os.getuid() != 0
assert not any(map(shutil.which, ["holdfast", "redis-server", "valkey-server"]))
HOME.mkdir()
if SOURCE == "https":
    os.environ["PATH"] = f"{Path.home()}/from wheel/venv/bin:{os.environ['PATH']}"
    https()
    sys.exit()
run("python3", "-m", "venv", HOME / "venv")
os.environ["PATH"] = f"{HOME}/venv/bin:{HOME}/bin:{os.environ['PATH']}"

with step("from pip install to the first result"):
    start = time.monotonic()
    install()
    python_example()
    assert SOURCE != "wheel" or time.monotonic() - start < 20
with step("an agent file"):
    output = run("bash", "-c", block("sh", "writing-a-file.md"))
    assert all(line in output for line in block("text", "writing-a-file.md").splitlines()), output
https()
with step("a time zone"):
    run("holdfast", "cluster", "up")
    run("holdfast", "cron", "set", "report", "0 9 * * *", "q", "holdfast.echo", "--zone", "Europe/Vienna")
with step("holdfast verify"):
    run("holdfast", "verify", "--dir", HOME / "a time zone/.holdfast", "--seconds", "10")
with step("holdfast demo"):
    run("holdfast", "demo")
with step("the pytest fixture"):
    run(*PIP, "pytest")
    Path("test_buy.py").write_text(FIXTURE_TEST)
    run("pytest")
    assert not Path(".holdfast").exists()
