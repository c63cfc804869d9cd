"""A store whose password changes, or that is away for as long as a failover takes."""

import json
import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from threading import Event
from urllib.parse import urlsplit

import pytest
from redis import Redis
from rq import Queue
from support import PATIENCE, eventually, state

import holdfast_agents as hf
from holdfast_agents._program import find_program


class Servers:
    """One lock node and a store of a test's own."""

    def __init__(self, directory):
        self.directory = directory
        report = self.command("status")
        self.node, self.store = report["nodes"][0], report["stores"][0]

    def command(self, verb):
        return json.loads(subprocess.check_output([find_program(), "cluster", verb, "--json", "--dir", self.directory]))

    def kill_store(self):
        pid = next(member["pid"] for member in self.command("status")["members"] if member["role"] == "store")
        os.kill(pid, signal.SIGKILL)
        eventually(lambda: state(pid) in "XZ")


@pytest.fixture
def servers():
    with hf.LocalCluster(nodes=1) as local:
        yield Servers(local.directory)


@pytest.fixture
def admins(servers):
    """Connections to the store and the lock node, which stay authenticated when the passwords change.

    The servers begin without passwords, so that each test can give them its own.
    """
    with (
        Redis.from_url(servers.store, single_connection_client=True) as store,
        Redis.from_url(servers.node, single_connection_client=True) as node,
    ):
        for admin in (store, node):
            admin.config_set("requirepass", "")
        servers.store, servers.node = (f"redis://{url.partition('@')[2]}" for url in (servers.store, servers.node))
        yield store, node


def health(url, path="/health"):
    connection = HTTPConnection(urlsplit(url).netloc, timeout=PATIENCE)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def metrics_url(worker):
    return next(json.loads(line)["url"] for line in worker.stdout if '"url"' in line)


@pytest.mark.parametrize("kind", ["file", "command"])
def test_a_worker_is_unhealthy_until_it_finds_the_new_password(servers, admins, launch, tmp_path, kind):
    store, secret = admins[0], tmp_path / "password"
    store.config_set("requirepass", "first-s3cret")
    secret.write_text("first-s3cret\n")
    source = [f"--store-password-{kind}", str(secret) if kind == "file" else f"cat {secret}"]
    options = ["--python", "shop", "--concurrency", "1", "--json", "--metrics-port", "0", "--store", servers.store]
    worker = launch(find_program(), "worker", "q", *options, *source, DJANGO_SETTINGS_MODULE="shop.settings")
    url = metrics_url(worker)
    eventually(lambda: store.keys("rq:worker:*") and health(url)[0] == 200)

    store.config_set("requirepass", "second-s3cret")
    store.client_kill_filter(_type="normal", skipme=True)
    eventually(lambda: "credentials were refused" in health(url)[1])
    status, reason = health(url)
    assert (status, health(url, "/health/live")[0]) == (503, 200)

    secret.write_text("second-s3cret\n")
    eventually(lambda: health(url)[0] == 200)
    # This job uses `job.connection`, which needs the password too.
    with Redis.from_url(servers.store, password="second-s3cret") as producer:
        job = Queue("q", connection=producer, serializer="json").enqueue("shop.tasks.look_at_itself", meta={"given": 1})
        eventually(lambda: job.get_status() in ("finished", "failed"))
        assert job.get_status() == "finished"
    worker.terminate()
    assert "s3cret" not in reason + worker.communicate(timeout=PATIENCE)[0]


def test_a_connected_worker_that_may_not_take_jobs_is_unhealthy(servers, admins, launch):
    url = metrics_url(launch(find_program(), "worker", "q", "--json", "--metrics-port", "0", "--store", servers.store))
    eventually(lambda: admins[0].keys("rq:worker:*"))
    admins[0].execute_command("ACL", "SETUSER", "default", "-evalsha")
    eventually(lambda: "NOPERM" in health(url)[1])
    admins[0].execute_command("ACL", "SETUSER", "default", "+evalsha")
    eventually(lambda: health(url)[0] == 200)


def test_a_client_takes_passwords_from_its_arguments_or_the_environment(servers, admins, tmp_path, monkeypatch):
    for admin, password in zip(admins, ("of-store", "of-node"), strict=True):
        admin.config_set("requirepass", password)
    (tmp_path / "password").write_text("of-store")

    def code(run):
        return run.step(lambda: "done", name="step")

    sources = {"store_password_file": tmp_path / "password", "nodes_password_command": "echo of-node"}
    with hf.Client(servers.node, servers.store, **sources) as client:
        assert hf.run_sync("given", code, client=client) == "done"
    variables = sources | {"nodes": servers.node, "store": servers.store}
    with monkeypatch.context() as patch, hf.Client() as client:
        for name, value in variables.items():
            patch.setenv(f"HOLDFAST_{name.upper()}", str(value))
        assert hf.run_sync("inherited", code, client=client) == "done"
    with pytest.raises(hf.Invalid, match="only one"):
        hf.Client(store_password_file="a", store_password_command="b")


def test_an_own_run_and_a_starting_worker_outlast_a_failover(servers, launch):
    begun, is_away, calls = Event(), Event(), []

    def pay():
        calls.append("paid")
        begun.set()
        assert is_away.wait(PATIENCE)
        return "receipt"

    client = hf.Client(servers.node, f"{servers.store}?failover_timeout={PATIENCE}")
    with ThreadPoolExecutor(1) as pool, client:
        result = pool.submit(hf.run_sync, "buy", lambda run: run.step(pay), client=client)
        assert begun.wait(PATIENCE)
        servers.kill_store()
        is_away.set()
        store = f"{servers.store}?failover_timeout=0.1&socket_connect_timeout=1"
        worker = launch(find_program(), "worker", "q", "--store", store)
        assert "waiting for the store" in worker.stdout.readline()
        time.sleep(6)  # The run's lease is 5 s.
        servers.command("up")
        assert (result.result(PATIENCE), calls) == ("receipt", ["paid"])
    assert any(line.startswith("started") for line in worker.stdout)
