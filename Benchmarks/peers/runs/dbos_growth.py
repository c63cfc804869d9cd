"""Measures one load of compare_growth.py with DBOS: dbos_growth.py LOAD DATABASE."""

import asyncio
import os
import sys
from typing import Any

import growth_loads
import psycopg
from dbos import DBOS, SetWorkflowID
from growth_loads import Costs, Load, idle_rate, median_seconds
from sqlalchemy import Engine, event

DATABASE: str = sys.argv[2]
ROWS: list[dict[str, Any]] = []
WAITING: list[str] = []

think = DBOS.step()(growth_loads.think)


def stored_bytes() -> int:
    """The size of all rows, without indexes and free space."""
    with psycopg.connect(DATABASE) as connection:
        tables = connection.execute("SELECT tablename FROM pg_tables WHERE schemaname = 'dbos'").fetchall()
        sizes = (f"SELECT pg_column_size(each.*) FROM dbos.{table} each" for (table,) in tables)
        return sum(size for query in sizes for (size,) in connection.execute(query))


@DBOS.workflow()
async def expense() -> None:
    await DBOS.recv_async("paid", timeout_seconds=3600)


async def status(count: int) -> Costs:
    while len(WAITING) < count:
        WAITING.append((await DBOS.start_workflow_async(expense)).workflow_id)
    await asyncio.sleep(1)  # The last runs begin to wait.
    return {"time": await median_seconds(lambda: DBOS.get_workflow_status_async(WAITING[0]), 500)}


@DBOS.workflow()
async def agent(turns: int) -> None:
    messages: list[dict[str, str]] = []
    for _ in range(turns):
        messages = [*messages, await think(messages)]


async def history(turns: int) -> Costs:
    before = stored_bytes()
    await agent(turns)
    return {"bytes stored": stored_bytes() - before}


@DBOS.step()
async def fetch() -> list[dict[str, Any]]:
    return ROWS


@DBOS.workflow()
async def export() -> int:
    return len(await fetch())


async def result(count: int) -> Costs:
    ROWS[:] = growth_loads.rows(count)
    return {"time": await median_seconds(export, 15)}


async def callers(count: int) -> Costs:
    async def call(id: str) -> None:
        with SetWorkflowID(id):
            await expense()

    statements: list[None] = []
    event.listen(Engine, "before_cursor_execute", lambda *_: statements.append(None))
    ids = [f"order-{count}-{number}" for number in range(count)]
    waiting = asyncio.gather(*map(call, ids))
    rate = await idle_rate(lambda: len(statements))
    for id in ids:
        await DBOS.send_async(id, None, "paid")
    await waiting
    return {"commands a second": rate}


LOADS: dict[str, Load] = {load.__name__: load for load in (status, history, result, callers)}


async def main() -> None:
    DBOS(config={"name": "growth", "system_database_url": DATABASE, "log_level": "ERROR"})
    DBOS.launch()
    await growth_loads.report(LOADS)
    os._exit(0)  # The runs that still wait would keep the process alive.


if __name__ == "__main__":
    asyncio.run(main())
