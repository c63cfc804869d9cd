"""`holdfast chaos` aims its faults at jobs that have no line for it, on Holdfast's, RQ's and Celery's workers."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast_agents._program import find_program

CELERY = Path(os.environ.get("HOLDFAST_CELERY_VENV") or Path(__file__).parents[4] / ".build/celery-venv")
DATA = "the application's data is right"
KILLS = "killed work is repeated"
OURS = "exec $HOLDFAST_PROGRAM worker default --python shop --allow-pickle --lease 3s --concurrency 1"
KILL = {"fault": "kill", "on": "worker", "at": ["1s"]}

SHOP = """
import datetime, os, subprocess, sys, time, uuid
import redis

store = redis.Redis.from_url(os.environ["HOLDFAST_STORE"])

def no_key(order):
    store.rpush(order, "charge")

def mark_before(order):
    if store.sadd("charged", order):
        store.rpush(order, "charge")  # after the mark

def check_then_act(order):
    if not store.llen(order):
        store.rpush(order, "charge")

def right(order):
    store.sadd("charging", order)
    store.eval("if redis.call('LLEN', KEYS[1]) == 0 then redis.call('RPUSH', KEYS[1], 'charge') end", 1, order)

def prepared(order):
    if store.set("schema", 1, nx=True):
        store.set("index", 1)
    right(order)

def seldom(order):
    right(order)
    if store.incr("executions") == 12:
        store.set("rare", 1)
        store.set("rare", 2)

def retried_later(order):
    if not store.sadd("begun", order) and not task.request.retries:
        raise task.retry(countdown=8)
    store.rpush(order, "charge")

def converted(order):
    if not os.path.exists(order):
        subprocess.run(["sh", "-c", '{ echo begin; sleep 0.3; echo end; } > "$0"', order], check=True)
    if "end" in open(order).read():
        right(order)

def reminded(order):
    right(order)
    rq.Queue(connection=store).enqueue_in(datetime.timedelta(days=1), "shop.right", order)

if os.environ["LIBRARY"] == "celery":
    import celery
    app = celery.Celery("shop", broker=os.environ["HOLDFAST_STORE"])
    task = app.task(globals()[os.environ["JOB"]], name="shop.task", acks_late=bool(os.environ["RETRY"]))
    enqueue = task.delay
else:
    import rq
    def enqueue(order):
        retry = rq.Retry(3, interval=int(os.environ["RETRY"] == "later")) if os.environ["RETRY"] else None
        rq.Queue(connection=store).enqueue("shop." + os.environ["JOB"], order, retry=retry)

def load():
    while True:
        order = f"order-{uuid.uuid4().hex[:8]}"
        enqueue(order)
        store.rpush("accepted", order)
        time.sleep(0.3)

def check():
    # Celery loses a message that its worker has popped from Redis and not yet noted, however right the task is.
    is_lossy = (os.environ["LIBRARY"], os.environ["JOB"]) == ("celery", "right")
    for order in store.smembers("charging") if is_lossy else store.lrange("accepted", 0, -1):
        if store.llen(order) != 1:
            sys.exit(f"{order.decode()} was charged {store.llen(order)} times")

if __name__ == "__main__":
    globals()[sys.argv[1]]()
