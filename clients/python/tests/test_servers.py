"""One Redis as everything, the connection settings, and trouble with servers."""

import contextlib
import inspect
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import redis
from support import PATIENCE, eventually, holdfast

import holdfast_agents as hf
from holdfast_agents._client.settings import VARIABLES
from holdfast_agents._program import find_program

pytestmark = pytest.mark.slow


@contextlib.contextmanager
def server(directory, *settings, tls=False):
    """A server without CONFIG, as managed ones are. Yields the URL that the manual gives for those."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    ports = ["--port", "0", "--tls-port", str(port)] if tls else ["--port", str(port)]
    command = ["redis-server", *ports, "--bind", "127.0.0.1", "--save", "", "--rename-command", "CONFIG", "", *settings]
    with subprocess.Popen(command, cwd=directory, stdout=subprocess.PIPE, text=True) as process:
        try:
            assert any("Ready to accept" in line for line in process.stdout)
            yield f"{'rediss' if tls else 'redis'}://127.0.0.1:{port}?crash=accept"
        finally:
            process.kill()


@contextlib.contextmanager
def local(nodes):
    with hf.LocalCluster(nodes=nodes) as cluster:
        yield cluster, json.loads(holdfast("cluster", "status", "--json", "--dir", cluster.directory))


def checked_write(run):
    run.perform(hf.Step(str, 1).options(effect="pure", reads="a"))
    return run.perform(hf.Step(str, 2).options(effect="idempotent", writes="a"))


def until_line(process, text):
    return next(line for line in process.stdout if text in line)


def get(url):
    with urllib.request.urlopen(url, timeout=PATIENCE) as response:
        return response.read().decode()


def calls(store):
    return {name[8:]: stats["calls"] for name, stats in store.info("commandstats").items()}


def test_a_store_that_has_granted_no_lock_has_nothing_to_forget(tmp_path, monkeypatch):
    monkeypatch.delenv("HOLDFAST_DIR", raising=False)
    with server(tmp_path) as url:
        report = json.loads(holdfast("locks", "forget", "--idle", "7d", "--store", url, "--json"))
    assert [node["seen"] for node in report["nodes"]] == [0]


def test_one_url_gives_checked_writes_and_locks(tmp_path, monkeypatch):
    monkeypatch.delenv("HOLDFAST_DIR", raising=False)
    with server(tmp_path) as url, contextlib.closing(hf.Client(store=url)) as client:
        assert hf.run_sync("first", checked_write, client=client) == "2"
        holdfast("lock", "--store", url, "a", "--", "true")
        store = redis.Redis.from_url(url.partition("?")[0])
        before = calls(store)
        hf.run_sync("second", checked_write, client=client)
        assert calls(store).get("eval", 0) == before.get("eval", 0)
        assert not store.keys("holdfast:marks:*")
        assert "Next: three lock nodes" in holdfast("cluster", "doctor", "--store", url, "--fail-on", "error")


def test_a_process_without_the_lock_nodes_of_its_store_is_refused():
    with local(1) as (_, status), contextlib.closing(hf.Client(store=status["stores"][0])) as alone:
        hf.run_sync("right", checked_write)
        assert hf.run_sync("plain", lambda run: run.step(str, 3), client=alone) == "3"
        with pytest.raises(hf.Unavailable, match="HOLDFAST_NODES"):
            hf.run_sync("wrong", checked_write, id="wrong", client=alone)
        assert hf.run_sync("wrong", checked_write, id="wrong") == "2"


def test_one_command_moves_a_working_system_to_lock_nodes(tmp_path):
    def token(client):
        with hf.lock("a", client=client) as lease:
            return lease.token

    with local(0) as (_, status), contextlib.ExitStack() as stack:
        store, nodes = status["stores"][0], [stack.enter_context(server(tmp_path)) for _ in range(3)]
        before = token(hf.default_client())
        holdfast("cluster", "init", "--nodes", ",".join(nodes))
        moved = stack.enter_context(contextlib.closing(hf.Client(store=store, nodes=nodes)))
        with pytest.raises(hf.Invalid, match="cluster move"):
            token(moved)
        assert "Moved the locks" in holdfast("cluster", "move", "--store", store, "--nodes", ",".join(nodes))
        assert token(moved) > before
        assert hf.run_sync("moved", checked_write, client=moved) == "2"
        with pytest.raises(hf.Unavailable), hf.lock("a", wait=0):
            pass


def test_each_setting_has_an_option_a_variable_a_keyword_and_a_row():
    page = (Path(__file__).parents[3] / "docs/reference/servers.md").read_text()
    rows = re.findall(r"\| `(--[\w-]+)` \| `(\w+)` \| `(\w+)` \|", page)
    assert {keyword: variable for _, variable, keyword in rows} == VARIABLES
    assert VARIABLES.keys() <= inspect.signature(hf.Client).parameters.keys()
    text = holdfast("help", "bridge")
    others = {"--keep-for", "--keep-runs", "--version", "--help"}
    assert set(re.findall(r"(?m)^  (--[\w-]+)", text)) - others == {option for option, _, _ in rows}
    assert all(variable in text for variable in VARIABLES.values())


def test_a_private_authority_and_a_client_certificate(tmp_path, monkeypatch):
    cert, key = str(tmp_path / "cert.pem"), str(tmp_path / "key.pem")
    request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=a -addext"
    arguments = [*request.split(), "subjectAltName=IP:127.0.0.1", "-out", cert, "-keyout", key]
    subprocess.run(["openssl", *arguments], check=True, capture_output=True)
    files = ["--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", cert]
    with server(tmp_path, *files, tls=True) as url:
        with contextlib.closing(hf.Client(store=url, tls_ca=cert, tls_cert=cert, tls_key=key)) as client:
            run = client.start("any")
        for name, file in {"CA": cert, "CERT": cert, "KEY": key}.items():
            monkeypatch.setenv(f"HOLDFAST_TLS_{name}", file)
        with contextlib.closing(hf.Client(store=url)) as client:
            assert client.info(run).name == "any"
    with pytest.raises(hf.Invalid, match="together"):
        hf.Client(tls_cert=cert)


def test_a_full_store_is_named_in_the_log_and_in_the_info(capfd):
    with local(0) as (_, status):
        store, seen = redis.Redis.from_url(status["stores"][0]), []
        queued = hf.default_client().start("unserved")
        store.config_set("maxmemory", 1)
        assert "memory is full" in queued.info().obstacle
        store.config_set("maxmemory", 0)

        def free_it():
            eventually(lambda: seen.append(capfd.readouterr().err) or "waits for the store" in "".join(seen))
            store.config_set("maxmemory", 0)

        with ThreadPoolExecutor() as thread:
            freeing = thread.submit(free_it)
            hf.run_sync("fills", lambda run: run.step(lambda: store.config_set("maxmemory", 1)))
            freeing.result()


def test_a_worker_says_that_its_lock_nodes_are_down_and_outlives_its_child(launch):
    with local(1) as (cluster, status):
        worker = launch(sys.executable, "operated.py", HOLDFAST_DIR=cluster.directory)
        until_line(worker, "serves operated")
        files = Path(f"/proc/{worker.pid}/task").glob("*/children")
        (child,) = {pid for file in files for pid in file.read_text().split()}
        os.kill(int(child), signal.SIGKILL)
        until_line(worker, "starts again")
        metrics = until_line(worker, "metrics are at").split()[-1]
        health = metrics.replace("metrics", "health")
        assert hf.default_client().start("operated", "a").result(PATIENCE) == "a"
        assert get(health) == "ok\n"
        os.kill(status["members"][0]["pid"], signal.SIGKILL)
        run = hf.default_client().start("operated", "b")
        assert until_line(worker, "waits for the lock nodes").startswith("WARNING holdfast_agents")
        eventually(lambda: "lock nodes" in (run.info().obstacle or ""))
        assert get(health).startswith("degraded: no locks")
        assert re.search(r'holdfast_server_waits_total{server="locks"} [1-9]', get(metrics))
        worker.kill()


@pytest.mark.parametrize(("kind", "most"), [("worker", 15), ("gateway", 2)])
def test_an_idle_process_sends_few_commands(launch, kind, most):
    with local(0) as (cluster, status):
        store = redis.Redis.from_url(status["stores"][0])
        command = (sys.executable, "operated.py") if kind == "worker" else (find_program(), "serve", "--port=0")
        process = launch(*command, HOLDFAST_DIR=cluster.directory)
        until_line(process, "serves operated" if kind == "worker" else "Serving at")
        # The commands within scripts count too. This is a rate, so it needs time. A busy machine only lowers it.
        time.sleep(1)
        before, began = sum(calls(store).values()), time.monotonic()
        time.sleep(10)
        assert sum(calls(store).values()) - before - 1 <= most * (time.monotonic() - began)
        process.kill()
