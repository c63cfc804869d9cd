"""Measures what decides whether more shards help: even shares, the servers' work, idle workers, and lists.

The store is one server, and then a Redis Cluster with 12 partitions on 1, 3 and 6 shards. Needs only the program.
"""

import argparse
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from waiting import Bench

STEPS: int = 10
IDLE_SECONDS: int = 12
TOOL: str = '''
import secrets
import holdfast_agents as hf

@hf.tool(effect="idempotent")
def look_up() -> str:
    """Returns 4 KB."""
    return secrets.token_hex(2000)
'''


@dataclass
class Meter:
    """The counters of one server. Commands inside scripts count."""

    commands: float
    memory: float
    seconds: float
    connections: float

    def __sub__(self, other: "Meter") -> "Meter":
        return Meter(*(late - early for late, early in zip(vars(self).values(), vars(other).values(), strict=True)))


class Store:
    def __init__(self, bench: Bench, urls: list[str]) -> None:
        self.bench, self.urls = bench, urls

    def meters(self) -> list[Meter]:
        meters: list[Meter] = []
        for url in self.urls:
            text = subprocess.run(["redis-cli", "-u", url, "INFO"], check=True, capture_output=True, text=True)
            info = dict(line.partition(":")[::2] for line in text.stdout.splitlines())
            seconds = float(info["used_cpu_sys"]) + float(info["used_cpu_user"])
            memory = float(info["used_memory"]) - float(info["mem_clients_normal"])
            commands = float(info["total_commands_processed"])
            meters.append(Meter(commands, memory, seconds, int(info["connected_clients"])))
        return meters

    def cost(self, work: Callable[[], object]) -> list[Meter]:
        before = self.meters()
        work()
        return [late - early for late, early in zip(self.meters(), before, strict=True)]

    def post(self, count: int, path: str, body: Callable[[int], dict[str, Any]]) -> None:
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: self.bench.request(path, body(number)), range(count)))


@contextmanager
def store(program: str, shards: int) -> Iterator[Store]:
    with tempfile.TemporaryDirectory() as directory:
        bench = Bench(program, Path(directory))
        bench.environment["PYTHONPATH"] = str(Path(__file__).parents[3] / "clients/python/src")
        agents = bench.folder / "agents"
        agents.mkdir()
        (agents / "shop.py").write_text(TOOL)
        turns = [{"calls": [{"tool": "look_up", "arguments": {}}]}] * STEPS
        (agents / "clerk.json").write_text(json.dumps({"turns": [*turns, {"say": "Done."}]}))
        (agents / "clerk.yml").write_text("name: clerk\nmodel: scripted:clerk.json\ntools: [{python: shop}]\n")
        status = json.loads(bench.command("cluster", "up", "--nodes", "1", "--shards", str(shards), "--json"))
        try:
            with bench.running("serve", "--port", str(bench.port), "--agents", str(agents), "--no-worker"):
                bench.wait_for_gateway()
                yield Store(bench, [member["url"] for member in status["members"] if member["role"] == "store"])
        finally:
            bench.command("cluster", "down")


def start_runs(on: Store, first: int, count: int) -> None:
    """All runs have ids of their callers, and every second one has a thread."""

    def body(number: int) -> dict[str, str]:
        run = {"agent": "clerk", "input": "Go.", "id": f"order-{first + number}"}
        return run | {"thread": f"customer-{first + number}"} if number % 2 else run

    on.post(count, "/v1/runs", body)


def child_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def runs(on: Store, count: int) -> tuple[list[Meter], float]:
    """What so many runs cost each server, and the processor seconds of their worker."""
    spent: list[float] = []

    def work() -> None:
        start_runs(on, 0, count)
        before = child_seconds()
        agents = str(on.bench.folder / "agents")
        on.bench.command("worker", "agents", "--agents", agents, "--burst", "--concurrency", "8", "-q")
        spent.append(child_seconds() - before)

    meters = on.cost(work)
    if on.bench.request("/v1/runs?status=completed&limit=1")["count"] != count:
        sys.exit("some runs did not complete")
    return meters, spent[0]


