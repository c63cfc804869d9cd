"""The examples of docs/verify/races.md and a Django project, each in a process of its own."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import redis

from holdfast_agents._program import find_program

GUIDE = (Path(__file__).parents[4] / "docs/verify/races.md").read_text()
DJANGO = """
import os, django, psycopg, pytest
from django.conf import settings
from django.db import connection, models, transaction
from holdfast_agents.testing import RaceFound

given = psycopg.conninfo.conninfo_to_dict(os.environ["DATABASE_URL"])
database = {"ENGINE": "django.db.backends.postgresql", "NAME": given.pop("dbname"), "OPTIONS": given | {"pool": True}}
settings.configure(DATABASES={"default": database})
django.setup()

class Wallet(models.Model):
    cents = models.IntegerField()
    class Meta:
        app_label = "bank"

def search(race, wallets):
    def deposit():
        with transaction.atomic():
            wallet = wallets.get()
            wallet.cents += 10
            wallet.save()
        connection.close()
    race(deposit, deposit, setup=Wallet(1, 100).save, observe=lambda: Wallet.objects.get().cents, budget=0)

def test_deposits(holdfast_race):
    with connection.schema_editor() as editor:
        editor.create_model(Wallet)
    with pytest.raises(RaceFound, match="(?s)wallet.save.*found  110"):
        search(holdfast_race, Wallet.objects)
    search(holdfast_race, Wallet.objects.select_for_update())
"""
SETTINGS = """
import os, psycopg
given = psycopg.conninfo.conninfo_to_dict(os.environ["DATABASE_URL"])
database = {"ENGINE": "django.db.backends.postgresql", "NAME": given.pop("dbname")}
DATABASES = {"default": database | {name.upper(): value for name, value in given.items()}}
INSTALLED_APPS = ["django.contrib.contenttypes"]
"""
PYTEST_DJANGO = """
import pytest
from django.contrib.contenttypes.models import ContentType
from holdfast_agents.testing import RaceFound

rows = ContentType.objects

@pytest.mark.django_db(transaction=True)
def test_create(holdfast_race):
    def create():
        rows.exists() or rows.create(model="a")
    def repaired():
        rows.get_or_create(model="a")
    options = {"setup": lambda: rows.all().delete(), "observe": rows.count, "budget": 0}
    holdfast_race(create, create, **options)
    with pytest.raises(RaceFound, match="IntegrityError"):
        holdfast_race(create, create, refusals=[], **options)
    holdfast_race(repaired, repaired, refusals=[], faults=["crash", "retry"], **options)
"""
SERVER = """
import http.server, os, redis
store = redis.Redis.from_url(os.environ["REDIS_URL"])
print(os.getpid(), file=open("starts", "a"), flush=True)

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status = 200
        with store.pipeline() as pipeline:
            pipeline.watch(self.path[1:])
            count = int(pipeline.get("n"))
            pipeline.multi()
            try:
                pipeline.set("n", count + 1).execute()
            except redis.WatchError:
                status = 400
        self.send_response(status)
        self.end_headers()

