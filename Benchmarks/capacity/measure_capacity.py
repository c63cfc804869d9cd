"""Searches for the capacity of Holdfast, RQ and redis-py. Each gets new servers with their default settings."""

import argparse
import json
import subprocess
import sys
from collections.abc import Callable
from importlib.metadata import version
from pathlib import Path
from typing import Any

import local_servers
from comparison import milliseconds, show
from redis import Redis

LIMIT: str = "50ms"
PYTHON_PROCESSES: int = 2

Contestant = Callable[[local_servers.Cluster], dict[str, Any]]


def contestants(program: str, seconds: str) -> dict[tuple[str, str], Contestant]:
    def search(*arguments: str) -> dict[str, Any]:
        command = [program, "bench", "capacity", *arguments, "--p99", LIMIT, "--seconds", seconds, "--json", "--yes"]
        report: dict[str, Any] = json.loads(subprocess.check_output(command))
        return report

    def locks(*options: str) -> Contestant:
        return lambda cluster: search("locks", "--nodes", cluster.nodes[0], *options)

    def built_in(subject: str) -> Contestant:
        return lambda cluster: search(subject, "--store", cluster.store)

    def python_jobs(worker: Callable[[str], list[str]], count: int) -> Contestant:
        def measure(cluster: local_servers.Cluster) -> dict[str, Any]:
            with Redis.from_url(cluster.store.partition("?")[0]) as store:
                commands = [worker(cluster.store)] * count
                with local_servers.servers(commands, lambda: store.scard("rq:workers:default") == count):
                    return search("jobs", "--store", cluster.store, "--function", "trivial.now", "--max-rate", "100000")

        return measure

    def ours(store: str) -> list[str]:
        slots = ["--concurrency", str(PYTHON_PROCESSES)]
        return [program, "worker", "default", "--store", store, "--python", "trivial", *slots, "--quiet"]

    def rq(store: str) -> list[str]:
        plain = store.partition("?")[0]  # redis-py refuses the options of Holdfast.
        return ["rq", "worker", "--url", plain, "--serializer", "json", "-w", "rq.worker.SimpleWorker", "--quiet"]

    return {
        ("locks", "Holdfast, Swift"): locks(),
        ("locks", "Holdfast, 8 adapters"): locks("--adapter", "holdfast"),
        ("locks", f"redis-py {version('redis')}, 8 adapters"): locks("--adapter", "redis-py"),
        ("jobs", "Holdfast, Swift"): built_in("jobs"),
        ("jobs", "Holdfast, Python"): python_jobs(ours, 1),
        ("jobs", f"RQ {version('rq')}, no fork"): python_jobs(rq, PYTHON_PROCESSES),
        ("runs", "Holdfast, Swift"): built_in("runs"),
    }


def curve(report: dict[str, Any]) -> list[tuple[float, float]]:
    """The throughput and the p99 of the last stage of each rate."""
    stages = {stage["rate"]: stage for stage in report["stages"] if "latency_us" in stage}
    return [(stage["per_s"], stage["latency_us"]["p99"]) for _, stage in sorted(stages.items())]


def main() -> None:
    parser = argparse.ArgumentParser(prog="Benchmarks/capacity/run.sh", description=__doc__)
    parser.add_argument("program", type=lambda path: str(Path(path).resolve()), help="an optimised holdfast")
    parser.add_argument("--seconds", default="2", help="the length of a stage")
    parser.add_argument("--json", type=Path, help="also write the table and the curves to this file")
    options = parser.parse_args()
    table = [["work", "contestant", "a second", "p99", "bottleneck"]]
    curves: dict[str, dict[str, list[tuple[float, float]]]] = {}
    for (work, name), measure in contestants(options.program, options.seconds).items():
        print(f"searching: {work}, {name}", file=sys.stderr)
        with local_servers.holdfast(options.program, "--nodes", "1") as cluster:
            report = measure(cluster)
        rate = f"{'at least ' if report['lower_bound'] else ''}{report['capacity_per_s']:,.0f}"
        p99 = milliseconds(report["stages"][-1]["latency_us"]["p99"])
        table.append([work, name, rate, p99, report.get("bottleneck", {}).get("kind", "none")])
        curves.setdefault(work, {})[name] = curve(report)
    show(table)
    if options.json:
        options.json.write_text(json.dumps({"table": table, "curves": curves}))


if __name__ == "__main__":
    main()
