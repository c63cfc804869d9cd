"""The time of a transaction step with SQLAlchemy's ORM, in Holdfast and in DBOS, all with their default settings."""

import argparse
import importlib
import json
import statistics
import time
from collections.abc import Callable
from contextlib import ExitStack
from importlib.metadata import version
from pathlib import Path
from typing import Any

import local_servers

hf: Any = importlib.import_module("holdfast_agents")
postgres: Any = importlib.import_module("holdfast_agents.postgres")
dbos: Any = importlib.import_module("dbos")
sa: Any = importlib.import_module("sqlalchemy")
orm: Any = importlib.import_module("sqlalchemy.orm")

Work = Callable[[int], object]
"""Executes one run with so many steps."""
ROWS: int = 10_000


class Account:
    cents: int


def add(session: Any, id: int) -> None:
    session.get_one(Account, id).cents += 1


def get(session: Any, id: int) -> int:
    return int(session.get_one(Account, id).cents)


def total(session: Any, rows: int) -> int:
    return sum(account.cents for account in session.scalars(sa.select(Account).order_by(sa.text("id")).limit(rows)))


def create_tables(url: str) -> Any:
    engine = sa.create_engine(url)
    columns = sa.Column("id", sa.Integer, primary_key=True), sa.Column("cents", sa.Integer)
    orm.registry().map_imperatively(Account, table := sa.Table("accounts", sa.MetaData(), *columns))
    with engine.begin() as connection:
        postgres.install(connection)
        table.create(connection)
        connection.execute(table.insert(), [{"id": id, "cents": 0} for id in range(ROWS)])
    return engine


def with_dbos(url: str, stack: ExitStack) -> Work:
    dbos.DBOS(config={"name": "transactions", "system_database_url": url, "log_level": "ERROR"})
    source = dbos.SQLAlchemyDatasource.create(url)
    step = source.transaction(lambda: add(source.sql_session(), 0))

    def adding(steps: int) -> None:
        for _ in range(steps):
            step()

    work: Work = dbos.DBOS.workflow()(adding)
    dbos.DBOS.launch()
    stack.callback(dbos.DBOS.destroy)
    return work


def milliseconds(work: Work, steps: int) -> float:
    start = time.perf_counter()
    work(steps)
    return 1000 * (time.perf_counter() - start) / steps


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--steps", type=int, default=200)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    options = parser.parse_args()
    with ExitStack() as stack:
        cluster = stack.enter_context(local_servers.holdfast(options.holdfast))
        url = stack.enter_context(local_servers.postgresql()).replace("postgresql:", "postgresql+psycopg:")
        client = stack.enter_context(hf.Client(cluster.nodes, cluster.store, program=options.holdfast))
        bank = postgres.Database(engine := create_tables(url))
        stack.callback(engine.dispose)
        write, read, read_all = bank.write(add), bank.read(get), bank.read(total)

        def timed(step: Callable[[], object], before: Callable[[], object] = int, share: int = 1) -> float:
            def code(run: Any) -> float:
                before()
                return milliseconds(lambda steps: [step() for _ in range(steps)], max(1, options.steps // share))

            return float(hf.run_sync("transactions", code, client=client))

        def loop(orders: int) -> float:
            def handle(run: Any, count: int) -> None:
                for id in range(count):
                    with run.read_scope():
                        read(id)
                        write(id)

            def code(run: Any) -> float:
                return milliseconds(lambda count: handle(run, count), orders)

            return float(hf.run_sync("transactions", code, client=client))

        peer = with_dbos(url, stack)
        short = max(1, options.steps // 2)
        works: dict[str, Callable[[], float]] = {
            f"DBOS {version('dbos')}: a write": lambda: milliseconds(peer, options.steps),
            "a write": lambda: timed(lambda: write(0)),
            "a read of one row": lambda: timed(lambda: read(0)),
            "a write after a read of its row": lambda: timed(lambda: write(0), lambda: read(0)),
            "a write after five reads": lambda: timed(lambda: write(0), lambda: list(map(read, range(5))), 2),
            "a write after a read of 1,000 rows": lambda: timed(lambda: write(0), lambda: read_all(1000), 20),
            f"a read and a write, in a loop of {short:,}": lambda: loop(short),
            f"a read and a write, in a loop of {10 * short:,}": lambda: loop(10 * short),
        }
        rounds = [{name: work() for name, work in works.items()} for _ in range(options.rounds)]
    table = [["step", "time"], *([name, f"{statistics.median(one[name] for one in rounds):.1f} ms"] for name in works)]
    for name, taken in table:
        print(f"{name:<40}{taken:>10}")
    if options.json:
        options.json.write_text(json.dumps({"table": table}))


if __name__ == "__main__":
    main()
