"""RQ's own producer, and `holdfast worker --python`."""

import json
import signal
import subprocess
from pathlib import Path

import pytest
from redis import Redis
from rq import Callback, Queue, Retry
from support import PATIENCE, PATIENT_WORKER, eventually, state

import holdfast_agents as hf
from holdfast_agents._program import find_program


@pytest.fixture(scope="module")
def redis(cluster):
    status = json.loads(subprocess.check_output([find_program(), "cluster", "status", "--json"]))
    with Redis.from_url(status["stores"][0]) as connection:
        yield connection


@pytest.fixture
def queue(redis, name):
    return Queue(name, connection=redis, serializer="json")


@pytest.fixture
def worker(launch, name):
    def start(*options, module="shop", **variables):
        usual = ["--python", module, "--concurrency", "1", *PATIENT_WORKER]
        return launch(find_program(), "worker", name, *usual, *options, **variables)

    return start


def ended(job):
    eventually(lambda: job.get_status() in ("finished", "failed"))
    result = job.latest_result()
    return result.return_value if job.get_status() == "finished" else result.exc_string


def expire_lease(job):
    """Ends the lease of the job's present execution, and waits until another worker has noticed that."""
    key, redis = f"rq:lease:{job.origin}", job.connection
    (execution,) = redis.zrange(key, 0, -1)

    def is_gone():
        # A renewal may have been on its way.
        redis.zadd(key, {execution: 1}, xx=True)
        return redis.zscore(key, execution) is None

    eventually(is_gone)


def test_jobs_run_unchanged_in_one_warm_process(queue, worker, effects):
    worker(DJANGO_SETTINGS_MODULE="shop.settings")
    first = ended(queue.enqueue("shop.tasks.pid"))
    assert ended(queue.enqueue("shop.tasks.add", 2**70, b=1)) == 2**70 + 1
    assert ended(queue.enqueue("shop.tasks.model_name")) == "ContentType"
    assert ended(queue.enqueue("shop.tasks.later")) == "now"
    assert [ended(queue.enqueue("shop.tasks.tenant", *given)) for given in (["ann"], [])] == ["ann", "nobody"]

    job = queue.enqueue("shop.tasks.look_at_itself", meta={"given": 1})
    assert ended(job) == [job.id, queue.name, "shop.tasks.look_at_itself", True]
    assert job.get_meta() == {"given": 1, "seen": 2}

    failure = ended(queue.enqueue("shop.tasks.fail"))
    assert failure.startswith("Traceback")
    assert 'raise KeyError("customer 7")' in failure

    assert "its result cannot be stored" in ended(queue.enqueue("shop.tasks.unstorable", retry=Retry(2)))
    assert effects.lines("unstorable") == ["unstorable"]
    assert ended(queue.enqueue("shop.tasks.pid")) == first


def test_callbacks_get_rqs_arguments(queue, worker, effects):
    worker()
    good = queue.enqueue("shop.tasks.add", 1, 2, on_success=Callback("shop.tasks.succeeded"))
    bad = queue.enqueue("shop.tasks.fail", on_failure=Callback("shop.tasks.failed"))
    eventually(lambda: len(effects.lines()) == 2)
    assert sorted(effects.lines()) == [f"failed {bad.id} KeyError 'customer 7'", f"succeeded {good.id} 1 3"]


def test_a_process_that_dies_is_replaced(queue, worker):
    worker()
    assert "ended during the call" in ended(queue.enqueue("shop.tasks.crash"))
    assert ended(queue.enqueue("shop.tasks.add", 1)) == 1


# The job must begin within its time limit, and note the exception before it is killed.
@pytest.mark.alone
def test_a_process_that_hangs_is_replaced(queue, worker, effects):
    worker("--kill-after", "1s")
    for ignores in (False, True):
        ended(queue.enqueue("shop.tasks.pid"))
        assert "took longer" in ended(queue.enqueue("shop.tasks.hang", ignores, job_timeout=2))
        eventually(lambda: state(effects.lines("hangs")[-1].split()[1]) in "XZ")
    assert ended(queue.enqueue("shop.tasks.add", 1)) == 1
    assert effects.lines("Job") == ["JobTimeoutException"]


def test_only_the_named_modules_are_run(queue, worker, tmp_path):
    worker(module="shop.tasks")
    for function in ("os.mkdir", "shop.tasks.os.mkdir", "shop.tasks.add.__globals__.get"):
        assert "has no handler" in ended(queue.enqueue(function, str(tmp_path / "made")))
    assert not (tmp_path / "made").exists()


