"""The first example of docs/shared-state.md, on a real table."""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
import pytest
from support import PATIENCE

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.testing import crash_at

GUIDE = Path(__file__).parents[4] / "docs/shared-state.md"


@pytest.fixture
def shop(cluster, postgresql, name, monkeypatch):
    """The example's names, and a connection to its database with three open orders."""
    url, database = f"postgresql://postgres@/postgres?host={postgresql}&port=5432", name.replace("-", "_")
    with psycopg.connect(url, autocommit=True) as connection:
        connection.execute(f"CREATE DATABASE {database}")
    monkeypatch.setenv("DATABASE_URL", url := url.replace("/postgres?", f"/{database}?"))
    names = {"__name__": database}
    exec(re.search(r"```python\n(.*?)```", GUIDE.read_text(), re.DOTALL)[1], names)
    with psycopg.connect(url, autocommit=True) as connection:
        postgres.install(connection)
        connection.execute("CREATE TABLE orders (id int, status text, cents int)")
        connection.execute("CREATE TABLE refunds (id int, cents int)")
        connection.execute("INSERT INTO orders SELECT id, 'open', 100 * id FROM generate_series(1, 3) id")
        yield names, connection


def refunds(connection):
    return connection.execute("SELECT * FROM refunds ORDER BY id").fetchall()


def test_runs_at_once_refund_each_order_once(shop):
    names, connection = shop
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda _: names["refund_all"].run(), range(4), timeout=PATIENCE))
    assert refunds(connection) == [(1, 100), (2, 200), (3, 300)]


def test_a_crash_after_the_commit_and_an_edit_by_hand(shop, name):
    names, connection = shop

    def edit(point, call):
        if (point, call.name, call.arguments) == ("recorded", "get_order", {"id": 2}):
            connection.execute("UPDATE orders SET cents = 150 WHERE id = 2")
        if (point, call.name, call.arguments) == ("before", "refund", {"id": 3, "cents": 300}):
            connection.execute("UPDATE orders SET status = 'refunded' WHERE id = 3")

    with crash_at("refund"):
        names["refund_all"].run(id=name)
    remove = hf.add_step_hook(edit)
    try:
        names["refund_all"].run(id=name)
    finally:
        remove()
    assert refunds(connection) == [(1, 100), (2, 150)]


def test_the_guard_fences_each_name_of_its_call(shop, name):
    names, connection = shop
    calls = []

    def write():
        calls.append(hf.call())
        with names["connect"]() as db:
            return postgres.guard(db).is_first

    def code(run):
        return run.step(write, effect="idempotent", writes=[f"{name}/a", f"{name}/b"])

    assert hf.run_sync("first", code) and hf.run_sync("second", code)
    fences = connection.execute("SELECT * FROM holdfast.fences").fetchall()
    assert sorted(fence[:2] for fence in fences) == [(f"{name}/{each}", calls[1].token) for each in "ab"]
