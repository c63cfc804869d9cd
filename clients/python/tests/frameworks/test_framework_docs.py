"""Runs the code of the guides and the examples."""

import json
import os
import re
import runpy
import shlex
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import psycopg
import pytest
from framework_agents import BUILDERS

import holdfast_agents as hf
from holdfast_agents._adapters.tables import read_table
from holdfast_agents.testing.plugin import holdfast  # noqa: F401

ROOT = Path(__file__).parents[4]
SCRIPT = [
    {"calls": [{"tool": "refund", "arguments": {"order": "7", "cents": 500}}]},
    {"expect": "refunded", "say": "You have your money back."},
]


def blocks(page, language="python"):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs" / page).read_text(), re.DOTALL)


class Bank:
    def __init__(self):
        self.keys, self.payments = set(), []

    def refund(self, order, cents, idempotency_key):
        if idempotency_key not in self.keys:
            self.keys.add(idempotency_key)
            self.payments.append((order, cents))
        return "refunded"


@pytest.fixture
def guide():
    """The guide's blocks of code, and the names after its first one."""
    code, names = blocks("python/frameworks.md") + blocks("python/testing.md"), {"bank": Bank(), "orders": {}}
    assert len(code) == 8, "a block of the guide has no test"
    del code[5]  # test_pipelines.py runs it.
    exec(code[0], names)
    return code, names


@pytest.mark.parametrize("block", [1, 2, 3], ids=["langgraph", "pydantic_ai", "openai_agents"])
def test_the_guide_makes_an_agent_survive_a_crash_in_three_lines(holdfast, guide, capsys, block):  # noqa: F811
    code, names = guide
    assert len(re.findall("# (new|changed)", code[block])) == 3
    holdfast.model(SCRIPT)
    with holdfast.crash_at("refund"):
        exec(code[block], names)
    exec(code[block], names)
    assert capsys.readouterr().out == "You have your money back.\n" and names["bank"].payments == [("7", 500)]


def test_the_guides_options_and_its_test(holdfast, guide):  # noqa: F811
    code, names = guide
    tools = [names["find_order"], names["refund"]]
    names["support"] = lambda prompt, id: BUILDERS["pydantic_ai"](tools, names["effects"])(prompt, id)
    exec(code[4] + code[5], names)
    assert read_table(names["effects"])["refund"].approve
    names["test_a_crash_after_the_payment_does_not_pay_twice"](holdfast)
    with pytest.raises(AssertionError, match="'refnud' was not reached. The steps were: first"):  # noqa: SIM117
        with holdfast.crash_at("refnud"):
            hf.run_sync("run", lambda run: run.step(lambda: None, name="first"))


def test_the_guide_skips_time(holdfast, guide):  # noqa: F811
    names = {"hf": hf, "pytest": pytest}
    exec(guide[0][6], names)
    names["test_a_trial_ends_unless_somebody_extends_it"](holdfast)


def test_the_first_crash_of_the_python_guide(holdfast, tmp_path):  # noqa: F811
    section = (ROOT / "docs/tutorial/1-first-run.md").read_text().partition("## Make your agent survive a crash")[2]
    (tmp_path / "mail.py").write_text(re.search(r"```python\n(.*?)```", section, re.DOTALL)[1])
    first = subprocess.run([sys.executable, tmp_path / "mail.py"], capture_output=True, text=True)
    assert (first.returncode, first.stdout) == (1, "The e-mail is sent.\n"), first.stderr
    # Another call of the tool would end this process, so the later steps get a tool that only fails.
    code = (tmp_path / "mail.py").read_text().replace("os._exit(1)", "raise SystemExit('sent twice')")
    with pytest.raises(hf.RunWaiting):
        exec(code, {})
    approve = shlex.split(re.search(r"`holdfast (agent approve .*?)`", section)[1])
    subprocess.run([os.environ.get("HOLDFAST_PROGRAM", "holdfast"), *approve], check=True)
    exec(code, {})
    assert holdfast.client.info("ticket-17").result["output"] == '{"send_email":"sent"}'


@pytest.mark.parametrize("framework", ["pydantic_ai", "langgraph", "openai_agents"])
def test_the_examples(cluster, scripted, monkeypatch, capsys, name, framework):
    bank = Bank()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(self.path.encode())

        def do_POST(self):
            refund = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response(200)
            self.end_headers()
            self.wfile.write(bank.refund(**refund, idempotency_key=self.headers["Idempotency-Key"]).encode())

    look = {"calls": [{"tool": "find_order", "arguments": {"order": "7"}}]}
    scripted([look, SCRIPT[0] | {"expect": "/orders/7"}, SCRIPT[1]])
    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=lambda: [server.handle_request() for _ in range(2)], daemon=True).start()
        monkeypatch.setenv("BANK_URL", f"http://127.0.0.1:{server.server_port}")
        monkeypatch.setattr(sys, "argv", ["example", name, "Refund order 7."])
        for _ in range(2):
            runpy.run_path(str(ROOT / f"Examples/python/durable_{framework}.py"))
    assert capsys.readouterr().out == "You have your money back.\n" * 2 and bank.payments == [("7", 500)]


def test_the_guide_to_postgresql(cluster, postgresql, monkeypatch):
    url = f"postgresql://postgres@/guide?host={postgresql}&port=5432"
    with psycopg.connect(url.replace("/guide", "/postgres"), autocommit=True) as connection:
        connection.execute("CREATE DATABASE guide")
    printed = subprocess.run([sys.executable, "-m", "holdfast_agents.postgres"], capture_output=True, check=True).stdout
    with psycopg.connect(url, autocommit=True) as connection:
        connection.execute(printed)
        connection.execute("CREATE TABLE accounts (name text, cents bigint); INSERT INTO accounts VALUES ('ann', 0)")
        connection.execute("INSERT INTO accounts VALUES ('bob', 0); CREATE ROLE shop LOGIN")
        connection.execute("GRANT USAGE ON SCHEMA holdfast TO shop")
        connection.execute("GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA holdfast, public TO shop")
        monkeypatch.setitem(os.environ, "DATABASE_URL", url.replace("postgres@", "shop@"))
        names = {}
        exec("".join(blocks("python/postgresql.md") * 2), names)
        names["engine"].dispose()
        connection.execute(*blocks("python/postgresql.md", "sql"))
        assert dict(connection.execute("SELECT * FROM accounts").fetchall()) == {"ann": 400, "bob": 500}
