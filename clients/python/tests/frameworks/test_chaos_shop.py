"""`holdfast chaos` on the shop of chaos/shop, and on applications with mistakes in their scenarios."""

import json
import os
import shutil
import subprocess
import sys
from itertools import product
from pathlib import Path

import pytest

from holdfast_agents._program import find_program

SHOP = Path(__file__).parents[4] / "chaos/shop/shop.py"
IS_LONG = bool(os.environ.get("HOLDFAST_LONG"))
DATA = "the application's data is right"


@pytest.fixture
def chaos(tmp_path, postgresql):
    def run(*words, **variables):
        variables["DATABASE_URL"] = f"host={postgresql} port=5432 user=postgres"
        variables["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        command = [find_program(), "chaos", *words]
        return subprocess.run(command, cwd=tmp_path, env=os.environ | variables, capture_output=True, text=True)

    assert run("new", "shop/chaos.yml").returncode == 0
    shutil.copy(SHOP, tmp_path / "shop")
    return run


def verdicts(result):
    return {one["guarantee"]: one["verdict"] for one in result["judgements"]}


def test_the_right_shop_passes(chaos):
    ended = chaos("run", "shop/chaos.yml", "--seconds", "10", "--json")
    assert ended.returncode == 0, ended.stdout + ended.stderr
    held = verdicts(json.loads(ended.stdout)["results"][0])
    assert {DATA, "each accepted run ends or asks", "no unprotected call begins twice"} <= set(held)


def test_the_wrong_shop_is_found_and_reported(chaos, tmp_path):
    ended = chaos("run", "shop/chaos.yml", "--report", "report", SHOP="wrong")
    assert ended.returncode == 1 and "was charged" in ended.stdout, ended.stdout + ended.stderr
    for name in ("junit.xml", "report.html"):
        assert "was charged" in (tmp_path / "report/chaos-1" / name).read_text()
    again = json.loads(chaos("report", "report/chaos-1", "--json").stdout)
    assert [name for name, verdict in verdicts(again).items() if verdict == "invalid"] == [DATA]

    [violation] = again["judgements"][0]["violations"]
    [run] = violation["runs"]
    assert violation["faults"] and all(fault.startswith(f"hit {run}: ") for fault in violation["faults"])
    page = (tmp_path / "report/chaos-1/report.html").read_text()
    for part in (f" executed {run}", ">Workers<", f'{run} <span class="badge invalid">', ">check <"):
        assert part in page


@pytest.mark.parametrize(("lock", "first"), [*product(["block", "tool"], [1, 4, 7, 10])][: None if IS_LONG else 1])
def test_the_template_finds_an_unfenced_update(chaos, tmp_path, lock, first):
    shutil.copy(Path(__file__).parents[1] / "apps/unfenced_stock.py", tmp_path / "shop/shop.py")
    # A run has three pauses under the lock. A stale write leaves no trace if the next holder has read just before it.
    for seed in range(first, first + 3):
        ended = chaos("run", "shop/chaos.yml", "--seed", str(seed), "--report", "report", LOCK=lock)
        if ended.returncode != 0:
            break
    assert ended.returncode == 1 and "the stock has counted" in ended.stdout, ended.stdout + ended.stderr
    page = (tmp_path / f"report/chaos-{seed}/report.html").read_text()
    assert "SIGSTOP at shop.py:" in page and " held stock" in page


SEATS = """
import os, sys, time
import redis, rq
import holdfast_agents as hf

store = redis.Redis.from_url(os.environ["HOLDFAST_STORE"])

def sell():
    with store.lock("seats", timeout=1, sleep=0.01):
        seat = int(store.get("next") or 0)
        hf.chaos_point("seat-read")
        store.pipeline().rpush("sold", seat).set("next", seat + 1).execute()

def work():
    rq.SimpleWorker(["seats"], connection=store).work()

def load():
    while True:
        rq.Queue("seats", connection=store).enqueue("seats.sell")
        time.sleep(0.05)

def check():
    if rq.Queue("seats", connection=store).count:
        sys.exit("jobs are left")
    if len(sold := store.lrange("sold", 0, -1)) != len(set(sold)):
        sys.exit("a seat was sold twice")

if __name__ == "__main__":
    globals()[sys.argv[1]]()
"""


@pytest.mark.parametrize(("span", "status", "words"), [("2s", 1, "a seat was sold twice"), ("500ms", 0, " done")])
def test_the_check_judges_plain_workers_of_rq(chaos, tmp_path, span, status, words):
    (tmp_path / "seats.py").write_text(SEATS.replace("timeout=1,", "timeout=1," if status else "timeout=60,"))
    (tmp_path / "seats.yml").write_text(
        "about: Workers of RQ sell seats under a lock of redis-py.\n"
        "application:\n"
        "  {worker: python seats.py work, load: python seats.py load, check: python seats.py check, queues: seats}\n"
        "topology: {nodes: 0, workers: 2}\n"
        f"faults: [{{fault: pause, on: worker, at: 1s, points: app.seat-read, for: {span}}}]\n"
        "budget: {seconds: 2}\n"
    )
    ended = chaos("run", "seats.yml")
    assert ended.returncode == status and words in ended.stdout, ended.stdout + ended.stderr


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ("python shop.py work", "python shop.py wrok", "KeyError: 'wrok'"),
        ("python shop.py load", "echo no orders", "started no run and took no lock"),
        ("python shop.py load", "echo no database; exit 1", "the load has failed each time: no database"),
        ("python shop.py setup", "exit 3", "setup has failed"),
    ],
)
def test_an_application_that_does_nothing_gets_no_verdict(chaos, tmp_path, old, new, words):
    file = tmp_path / "shop/chaos.yml"
    text = file.read_text().replace(old, new)
    file.write_text(text[: text.index("faults:")] + "faults: [{fault: kill, on: worker, every: 1s}]")
    # A busy machine must have time to start the failing load three times.
    ended = chaos("run", file, "--seconds", "6" if "exit 1" in new else "1")
    assert ended.returncode == 2 and words in ended.stdout + ended.stderr, ended.stdout + ended.stderr


def test_deployments_and_rollbacks_fail_no_run(chaos):
    ended = chaos("run", str(SHOP.parents[1] / "deployment/chaos.yml"), "--json")
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert DATA in verdicts(json.loads(ended.stdout)["results"][0])
