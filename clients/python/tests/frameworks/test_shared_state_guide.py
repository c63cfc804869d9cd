"""The Python examples of docs/python/shared-state.md, on real tables and files."""

import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

import psycopg
import pytest
import sqlalchemy as sa
from sqlalchemy import orm
from support import PATIENCE, eventually, store, worker

import holdfast_agents as hf
from holdfast_agents import postgres
from holdfast_agents.testing import crash_at

GUIDE = Path(__file__).parents[4] / "docs/python/shared-state.md"


class Base(orm.DeclarativeBase):
    pass


class Order(Base):
    __tablename__ = "orders"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    status: orm.Mapped[str]
    cents: orm.Mapped[int]


class Refund(Base):
    __tablename__ = "refunds"
    id: orm.Mapped[int] = orm.mapped_column(primary_key=True)
    order_id: orm.Mapped[int] = orm.mapped_column(sa.ForeignKey(Order.id))
    cents: orm.Mapped[int]


@pytest.fixture
def shop(cluster, postgres_server, name):
    """The examples' names, and a connection to their database with three open orders. The tools have a plain role."""
    database = name.replace("-", "_")
    with postgres_server.connect() as connection:
        connection.execute(f"CREATE DATABASE {database}")
        connection.execute(f"CREATE ROLE {database} LOGIN")
    url = f"postgresql://{database}@/{database}?host={postgres_server.directory}&port=5432"
    engine = sa.create_engine(url.replace("postgresql:", "postgresql+psycopg:"))
    names = {"__name__": database, "engine": engine, "Order": Order, "Refund": Refund, "url": url}
    exec("".join(re.findall(r"```python\n(.*?)```", GUIDE.read_text(), re.DOTALL)), names)
    with postgres_server.connect(database) as connection:
        postgres.install(connection)
        connection.execute(f"GRANT USAGE ON SCHEMA holdfast TO {database}; GRANT ALL ON SCHEMA public TO {database}")
        connection.execute(f"GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA holdfast TO {database}")
        Base.metadata.create_all(engine)
        connection.execute("INSERT INTO orders SELECT id, 'open', 100 * id FROM generate_series(1, 3) id")
        yield names, connection
    engine.dispose()
    store("DEL", "rq:hf:outbox:reports")


def refunds(connection):
    return connection.execute("SELECT order_id, cents FROM refunds ORDER BY order_id").fetchall()


def test_runs_at_once_refund_each_order_once(shop):
    names, connection = shop
    paid = {}
    names["bank"] = SimpleNamespace(pay=lambda *payment, idempotency_key: paid.update({idempotency_key: payment}))
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda _: names["refund_all"].run([1, 2, 3]), range(4), timeout=PATIENCE))
    assert connection.execute("SELECT count(*) FROM holdfast.outbox").fetchone() == (3,)
    with worker(names["payout"], names["shop"]):
        eventually(lambda: len(paid) == 3)
    assert refunds(connection) == sorted(paid.values()) == [(1, 100), (2, 200), (3, 300)]


def test_a_crash_after_the_commit_and_an_edit_by_hand(shop, name):
    names, connection = shop

    def edit(point, call):
        if (point, call.name, call.arguments) == ("recorded", "get_order", {"id": 2}):
            connection.execute("UPDATE orders SET cents = 150 WHERE id = 2")
        if (point, call.name, call.arguments) == ("before", "refund", {"id": 3, "cents": 300}):
            connection.execute("UPDATE orders SET status = 'refunded' WHERE id = 3")

    with crash_at("refund"):
        names["refund_all"].run([1, 2, 3], id=name)
    remove = hf.add_step_hook(edit)
    try:
        names["refund_all"].run([1, 2, 3], id=name)
    finally:
        remove()
    assert refunds(connection) == [(1, 100), (2, 150)]


def test_a_note_must_be_read_before_it_is_saved(shop, tmp_path, monkeypatch):
    names, _ = shop
    monkeypatch.chdir(tmp_path)
    (tmp_path / "7.txt").write_text("old")
    with pytest.raises(hf.Conflict, match="have not read"):
        hf.run_sync("blind", lambda run: names["save_note"](7, "new"))
    hf.run_sync("append", lambda run: names["save_note"](7, names["get_note"](7) + "er"))
    assert (tmp_path / "7.txt").read_text() == "older"


def test_the_guard_fences_each_name_of_its_call(shop, name):
    names, connection = shop
    calls = []

    def write():
        calls.append(hf.call())
        with psycopg.connect(names["url"]) as db:
            return postgres.guard(db).is_first

    def code(run):
        return run.step(write, effect="idempotent", writes=[f"{name}/a", f"{name}/b"])

    assert hf.run_sync("first", code) and hf.run_sync("second", code)
    fences = connection.execute("SELECT * FROM holdfast.fences").fetchall()
    assert sorted(fence[:2] for fence in fences) == [(f"{name}/{each}", calls[1].token) for each in "ab"]
