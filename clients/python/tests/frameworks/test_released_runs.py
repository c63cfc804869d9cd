"""The build continues the Python runs that each release has stored: on one store, with partitions, and embedded."""

import json
import random
import socket
from contextlib import contextmanager, suppress

import pytest
import released_agents
import released_calls
import released_runs
import released_waits
import releases
from released_runs import effects_of
from releases import holdfast, output
from support import Ledger

import holdfast_agents as hf
from holdfast_agents.langgraph import HoldfastSaver

CASES = released_runs.CASES | released_calls.CASES | released_agents.CASES | released_waits.CASES
STORES = {"python.tar.gz": [], "python-partitions.tar.gz": ["--shards", "1", "--partitions", "4"]}
EMBEDDED = "python-embedded.tar.gz"
EMBEDDED_CASES = ["booked", "thread", "values", "read", "events", "streamed"]


@contextmanager
def application(sample, **servers):
    """Gives the cases their ledger and their client."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LEDGER", str(sample / "ledger"))
        # A sample is opened years after it was made, and none of its runs may have expired by then.
        outer, client = hf.default_client(), hf.Client(**servers, keep_for=10**9)
        hf.set_default_client(client)
        try:
            yield
        finally:
            hf.set_default_client(outer)
            client.close()


@contextmanager
def servers(sample, *options):
    directory = sample / "cluster"
    holdfast("cluster", "up", "--dir", directory, "--nodes", "3", *options)
    try:
        with application(sample, directory=directory):
            yield
    finally:
        holdfast("cluster", "down", "--dir", directory)


@contextmanager
def embedded(sample):
    """Nothing names servers, so the first request starts those in the folder `.holdfast`."""
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(sample)
        for variable in "HOLDFAST_NODES", "HOLDFAST_STORE", "HOLDFAST_DIR", "HOLDFAST_EMBEDDED":
            patch.delenv(variable, raising=False)
        try:
            with application(sample):
                yield
        finally:
            holdfast("cluster", "down", "--dir", sample / ".holdfast")


def free_port():
    """A node of a Redis Cluster also needs the port that is 10,000 higher."""
    for port in random.sample(range(10_000, 20_000), 100):
        with suppress(OSError), socket.socket() as first, socket.socket() as second:
            first.bind(("127.0.0.1", port))
            second.bind(("127.0.0.1", port + 10_000))
            return port
    raise OSError("no free port was found")


@contextmanager
def opened(archive, directory):
    """Starts the servers of an archive, and gives the names of its cases."""
    directory.mkdir()
    output("tar", "-xzf", archive, "-C", directory)
    is_embedded = archive.name == EMBEDDED
    if not is_embedded:
        # A Redis Cluster insists on its recorded port, which may be in use here.
        file = directory / "cluster/cluster.json"
        state = json.loads(file.read_text())
        state["members"][-1]["port"] = free_port()
        file.write_text(json.dumps(state))
    with embedded(directory) if is_embedded else servers(directory):
        yield (directory / "cases").read_text().split()


def finish(id):
    CASES[id].finish(id)
    assert effects_of(id) == CASES[id].effects, id


def finish_all(archive, directory):
    with opened(archive, directory) as ids:
        for id in ids:
            finish(id)
        assert ids and hf.default_client().questions() == []


@pytest.mark.parametrize("archive", [archive for name in [*STORES, EMBEDDED] for archive in releases.files(name)])
def test_released_runs_reach_their_ends(archive, tmp_path):
    finish_all(archive, tmp_path / "sample")


@pytest.mark.parametrize("name", [*STORES, EMBEDDED] if releases.RECORDING else list(STORES)[:1])
def test_a_release_of_today_could_be_continued(name, tmp_path):
    sample = tmp_path / "made"
    sample.mkdir()
    ids = EMBEDDED_CASES if name == EMBEDDED else CASES
    (sample / "cases").write_text("\n".join(ids))
    with embedded(sample) if name == EMBEDDED else servers(sample, *STORES[name]):
        for id in ids:
            CASES[id].store(id)
    archive = releases.file_to_record(name, otherwise=tmp_path)
    neutral = ["--sort=name", "--owner=0", "--group=0", "--mtime=2026-01-01", "--exclude=redis.*", "--exclude=lock"]
    output("tar", "-czf", archive, "-C", sample, *neutral, ".")
    finish_all(archive, tmp_path / "sample")


@pytest.mark.parametrize("archive", releases.files("python.tar.gz")[:1])
def test_a_build_that_misses_stored_data_is_found(archive, tmp_path, monkeypatch):
    with opened(archive, tmp_path / "sample"):
        # This build looks for the threads of LangGraph under another name.
        monkeypatch.setattr(HoldfastSaver, "thread_map", lambda saver, thread: saver.client.map(f"new/{thread}"))
        with pytest.raises(AssertionError):
            finish("thread")
        # This one describes a step's arguments in another way.
        with monkeypatch.context() as patch, pytest.raises(hf.RunFailed):
            patch.setattr(hf.Step, "_named", lambda step, with_defaults: {"order": "7"})
            finish("booked")
        # This one repeats an effect under a new key.
        Ledger().add("repeated charge another-key")
        with pytest.raises(AssertionError, match="repeated"):
            finish("repeated")
