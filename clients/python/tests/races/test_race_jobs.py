"""`holdfast verify job` on the jobs in Tests/Proof/SuiteRaces/jobs."""

import http.server
import json
import os
import re
import shlex
import shutil
import socketserver
import subprocess
import sys
import threading
from pathlib import Path
from xml.etree import ElementTree

import psycopg
import pytest

from holdfast_agents._program import find_program
from holdfast_agents.testing._race_host import race_host

JOBS = Path(__file__).parents[4] / "Tests/Proof/SuiteRaces/jobs"


class Service(http.server.BaseHTTPRequestHandler):
    """Its answer is the number of the POSTs so far."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.effects.append(self.path)
        self.do_GET()

    do_PUT = do_POST

    def do_DELETE(self):
        self.send_response(404 if self.path in self.server.effects else 204)
        self.server.effects.append(self.path)
        self.end_headers()

    def do_GET(self):
        feed = {"/feed?after=0": [1, 2], "/feed?after=2": []}
        body = json.dumps(feed.get(self.path, {"id": len(self.server.effects)})).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Mailbox(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line.lower() == b"data\r\n":
                self.wfile.write(b"354 go on\r\n")
                self.server.effects.append(b"".join(iter(self.rfile.readline, b".\r\n")))
            self.wfile.write(b"221 bye\r\n" if line.lower() == b"quit\r\n" else b"250 ok\r\n")


class Shop:
    def __init__(self, folder, service, mailbox):
        self.folder = shutil.copytree(JOBS, folder / "jobs")
        self.effects = service.effects = mailbox.effects = []
        servers = race_host().environments(None)["setup"]
        self.variables = {
            "SHOP_DATABASE": servers["DATABASE_URL"],
            "SHOP_REDIS": servers["REDIS_URL"],
            "SHOP_SERVICE": f"http://127.0.0.1:{service.server_address[1]}",
            "SHOP_SMTP": str(mailbox.server_address[1]),
            "HOLDFAST_PYTHON": sys.executable,
        }

    def run(self, words, status, **variables):
        process = subprocess.run(
            [find_program(), "verify", "job", *shlex.split(words)],
            cwd=self.folder,
            env=os.environ | self.variables | variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=500,
        )
        print(process.stdout, process.stderr)
        assert process.returncode == status
        return process

    def titles(self, words, status=1, module="jobs", **variables):
        report = json.loads(self.run(f"{module}:{words} --yes --json", status, **variables).stdout)
        return [finding["title"] for finding in report["findings"]]


@pytest.fixture
def shop(tmp_path):
    with (
        http.server.HTTPServer(("127.0.0.1", 0), Service) as service,
        socketserver.TCPServer(("127.0.0.1", 0), Mailbox) as mailbox,
    ):
        for server in (service, mailbox):
            threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield Shop(tmp_path, service, mailbox)
        for server in (service, mailbox):
            server.shutdown()


@pytest.mark.parametrize("is_repaired", [False, True])
@pytest.mark.parametrize(
    ("words", "title", "effects"),
    [
        ("mail_each ann@example.com bob@example.com", "An effect is lost after a crash: mail", 2),
        ("retry_with_new_key cents=500", "An effect is repeated after a lost reply: POST to 127.0.0.1", 1),
        ("follow_up --setup jobs:order", "An effect is repeated after a crash: POST to 127.0.0.1", 1),
        ("invite", "An effect is repeated after a crash: mail", 1),
        ("download", "Data is lost or wrong after a crash: files *.json", 0),
        ("stay_in_progress --setup jobs:connect", "Data is lost or wrong after a crash: job_orders", 1),
        ("add_points --setup jobs:order", "Data is lost or wrong after a crash: job_orders", 0),
        ("ask_first", "An effect is repeated: POST to 127.0.0.1", 1),
        ("write_report", "Data is doubled after a crash: files *.txt", 0),
    ],
)
def test_a_mistake_is_found_and_its_repair_passes(shop, words, title, effects, is_repaired):
    if is_repaired:
        assert shop.titles(words, status=0, REPAIRED="1") == []
    else:
        assert title in shop.titles(words)
    assert len(shop.effects) == effects


@pytest.mark.parametrize(
    ("words", "title"),
    [
        ("key_in_memory", "An effect is repeated after a crash: POST to 127.0.0.1"),
        ("key_of_import", "An effect is repeated after a crash: POST to 127.0.0.1"),
        ("key_of_the_day", "An effect is repeated after a crash: POST to 127.0.0.1"),
        ("other_content", "An effect is repeated after a crash: POST to 127.0.0.1"),
        ("put_stock", "An effect is repeated after a crash: PUT to 127.0.0.1"),
        ("in_threads", "An effect is repeated after a crash: POST to 127.0.0.1"),
        ("skip_if_locked", "Data is lost or wrong after a crash: Redis key statement:july"),
        ("wait_for_lock", "Data is lost or wrong after a crash: Redis key statement:july"),
        ("stale_claim", "Data is lost or wrong after a crash: parcels"),
        ("wallet", "Data is lost or wrong after a crash: Redis key wallet"),
        ("announce", "An effect is repeated after a crash: PUBLISH"),
        ("convert", "Data is lost or wrong after a crash: files *.txt"),
        ("remove_server", "A call fails after a crash: urllib.error.HTTPError"),
        ("follow_feed", "Data is lost or wrong after a crash: Redis key events"),
        ("refresh --setup deaths:views", "Data is lost or wrong after a crash: totals"),
    ],
)
def test_a_repetition_is_no_kinder_than_life(shop, words, title):
    words += "" if "--setup" in words else " --setup deaths:reset"
    assert title in shop.titles(words, module="deaths")
    (shop.folder / "out.txt").unlink(missing_ok=True)
    assert shop.titles(words, status=0, module="deaths", REPAIRED="1") == []


@pytest.mark.parametrize("library", ["celery", "dramatiq", "huey", "django", "rq"])
def test_an_enqueued_task_runs_with_the_retries_of_its_library(shop, library):
    output = shop.run(f"libraries:with_{library} -y", 1).stdout
    assert "With POST to 127.0.0.1/pay, it happens 2 times" in output and shop.effects == ["/pay"]
    shop.run(f"libraries:with_{library} -y", 0, REPAIRED="1")


@pytest.mark.parametrize(
    ("job", "name"),
    [
        ("deaths:random_number", "Redis key dice.value"),
        ("deaths:metric", "datagram"),
        ("deaths:talking_program", f"program {Path(sys.executable).name}"),
        ("deaths:unpack", "program sh"),
        ("deaths:open_file", "file open.txt"),
        ("libraries:send_elsewhere", "enqueue of billing.charge"),
    ],
)
def test_what_is_not_compared_has_no_verdict_until_it_is_named(shop, job, name):
    assert f"give --ignore '{name}'" in shop.run(f"{job} -y", 2).stdout
    shutil.rmtree(shop.folder / "unpacked", ignore_errors=True)
    shop.run(f"{job} -y --ignore '{name}'", 0)


def test_a_periodic_job_may_skip_its_work_behind_a_dead_lock(shop):
    shop.run("deaths:skip_if_locked --setup deaths:reset -y --ignore 'early repetition'", 0)


def test_the_copies_are_faithful(shop):
    shop.run("deaths:as_clerk --setup deaths:clerk -y", 0)
    shop.run("deaths:through_link -y", 0)
    shop.run("deaths:read_types --setup deaths:all_types -y", 0)
    assert "too large to copy" in shop.run("deaths:read_history --setup deaths:views -y", 2).stdout


def test_a_finding_has_its_line_its_files_and_a_replay(shop):
    output = shop.run("jobs.add_points --setup jobs.py:order -y --html job.html --junit job.xml", 1).stdout
    assert re.search(r"jobs.py:\d+, in add_points: database.execute", output) and "(crashes)" in output
    assert "job_orders.points is 10, and 5 after one call" in output and "is not safe to repeat" in output
    assert "summary invalid" in (shop.folder / "job.html").read_text() and (shop.folder / "cleaned").exists()
    assert len(ElementTree.parse(shop.folder / "job.xml").findall(".//failure")) == 1
    replay = re.search(r"replay +holdfast verify job (.*)", output)[1]
    assert "in 1 disturbed run " in shop.run(f"{replay} -y", 1).stdout
    with psycopg.connect(shop.variables["SHOP_DATABASE"]) as database:
        assert database.execute("SELECT points FROM job_orders").fetchall() == [(5,)]


def test_a_difference_that_is_named_does_not_count(shop):
    assert shop.titles("count_attempts --setup jobs:order --ignore job_orders.points") != []
    assert shop.titles("count_attempts --setup jobs:order --ignore '*.attempts'", status=0) == []


def test_programs_and_files_have_only_the_effects_of_the_first_call(shop):
    assert shop.titles("print_label") == ["Data is lost or wrong after a crash: files *.log"]
    assert (shop.folder / "printer.log").read_text() == "printed\n"
    (shop.folder / "ledger.txt").write_text("opened\n")
    assert shop.titles("append_line") == ["Data is lost or wrong after a crash: files *.txt"]
    assert (shop.folder / "ledger.txt").read_text() == "opened\npaid\n"


def test_each_repetition_finds_the_files_that_the_first_call_has_removed(shop):
    (shop.folder / "inbox/old").mkdir(parents=True)
    for name in ("a.csv", "b.csv", "old/c.csv", "keep.txt"):
        (shop.folder / "inbox" / name).write_text(name)
    report = json.loads(shop.run("jobs:archive -y --json", 0).stdout)
    assert report["runs"] > 10 and report["notCompared"] == []
    files = [str(file.relative_to(shop.folder)) for file in shop.folder.glob("[di]*/**/*.*")]
    assert sorted(files) == ["done/today/a.csv", "done/today/b.csv", "inbox/keep.txt"]


def test_nothing_is_called_without_a_confirmation(shop):
    assert "give --yes" in shop.run("jobs:retry_with_new_key 5", 2).stderr and shop.effects == []


def test_what_cannot_be_tested_has_no_verdict(shop):
    process = shop.run("""jobs:only_read 7 '"7"' ann '{"a": [1]}' day=2027-01-04 -y""", 2)
    assert '[[7, "7", "ann", {"a": [1]}], {"day": "2027-01-04"}]' in process.stderr
    assert "it has no effect that Holdfast sees" in process.stdout
    assert "it opens a file of SQLite" in shop.run("jobs:use_sqlite -y", 2).stdout
    assert "the first call has failed with TypeError" in shop.run("jobs:add_points -y", 2).stderr
    assert "there is no function jobs:nothing" in shop.run("jobs:nothing -y", 2).stderr
    assert "finds no module nowhere" in shop.run("nowhere:job -y", 2).stderr
    assert "HOLDFAST_PYTHON" in shop.run("jobs:download -y", 2, HOLDFAST_PYTHON="false").stderr
