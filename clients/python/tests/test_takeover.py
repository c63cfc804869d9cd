"""Only the proof of a worker's death ends its leases early. Its child process dies too, and so releases nothing."""

import fcntl
import os
import signal
import sys
from pathlib import Path

import pytest
from support import PATIENCE, eventually, holdfast, state, store

HOUR = "3600"


@pytest.fixture
def hanging(launch, client, name):
    """Returns a worker that hangs in a step, and the id of its child process."""

    def start(lease, then):
        worker = launch(sys.executable, "mortal.py", name, lease)
        client.start(name, then, id=name)
        return worker, int(next(line for line in worker.stdout if line.strip().isdigit()))

    return start


def pause_and_kill_child(worker, child):
    """A process has its files and connections until its last thread has ended, which can be well after its first."""
    worker.send_signal(signal.SIGSTOP)
    eventually(lambda: state(worker.pid) == "T")
    os.kill(child, signal.SIGKILL)
    eventually(lambda: state(child) == "Z" and len(os.listdir(f"/proc/{child}/task")) == 1)


def test_a_paused_worker_keeps_its_lock_and_a_dead_one_is_replaced_at_once(hanging, launch, client, effects, name):
    worker, child = hanging(HOUR, "ends")
    (path,) = [link.resolve() for link in Path(f"/proc/{child}/fd").iterdir() if "-workers-" in str(link.resolve())]
    pause_and_kill_child(worker, child)
    with path.open() as file, pytest.raises(BlockingIOError):
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    worker.kill()
    launch(sys.executable, "mortal.py", name, HOUR)
    assert client.wait(name, timeout=PATIENCE).status == "completed"
    assert len(effects.lines("attempt")) == 2


@pytest.mark.parametrize(("then", "status"), [("looks up", "completed"), ("undoes", "failed")])
def test_a_look_up_and_an_undo_wait_for_the_whole_lease(hanging, launch, client, effects, name, then, status):
    worker, child = hanging("8", then)
    pause_and_kill_child(worker, child)
    worker.kill()
    job, queue = store("HMGET", f"rq:hf:run:{name}", "job", "queue")
    leases = store("-2", "ZRANGE", f"rq:lease:{queue}", "0", "-1", "WITHSCORES")
    (end,) = [float(score) for member, score in zip(leases[::2], leases[1::2], strict=True) if member.startswith(job)]
    launch(sys.executable, "mortal.py", name, HOUR)
    assert client.wait(name, timeout=PATIENCE).status == status
    (line,) = effects.lines("at ")
    assert float(line.split()[1]) >= end - 0.01


def test_a_pool_goes_on_long_before_the_lease_ends(launch, tmp_path, name):
    once = f"mkdir {tmp_path}/seen && exec sleep {PATIENCE}; touch {tmp_path}/again"
    holdfast("enqueue", name, "--", "sh", "-c", once)
    pool = launch(os.environ["HOLDFAST_PROGRAM"], "pool", name, "--workers", "1", "--allow-commands", "--lease", "1h")
    eventually((tmp_path / "seen").exists)
    (worker,) = " ".join(path.read_text() for path in Path(f"/proc/{pool.pid}/task").glob("*/children")).split()
    os.kill(int(worker), signal.SIGKILL)
    eventually((tmp_path / "again").exists)
    pool.terminate()
    assert pool.wait(PATIENCE) == 0
