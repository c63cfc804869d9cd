"""What is told of a failed job under `holdfast worker --python`: to handlers, to Sentry, and in the log."""

import json
import re
import sys

import pytest
from rq import Queue, Retry
from support import PATIENCE, PATIENT_WORKER, eventually
from test_jobs import ended, expire_lease, queue, redis, worker  # noqa: F401

from holdfast_agents._program import find_program

# ruff: noqa: F811 (The fixtures are imported.)

# Only real time ends a job's time limit, and the job must have begun by then.
has_time_limit = pytest.mark.alone


def handlers(*names):
    return [word for name in names for word in ("--exception-handler", f"shop.errors.{name}")]


def events(effects):
    return [json.loads(line.removeprefix("event ")) for line in effects.lines("event ")]


def summary(event):
    exception = event["exception"]["values"][-1]
    job = event["extra"]["rq-job"]
    return [exception["type"], exception["mechanism"]["type"], job["job_id"], job["func"]]


def test_sentry_gets_the_event_that_it_gets_under_rqs_worker(queue, worker, launch, redis, effects):
    place = redis.connection_pool.connection_kwargs
    url = f"redis://:{place['password']}@{place['host']}:{place['port']}"
    theirs = queue.enqueue("shop.tasks.fail", retry=Retry(2))
    options = ["--burst", "--url", url, "--serializer", "json", "--config", "shop.watched"]
    launch(sys.executable, "-m", "rq.cli", "worker", queue.name, *options).communicate(timeout=PATIENCE)

    worker(DJANGO_SETTINGS_MODULE="shop.watched")
    assert ended(queue.enqueue("shop.watched.serve_customer", "ann")) is None
    ours = queue.enqueue("shop.tasks.fail", retry=Retry(2))
    assert "customer 7" in ended(ours)
    expected = [["KeyError", "rq", job.id, "shop.tasks.fail"] for job in (theirs, ours)]
    assert [summary(event) for event in events(effects)] == expected
    assert "customer" not in events(effects)[1].get("tags", {})


def test_sentry_learns_of_a_result_that_cannot_be_stored(queue, worker, effects):
    worker("--python", "shop.watched")
    assert "cannot be stored" in ended(queue.enqueue("shop.tasks.unstorable", retry=Retry(2)))
    assert "cannot be stored" in events(effects)[0]["exception"]["values"][-1]["value"]


@has_time_limit
def test_sentry_learns_of_a_time_limit(queue, worker, effects):
    worker("--python", "shop.watched")
    ended(queue.enqueue("shop.tasks.pid"))
    job = queue.enqueue("shop.tasks.hang", False, job_timeout=2)
    late = eventually(lambda: events(effects))
    assert summary(late[0]) == ["JobTimeoutException", "rq", job.id, "shop.tasks.hang"]


def test_handlers_run_in_order_after_each_attempt_until_one_returns_false(queue, worker, effects):
    worker(*handlers("go_on", "save", "note", "end_chain", "note"))
    assert ended(queue.enqueue("shop.tasks.add", 1)) == 1
    job = queue.enqueue("shop.tasks.fail", retry=Retry(1))
    eventually(lambda: job.id in queue.failed_job_registry)
    assert effects.lines() == [f"noted {job.id} shop.tasks.fail KeyError in fail, {left} left" for left in (1, 0)]
    assert job.get_meta() == {"failures": 2}


def test_a_job_runs_again_if_its_worker_dies_after_a_handler_has_saved_it(queue, worker, effects):
    first = worker(*handlers("save", "hang_once"))
    job = queue.enqueue("shop.tasks.flaky")
    eventually(lambda: effects.lines("hangs"))
    first.kill()
    worker()
    expire_lease(job)
    eventually(lambda: job.get_status() == "finished")


def test_a_handler_that_enqueues_its_own_job_is_told_what_to_do(queue, worker):
    queue.enqueue("shop.tasks.fail")
    process = worker(*handlers("enqueue_again"), "--max-jobs", "1")
    assert "give the job a Retry" in process.communicate(timeout=PATIENCE)[0]


