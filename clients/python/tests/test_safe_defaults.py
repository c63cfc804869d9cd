"""What Holdfast acknowledges survives without any option, and other users of the machine cannot reach it."""

import contextlib
import json
import os
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

import pytest
import redis
from support import PATIENCE, eventually, holdfast
from test_embedded import STARTED, Project, succeeded

import holdfast_agents as hf
from holdfast_agents._program import find_program

PAY = """
import sys, holdfast_agents as hf
def pay(): print("paid")
hf.run_sync("refund", lambda run: run.step(pay), id="order-7")
"""


@pytest.fixture
def project(tmp_path):
    with contextlib.closing(Project(tmp_path / "shop")) as project:
        (project.path / "pyproject.toml").touch()
        yield project


@pytest.fixture
def own_store():
    with hf.LocalCluster(nodes=0) as cluster:
        url = json.loads(holdfast("cluster", "status", "--json", "--dir", cluster.directory))["stores"][0]
        with redis.Redis.from_url(url) as server:
            yield url, server, Path(cluster.directory)


@pytest.mark.parametrize(
    ("settings", "option"),
    [
        (["appendonly", "no"], "crash=accept"),
        (["appendfsync", "everysec"], "power_failure=accept"),
        (["maxmemory", "1gb", "maxmemory-policy", "volatile-lru"], "eviction=accept"),
    ],
)
def test_a_store_that_could_lose_work_gets_none_until_that_is_accepted(own_store, settings, option):
    url, server, _ = own_store
    effects = []

    def refund(run):
        run.step(lambda: effects.append("paid"))

    def write(client):
        with hf.lock("stock", client=client) as lease:
            lease.write(1)

    works = [
        lambda client: hf.run_sync("refund", refund, id="order-7", client=client),
        lambda client: client.enqueue("holdfast.echo", 2, queue="later"),
        write,
    ]
    job = hf.default_client().enqueue("holdfast.echo", 1)
    for name, value in zip(settings[::2], settings[1::2], strict=True):
        server.config_set(name, value)
    with contextlib.closing(hf.Client(store=url)) as client:
        for work in works:
            with pytest.raises(hf.Unavailable, match=f"takes no new work.*CONFIG SET.*:PASSWORD@.*{option}'"):
                work(client)
    assert effects == []
    commands = ("enqueue later holdfast.echo 3", f"job requeue {job.id}", "doctor --fail-on error")
    for words in map(str.split, commands):
        ended = subprocess.run([find_program(), *words, "--store", url], capture_output=True, text=True, check=False)
        assert ended.returncode != 0
        assert option in ended.stdout + ended.stderr
    holdfast("worker", "default", "--burst", "--store", url)
    assert "finished" in holdfast("job", "show", job.id, "--store", url)
    assert not server.exists("rq:queue:later")
    with contextlib.closing(hf.Client(store=f"{url}?{option}")) as client:
        for work in works:
            work(client)
    assert effects == ["paid"]


def test_an_erasure_reaches_the_append_only_file_or_says_so(own_store):
    _, server, directory = own_store

    def has_address():
        with contextlib.suppress(FileNotFoundError):
            return any(b"ann@example" in file.read_bytes() for file in directory.glob("store-1/data/*/*"))
        return True

    hf.run_sync("mail", lambda run: run.step(str.lower, "ANN@EXAMPLE"), context={"customer": "ann"})
    server.execute_command("ACL SETUSER default -bgrewriteaof")
    (reason,) = hf.default_client().erase(context={"customer": "ann"}).unrewritten.values()
    assert "NOPERM" in reason
    assert has_address()
    server.execute_command("ACL SETUSER default +bgrewriteaof")
    server.config_set("rdbcompression", "no")
    assert hf.default_client().erase(context={"customer": "ann"}).unrewritten == {}
    eventually(lambda: not has_address())


def test_a_program_pays_once_wherever_it_is_started(project, tmp_path):
    (project.path / "pay.py").write_text(PAY)
    with contextlib.closing(Project(tmp_path / "cron")) as cron:
        first = succeeded(cron.start(sys.executable, project.path / "pay.py"))
        assert first.stdout == "paid\n"
        assert f"{STARTED}{project.directory}" in first.stderr
        assert succeeded(project.start(sys.executable, "pay.py")).stdout == ""
        cron.count()
        refused = cron.start(sys.executable, project.path / "pay.py").communicate(timeout=PATIENCE)
        assert refused[0] == ""
        assert "Choose one with HOLDFAST_DIR" in refused[1]


