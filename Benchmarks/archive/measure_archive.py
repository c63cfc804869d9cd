"""Prints what the archive saves and costs, and what encryption costs, on servers with their default settings."""

import argparse
import asyncio
import multiprocessing
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import holdfast_agents as hf
import local_servers
import psycopg
from chat_memory import chat_memory
from comparison import show

ROUNDS: int = 10
PROCESSES: int = 2
AT_ONCE: int = 32
TURNS: int = 100

# Finishing and moving a million runs would take half an hour, so nine tenths of the rows are older copies.
COPIES: str = """
    SET search_path = holdfast_archive;
    CREATE TEMPORARY TABLE copy AS
    SELECT key AS old, md5(key::text || number)::uuid AS new, number * interval '1 day' AS age
    FROM run, generate_series(1, 9) number;
    INSERT INTO item SELECT new, kind, name, token, used - age, expires, head FROM item JOIN copy ON key = old;
    INSERT INTO chunk SELECT new, part, first, last, field, data FROM chunk JOIN copy ON key = old;
    INSERT INTO term SELECT term, state, updated - age, new::text, new FROM term JOIN copy ON key = old;
    INSERT INTO run SELECT new, new::text, name, state, created - age, updated - age, thread, parent, started_by, task,
        labels, input_tokens, output_tokens, cost, reason, failure, terms FROM run JOIN copy ON key = old;
    UPDATE total SET runs = runs * 10;
"""


async def step() -> None:
    pass


async def three_steps(run: hf.Run) -> None:
    for _ in range(3):
        await run.step(step)


def finish_runs(count: int) -> None:
    workflow, numbers = hf.workflow(three_steps), iter(range(count))

    async def one_after_the_other() -> None:
        for number in numbers:
            await workflow.run_async(context={"customer": str(number % 1000)})

    async def all_at_once() -> None:
        await asyncio.gather(*(one_after_the_other() for _ in range(AT_ONCE)))

    asyncio.run(all_at_once())


def seconds(work: Callable[[], Any]) -> float:
    start = time.perf_counter()
    work()
    return time.perf_counter() - start


def move() -> None:
    command = [os.environ["HOLDFAST_PROGRAM"], "agent", "archive", "--move", "--older-than", "0s", "--json"]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def memory() -> float:
    """The megabytes of the store's keys and scripts, without its clients' buffers."""
    text = subprocess.check_output(["redis-cli", "-u", os.environ["HOLDFAST_STORE"], "info", "memory"], text=True)
    fields = dict(line.split(":") for line in text.split() if ":" in line)
    return (int(fields["used_memory"]) - int(fields["mem_clients_normal"]) - int(fields["mem_aof_buffer"])) / 1e6


def growth(runs: int) -> list[list[str]]:
    count, finishing, moving, sizes = runs // ROUNDS, 0.0, 0.0, []
    with ProcessPoolExecutor(PROCESSES, multiprocessing.get_context("spawn")) as pool:
        list(pool.map(finish_runs, [1] * PROCESSES))
        for number in range(1, ROUNDS + 1):
            print(f"round {number} of {ROUNDS}", file=sys.stderr)
            finishing += seconds(lambda: list(pool.map(finish_runs, [count // PROCESSES] * PROCESSES)))
            moving += seconds(move)
            sizes.append(memory())
    return [
        [f"the store's memory after {count:,} and {runs:,} archived runs", f"{sizes[0]:.1f} MB; {sizes[-1]:.1f} MB"],
        ["runs a second that two processes finish; that one moves", f"{runs / finishing:,.0f}; {runs / moving:,.0f}"],
    ]


def lookups(database: str, runs: int) -> list[list[str]]:
    print("copying the rows", file=sys.stderr)
    client = hf.default_client()
    some = [run.id for run in client.runs(context={"customer": "7"})]
    with psycopg.connect(database) as connection:
        connection.execute(COPIES)
    ids = iter(some * 20)

    def one_run() -> None:
        client.info(id := next(ids))
        client.journal(id)

    works: dict[str, Callable[[], Any]] = {
        f"the first 50 of {10 * runs:,} archived runs": partial(client.runs, limit=50),
        "the same for one customer": partial(client.runs, limit=50, context={"customer": "7"}),
        "one of these runs with its journal": one_run,
    }
    return [
        [title, f"{statistics.median(seconds(work) for _ in range(20)) * 1e3:.1f} ms"] for title, work in works.items()
    ]


def next_message() -> list[list[str]]:
    from holdfast_agents.langgraph import durable
    from langgraph.graph import START, MessagesState, StateGraph

    builder = StateGraph(MessagesState).add_node("answer", lambda _: {"messages": [("ai", os.urandom(250).hex())]})
    graph = durable(builder.add_edge(START, "answer").compile(name="chat"), nodes={"answer": "pure"})

    def send() -> None:
        graph.invoke({"messages": [("user", os.urandom(100).hex())]}, {"configurable": {"thread_id": "long"}})

    for _ in range(TURNS):
        send()
    archived, live = [], []
    for _ in range(9):
        move()
        archived.append(seconds(send))
        live.append(seconds(send))
    both = "; ".join(f"{statistics.median(times) * 1e3:.0f} ms" for times in (live, archived))
    return [[f"the next message of a LangGraph thread of {TURNS} exchanges: live; archived", both]]


async def tokens() -> None:
    for _ in range(1000):
        hf.emit("token ")
        await asyncio.sleep(0)


async def conversation(run: hf.Run, text: str) -> str:
    for _ in range(10):
        text = await run.step(asyncio.sleep, 0, text)
    return text


async def streaming(run: hf.Run) -> None:
    await run.step(tokens)


def encryption(program: str) -> list[list[str]]:
    def read_stream() -> None:
        hf.workflow(streaming).run(id=(id := os.urandom(8).hex()))
        list(hf.default_client().stream(id))

    works: dict[str, Callable[[], Any]] = {
        "a run of ten steps with 2 KB each": partial(hf.workflow(conversation).run, os.urandom(1000).hex()),
        "a stream of 1,000 tokens, written and read": read_stream,
    }
    times: dict[str, list[list[float]]] = {title: [[], []] for title in works}
    with (
        local_servers.holdfast(program, "--nodes", "0") as cluster,
        hf.Client(store=f"{cluster.store}/1") as clear,
        hf.Client(store=f"{cluster.store}/2", encryption_keys=os.urandom(32).hex()) as encrypted,
    ):
        for _ in range(60):
            for place, client in enumerate((clear, encrypted)):
                hf.set_default_client(client)
                for title, work in works.items():
                    times[title][place].append(seconds(work))
    hf.set_default_client(None)
    return [
        [f"{title}: in clear; encrypted", "; ".join(f"{statistics.median(each) * 1e3:.1f} ms" for each in both)]
        for title, both in times.items()
    ]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--runs", type=int, default=100_000, help="to finish and move")
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    options = parser.parse_args()
    if options.runs < 200:
        parser.error("--runs must be at least 200")
    os.environ.update(HOLDFAST_PROGRAM=options.holdfast)
    encrypted = encryption(options.holdfast)
    with local_servers.holdfast(options.holdfast, "--nodes", "0") as cluster, local_servers.postgresql() as database:
        os.environ.update(HOLDFAST_STORE=cluster.store, HOLDFAST_ARCHIVE=database)
        with hf.default_client():
            table = growth(options.runs) + lookups(database, options.runs) + next_message() + chat_memory(memory, move)
    show([["work", "result"], *table, *encrypted], options.json)


if __name__ == "__main__":
    main()