def test_pickles_run_only_if_the_operator_allows_them(redis, name, worker, effects, monkeypatch):
    monkeypatch.syspath_prepend(Path(__file__).parent / "apps")
    from shop.tasks import Basket

    queue, careful = Queue(name, connection=redis), worker()
    assert "--allow-pickle" in ended(queue.enqueue(Basket([1]).distinct))
    careful.terminate()
    assert careful.wait(PATIENCE) == 0

    worker("--allow-pickle")
    assert ended(queue.enqueue(Basket([1, 1, 2]).distinct)) == {1, 2}
    job = queue.enqueue("shop.tasks.look_at_itself", meta={"given": 1})
    assert ended(job)[0] == job.id
    assert job.get_meta() == {"given": 1, "seen": 2}
    job = queue.enqueue("shop.tasks.add", (1,), (2,), on_success=Callback("shop.tasks.succeeded"))
    assert eventually(effects.lines) == [f"succeeded {job.id} (1,) (1, 2)"]


def test_the_job_of_a_killed_worker_runs_again_and_its_process_dies(queue, worker, effects):
    first = worker()
    job = queue.enqueue("shop.tasks.outlive_lease")
    pid = eventually(lambda: effects.lines("waits"))[0].split()[1]
    first.kill()
    eventually(lambda: state(pid) in "XZ")
    worker()
    expire_lease(job)
    assert ended(job) == "second"


def test_a_frozen_worker_overwrites_neither_result_nor_meta(queue, worker, effects):
    first = worker()
    job = queue.enqueue("shop.tasks.outlive_lease")
    pid = eventually(lambda: effects.lines("waits"))[0].split()[1]
    first.send_signal(signal.SIGSTOP)
    worker()
    expire_lease(job)
    assert ended(job) == "second"
    effects.add("go on")
    first.send_signal(signal.SIGCONT)
    eventually(lambda: effects.lines("saved first") or state(pid) in "XZ")
    first.terminate()
    first.wait(PATIENCE)
    assert (ended(job), job.get_meta()) == ("second", {"by": "second"})


def test_an_application_that_cannot_be_imported_fails_no_job(queue, worker):
    job = queue.enqueue("missing.add")
    process = worker(module="missing")
    assert "No module named 'missing'" in process.communicate(timeout=PATIENCE)[0]
    assert (process.returncode, job.get_status()) == (69, "queued")


def test_on_a_cluster_rqs_own_calls_fail_instead_of_losing_jobs(worker, name, tmp_path):
    def holdfast(*words):
        return subprocess.run([find_program(), *words, "--dir", tmp_path], capture_output=True, text=True)

    store = json.loads(holdfast("cluster", "up", "--nodes", "0", "--shards", "1", "--json").stdout)["stores"][0]
    try:
        running = worker("--store", store)
        failure = holdfast("enqueue", name, "shop.tasks.follow_up", "--id", "first", "--wait").stderr
        assert "rq cannot use a Redis Cluster" in failure
        assert "saved" in holdfast("job", "show", "first", "--json").stdout
        running.kill()
    finally:
        holdfast("cluster", "down")


def test_a_workflow_waits_for_jobs(worker, name):
    worker()

    def code(run):
        with pytest.raises(hf.StepFailed, match="no funds") as failed:
            run.job("shop.tasks.refuse", queue=name)
        return [failed.value.may_have_taken_effect, run.job("shop.tasks.add", {"a": 1, "b": 2}, queue=name)]

    assert hf.run_sync("jobs", code) == [False, 3]


@pytest.mark.parametrize("limit", [("--python-max-jobs", "2"), ("--python-max-memory", "0.15GB")])
def test_a_process_at_its_limit_ends_in_order_and_fails_no_job(queue, worker, effects, limit):
    jobs = [queue.enqueue("shop.tasks.leak", megabytes) for megabytes in (0, 160, 0, 160)]
    worker(*limit)
    pids = [ended(job) for job in jobs]
    assert pids[0] == pids[1] != pids[2] == pids[3]
    assert state(pids[0]) == "X"
    # The last process frees its memory although no job follows.
    eventually(lambda: state(pids[3]) in "ZX")
    assert effects.lines("flushed") == [f"flushed {pid}" for pid in pids]


def test_the_limits_reach_each_worker_of_a_pool(queue, launch, name):
    options = ["--python", "shop", "--concurrency", "1", "--python-max-memory", "1MB", *PATIENT_WORKER]
    launch(find_program(), "pool", name, *options)
    assert len({int(ended(queue.enqueue("shop.tasks.pid"))) for _ in range(3)}) == 3


@pytest.mark.parametrize(("option", "value"), [("jobs", "0"), ("memory", "500"), ("memory", "9" * 30 + "GB")])
def test_a_limit_without_sense_is_refused(worker, option, value):
    process = worker(f"--python-max-{option}", value)
    assert "at least 1" in process.communicate(timeout=PATIENCE)[0]
    assert process.returncode == 2