"""


@pytest.fixture
def chaos(tmp_path):
    (tmp_path / "shop.py").write_text(SHOP)

    def call(*words, job, library="rq", retry="yes"):
        programs = CELERY / "bin" if library == "celery" else Path(sys.executable).parent
        variables = {"JOB": job, "LIBRARY": library, "RETRY": retry, "PATH": f"{programs}:{os.environ['PATH']}"}
        variables["HOLDFAST_PROGRAM"] = str(find_program())
        command = [find_program(), "chaos", *words, "--json"]
        ended = subprocess.run(command, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True)
        assert '"results"' in ended.stdout, ended.stdout + ended.stderr
        result = json.loads(ended.stdout)["results"][0]
        return result | {"rows": {row["guarantee"]: row for row in result["judgements"]}}

    def run(job, faults, library="rq", retry="yes", options=(), **commands):
        application = {"worker": OURS, "load": "python shop.py load", "check": "python shop.py check"}
        scenario = {"about": "Each order is charged once.", "application": application | commands, "faults": faults}
        scenario |= {"topology": {"nodes": 0, "workers": 2}, "budget": {"seconds": 2}}
        (tmp_path / "chaos.yml").write_text(json.dumps(scenario))
        return call("run", "chaos.yml", "--report", "report", *options, job=job, library=library, retry=retry)

    run.call = call
    return run


def story(result, row=DATA):
    assert result["rows"][row]["verdict"] == "invalid", result["rows"]
    return "\n".join(result["rows"][row]["violations"][0]["story"])


def test_a_kill_falls_between_the_work_and_its_record(chaos):
    told = story(chaos("no_key", [KILL | {"points": ["job.effected"]}]))
    assert "shop.no_key('order-" in told and "was killed at the end of shop.no_key (shop.py:8 in no_key)" in told
    assert "ended execution 2" in told


def test_a_kill_between_effects_is_told_and_replayed(chaos, tmp_path):
    line = next(number for number, text in enumerate(SHOP.split("\n"), 1) if "after the mark" in text)
    words = f"was killed at shop.py:{line} in mark_before"
    result = chaos("mark_before", [KILL], queues=["default"])
    assert words in story(result)
    [row] = result["coverage"]
    assert (row["function"], row["placesNotKilled"]) == ("shop.mark_before", []) and row["repeated"] >= 2
    for name, part in (("junit.xml", words), ("report.html", words), ("report.html", ">Jobs hit<")):
        assert part in (tmp_path / "report/chaos-1" / name).read_text()
    assert words in story(chaos.call("replay", "report/chaos-1", job="mark_before"))


def test_a_pause_lasts_until_the_repetition_has_run(chaos):
    told = story(chaos("check_then_act", [KILL | {"fault": "pause", "for": "100ms"}]))
    assert told.index("was paused at shop.py") < told.index("ended execution 2") < told.index("ended execution 1")


def test_a_right_job_passes_with_its_coverage(chaos):
    result = chaos("right", [KILL, KILL | {"fault": "pause"}], queues=["default"])
    assert result["verdict"] == "valid", result["rows"]
    [row] = result["coverage"]
    assert row["killed"] >= 2 and row["paused"] >= 1 and row["repeated"] >= 3 and not row["placesNotKilled"]


def test_kills_of_idle_workers_give_no_verdict(chaos, tmp_path):
    # The only job comes after the kill.
    load = (
        "until test -e $HOLDFAST_CHAOS_RUN/logs/w1.2.log -o -e $HOLDFAST_CHAOS_RUN/logs/w2.2.log; do sleep 0.1; done; "
        "test -e once || { python -c 'import shop; shop.enqueue(\"order-1\")' && touch once; }"
    )
    operations = ["until test -e once; do sleep 0.1; done"]
    result = chaos("no_key", [KILL | {"points": ["any"]}], load=load, operations=operations, queues=["default"])
    assert result["verdict"] == "unknown" and "no kill has interrupted" in result["rows"][KILLS]["doubt"]
    assert "Not tested: shop.no_key, which no fault" in (tmp_path / "report/chaos-1/junit.xml").read_text()


def test_a_command_is_killed_after_its_work(chaos):
    result = chaos(
        "no_key",
        [KILL],
        worker="exec $HOLDFAST_PROGRAM worker default --allow-commands --lease 3s --concurrency 1",
        load='$HOLDFAST_PROGRAM enqueue default -- sh -c "echo order-$$ >> charges"; sleep 0.3',
        check='test -z "$(sort charges | uniq -d)"',
        queues=["default"],
    )
    assert "was killed at the end of holdfast.command" in story(result)


WORKERS = {
    "rq": "exec rq worker --url $HOLDFAST_STORE",
    "celery": "exec celery -A shop worker --concurrency 1 --without-mingle --without-gossip",
}


@pytest.fixture(params=WORKERS)
def library(request):
    if request.param == "celery":
        subprocess.run([Path(__file__).parents[4] / "scripts/venv.sh", "celery"], check=True)
    return request.param


def test_other_workers_repeat_a_job_without_their_timeouts(chaos, library):
    result = chaos("no_key", [KILL], library, worker=WORKERS[library])
    assert "ended execution 2" in story(result) and result["rows"][KILLS]["verdict"] == "valid"


def test_other_workers_pass_with_a_right_job(chaos, library):
    result = chaos("right", [KILL, KILL | {"fault": "pause"}], library, worker=WORKERS[library])
    assert result["verdict"] == "valid" and result["coverage"][0]["repeated"] >= 3, result


def test_a_job_that_is_lost_with_its_worker_is_the_finding(chaos, library):
    result = chaos("no_key", [KILL], library, retry="", worker=WORKERS[library])
    assert "it did not begin again" in story(result, KILLS)
    assert {"rq": "Retry(", "celery": "acks_late"}[library] in result["rows"][KILLS]["violations"][0]["sentence"]


@pytest.mark.parametrize("fault", ["delay", "reset", "drop-replies"])
def test_the_link_to_the_store_suffers_faults(chaos, fault):
    result = chaos("right", [{"fault": fault, "on": "store", "at": ["1s"], "for": "3s"}])
    [tally] = result["faults"]
    assert (tally["title"], tally["confirmed"]) == (f"{fault} store", 1)


def test_the_tasks_of_a_celery_worker_that_dies_by_itself_are_handed_on(chaos, tmp_path):
    subprocess.run([Path(__file__).parents[4] / "scripts/venv.sh", "celery"], check=True)
    deadly = """
