import os
import signal
import subprocess
import sys
import uuid
from pathlib import Path

import pytest
from support import LEASE, Ledger

import holdfast_agents as hf

HERE = Path(__file__).parent
# A test that forgets to name its servers must fail, and not leave some running.
os.environ["HOLDFAST_EMBEDDED"] = "off"
# Many tests compare all that a program prints.
os.environ["HOLDFAST_AUDIT"] = "off"
os.environ["HOLDFAST_GATEWAY_TOKEN"] = uuid.uuid4().hex


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: belongs to `make test-slow`, and not to `make test`")
    config.addinivalue_line("markers", "alone: must race real time, so `make test-slow` runs nothing beside it")


def pytest_itemcollected(item):
    # The folders have the frameworks and the search.
    if item.path.parent != HERE:
        item.add_marker("slow")


@pytest.fixture(autouse=True)
def long_leases(request, monkeypatch):
    """A busy machine can outlast the default leases of locks and workers. The slow tier keeps them."""
    if request.node.get_closest_marker("slow"):
        return
    for kind in (hf.lock, hf.shared_lock, hf.semaphore, hf.Election):
        monkeypatch.setitem(kind.__init__.__kwdefaults__, "ttl", LEASE)
    for serve in (hf.serve, hf.serve_async, hf.serving):
        monkeypatch.setitem(serve.__kwdefaults__, "lease", LEASE)


@pytest.fixture(scope="session")
def cluster():
    # The servers would outlive a test run that is ended from outside.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with pytest.MonkeyPatch.context() as patch, hf.LocalCluster(nodes=3) as local:
        for name in ("HOLDFAST_NODES", "HOLDFAST_STORE"):
            patch.delenv(name, raising=False)
        patch.setenv("HOLDFAST_DIR", local.directory)
        patch.setenv("HOLDFAST_PYTHON", sys.executable)
        yield local


@pytest.fixture
def client(cluster):
    return hf.default_client()


@pytest.fixture
def name():
    return f"test-{uuid.uuid4().hex[:12]}"


@pytest.fixture
def controls(cluster):
    """The default client's `effects`. The test's switches, caps and undos end with it."""
    handle = hf.default_client().effects
    handle.status()  # The client reads the variables at its first request, and the test may name an archive in them.
    yield handle
    hf.tools.undos.clear()
    status = handle.status()
    for switch in status.switches:
        handle.switch("allow", tool=switch.tool, agent=switch.agent, context=switch.context)
    for cap in status.caps:
        handle.uncap(cap.name)


@pytest.fixture
def effects(tmp_path, monkeypatch):
    """The ledger outside of Holdfast, which the applications in `apps` write to."""
    monkeypatch.setenv("LEDGER", str(tmp_path / "ledger"))
    return Ledger()


@pytest.fixture
def launch(cluster, effects):
    """Starts programs in the folder `apps`, and kills those that are left at the end of the test."""
    processes = []

    def start(*command, **variables):
        paths = [str(HERE), str(HERE.parent / "src")]
        environment = os.environ | variables | {"PYTHONPATH": os.pathsep.join(paths)}
        process = subprocess.Popen(
            command, cwd=HERE / "apps", env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        processes.append(process)
        return process

    yield start
    for process in processes:
        process.send_signal(signal.SIGKILL)
        process.wait()
        process.stdout.close()
