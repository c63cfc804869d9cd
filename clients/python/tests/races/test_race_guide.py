"""The examples of docs/verify/application-races.md and a Django project, each in a process of its own."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import redis

from holdfast_agents._program import find_program

GUIDE = (Path(__file__).parents[4] / "docs/verify/application-races.md").read_text()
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
    def without_tokens(text):
        return [re.sub(r"[0-9a-f]{8}…", "…", line.removeprefix("E ")).strip() for line in text.splitlines()]

    ended = run_pytest(tmp_path, block("python", "def test_two_deposits"))
    assert ended.returncode == 1
    assert set(without_tokens(block("text", "caller A"))[1:]) <= set(without_tokens(ended.stdout)), ended.stdout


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