http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
"""


def block(language, words):
    return next(text for text in re.findall(rf"```{language}\n(.*?)```", GUIDE, re.DOTALL) if words in text)


def run(folder, *command, **variables):
    path = os.pathsep.join([os.path.dirname(find_program()), os.environ["PATH"]])
    environment = os.environ | {"PATH": path, "HOLDFAST_TEST_POSTGRES": "none"} | variables
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)


def run_pytest(folder, test, **variables):
    (folder / "test_bank.py").write_text(test)
    command = [sys.executable, "-m", "pytest", "-p", "holdfast_agents.testing.plugin"]
    return run(folder, *command, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1", **variables)


def test_the_first_example_prints_its_story(tmp_path):
    ended = run_pytest(tmp_path, block("python", "def test_two_deposits"))
    assert ended.returncode == 1
    for promised in ["RaceFound", "│ caller B", 'with store.lock("ann"', "a fencing token", 'only="a3b1-expiry"']:
        assert promised in ended.stdout


def test_django_with_a_pool_on_a_given_server(tmp_path, bank):
    (tmp_path / "conftest.py").write_text(block("python", "use_race_servers"))
    ended = run_pytest(tmp_path, DJANGO, HOLDFAST_TEST_POSTGRES=bank.url)
    assert ended.returncode == 0, ended.stdout
    assert bank.connection.execute("SELECT cents FROM bank_wallet").fetchone() == (120,)


def test_two_commands_leave_the_server_of_the_usual_variable_alone(tmp_path, bank):
    bank.open()
    script = block("sh", "holdfast verify race").replace("cents", "\\<i\\>cents").strip() + " --junit race.xml --json"
    ended = run(tmp_path, "sh", "-c", script)
    assert ended.returncode == 1, ended
    assert json.loads(ended.stdout)["findings"][0]["found"] == "110"
    assert "GET <i>cents → 100" in ElementTree.parse(tmp_path / "race.xml").find(".//failure").text
    assert "GET &lt;i&gt;cents" in (tmp_path / "race.html").read_text()
    assert redis.Redis.from_url(os.environ["REDIS_URL"]).keys() == [b"cents"]


def test_the_exit_status_tells_a_pass_from_no_verdict(tmp_path, bank):
    client = 'redis-cli -u "$REDIS_URL"'
    options = ["--setup", f"{client} del n", "--observe", f"{client} get n", "--test-redis", bank.race.redis_url]
    for second, status in [("true", 2), (f"{client} incr n", 0)]:
        ended = run(tmp_path, "holdfast", "verify", "race", f"{client} incr n", second, *options)
        assert ended.returncode == status, ended
    assert bank.redis.get("n") == b"2"


def test_pytest_django_with_an_error_that_no_serial_order_has(tmp_path, bank):
    (tmp_path / "mysite").mkdir()
    (tmp_path / "mysite/settings.py").write_text(SETTINGS)
    (tmp_path / "mysite/race_settings.py").write_text(block("python", "from .settings"))
    options = "-p pytest_django.plugin --ds mysite.race_settings"
    ended = run_pytest(tmp_path, PYTEST_DJANGO, HOLDFAST_TEST_POSTGRES=bank.url, PYTEST_ADDOPTS=options)
    assert re.search("(?s)Unexpected error.*IntegrityError.* 1 failed", ended.stdout), ended.stdout + ended.stderr
    late = options.replace("race_settings", "settings")
    ended = run_pytest(tmp_path, PYTEST_DJANGO, DATABASE_URL=bank.url, PYTEST_ADDOPTS=late)
    assert "at the top of your test settings" in ended.stdout


def test_the_example_of_a_redlock(tmp_path):
    ended = run_pytest(tmp_path, block("python", "lock_nodes"))
    assert "Fault 'restart': the state is wrong after a lock node restarted empty." in ended.stdout, ended.stdout


def test_a_web_server_is_kept_for_the_whole_search_unless_it_crashes(tmp_path):
    def search(path, *options, serve=f"exec {sys.executable} server.py"):
        request = f"curl -s --noproxy '*' -w '%{{http_code}}' $SERVER_URL/{path}"
        parts = ["--setup", "redis-cli -u $REDIS_URL set n 0", "--observe", "redis-cli -u $REDIS_URL get n"]
        command = ["holdfast", "verify", "race", request, request, *parts, "--serve", serve, "--budget", "0"]
        return run(tmp_path, *command, *options)

    (tmp_path / "server.py").write_text(SERVER)
    assert "found  1" in search("other").stdout
    assert "caller A answers 400" in search("n", "--refusal", "none").stdout
    assert search("n", "--refusal", "400", "--fault", "crash").returncode == 0
    starts = (tmp_path / "starts").read_text().split()
    assert len(starts) == 3 + 6 and not any(Path("/proc", pid).exists() for pid in starts)
    broken = search("n", serve="echo no such module >&2; exit 3")
    assert broken.returncode == 2 and "no such module" in broken.stderr


def test_a_command_gets_lock_nodes(tmp_path):
    client = "redis-cli -u $REDIS_URL"
    each = "for node in $(echo $REDIS_NODES | tr , ' '); do redis-cli -u $node {}; done"
    deposit = (
        f"[ $({each.format('set lock owner-of-$$ nx px 60000')} | grep -c OK) -ge 2 ] || exit 75; "
        f"{client} set n $(($({client} get n) + 1)); {each.format('del lock')}"
    )
    parts = ["--setup", f"{client} set n 0", "--observe", f"{client} get n", "--only", "a3b1-expiry"]
    ended = run(tmp_path, "holdfast", "verify", "race", deposit, deposit, *parts, "--lock-nodes", "3", "--json")
    finding = json.loads(ended.stdout)["findings"][0]
    assert (finding["kind"], finding["story"][0]["answer"]) == ("expiry", "OK on nodes 1, 2, 3")
