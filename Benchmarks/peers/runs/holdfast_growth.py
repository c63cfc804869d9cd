"""Measures one load of compare_growth.py on the servers that the environment names: holdfast_growth.py LOAD."""

import asyncio
import io
import os
import subprocess
import time
from pathlib import Path
from typing import Any

import growth_loads
import holdfast_agents as hf
from growth_loads import Costs, Load, idle_rate, median_seconds, text
from holdfast_agents.langgraph import durable
from langchain_core.messages import AIMessage
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition


def store(*command: str) -> list[str]:
    words = ["redis-cli", "--no-auth-warning", "-u", os.environ["HOLDFAST_STORE"].partition("?")[0], *command]
    return subprocess.check_output(words, text=True).splitlines()


def statistic(name: str) -> int:
    return next(int(line.partition(":")[2]) for line in store("INFO") if line.startswith(f"{name}:"))


def stored_bytes() -> int:
    """Asks the allocator, because `MEMORY USAGE` only estimates a stream's tree, and doubles a journal's size."""
    return statistic("used_memory_dataset")


def synced_writes() -> int:
    """Counts the commands and the transactions in the store's log. Redis logs a script's writes as a transaction."""
    (path,) = Path(store("CONFIG", "GET", "dir")[1]).glob("*/*.incr.aof")
    log, count, is_inside = io.BytesIO(path.read_bytes()), 0, False
    while header := log.readline():
        name, *_ = [log.read(int(log.readline()[1:]) + 2).strip().upper() for _ in range(int(header[1:]))]
        is_inside = name == b"MULTI" or is_inside and name != b"EXEC"
        count += not is_inside
    return count


def engine_seconds() -> float:
    """The processor time of `holdfast bridge`, which is the only child of this process."""
    (child,) = [pid for path in Path("/proc/self/task").glob("*/children") for pid in path.read_text().split()]
    ticks = Path(f"/proc/{child}/stat").read_text().rpartition(")")[2].split()[11:13]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


async def until_waiting(count: int) -> None:
    while await hf.default_client().aio.count(status="waiting") < count:
        await asyncio.sleep(0.2)


async def status(count: int) -> Costs:
    @hf.workflow
    async def expense(run: hf.Run) -> None:
        await run.ask("pay")

    async with hf.serving(expense):
        for number in range(await hf.default_client().aio.count(status="waiting"), count):
            await expense.start_async(id=f"expense-{number}")
        await until_waiting(count)
        before, repeats = statistic("total_net_output_bytes"), 500
        seconds = await median_seconds(hf.default_client().aio.handle("expense-0").status, repeats)
        return {"time": seconds, "bytes read": (statistic("total_net_output_bytes") - before) / repeats}


async def history(turns: int) -> Costs:
    @hf.workflow
    async def agent(run: hf.Run) -> None:
        messages: list[dict[str, str]] = []
        for _ in range(turns):
            messages = [*messages, await run.step(growth_loads.think, messages)]

    before = stored_bytes()
    await agent.run_async()
    return {"bytes stored": stored_bytes() - before}


ROWS: list[dict[str, Any]] = []


async def fetch() -> list[dict[str, Any]]:
    return ROWS


async def result(count: int) -> Costs:
    @hf.workflow
    async def export(run: hf.Run) -> int:
        return len(await run.step(fetch))

    ROWS[:] = growth_loads.rows(count)
    return {"time": await median_seconds(export.run_async, 15)}


@hf.tool(effect="pure", reads="order/{order}")
async def read(order: str) -> str:
    return order


@hf.tool(effect="idempotent", writes="order/{order}")
async def write(order: str) -> None:
    pass


async def branches(count: int) -> Costs:
    @hf.workflow
    async def batch(run: hf.Run) -> None:
        async def branch(number: int) -> None:
            await write(await read(f"{run.id}-{number}"))

        await asyncio.gather(*map(branch, range(count)))

    await hf.default_client().aio.count()  # This starts the child.
    before, began = engine_seconds(), time.perf_counter()
    await batch.run_async()
    return {"time": time.perf_counter() - began, "processor time of the engine": engine_seconds() - before}


async def callers(count: int) -> Costs:
    @hf.workflow
    async def order(run: hf.Run) -> None:
        await run.receive("paid")

    ids = [f"order-{count}-{number}" for number in range(count)]
    waiting = asyncio.gather(*(order.run_async(id=id) for id in ids))
    await until_waiting(count)
    rate = await idle_rate(lambda: statistic("total_commands_processed"))
    for id in ids:
        await hf.default_client().aio.send(id, "paid")
    await waiting
    return {"commands a second": rate}


def find_order(order: str) -> str:
    """Looks an order up."""
    found: str = text(1000)
    return found


def answer(state: MessagesState) -> dict[str, Any]:
    if state["messages"][-1].type == "tool":
        return {"messages": [AIMessage(text(500))]}
    return {"messages": [AIMessage("", tool_calls=[{"name": "find_order", "args": {"order": "7"}, "id": text(24)}])]}


async def exchanges(count: int) -> Costs:
    builder = StateGraph(MessagesState).add_node(answer).add_node("tools", ToolNode([find_order]))
    builder.add_edge(START, "answer").add_conditional_edges("answer", tools_condition).add_edge("tools", "answer")
    graph = durable(builder.compile(name="support"), {"find_order": "idempotent"})
    writes, stored = synced_writes(), stored_bytes()
    for _ in range(count):
        await graph.ainvoke({"messages": [("user", text(200))]}, {"configurable": {"thread_id": f"chat-{count}"}})
    return {"synced writes": synced_writes() - writes, "bytes stored": stored_bytes() - stored}


LOADS: dict[str, Load] = {load.__name__: load for load in (status, history, result, branches, callers, exchanges)}

if __name__ == "__main__":
    asyncio.run(growth_loads.report(LOADS))