def jobs(on: Store, count: int) -> list[Meter]:
    def work() -> None:
        on.post(count, "/v1/jobs", lambda _: {"queue": "work", "function": "holdfast.echo", "arguments": ["hello"]})
        on.bench.command("worker", "work", "--burst", "--concurrency", "32", "-q")

    return on.cost(work)


def idle(on: Store, queues: int) -> str:
    """The connections of an idle worker, and its commands a second."""
    before = sum(meter.connections for meter in on.meters())
    with on.bench.running("worker", *(f"idle{number}" for number in range(queues)), "-q"):
        time.sleep(2)
        commands = sum(meter.commands for meter in on.cost(lambda: time.sleep(IDLE_SECONDS)))
        return f"{sum(meter.connections for meter in on.meters()) - before:.0f}; {commands / IDLE_SECONDS:.0f}"


def listing(on: Store) -> str:
    """The commands and the median time for a page of 50 runs."""
    times: list[float] = []

    def read() -> None:
        for _ in range(20):
            began = time.monotonic()
            on.bench.request("/v1/runs?limit=50")
            times.append(time.monotonic() - began)

    on.bench.request("/v1/runs?limit=50")
    commands = sum(meter.commands for meter in on.cost(read)) / 20
    return f"{commands:.0f}; {statistics.median(times) * 1000:.1f} ms"


def unevenness(shares: list[float]) -> str:
    return f"{max(abs(share / statistics.mean(shares) - 1) for share in shares):.0%}"


def measure(on: Store, run_count: int, job_count: int) -> dict[str, str]:
    row: dict[str, str] = {f"idle worker, {n} queues: connections; commands/s": idle(on, n) for n in (2, 20)}
    of_runs, worker_seconds = runs(on, run_count)
    row[f"listing 50 of {run_count:,} runs: commands; time"] = listing(on)
    of_jobs = jobs(on, job_count)
    for name, meters, count in (("run", of_runs, run_count), ("job", of_jobs, job_count)):
        shares = [unevenness([meter.commands for meter in meters]), unevenness([meter.memory for meter in meters])]
        row[f"unevenness of {name}s: commands; memory"] = "; ".join(shares) if len(meters) > 1 else "–"
        row[f"servers' processor time for a {name}"] = f"{sum(meter.seconds for meter in meters) / count * 1000:.2f} ms"
    row["memory for a run"] = f"{sum(meter.memory for meter in of_runs) / run_count / 1000:.0f} KB"
    row["worker's processor time for a run"] = f"{worker_seconds / run_count * 1000:.0f} ms"
    start_runs(on, run_count, 9 * run_count)
    row[f"listing 50 of {10 * run_count:,} runs: commands; time"] = listing(on)
    return row


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfast", help="the optimised program")
    parser.add_argument("--runs", type=int, default=1000)
    parser.add_argument("--jobs", type=int, default=6000)
    parser.add_argument("--shards", type=int, nargs="+", default=[0, 1, 3, 6], help="0 is a single server")
    parser.add_argument("--json", type=Path, help="also write the table's cells to this file")
    arguments = parser.parse_args()
    columns: dict[str, dict[str, str]] = {}
    for shards in arguments.shards:
        name = f"{shards} shard{'s' * (shards > 1)}" if shards else "no cluster"
        print(f"measuring {name}", file=sys.stderr)
        with store(os.path.abspath(arguments.holdfast), shards) as started:
            columns[name] = measure(started, arguments.runs, arguments.jobs)
    table: list[list[str]] = [["", *columns]]
    table += [[label, *(column[label] for column in columns.values())] for label in next(iter(columns.values()))]
    for label, *cells in table:
        print(f"{label:<52}" + "".join(f"{cell:>15}" for cell in cells))
    if arguments.json:
        arguments.json.write_text(json.dumps({"table": table}))


if __name__ == "__main__":
    main()
