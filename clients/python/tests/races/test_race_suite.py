"""pytest --races on the small applications in Tests/Proof/SuiteRaces, each in a process of its own."""

import contextlib
import json
import os
import re
import shlex
import shutil
import socket
import sqlite3
import subprocess
import sys
import threading
from pathlib import Path
from xml.etree import ElementTree

import psycopg
import pytest
import redis

from holdfast_agents._program import find_program
from holdfast_agents.testing._race_host import race_host

APPLICATIONS = Path(__file__).parents[4] / "Tests/Proof/SuiteRaces"


class Suite:
    """The servers of `holdfast_race` stand for the user's own."""

    def __init__(self, name, folder):
        self.folder = shutil.copytree(APPLICATIONS / name, folder / name)
        servers = race_host().environments(None)["setup"]
        self.variables = {"SHOP_DATABASE": servers["DATABASE_URL"], "SHOP_REDIS": servers["REDIS_URL"]}

    def run(self, *arguments, status, **variables):
        plugins = ["-p", "holdfast_agents.testing.plugin", "-p", "pytest_django.plugin", "-p", "no:cacheprovider"]
        process = subprocess.run(
            [sys.executable, "-m", "pytest", "-q", *plugins, *arguments],
            cwd=self.folder,
            env=os.environ | self.variables | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"} | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=500,
        )
        print(process.stdout)
        assert process.returncode == status and not re.search(r"\d+ (failed|error)", process.stdout.splitlines()[-1])
        return process.stdout

    def race(self, tests, *arguments, status=1, **variables):
        return self.run("--races", "-k", tests, *arguments, status=status, **variables)


def titles(output):
    return re.findall(r"^\d+\. (.*)", output, re.MULTILINE)


@pytest.fixture
def django(tmp_path):
    return Suite("django_shop", tmp_path)


def test_the_requests_of_django_are_ranked_grouped_and_replayed(django):
    output = django.race("request", "--races-html", "races.html", "--races-junit", "races.xml")
    assert titles(output) == [
        "Later calls fail: shop_account",
        "Data is doubled: shop_payment",
        "Data is lost or wrong: shop_account",
        "An effect is repeated: mail",
        "A lock is broken: Redis key reward",
        "A call fails: django.db.utils.IntegrityError",
        "Data is lost or wrong after a lease has expired: Redis key points",
    ]
    assert "races: 1 race, 1 finding" in output and "7 of 7 races" in output
    assert "in      POST shop.views.deposit, POST tip" in output
    assert re.search(r"shop/views.py:\d+, in pay: Payment.objects.create", output)
    assert "shop_account.cents is 10, and 20 after two calls in a row" in output
    assert "differ between equal runs:\n  - shop_account.token\n" in output
    page = (django.folder / "races.html").read_text()
    assert page.count("<article") == 7 and "&lt;b&gt;bob" in page and "<b>bob" not in page
    failures = ElementTree.parse(django.folder / "races.xml").findall(".//failure")
    assert len(failures) == 7 and all("caller A" in failure.text and "repair" in failure.text for failure in failures)
    replay = django.run(*shlex.split(re.findall(r"replay +pytest (.*)", output)[2]), status=1)
    assert titles(replay) == ["Data is lost or wrong: shop_account"] and "in 1 interleaving " in replay


def test_a_replay_names_its_test_from_the_working_directory(django):
    django.folder /= "shop"
    assert "pytest ../test_shop.py::test_request_pay --races " in django.race("request_pay", "..")


def test_tasks_are_raced_and_those_of_a_queue_are_crashed(django):
    assert titles(django.race("task")) == [
        "An effect is repeated: signal of renew",
        "Later calls fail after a crash: Redis key closing:ann@example.com",
        "Data is lost or wrong after a crash: shop_payment",
    ]


def test_the_repairs_pass(django):
    assert "No new finding. 10 of 10 races" in django.race("request or task", status=0, REPAIRED="1")


def test_fastapi_gets_the_sessions_of_production(tmp_path):
    suite = Suite("fastapi_shop", tmp_path)
    output = suite.race("test")
    assert titles(output) == [
        "Data is doubled: orders",
        "Data is lost or wrong: Redis key visits",
        "Data is lost or wrong: articles",
    ]
    assert "in restock: await database.commit()" in output and "in buy: database.flush()" in output
    assert "No new finding. 3 of 3 races" in suite.race("test", status=0, REPAIRED="1")


