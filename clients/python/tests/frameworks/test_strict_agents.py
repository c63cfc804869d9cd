"""Strict transactions as the tools of agents."""

import itertools
import json
import re
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import agents
import pydantic_ai
import pytest
from framework_agents import BUILDERS
from langchain.tools import ToolRuntime
from support import PATIENCE
from test_transaction_agents import FRAMEWORKS, call

import holdfast_agents as hf
from holdfast_agents._program import find_program


@pytest.fixture
def mail():
    @hf.tool(effect="idempotent")
    def mail(text: str) -> str:
        """Tells the customer."""
        mail.sent.append(text)
        return "sent"

    mail.sent = []
    return mail


def adding(after_read, mails=False):
    """A model that adds 1 to the newest amount that it has seen, and never reads twice."""

    def answer(messages):
        last = messages[-1]
        if last.role == "user":
            return call("get", id=1)
        if shown := re.search(r"get\(id=1\) now gives: (\d+)", last.text):
            cents = int(shown[1]) + 1
        elif len(messages) <= 4:
            after_read()
            cents = int(last.text) + 1
        else:
            return {"say": last.text}
        return {"calls": call("put", id=1, cents=cents)["calls"] + call("mail", text=str(cents))["calls"] * mails}

    return answer


@pytest.mark.parametrize(
    ("framework", "kind"),
    [
        *itertools.product(FRAMEWORKS, ["sqlalchemy", "django"]),
        ("pydantic_ai", "psycopg_async"),
        ("langgraph_async", "sqlalchemy_async"),
        ("openai_agents", "psycopg_async"),
    ],
)
def test_a_conflict_costs_one_request_and_stops_the_whole_answer(open_shop, scripted, mail, name, framework, kind):
    shop = open_shop(kind, strict=True)
    model = scripted(adding(lambda: shop.sql("UPDATE orders SET cents = 200"), mails=True))
    assert BUILDERS[framework]([shop.get, shop.put, mail], None)("Add 1.", name) == "sent"
    assert (shop.cents(), mail.sent, len(model.requests)) == (201, ["201"], 4)


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_later_turn_repeats_a_read_that_takes_its_frameworks_context(open_shop, scripted, mail, name, framework):
    shop = open_shop("psycopg", strict=True)
    kinds = {"pydantic_ai": pydantic_ai.RunContext, "langgraph": ToolRuntime, "openai_agents": agents.RunContextWrapper}

    @shop.database.read
    def mine(db, runtime: kinds[framework], id: int) -> int:
        """Reads."""
        return db.execute("SELECT cents FROM orders WHERE id = %s", [id]).fetchone()[0]

    calls = {"read": call("mine", id=1), "put": call("put", id=1, cents=7), "mail": call("mail", text="hello")}
    scripted(lambda messages: calls.get(messages[-1].text.partition(" ")[0], {"say": messages[-1].text}))
    ask, turns = BUILDERS[framework]([mine, shop.put, mail], None), itertools.count()

    def turn(word):
        return ask(f"{word} {(number := next(turns))}", f"{name}-{number}", name)

    assert [turn("read"), turn("put"), turn("mail")] == ["100", "7", "sent"]
    shop.sql("UPDATE orders SET cents = 200")
    assert "mine(id=1) now gives: 200" in turn("mail")
    assert (turn("mail"), mail.sent) == ("sent", ["hello"] * 2)


@pytest.mark.parametrize("framework", FRAMEWORKS)
def test_a_model_reads_that_its_own_sql_names_no_column(open_shop, scripted, mail, name, framework):
    shop = open_shop("psycopg", strict=True)

    @shop.database.read
    def select(db, sql: str) -> int:
        """Reads."""
        return db.execute(sql).fetchone()[0]

    turns = [call("select", sql="SELECT price FROM orders"), call("mail", text="sorry") | {"expect": "does not exist"}]
    scripted([*turns, {"say": "Done.", "expect": "sent"}])
    assert BUILDERS[framework]([select, mail], None)("Look.", name) == "Done."


def test_thirty_agents_on_one_row_need_five_requests_at_most(open_shop, scripted, name):
    shop, all_have_read, arrivals = open_shop("sqlalchemy", strict=True), threading.Barrier(20), itertools.count()
    model = scripted(adding(lambda: next(arrivals) < 20 and all_have_read.wait(PATIENCE)))

    def clerk(number):
        return BUILDERS["langgraph"]([shop.get, shop.put], None)(f"Clerk {number}", f"{name}-{number}")

    with ThreadPoolExecutor(20) as threads:
        list(threads.map(clerk, range(30)))
    assert shop.cents() == 130
    assert max(Counter(messages[0].text for messages in model.requests).values()) <= 5


def test_the_tools_of_an_agent_file(open_shop, tmp_path, name):
    shop = open_shop("psycopg")
    (tmp_path / "orders.py").write_text(f'''
import psycopg
import holdfast_agents as hf
from holdfast_agents import postgres
shop = postgres.Database({shop.url!r}, strict=True)

@shop.read
def get(db) -> int:
    """Reads."""
    return db.execute("SELECT cents FROM orders WHERE id = 1").fetchone()[0]

@hf.tool
def edit() -> None:
    """Changes the order by hand."""
    with psycopg.connect({shop.url!r}) as db:
        db.execute("UPDATE orders SET cents = cents + 1")

@shop.write
def refund(db) -> None:
    """Writes."""
    db.execute("INSERT INTO refunds (order_id, cents) VALUES (2, 5)")
''')
    turns = [call("get"), call("edit"), call("edit"), call("edit") | {"expect": "now gives: 101"}, call("refund")]
    turns += [call("refund") | {"expect": "now gives: 102"}, {"say": "Done."}]
    (tmp_path / "script.json").write_text(json.dumps({"turns": turns}))
    file = {"name": "clerk", "model": "scripted:script.json", "tools": [{"python": "orders"}]}
    (tmp_path / "agent.yml").write_text(json.dumps(file))
    command = [find_program(), "agent", "run", tmp_path / "agent.yml", "Go.", "--run-id", name]
    subprocess.run(command, check=True, timeout=PATIENCE, stdin=subprocess.DEVNULL)
    assert (shop.cents(), shop.refunds()) == (102, [(2, 5)])
