"""The build continues the Python runs that each release has stored, on each arrangement of servers."""

from contextlib import contextmanager

import pytest
import released_agents
import released_calls
import released_children
import released_controls
import released_parked
import released_runs
import released_waits
import releases
from released_runs import effects_of
from releases import holdfast
from support import Ledger

import holdfast_agents as hf
from holdfast_agents.langgraph import HoldfastSaver

# Unlike `|`, this refuses a name that two cases have.
CASES = dict(
    **released_runs.CASES,
    **released_parked.CASES,
    **released_calls.CASES,
    **released_agents.CASES,
    **released_waits.CASES,
    **released_children.CASES,
    **released_controls.CASES,
)
ONE_SERVER = "python-one-server.tar.gz"
STORES = {"python.tar.gz": [], "python-partitions.tar.gz": ["--shards", "1", "--partitions", "4"], ONE_SERVER: []}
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
def servers(sample, name, *options):
    directory = sample / "cluster"
    holdfast("cluster", "up", "--dir", directory, "--nodes", "0" if name == ONE_SERVER else "3", *options)
    try:
        with application(sample, directory=directory):
            yield
    finally:
        holdfast("cluster", "down", "--dir", directory)


@contextmanager
def embedded(sample):
    """No server runs, so the first request starts those in the folder `.holdfast`, which is outside this project."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOLDFAST_DIR", str(sample / ".holdfast"))
        for variable in "HOLDFAST_NODES", "HOLDFAST_STORE", "HOLDFAST_EMBEDDED":
            patch.delenv(variable, raising=False)
        try:
            with application(sample):
                yield
        finally:
            holdfast("cluster", "down", "--dir", sample / ".holdfast")


@contextmanager
def opened(archive, directory):
    """Starts the servers of an archive, and gives the names of its cases."""
    releases.unpack(archive, directory)
    with embedded(directory) if archive.name == EMBEDDED else servers(directory, archive.name):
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
    ids = EMBEDDED_CASES if name == EMBEDDED else [id for id in CASES if id not in released_parked.NO_LONGER_STORED]
    (sample / "cases").write_text("\n".join(ids))
    with embedded(sample) if name == EMBEDDED else servers(sample, name, *STORES[name]):
        for id in ids:
            CASES[id].store(id)
    finish_all(releases.pack(sample, name, otherwise=tmp_path), tmp_path / "sample")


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
