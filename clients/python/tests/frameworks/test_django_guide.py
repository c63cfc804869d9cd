"""docs/python/django.md, in a project that Django's own command has made."""

import json
import os
import re
import signal
import subprocess
import sys
import threading
from contextlib import contextmanager, suppress
from pathlib import Path

import httpx
import pytest
from releases import free_port
from support import PATIENCE, eventually
from web_pages import HTTP, VercelPage

import holdfast_agents as hf
from holdfast_agents.testing import plugin

holdfast = plugin.holdfast

GUIDE = (Path(__file__).parents[4] / "docs/python/django.md").read_text()
LOG_IN = """
from django.test import Client
(client := Client()).force_login(User.objects.get_or_create(username="ann")[0])
Order(pk=7, customer="ann", cents=500).save()
print(client.cookies["sessionid"].value)
"""
# Python runs these hooks in reverse order, so the pools of threads have closed before this one.
SLOW_EXIT = """
import pathlib, threading, time
def linger():
    pathlib.Path("exiting").touch()
    while not pathlib.Path("may-exit").exists():
        time.sleep(0.01)
threading._threading_atexits.insert(0, linger)
"""


def python(project, *arguments, status=0):
    command = [sys.executable, *arguments]
    ended = subprocess.run(command, cwd=project, capture_output=True, text=True, timeout=PATIENCE)
    assert ended.returncode == status, ended.stdout + ended.stderr
    return ended.stdout


def append(path, text):
    path.write_text(path.read_text() + text)


@pytest.fixture(scope="module")
def project(postgres_server, tmp_path_factory):
    folder = tmp_path_factory.mktemp("django")
    with postgres_server.connect() as connection:
        connection.execute("CREATE DATABASE mysite")
    python(folder, "-m", "django", "startproject", "mysite", ".")
    python(folder, "manage.py", "startapp", "shop")
    database = {"ENGINE": "django.db.backends.postgresql", "NAME": "mysite", "USER": "postgres"}
    database |= {"HOST": str(postgres_server.directory), "ATOMIC_REQUESTS": True, "CONN_MAX_AGE": 600}
    append(folder / "mysite/settings.py", f"INSTALLED_APPS += ['shop']\nDATABASES = {{'default': {database}}}\n")
    for name, code, command in re.findall(r"```python\n# (\S+)\n(.*?)```|manage.py (makemigrations)", GUIDE, re.DOTALL):
        if command:
            python(folder, "manage.py", command)
        else:
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(code)
    python(folder, "manage.py", "migrate", "--skip-checks")
    return folder


@contextmanager
def managing(project, *arguments):
    with subprocess.Popen([sys.executable, "manage.py", *arguments], cwd=project, start_new_session=True) as process:
        try:
            yield
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def log_in(project):
    """Returns the headers of a customer whose order 7 is not refunded."""
    session, token = python(project, "manage.py", "shell", "-v0", "-c", LOG_IN).strip(), "t" * 32
    return {"cookie": f"sessionid={session}; csrftoken={token}", "x-csrftoken": token}


def wait_until_up(url):
    def is_up():
        with suppress(httpx.TransportError):
            return HTTP.get(url)

    eventually(is_up, pause=0.2)


def refunds(postgres_server):
    with postgres_server.connect("mysite") as connection:
        return connection.execute("SELECT refunded FROM shop_order").fetchall()


def run_test(project, change=str, status=0):
    (project / "shop/test_changed.py").write_text(change((project / "shop/test_agent.py").read_text()))
    plugins = ("--disable-plugin-autoload", "-p", "pytest_django.plugin", "-p", "holdfast_agents.testing.plugin")
    return python(project, "-m", "pytest", *plugins, "--ds", "mysite.settings", "shop/test_changed.py", status=status)


def test_the_test_passes_without_a_warning(project):
    assert "1 passed in" in run_test(project)


def test_a_test_that_forgets_to_join_is_told_so(project):
    assert ".joined()" in run_test(project, lambda code: code.replace("with database.joined()", "if True"), status=1)


def test_no_connection_of_a_tool_keeps_the_test_database(project, postgres_server):
    def committing(code):
        code = code.replace("with database.joined()", "if True").replace("django_db", "django_db(transaction=True)")
        return "import gc; gc.disable()\n" + code

    assert "1 passed in" in run_test(project, committing)
    with postgres_server.connect() as connection:
        assert not connection.execute("SELECT 1 FROM pg_database WHERE datname = 'test_mysite'").fetchall()


def test_the_replay_check_sets_django_up(project, holdfast, monkeypatch):
    variable, _, *arguments = re.search(r"```sh\n(.*)", GUIDE)[1].split()
    monkeypatch.setenv(*variable.split("="))
    assert "0 of 0 runs" in python(project, *arguments)


def test_the_request_refunds_with_the_scripted_model(project, holdfast, postgres_server, monkeypatch):
    body, port = json.loads(re.search(r"```json\n(.*?)```", GUIDE, re.DOTALL)[1]), free_port()
    url = f"http://127.0.0.1:{port}/chat"
    command = [sys.executable, "scripted_model.py"]
    with subprocess.Popen(command, cwd=project, stdout=subprocess.PIPE, text=True) as model:
        try:
            for variable in model.stdout.readline().split()[1:]:
                monkeypatch.setenv(*variable.split("="))
            headers = log_in(project)
            with managing(project, "runserver", str(port)):
                wait_until_up(url)
                assert "Done." in HTTP.post(url, json=body, headers=headers).text
        finally:
            model.kill()
    assert refunds(postgres_server) == [(200,)]


def test_a_worker_finishes_the_chat_that_a_reload_has_cut_off(project, holdfast, postgres_server):
    turns = [("refundable", {"order": 7}), ("refund", {"order": 7, "cents": 200})]

    def model(messages):
        turn = sum(message.role == "assistant" for message in messages)
        while turn == 1 and not (project / "exiting").exists():
            (project / "shop/agent.py").touch()
            threading.Event().wait(0.2)
        return {"calls": [{"tool": turns[turn][0], "arguments": turns[turn][1]}]} if turn < 2 else {"say": "Done."}

    holdfast.model(model)
    headers, port = log_in(project), free_port()
    append(project / "mysite/wsgi.py", SLOW_EXIT)
    url = f"http://127.0.0.1:{port}/chat"
    body = VercelPage(url).write("Refund 200 of order 7.").body()
    with managing(project, "runserver", str(port)):
        wait_until_up(url)
        assert "Done." not in HTTP.post(url, json=body, headers=headers).raise_for_status().text
        (project / "may-exit").touch()
        (run,) = hf.default_client().runs()
        assert run.status != "failed"
        with managing(project, "worker"):
            eventually(lambda: hf.default_client().info(run.id).status == "completed", pause=0.2)
        wait_until_up(url)
        assert "Done." in HTTP.post(url, json=body, headers=headers).text
    assert refunds(postgres_server) == [(200,)]