def test_a_handler_can_take_the_retries_away(queue, worker, effects):
    worker(*handlers("note", "give_up"))
    assert "customer 7" in ended(queue.enqueue("shop.tasks.fail", retry=Retry(3)))
    assert len(effects.lines("noted")) == 1


@has_time_limit
def test_after_a_time_limit_handlers_run_and_overwrite_nothing(queue, worker, effects):
    worker(*handlers("save", "note"))
    job = queue.enqueue("shop.tasks.hang", False, job_timeout=2)
    assert "JobTimeoutException" in eventually(lambda: effects.lines("noted"))[0]
    assert "took longer" in ended(job)
    assert job.get_meta() == {}


def test_a_handler_that_raises_hides_neither_error(queue, worker):
    process = worker(*handlers("broken"), "--max-jobs", "1")
    assert "tracker" not in ended(queue.enqueue("shop.tasks.fail"))
    assert "the tracker is down" in process.communicate(timeout=PATIENCE)[0]


def test_the_handlers_of_django_rq_run_without_an_option(queue, worker, effects):
    process = worker("--max-jobs", "1", DJANGO_SETTINGS_MODULE="shop.watched")
    ended(queue.enqueue("shop.tasks.fail"))
    assert len(effects.lines("noted")) == 1
    assert "shop.errors.removed cannot be imported" in process.communicate(timeout=PATIENCE)[0]


def test_the_handlers_reach_each_worker_of_a_pool(queue, launch, effects):
    options = ["--python", "shop", "--concurrency", "1", *handlers("note"), *PATIENT_WORKER]
    launch(find_program(), "pool", queue.name, *options)
    ended(queue.enqueue("shop.tasks.fail"))
    assert len(effects.lines("noted")) == 1


@pytest.mark.parametrize(
    ("handler", "status", "complaint"),
    [("shop.errors.missing", 69, "cannot be imported"), ("shop/errors.py", 2, "takes the name of a function")],
)
def test_a_wrong_handler_stops_the_worker_before_its_first_job(queue, worker, handler, status, complaint):
    job = queue.enqueue("shop.tasks.add", 1)
    process = worker("--exception-handler", handler)
    assert complaint in process.communicate(timeout=PATIENCE)[0]
    assert (process.returncode, job.get_status()) == (status, "queued")


@pytest.mark.parametrize("hangs", [False, pytest.param(True, marks=has_time_limit)])
def test_rqs_logger_gets_each_failure(queue, worker, effects, hangs):
    worker("--python", "shop.logged")
    jobs = [queue.enqueue("shop.tasks.fail")]
    jobs.append(queue.enqueue("shop.tasks.hang", False, job_timeout=2) if hangs else queue.enqueue("shop.tasks.refuse"))
    eventually(lambda: len(effects.lines("logged")) == 2)
    assert effects.lines("logged") == [f"logged {job.id} {job.func_name} {queue.name}" for job in jobs]


def test_a_line_about_a_job_has_its_time_queue_and_function(queue, worker, redis):
    time = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"
    pickled = Queue(queue.name, connection=redis).enqueue("shop.tasks.add", 1)
    failing = queue.enqueue("shop.tasks.fail")
    output = worker("--allow-pickle", "--burst").communicate(timeout=PATIENCE)[0]
    assert re.search(f"^{time} {queue.name} shop.tasks.add: finished {pickled.id}$", output, re.MULTILINE)
    assert re.search(f"^{time} {queue.name} shop.tasks.fail: failed {failing.id}: Traceback", output, re.MULTILINE)
    assert output.count("Traceback") == 1

    queue.enqueue("shop.tasks.pid")
    lines = map(json.loads, worker("--burst", "--json").communicate(timeout=PATIENCE)[0].splitlines())
    line = next(line for line in lines if line["event"] == "finished")
    assert re.fullmatch(time, line["time"])
    assert (line["queue"], line["function"]) == (queue.name, "shop.tasks.pid")