def deadly(order):
    if store.set("fatal", order, nx=True):
        os.killpg(0, 9)
    store.sadd("done", order)
"""
    (tmp_path / "shop.py").write_text(SHOP.replace("\ndef right(", deadly + "\ndef right("))
    check = "python -c \"from shop import store; assert store.sismember('done', store.get('fatal'))\""
    result = chaos("deadly", [KILL], "celery", worker=WORKERS["celery"], check=check)
    assert result["rows"][DATA]["verdict"] == "valid", result["rows"]


PLACES = "each place was tested"
WORK = "all work is done in time"


def test_a_place_that_no_fault_reaches_leaves_no_verdict(chaos, tmp_path):
    # A repetition takes no order, so the rare branch must fall to a first execution, before any fault.
    wait = "until test $(redis-cli -u $HOLDFAST_STORE INCRBY executions 0) -gt 12; do sleep 0.1; done"
    faults = [KILL | {"at": ["12s"]}]
    result = chaos("seldom", faults, options=["--seconds", "13"], operations=[wait])
    assert result["verdict"] == "unknown" and "a kill at shop.py" in result["rows"][PLACES]["doubt"], result
    assert 'class="summary unknown"' in (tmp_path / "report/chaos-1/report.html").read_text()


def test_a_partial_test_states_its_share(chaos, tmp_path):
    result = chaos("right", [KILL], options=["--accept-partial"])
    assert result["verdict"] == "valid" and result["checklist"]["untested"], result
    assert "Partial test of 1 of 2 cases (50%)" in (tmp_path / "report/chaos-1/report.html").read_text()
    assert "<skipped" in (tmp_path / "report/chaos-1/junit.xml").read_text()


@pytest.mark.parametrize("job", ["prepared", "reminded"])
def test_what_happens_once_or_tomorrow_does_not_hold_a_pass_back(chaos, job):
    result = chaos(job, [KILL])
    assert result["verdict"] == "valid" and result["untested"], result


@pytest.mark.parametrize("pool", ["prefork", "solo", "threads"])
def test_the_check_waits_for_a_scheduled_retry(chaos, pool):
    subprocess.run([Path(__file__).parents[4] / "scripts/venv.sh", "celery"], check=True)
    worker = f"{WORKERS['celery']} --pool {pool}"
    result = chaos("retried_later", [KILL | {"points": ["job.effected"]}], "celery", worker=worker)
    assert "ended execution 3" in story(result)


def test_a_kill_falls_into_a_program_that_writes_a_file(chaos):
    assert "in converted, while its program runs" in story(chaos("converted", [KILL]))


def test_another_worker_takes_over_the_scheduler_of_rq(chaos):
    faults = [KILL | {"at": ["1s", "3s", "5s"], "points": ["job.effected"]}]
    worker = f"{WORKERS['rq']} --with-scheduler"
    result = chaos("right", faults, retry="later", worker=worker, options=["--seconds", "6"])
    assert result["verdict"] == "valid", result["rows"]


@pytest.mark.parametrize(
    ("library", "loss"),
    [
        ("rq", "rq.Queue(connection=store).create_job('shop.right', status='deferred').save()"),
        ("celery", "task.apply_async(['order-0'], countdown=1, queue='unseen')"),
    ],
)
def test_a_job_outside_the_queues_is_not_done(chaos, tmp_path, library, loss):
    load = f'python -c "from shop import *; {loss}; load()"'
    subprocess.run([Path(__file__).parents[4] / "scripts/venv.sh", "celery"], check=True)
    application = {"worker": WORKERS[library], "load": load, "check": "true"}
    scenario = {"about": "A lost job.", "application": application, "faults": [KILL], "topology": {"nodes": 0}}
    (tmp_path / "chaos.yml").write_text(json.dumps(scenario | {"budget": {"seconds": 4, "drain": "15s"}}))
    rows = chaos.call("run", "chaos.yml", "--accept-partial", job="right", library=library)["rows"]
    assert "the broker still has 1 job" in rows[WORK]["doubt"], rows


def test_nothing_is_claimed_about_workers_that_chaos_cannot_observe(chaos):
    commands = {"worker": 'exec redis-cli -u "$HOLDFAST_STORE" BRPOP nothing 0', "load": "sleep 600", "check": "true"}
    result = chaos("right", [KILL], **commands)
    assert result["verdict"] == "unknown" and "cannot observe" in result["rows"][PLACES]["doubt"], result
    result = chaos("right", [KILL | {"points": ["any"]}], **commands)
    assert result["verdict"] == "valid" and WORK not in result["rows"], result


def test_a_job_that_stays_in_its_queue_leaves_no_verdict(chaos, tmp_path):
    load = "python -c \"import shop; [shop.enqueue(f'order-{n}') for n in range(5000)]\"; sleep 600"
    application = {"worker": WORKERS["rq"], "load": load, "check": "false"}
    scenario = {"about": "A backlog.", "application": application, "faults": [KILL], "topology": {"nodes": 0}}
    (tmp_path / "chaos.yml").write_text(json.dumps(scenario | {"budget": {"seconds": 2, "drain": "1s"}}))
    (tmp_path / "shop.py").write_text(SHOP.replace("def no_key(order):", "def no_key(order):\n    time.sleep(0.5)"))
    rows = chaos.call("run", "chaos.yml", job="no_key")["rows"]
    assert [rows[name]["verdict"] for name in (DATA, WORK)] == ["unknown", "unknown"], rows


def test_a_job_that_must_not_run_twice_passes(chaos):
    # A run sets this field for an unprotected tool that it executes as a job.
    load = (
        "python -c \"import rq, shop; queue = rq.Queue(connection=shop.store); job = queue.create_job('shop.no_key', "
        "['order-$$']); shop.store.hset(job.key, 'hf_at_most_once', 1); queue.enqueue_job(job)\""
    )
    result = chaos("no_key", [KILL, KILL | {"fault": "pause"}], load=load)
    assert result["verdict"] == "valid" and result["coverage"][0]["repeated"] == 0, result


def test_a_load_that_crashes_is_quoted_and_leaves_no_verdict(chaos):
    result = chaos("right", [KILL], load="python -c 'raise KeyError(\"url\")'", queues=["default"])
    assert result["verdict"] == "unknown" and "KeyError: 'url'" in result["crashes"][0], result


HOOK = """
import functools, os, sys
from django.conf import settings
settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}})
from django.db import connection, transaction
from shop import store

@transaction.atomic
def pay(order):
    if connection.cursor().execute("insert or ignore into paid values (%s)", [order]).rowcount:
        transaction.on_commit(functools.partial(store.rpush, order, "charge"))
"""


def test_a_kill_falls_between_a_commit_and_its_hook(chaos, tmp_path):
    (tmp_path / "hook.py").write_text(HOOK)
    result = chaos(
        "no_key",
        [KILL],
        setup="python -c \"import sqlite3; sqlite3.connect('db').execute('create table paid (id primary key)')\"",
        worker=OURS.replace("shop", "hook"),
        load='$HOLDFAST_PROGRAM enqueue default hook.pay \\"order-$$\\" && '
        "redis-cli -u $HOLDFAST_STORE RPUSH accepted order-$$",
    )
    assert "between a commit and a request of redis" in story(result)