def test_a_baseline_fails_only_on_a_new_finding_and_names_those_that_are_gone(django):
    baseline = django.folder / "races-baseline.json"
    django.race("request_pay", "--races-accept", status=0)
    views = django.folder / "shop/views.py"
    views.write_text("# Each line has moved.\n" + views.read_text())
    output = django.race("request_pay or request_bill")
    assert titles(output) == ["A call fails: django.db.utils.IntegrityError"] and "and 1 known" in output
    assert "Gone" not in django.race("request_bill", "--races-accept", status=0)
    assert "No new finding, and 2 known" in django.race("request_pay or request_bill", status=0)
    output = django.race("request_pay", "--races-accept", status=0, REPAIRED="1")
    assert "Gone since the baseline:\n  - Data is doubled: shop_payment, in shop/views.py:pay" in output
    assert [entry["harm"] for entry in json.loads(baseline.read_text())["findings"]] == ["error"]
    baseline.write_text('{"findings": [{}]}')
    assert "the field 'harm' is missing" in django.race("request_pay", status=4)
    baseline.write_text('{"findings": [{"harm": "error", "subject": "", "function": "", "fault": "Crash"}]}')
    assert "the value at findings/1/fault is wrong" in django.race("request_pay", status=4)


def test_the_gate_knows_a_finding_by_its_columns(django):
    assert re.search(r"views.py:\d+, in visit: account.save", django.race("visit", "--races-accept", status=0))
    views = django.folder / "shop/views.py"
    views.write_text(views.read_text().replace("def visit(", "def count(").replace('"visit", visit', '"visit", count'))
    assert "No new finding, and 1 known" in django.race("test_visit", status=0)
    assert "shop_account.cents is 10" in django.race("test_visit or request_deposit")
    assert "shop_account.cents is 5" in django.race("test_visit", SHOP_BONUS="5")


def test_a_baseline_of_0_7_0_keeps_its_findings_and_is_made_exact(django):
    baseline = django.folder / "races-baseline.json"
    entry = {"harm": "wrong-data", "subject": "shop_account", "function": "shop/models.py:save"}
    baseline.write_text(
        json.dumps({"findings": [entry | {"operation": "POST old", "test": "test_shop.py::test_visit"}]})
    )
    assert "No new finding, and 2 known" in django.race("test_visit or request_deposit", "--races-accept", status=0)
    damages = [entry["damage"] for entry in json.loads(baseline.read_text())["findings"]]
    assert sorted(damages) == [["shop_account.cents"], ["shop_account.visits"]]


def test_limits_are_found_with_two_calls_with_answers_and_in_a_similar_call(django):
    output = django.race("limit")
    assert titles(output) == [
        "Data is lost or wrong: shop_account",
        "Data is lost or wrong: shop_invoice",
        "Two calls succeed where only one may: shop_code",
    ]
    assert "balance[100]" in output and "in      POST shop.views.log_in\n" in output
    replay = django.run(*shlex.split(re.findall(r"replay +pytest (.*)", output)[1]), status=1)
    assert "(calls 2 and 3 of its test)" in replay and "in 1 interleaving " in replay
    assert "No new finding" in django.race("limit", status=0, REPAIRED="1")


def test_all_mails_and_unmocked_requests_are_effects(django):
    with counting(listener := socket.create_server(("127.0.0.1", 0))) as calls:
        output = django.race("reminder", SHOP_LISTENER=str(listener.getsockname()[1]))
    assert titles(output) == ["An effect is repeated: POST to 127.0.0.1", "An effect is repeated: mail"]
    assert len(calls) == 1


def test_a_task_of_django_is_crashed(django):
    assert titles(django.race("django_credits")) == ["Data is lost or wrong after a crash: shop_account"]


def test_a_long_story_shows_the_commands_that_conflict(django):
    output = django.race("audit")
    assert output.count("│") < 30 and output.count('UPDATE "shop_account"') == 2 and "shop_invoice" not in output


def test_all_calls_that_write_and_are_not_raced_are_counted(django):
    output = django.race("unraced")
    assert "1 race: a fixture makes the call" in output and "1 race: it fails in its test" in output


