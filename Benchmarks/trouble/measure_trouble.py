"""Measures what runs in trouble cost the store and other runs, for `make bench SUBJECT=trouble`."""

import argparse
import json
import logging
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import docs_page
import holdfast_agents as hf
import local_servers
import psycopg
from holdfast_agents import postgres

BATCH: int = 3000
CHATS: int = 20


@contextmanager
def new_store(program: str) -> Iterator[str]:
    with (
        local_servers.holdfast(program, "--nodes", "0") as cluster,
        hf.Client(directory=cluster.directory, program=program) as client,
    ):
        hf.set_default_client(client)
        yield cluster.store


def used_memory(store: str) -> int:
    lines = subprocess.check_output(["redis-cli", "-u", store, "INFO", "memory"], text=True).split()
    return next(int(line.partition(":")[2]) for line in lines if line.startswith("used_memory:"))


def outage(program: str, count: int, seconds: int) -> list[str]:
    """PostgreSQL refuses the log-ins of `count` runs. The figures begin a minute after the last start."""
    with local_servers.postgresql() as url, psycopg.connect(url, autocommit=True) as admin, new_store(program) as store:
        postgres.install(admin)
        admin.execute("CREATE TABLE ledger (id int PRIMARY KEY); CREATE ROLE shop SUPERUSER NOLOGIN")
        database = postgres.Database(url.replace("postgres@", "shop@"))

        @database.write
        def book(connection: Any, number: int) -> None:
            connection.execute("INSERT INTO ledger VALUES (%s)", [number])

        @hf.workflow
        async def pay(run: hf.Run, number: int) -> None:
            await run.step(book, number)

        with hf.serving(pay):
            handles = [pay.start(number) for number in range(count)]
            time.sleep(60)
            begin, before = time.time(), used_memory(store)
            time.sleep(seconds - 60)
            end, after = time.time(), used_memory(store)
            admin.execute("ALTER ROLE shop LOGIN")
            for handle in handles:
                handle.result(600)
        entries = (entry for handle in handles for entry in hf.default_client().journal(handle.id))
        attempts = sum(entry["kind"] == "called" and begin <= entry["at"] < end for entry in entries)
    return [f"{count:,}", f"{before / 1e6:.2f} MB", f"{after / 1e6:.2f} MB", f"{attempts:,}"]


def backlog(program: str, is_failing: bool) -> list[str]:
    """Counts the executions of the batch that begin between the start of a chat and its first line."""
    executions = 0

    @hf.tool(effect="idempotent")
    def send() -> None:
        time.sleep(0.2)
        if is_failing:
            raise ConnectionError("the mail service is down")

    @hf.workflow
    def mail(run: hf.SyncRun) -> None:
        nonlocal executions
        executions += 1
        send()

    @hf.workflow
    def chat(run: hf.SyncRun) -> int:
        return executions

    slots: list[int] = []
    with new_store(program):
        for _ in range(BATCH):
            mail.start()
        with hf.serving(mail, chat, concurrency=1):
            for _ in range(CHATS):
                time.sleep(0.3)
                handle, before = chat.start(), executions
                slots.append(handle.result(600) - before + 1)
    name = f"{BATCH:,} {'failing' if is_failing else 'queued'} runs"
    return [name, str(sorted(slots)[CHATS // 2]), str(max(slots))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog="example: %(prog)s holdfast --runs 500 --seconds 120")
    parser.add_argument("program", help="the path of holdfast")
    parser.add_argument("--runs", type=int, nargs="*", default=[500, 5000], help="how many runs wait for PostgreSQL")
    parser.add_argument("--seconds", type=int, default=600, help="the length of each outage")
    parser.add_argument("--json", type=Path, help="also write the tables to this file")
    options = parser.parse_args()
    if options.seconds <= 60:
        parser.error("--seconds must be more than 60")
    logging.getLogger("holdfast_agents").setLevel(logging.ERROR)
    rows = [backlog(options.program, is_failing) for is_failing in (False, True)]
    slots = docs_page.markdown([["a chat behind", "gets the free slot number: median", "worst"], *rows])
    print(slots, end="\n\n", flush=True)
    table = [["waiting runs", "store after a minute", "at the end", "attempts in between"]]
    for count in options.runs:
        print(f"{count:,} runs now wait for {options.seconds} s.", file=sys.stderr)
        table.append(outage(options.program, count, options.seconds))
    print(docs_page.markdown(table))
    if options.json:
        options.json.write_text(json.dumps({"table": table, "note": slots}))


if __name__ == "__main__":
    main()