@pytest.mark.parametrize("folder", [".", ".venv/lib/site-packages"], ids=["plain", "installed"])
def test_a_script_that_only_starts_the_application_gets_its_store(project, tmp_path, folder):
    (project.path / folder).mkdir(parents=True, exist_ok=True)
    (project.path / folder / "pay.py").write_text(PAY)
    path = f"{project.path / folder}:{os.environ['PYTHONPATH']}"
    with contextlib.closing(Project(tmp_path / "cron")) as cron:
        (cron.path / "nightly.py").write_text("import pay")
        starts = [(cron, ["nightly.py"]), (cron, ["-m", "pay"]), (project, ["-m", "pay"])]
        outputs = [succeeded(place.start(sys.executable, *words, PYTHONPATH=path)).stdout for place, words in starts]
        assert outputs == ["paid\n", "", ""]


def test_a_running_cluster_of_an_earlier_release_has_accepted_no_risk(project):
    succeeded(project.start(find_program(), "cluster", "up", "--nodes", "0"))
    state = json.loads((project.directory / "cluster.json").read_text())
    with redis.Redis(port=state["members"][0]["port"], password=state.pop("password")) as server:
        server.config_set("appendfsync", "everysec")
        server.config_set("requirepass", "")
    (project.directory / "cluster.json").write_text(json.dumps(state | {"storeFsync": "everysec"}))
    assert "takes no new work" in project.holdfast("enqueue", "default", "holdfast.echo", "1").stderr
    succeeded(project.start(find_program(), "cluster", "up"))
    assert project.holdfast("enqueue", "default", "holdfast.echo", "1").returncode == 0


def test_an_agent_file_has_the_store_of_its_project(project, tmp_path):
    words = [str(project.path / word) if word == "a.yml" else word for word in project.agent()]
    with contextlib.closing(Project(tmp_path / "cron")) as cron:
        for place in (cron, project):
            assert place.holdfast(*words).returncode == 0
        assert not cron.directory.exists()
    assert (project.path / "effects").read_text() == "x\n"


def test_the_gateway_keeps_its_runs_and_serves_only_the_holder_of_its_token(project):
    project.agent()
    gateway = project.start(find_program(), "serve", "--agents", "a.yml", "--port", "0", "--json")
    started = json.loads(gateway.stdout.readline())

    def start_run(token):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
        request = urllib.request.Request(f"{started['url']}/v1/runs", b'{"agent":"a","input":"go","id":"r"}', headers)
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE).close()

    with pytest.raises(urllib.error.HTTPError, match="401"):
        start_run(os.environ["HOLDFAST_GATEWAY_TOKEN"])
    start_run(started["token"])
    gateway.kill()
    assert project.holdfast("agent", "show", "r").returncode == 0


@pytest.mark.parametrize("shape", [("--nodes", "1"), ("--nodes", "0", "--replicas", "2")])
def test_a_cluster_without_a_password_gets_one_and_keeps_its_data(project, shape):
    def up(*options):
        ended = project.holdfast("cluster", "up", "--json", *options)
        assert ended.returncode == 0, ended.stderr
        return json.loads(ended.stdout)

    before = up(*shape, "--store-fsync", "everysec")
    assert before["stores"][0].endswith("power_failure=accept")
    assert project.holdfast("enqueue", "default", "holdfast.echo", "1", "--id", "kept").returncode == 0
    file = project.directory / "cluster.json"
    state = json.loads(file.read_text())
    del state["password"]
    file.write_text(json.dumps(state))
    after = up()
    assert "accept" not in after["stores"][0]
    assert project.holdfast("job", "show", "kept").returncode == 0
    assert project.holdfast("doctor", "--fail-on", "error").returncode == 0
    for member in after["members"]:
        assert (project.directory / member["name"]).stat().st_mode & 0o077 == 0
        with pytest.raises(redis.AuthenticationError):
            redis.Redis("127.0.0.1", member["port"], retry=None).ping()
    assert file.stat().st_mode & 0o077 == 0