def test_a_suite_for_the_runner_of_django_is_told_what_it_needs(django):
    (django.folder / "manage.py").write_text('os.environ.setdefault("DJANGO_SETTINGS_MODULE", "site.settings")')
    assert "pytest --races --ds site.settings -o python_files=" in django.race("nothing", status=5)


def test_what_the_budget_has_left_out_is_counted_and_is_not_new_later(django):
    output = django.race("request_pay or request_bill", "--races-budget", "0.001")
    assert "2 races: the time budget was used up" in output and "No verdict" in output
    (django.folder / "races-baseline.json").write_text('{"findings": [], "unraced": ["POST shop.views.pay"]}')
    assert titles(django.race("request_pay or request_bill")) == ["A call fails: django.db.utils.IntegrityError"]


def test_sqlite_and_a_fake_redis_are_told_what_to_change(django):
    assert "its database is SQLite" in django.race("request_pay", SHOP_DATABASE="sqlite")
    assert "it uses fakeredis" in django.race("fake_redis")


@contextlib.contextmanager
def counting(listener):
    """Yields the first bytes that each connection has sent, up to its end or to that of a request."""
    calls = []

    def serve():
        with contextlib.suppress(OSError):
            while connection := listener.accept()[0]:
                with connection, contextlib.suppress(OSError):
                    calls.append(b"")
                    while not calls[-1].endswith(b"\r\n\r\npaid") and (data := connection.recv(1000)):
                        calls[-1] += data
                    connection.sendall(b"HTTP/1.0 200 OK\r\n\r\n")

    (thread := threading.Thread(target=serve)).start()
    with listener:
        yield calls
        listener.shutdown(socket.SHUT_RDWR)
    thread.join()


def test_no_call_and_no_write_of_a_race_gets_out(django, tmp_path_factory):
    path = str(tmp_path_factory.mktemp("s") / "socket")
    network = socket.create_server(("127.0.0.1", 0))
    local = socket.create_server(path, family=socket.AF_UNIX)
    store = redis.Redis.from_url(django.variables["SHOP_REDIS"])
    with (
        psycopg.connect(django.variables["SHOP_DATABASE"], autocommit=True) as postgres,
        contextlib.closing(sqlite3.connect(django.folder / "ledger.db", isolation_level=None)) as sqlite,
        counting(network) as network_calls,
        counting(local) as local_calls,
    ):
        postgres.execute("DROP TABLE IF EXISTS ledger")
        for database in (postgres, sqlite):
            database.execute("CREATE TABLE ledger (entry int)")
        output = django.race(
            "outside",
            status=0,
            SHOP_LISTENER=str(network.getsockname()[1]),
            SHOP_SOCKET=path,
            HOLDFAST_TEST_REDIS=django.variables["SHOP_REDIS"],
            HOLDFAST_TEST_POSTGRES=django.variables["SHOP_DATABASE"],
        )
        for database in (postgres, sqlite):
            assert database.execute("SELECT count(*) FROM ledger").fetchone() == (1,)
    assert [call[-5:] for call in network_calls] == [b"\npaid", b"", b"paid\n"] and len(network_calls[2]) == 5
    assert len(local_calls) == 1 and store.get("reports") == b"1"
    assert (django.folder / "program.log").read_text() == "paid\n"
    for reason in (f"service at {path}", "file of SQLite", "has died"):
        assert reason in output


def test_the_engine_refuses_to_empty_a_server_that_it_has_not_started(django, tmp_path):
    settings = {"directory": str(tmp_path), "budget": 1, "baseline": "none", "accepts": False}
    command = [find_program(), "verify", "race-host", "--test-redis", django.variables["SHOP_REDIS"]]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as host:
        print(json.dumps({"suite": {"begin": settings}}), file=host.stdin, flush=True)
        assert "environments" in host.stdout.readline()
        assert "need servers that Holdfast has started" in host.stdout.readline()


def test_without_the_flag_nothing_is_loaded(django):
    check = "import sys\n\ndef test_it():\n    assert 'holdfast_agents.testing._suite' not in sys.modules\n"
    (django.folder / "test_flag.py").write_text(check)
    assert "races" not in django.run("-k", "test_it or request_pay", status=0, HOLDFAST_PROGRAM="/nowhere")
    assert "need --races" in django.run("--races-accept", status=4)
